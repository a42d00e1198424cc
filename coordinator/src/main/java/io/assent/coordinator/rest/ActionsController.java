package io.assent.coordinator.rest;

import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.api.ActionReport;
import io.assent.protocol.api.ActionsView;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Handles {@code /v1/actions} at the leader of group 0, so that one node has the reports of all participants. */
@RestController
final class ActionsController {

    private final ReportTable<ActionsView.Report> table =
            new ReportTable<>("troubled actions", ActionsController::copy);
    private final ReportRouting routing;
    private final SteadyClock clock;

    ActionsController(ReportRouting routing, SteadyClock clock) {
        this.routing = routing;
        this.clock = clock;
    }

    @PostMapping(ApiPaths.ACTIONS)
    ResponseEntity<?> report(@RequestBody(required = false) @Nullable ActionReport body, HttpServletRequest request) {
        ActionsView.Report report = ActionReportReader.read(body);
        Caller.of(request).requireToSpeakFor(report.participant());
        return routing.atLeader(
                request,
                () -> table.replace(report.participant(), report.total() == 0 ? null : report, clock.millis()));
    }

    @GetMapping(ApiPaths.ACTIONS)
    ResponseEntity<?> list(HttpServletRequest request) {
        return routing.atLeader(request, () -> new ActionsView(table.list(clock.millis())));
    }

    private static ActionsView.Report copy(ActionsView.Report report, long ageMillis, int limit) {
        return new ActionsView.Report(
                report.participant(),
                ageMillis,
                report.total(),
                report.failed(),
                report.actions().stream().limit(limit).toList());
    }
}
