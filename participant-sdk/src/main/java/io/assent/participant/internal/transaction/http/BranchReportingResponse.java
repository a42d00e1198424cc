package io.assent.participant.internal.transaction.http;

import io.assent.participant.internal.http.HttpStatuses;
import io.assent.participant.internal.http.InterceptedResponse;
import io.assent.participant.internal.transaction.BranchReport;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;

/** Runs a {@link BranchReport} before each operation that can send a servlet's response. */
final class BranchReportingResponse extends InterceptedResponse {

    private final BranchReport report;

    BranchReportingResponse(HttpServletResponse response, BranchReport report) {
        super(response);
        this.report = report;
    }

    @Override
    public void reset() {
        report.reset();
    }

    @Override
    protected boolean beforeSending(int status) throws IOException {
        return report.beforeSending(HttpStatuses.of(status));
    }
}
