package io.assent.coordinator.saga.api;

import io.assent.coordinator.rest.FieldErrors;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ResumptionReport;
import io.assent.protocol.api.ResumptionsView;
import io.assent.protocol.saga.SagaHandle;
import io.assent.protocol.saga.SagaId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Validates the body of {@code POST /v1/resumptions}. It removes the secrets of sagas from IDs and errors, because a
 * viewer could otherwise join or end those sagas.
 */
final class ResumptionReportReader {

    private static final int MAX_NAME_LENGTH = 128;
    private static final int MAX_ERROR_LENGTH = 500;

    private ResumptionReportReader() {}

    /**
     * Returns the content of a report, with the blocked sagas first, so that a shortened list keeps them.
     *
     * @throws RejectedRequestException if the report is too large or a field is invalid
     */
    static ResumptionsView.Report read(@Nullable ResumptionReport body) {
        if (body == null) {
            throw RejectedRequestException.ofField("participant", "is missing because the request has no body");
        }
        List<ResumptionReport.@Nullable Entry> entries = body.sagas();
        if (entries != null && entries.size() > ResumptionReport.MAX_SAGAS) {
            throw RejectedRequestException.of(
                    ProblemType.TOO_LARGE,
                    "The report lists " + entries.size() + " sagas, but the maximum is " + ResumptionReport.MAX_SAGAS
                            + ". Report fewer sagas, and set truncated.");
        }
        FieldErrors errors = new FieldErrors();
        String participant = errors.participant(body.participant());
        List<ResumptionsView.Saga> sagas = new ArrayList<>();
        for (int i = 0; entries != null && i < entries.size(); i++) {
            ResumptionReport.Entry entry = entries.get(i);
            String path = "sagas[" + i + "]";
            if (entry == null) {
                errors.add(path, "is missing");
            } else {
                sagas.add(readSaga(entry, path, errors));
            }
        }
        errors.throwIfAny();
        sagas.sort(Comparator.comparing(ResumptionsView.Saga::blocked).reversed());
        return new ResumptionsView.Report(participant, 0, Objects.requireNonNullElse(body.truncated(), false), sagas);
    }

    private static ResumptionsView.Saga readSaga(ResumptionReport.Entry entry, String path, FieldErrors errors) {
        String id = SagaHandle.withoutSecrets(Objects.requireNonNullElse(entry.id(), ""));
        errors.require(SagaId.parse(id).isPresent(), path + ".id", id.isEmpty() ? "is missing" : "is not a saga ID");
        String name = errors.requiredText(entry.name(), MAX_NAME_LENGTH, path + ".name");
        String lastError = entry.lastError();
        errors.requireLength(lastError, MAX_ERROR_LENGTH, path + ".lastError");
        Long due = entry.dueInMillis();
        return new ResumptionsView.Saga(
                id,
                name,
                Objects.requireNonNullElse(entry.blocked(), false),
                due == null ? null : Math.max(0, due),
                lastError == null ? null : SagaHandle.withoutSecrets(lastError));
    }
}
