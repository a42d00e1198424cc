package io.assent.participant.internal.concurrent;

import java.util.function.Supplier;

/**
 * Lets an interrupted thread complete a transaction. With its flag set, a request is never sent, a virtual thread closes
 * its socket, and H2 closes the database file.
 */
public final class Interrupts {

    private Interrupts() {}

    /** Runs the work with the thread's interrupt flag cleared, and restores it. A further interrupt has its usual effect. */
    public static <T> T postponed(Supplier<T> work) {
        boolean interrupted = Thread.interrupted();
        try {
            return work.get();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
