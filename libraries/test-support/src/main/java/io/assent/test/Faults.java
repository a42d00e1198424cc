package io.assent.test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The failures and delays that one test has armed. This class is thread-safe. */
final class Faults {

    private static final int MAX_ARMED = 1_000;

    private final List<Fault> armed = new ArrayList<>();
    private final SortedSet<String> reached = new TreeSet<>();
    private final CountDownLatch delaysEnded = new CountDownLatch(1);

    /** A delay, or a failure if {@code delay} is null. */
    private record Fault(String location, @Nullable Duration delay) {

        @Override
        public String toString() {
            return (delay == null ? "failure of " : "delay of ") + location;
        }
    }

    /** Returns the message of an injected failure. */
    static String message(String name, Point point) {
        return "The test injected a failure of " + location(name, point);
    }

    private static String location(String name, Point point) {
        return "\"" + Objects.requireNonNull(name, "name") + "\" at " + Objects.requireNonNull(point, "point");
    }

    /** Arms a delay, or a failure if the delay is null. */
    synchronized void arm(String name, Point point, @Nullable Duration delay) {
        if (armed.size() == MAX_ARMED) {
            throw new IllegalStateException("At most " + MAX_ARMED + " faults can be armed at the same time");
        }
        armed.add(new Fault(location(name, point), delay));
    }

    /** Applies the oldest fault that is armed for the point, if any, and returns whether it is a failure. */
    boolean fire(String name, Point point) {
        Optional<Fault> fault = take(location(name, point));
        fault.map(Fault::delay).ifPresent(this::pause);
        return fault.isPresent() && fault.get().delay() == null;
    }

    private synchronized Optional<Fault> take(String location) {
        reached.add(location);
        Optional<Fault> oldest = armed.stream()
                .filter(fault -> fault.location().equals(location))
                .findFirst();
        oldest.ifPresent(armed::remove);
        return oldest;
    }

    private void pause(Duration delay) {
        try {
            boolean unused = delaysEnded.await(TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ends the delays in progress, and makes later ones end immediately. */
    void endDelays() {
        delaysEnded.countDown();
    }

    synchronized void assertAllFired() {
        if (!armed.isEmpty()) {
            throw new AssertionError("These faults were armed but never fired: " + armed
                    + ". Check the name, and arm the fault before the transaction reaches the point. The test reached "
                    + (reached.isEmpty() ? "no point." : reached + "."));
        }
    }
}
