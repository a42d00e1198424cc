package io.assent.cli.change;

import io.assent.cli.client.ApiClient;
import io.assent.cli.client.Request;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.cli.status.Measurements;
import io.assent.protocol.api.PlanView;
import io.assent.protocol.wire.ApiPaths;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** The course of every command that changes the cluster: it either shows a plan, or starts the change and waits. */
abstract class ChangeCommand implements Callable<Integer> {

    @Option(names = "--dry-run", description = "Show the plan, and change nothing.")
    boolean dryRun;

    @Option(names = "--no-wait", description = "Return as soon as the cluster has accepted the change.")
    boolean noWait;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            description = "How long to wait for completion. Default: 1h, or 1m for a leader or a version.")
    Duration timeout;

    private final GlobalOptions options;

    ChangeCommand(GlobalOptions options, Duration defaultTimeout) {
        this.options = options;
        this.timeout = defaultTimeout;
    }

    /** Rejects mistakes that the cluster would not report. */
    void validate(ApiClient client) {}

    /** Returns the plan. */
    abstract PlanView plan(ApiClient client);

    /** Requests the change, and returns the query for its progress. */
    abstract Supplier<Progress> start(ApiClient client);

    @Override
    public final Integer call() {
        ApiClient client = options.client();
        Printer printer = options.printer();
        validate(client);
        if (dryRun) {
            PlanReport report = PlanReport.of(plan(client), Measurements.fetch(client));
            printer.result(report, report.lines());
            return printer.warn(report.warnings());
        }
        Supplier<Progress> query = start(client);
        Progress result = noWait
                ? Progress.pending("The cluster has accepted the change.")
                : new Waiter(printer, timeout).await(query);
        printer.result(result, List.of(result.message()));
        return ExitCode.OK.code();
    }

    static PlanView requestPlan(ApiClient client, Map<String, ?> change) {
        return client.send(Request.query(ApiPaths.CLUSTER_PLAN, change)).as(PlanView.class);
    }
}
