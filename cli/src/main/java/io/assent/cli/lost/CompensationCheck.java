package io.assent.cli.lost;

import io.assent.cli.client.ApiClient;
import io.assent.cli.client.ErrorResponseException;
import io.assent.cli.client.Request;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.SagaView;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the compensations that a database has lost. A compensation deletes its step's row in the same transaction, so a
 * row that still exists after the coordinators have recorded the compensation proves the loss.
 */
final class CompensationCheck {

    private static final Pattern SAGA_ID = Pattern.compile("[0-9a-f]{44}");

    private final ApiClient client;
    private final ParticipantTables tables;
    private final int limit;
    private final List<LossReport.Compensation> lost = new ArrayList<>();
    private long unknown;

    /** The lost compensations, and descriptions of the steps that could not be checked. */
    record Result(List<LossReport.Compensation> lost, List<String> unchecked) {}

    CompensationCheck(ApiClient client, ParticipantTables tables, int limit) {
        this.client = client;
        this.tables = tables;
        this.limit = limit;
    }

    Result run() throws SQLException {
        List<String> unchecked = new ArrayList<>();
        if (tables.session().exists("assent_saga_step") && !checkSteps()) {
            unchecked.add("Further compensations, because the list is full. Repair these, and run the command again.");
        }
        if (unknown > 0) {
            unchecked.add("Rows of assent_saga_step whose saga the coordinators do not know: " + unknown + ".");
        }
        return new Result(lost, unchecked);
    }

    /** Returns false if the limit has ended the check early. */
    private boolean checkSteps() throws SQLException {
        for (var page = tables.stepsAfter("");
                !page.isEmpty();
                page = tables.stepsAfter(page.getLast().id())) {
            for (ParticipantTables.Step row : page) {
                if (lost.size() == limit) {
                    return false;
                }
                check(row);
            }
        }
        return true;
    }

    private void check(ParticipantTables.Step row) throws SQLException {
        SagaView view = sagaOf(row).orElse(null);
        if (view == null) {
            unknown++;
            return;
        }
        // A step that was retried at another instance has joined twice. A settled one can keep its row.
        List<SagaView.Step> joins = view.steps().stream()
                .filter(step -> row.id().equals(step.rowId()))
                .toList();
        boolean compensated = !joins.isEmpty()
                && joins.stream().allMatch(step -> step.state().equals("COMPENSATED") && step.settlement() == null);
        // The compensation may have run since the page was read.
        if (compensated && tables.hasStep(row.id())) {
            SagaView.Summary saga = view.saga();
            lost.add(new LossReport.Compensation(
                    saga.id(), saga.name(), saga.key(), saga.createdAt(), row.name(), row.id()));
        }
    }

    private Optional<SagaView> sagaOf(ParticipantTables.Step row) {
        Matcher id = SAGA_ID.matcher(row.saga());
        if (!id.lookingAt()) {
            return Optional.empty();
        }
        try {
            return Optional.of(client.send(Request.get(Urls.expand(ApiPaths.SAGA, id.group())))
                    .as(SagaView.class));
        } catch (ErrorResponseException e) {
            if (e.exitCode() == ExitCode.REJECTED) {
                return Optional.empty();
            }
            throw e;
        }
    }
}
