package io.assent.system.failure;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;

/** Appends the faults, transfers and measurements of a run to a file, each with its time. */
record RunHistory(Path file) {

    synchronized void add(String event) {
        try {
            Files.writeString(
                    file, Instant.now() + " " + event + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Adds an event, and also prints it. */
    void announce(String event) {
        add(event);
        System.out.println(Instant.now() + " " + event);
    }
}
