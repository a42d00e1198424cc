package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import io.assent.system.Timeouts;
import java.nio.file.Path;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** Runs the command of the chart's init container as a process, with local directories in place of its volumes. */
final class RestoreContainer {

    private RestoreContainer() {}

    static Command command(RenderedChart chart, String pod, Path data, Path backups) {
        List<String> words = chart.pod()
                .at("/initContainers/0/command")
                .valueStream()
                .map(JsonNode::asString)
                .map(word -> switch (word) {
                    case "/data" -> data.toString();
                    case "/restore" -> backups.toString();
                    default -> word;
                })
                .toList();
        assertThat(words).contains(data.toString(), backups.toString());
        return Command.of(words)
                .environment(variables -> variables.put("POD", pod))
                .timeout(Timeouts.CONDITION);
    }
}
