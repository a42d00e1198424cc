package io.assent.coordinator.saga.api;

import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.rest.ReportRouting;
import io.assent.coordinator.rest.ReportTable;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.api.ResumptionReport;
import io.assent.protocol.api.ResumptionsView;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Handles {@code /v1/resumptions} at the leader of group 0, so that one node has the reports of all participants. */
@RestController
final class ResumptionsController {

    private final ReportTable<ResumptionsView.Report> table =
            new ReportTable<>("sagas to resume", ResumptionsController::copy);
    private final ReportRouting routing;
    private final SteadyClock clock;

    ResumptionsController(ReportRouting routing, SteadyClock clock) {
        this.routing = routing;
        this.clock = clock;
    }

    @PostMapping(ApiPaths.RESUMPTIONS)
    ResponseEntity<?> report(
            @RequestBody(required = false) @Nullable ResumptionReport body, HttpServletRequest request) {
        ResumptionsView.Report report = ResumptionReportReader.read(body);
        Caller.of(request).requireToSpeakFor(report.participant());
        return routing.atLeader(
                request,
                () -> table.replace(report.participant(), report.sagas().isEmpty() ? null : report, clock.millis()));
    }

    @GetMapping(ApiPaths.RESUMPTIONS)
    ResponseEntity<?> list(HttpServletRequest request) {
        return routing.atLeader(request, () -> new ResumptionsView(table.list(clock.millis())));
    }

    private static ResumptionsView.Report copy(ResumptionsView.Report report, long ageMillis, int limit) {
        return new ResumptionsView.Report(
                report.participant(),
                ageMillis,
                report.truncated() || report.sagas().size() > limit,
                report.sagas().stream().limit(limit).toList());
    }
}
