package io.assent.cli.status;

import io.assent.cli.client.ApiClient;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.LayoutView;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code assent status}. */
@Command(name = "status", description = "Show the nodes and groups, with dead nodes, lag and clock skew.")
public final class StatusCommand implements Callable<Integer> {

    @Option(names = "--max-lag", paramLabel = "ENTRIES", description = "The largest healthy lag. Default: 1000.")
    long maxLag = 1_000;

    @Option(
            names = "--max-skew",
            paramLabel = "DURATION",
            description = "The largest healthy clock skew. Default: 10s.")
    Duration maxSkew = Duration.ofSeconds(10);

    private final GlobalOptions options;

    public StatusCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        if (maxLag < 0) {
            throw new CommandException(ExitCode.USAGE, "--max-lag must be 0 or more.");
        }
        ApiClient client = options.client();
        List<String> endpointProblems = EndpointComparison.problems(client);
        StatusReport report = new Observation(client.cluster(), layout(client), Measurements.fetch(client))
                .report(new HealthRules(maxLag, maxSkew), endpointProblems);
        options.printer().result(report, report.lines());
        return (report.healthy() ? ExitCode.OK : ExitCode.DEGRADED).code();
    }

    /** Returns null instead of failing if the request, which goes to the leader of group 0, times out. */
    private @Nullable LayoutView layout(ApiClient client) {
        try {
            return ApiClient.ifSupported(client::layout).orElse(null);
        } catch (CommandException e) {
            if (e.exitCode() != ExitCode.UNAVAILABLE) {
                throw e;
            }
            options.printer().progress("The layout is unknown: " + e.getMessage());
            return null;
        }
    }
}
