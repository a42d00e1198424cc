package io.assent.coordinator.rest;

import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ActionReport;
import io.assent.protocol.api.ActionsView;
import io.assent.protocol.api.ProblemType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Validates the body of {@code POST /v1/actions}. An instance reads one report. */
final class ActionReportReader {

    private static final int MAX_ID_LENGTH = 64;
    private static final int MAX_HANDLER_LENGTH = 200;
    private static final int MAX_ERROR_LENGTH = 500;

    private final FieldErrors errors = new FieldErrors();

    private ActionReportReader() {}

    /**
     * Returns the content of a report, with the oldest action first.
     *
     * @throws RejectedRequestException if the report is too large or a field is invalid
     */
    static ActionsView.Report read(@Nullable ActionReport body) {
        if (body == null) {
            throw RejectedRequestException.ofField("participant", "is missing because the request has no body");
        }
        return new ActionReportReader().readReport(body);
    }

    private ActionsView.Report readReport(ActionReport body) {
        List<ActionReport.@Nullable Entry> entries = body.actions();
        if (entries != null && entries.size() > ActionReport.MAX_ACTIONS) {
            throw RejectedRequestException.of(
                    ProblemType.TOO_LARGE,
                    "The report lists " + entries.size() + " actions, but the maximum is " + ActionReport.MAX_ACTIONS
                            + ". Report only the oldest actions.");
        }
        String participant = errors.participant(body.participant());
        List<ActionsView.Action> actions = new ArrayList<>();
        for (int i = 0; entries != null && i < entries.size(); i++) {
            readAction(entries.get(i), "actions[" + i + "]").ifPresent(actions::add);
        }
        long total = readNumber(body.total(), actions.size(), "total");
        long failed = readNumber(
                body.failed(),
                actions.stream().filter(ActionsView.Action::failed).count(),
                "failed");
        errors.require(failed <= total, "failed", "must not exceed total");
        errors.throwIfAny();
        actions.sort(Comparator.comparingLong(ActionsView.Action::ageMillis).reversed());
        return new ActionsView.Report(participant, 0, total, failed, actions);
    }

    private Optional<ActionsView.Action> readAction(ActionReport.@Nullable Entry entry, String path) {
        if (entry == null) {
            errors.add(path, "is missing");
            return Optional.empty();
        }
        Optional<TransactionId> transaction = errors.transactionId(entry.transaction(), path + ".transaction");
        String id = errors.requiredText(entry.id(), MAX_ID_LENGTH, path + ".id");
        String handler = errors.requiredText(entry.handler(), MAX_HANDLER_LENGTH, path + ".handler");
        errors.require(entry.step() != null, path + ".step", "is missing");
        ActionReport.Step step = errors.constant(entry.step(), ActionReport.Step.values(), path + ".step");
        long attempts = readNumber(entry.attempts(), 0, path + ".attempts");
        long age = readNumber(entry.ageMillis(), 0, path + ".ageMillis");
        errors.requireLength(entry.lastError(), MAX_ERROR_LENGTH, path + ".lastError");
        if (transaction.isEmpty() || step == null) {
            return Optional.empty();
        }
        boolean failed = Objects.requireNonNullElse(entry.failed(), false);
        return Optional.of(new ActionsView.Action(
                transaction.get().toString(), id, handler, step.name(), attempts, failed, age, entry.lastError()));
    }

    /** Reads a number whose default is its minimum. */
    private long readNumber(@Nullable Long value, long min, String field) {
        long number = Objects.requireNonNullElse(value, min);
        errors.require(number >= min, field, "must be at least " + min);
        return number;
    }
}
