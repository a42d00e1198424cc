package io.assent.cli.dev;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;

/** The values that services need, which the command prints when every server is ready. */
record Settings(URI coordinator, URI console, List<Resolver> participants, String data, String logs) {

    record Resolver(String id, String database, URI resolver) {}

    List<String> lines() {
        List<String> lines = new ArrayList<>(List.of(
                "Coordinator  " + coordinator,
                "Console      " + console,
                "Data         " + data,
                "Logs         " + logs,
                "Spring Boot  assent.coordinators=" + coordinator,
                ""));
        for (Resolver participant : participants) {
            lines.add("Participant %s (database %s)".formatted(participant.id(), participant.database()));
            lines.add("  Resolver   " + participant.resolver());
            lines.add("  Node.js    coordinators: \"%s\", participant: { id: \"%s\", resolver: \"%s\" }"
                    .formatted(coordinator, participant.id(), participant.resolver()));
            lines.add("  Python     \"%s\", participant=\"%s\", resolver=\"%s\""
                    .formatted(coordinator, participant.id(), participant.resolver()));
            lines.add("");
        }
        lines.add("Ready. Press Ctrl-C to stop.");
        return lines;
    }
}
