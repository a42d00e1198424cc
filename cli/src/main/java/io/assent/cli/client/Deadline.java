package io.assent.cli.client;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.time.Duration;

/** The end of a wait, on the monotonic clock. */
public record Deadline(long nanos) {

    public static Deadline after(Duration timeout) {
        return new Deadline(System.nanoTime() + timeout.toNanos());
    }

    public boolean hasPassed() {
        return nanos - System.nanoTime() <= 0;
    }

    /** Returns the time until the deadline, or zero if it has passed. */
    public Duration remaining() {
        return Duration.ofNanos(Math.max(0, nanos - System.nanoTime()));
    }

    /** Returns the given time, or the time until the deadline if that is shorter. */
    Duration limit(Duration time) {
        return Duration.ofNanos(Math.clamp(nanos - System.nanoTime(), 0, time.toNanos()));
    }

    /** Sleeps for the given time, but not beyond the deadline. */
    public void pause(Duration time) {
        try {
            Thread.sleep(limit(time));
        } catch (InterruptedException e) {
            throw interrupted();
        }
    }

    public static CommandException interrupted() {
        Thread.currentThread().interrupt();
        return new CommandException(ExitCode.FAILED, "The command was interrupted. Run it again.");
    }
}
