package io.assent.cli.change;

import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.LayoutView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code assent wait}. */
@Command(name = "wait", description = "Show the progress of the running changes until they are complete.")
public final class WaitCommand implements Callable<Integer> {

    @Parameters(
            paramLabel = "NODE",
            converter = NodeIdConverter.class,
            description = "Nodes that must have joined and be running.")
    List<String> nodes = new ArrayList<>();

    @Option(names = "--timeout", paramLabel = "DURATION", description = "How long to wait. Default: 1h.")
    Duration timeout = Duration.ofHours(1);

    private final GlobalOptions options;

    public WaitCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        Progress result = new Waiter(options.printer(), timeout).await(this::progress);
        options.printer().result(result, List.of(result.message()));
        return ExitCode.OK.code();
    }

    private Progress progress() {
        LayoutView layout = options.client().layout();
        List<String> absent = nodes.stream()
                .filter(node -> LayoutProgress.stateOf(layout, node).isEmpty())
                .toList();
        if (!absent.isEmpty()) {
            return Progress.pending("The nodes " + absent + " have not joined yet.");
        }
        List<String> down = nodes.isEmpty() ? List.of() : nodesThatAreDown();
        return down.isEmpty()
                ? new LayoutProgress(options.client())
                        .of(layout, "The layout is settled. No change of nodes, replicas or groups is in progress.")
                : Progress.pending("The nodes " + down + " do not respond yet.");
    }

    private List<String> nodesThatAreDown() {
        return options.client().cluster().nodes().stream()
                .filter(node -> nodes.contains(node.id()) && node.state().equals("DOWN"))
                .map(ClusterView.Node::id)
                .toList();
    }
}
