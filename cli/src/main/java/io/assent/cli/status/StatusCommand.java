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
@Command(name = "status", description = "Show the nodes and groups, their problems, and any stuck work.", footer = """

            The command needs only one running node, and no quorum. It shows the cluster as that node sees \
            it, so query another endpoint if you suspect a partition. It also compares the cluster \
            identities of all endpoints that respond within the request timeout.

            The tables have these columns, and show a dash for an unknown or absent value:

            - STATE is DOWN if the node did not respond to the endpoint within a second, or DENIED if it \
            rejects the credentials.
            - READY shows whether the node has joined and has caught up since its start, as its readiness \
            probe requires.
            - MEMBERSHIP is the node's state in the layout, whether or not it is running.
            - REPLICAS and LEADS count the groups that the node hosts and leads.
            - LAG is the most log entries by which one of its replicas trails the leader.
            - SKEW is how far its clock is ahead of the median of all clocks. A slow response distorts the \
            figure by up to half of the round trip. With two nodes, either clock may be the wrong one.
            - ROOM is the free disk space above the reserve.
            - UP counts a group's responding replicas, and all its replicas.
            - FAILOVER shows whether the other replicas could elect a successor if the leader failed.
            - SIZE is the latest snapshot and the log files after it, at the group's largest replica.

            The last lines list the contradictions that nodes have met, and the services that make \
            transactions abort, fail to respond, or hold locks of unknown transactions. They also count the \
            transactions, sagas and actions that need attention. They do not affect the \
            exit code, so that a stopped service does not halt a rolling restart of the coordinators. A \
            script finds them in the JSON field "attention".

            The exit code is 3 in these cases, but not merely because a change is running:

            - The endpoints belong to different clusters, or some of them reject the credentials.
            - A node is down, is not ready, rejects the credentials, does not serve one of its replicas, or \
            has no room.
            - A group has no leader or no quorum.
            - A running node cannot open new Raft connections to another.
            - A lag exceeds --max-lag, or a skew exceeds --max-skew by more than the error of the \
            measurement.""")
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
        StatusReport cluster = new Observation(client.cluster(), layout(client), Measurements.fetch(client))
                .report(new HealthRules(maxLag, maxSkew), endpointProblems);
        StatusReport report = cluster.withAttention(new StuckWork(client).find(cluster));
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
