package io.assent.test;

import io.assent.participant.saga.SagaContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The failures, crashes and delays that one test has armed. This class is thread-safe. */
final class Faults {

    private static final int MAX_ARMED = 1_000;

    private final List<Fault> armed = new ArrayList<>();
    private final SortedSet<String> reached = new TreeSet<>();
    private final CountDownLatch delaysEnded = new CountDownLatch(1);

    /** The IDs of the top-level sagas whose current execution has crashed. */
    private final Set<String> crashed = ConcurrentHashMap.newKeySet();

    /** A delay, or a failure if {@code delay} is null. A crash is a failure that also ends the execution of its saga. */
    private record Fault(String location, @Nullable Duration delay, boolean crash) {

        @Override
        public String toString() {
            return (crash ? "crash" : delay == null ? "failure" : "delay") + " of " + location;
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
    void arm(String name, Point point, @Nullable Duration delay) {
        arm(new Fault(location(name, point), delay, false));
    }

    void armCrash(String step, Point point) {
        arm(new Fault(location(step, point), null, true));
    }

    private synchronized void arm(Fault fault) {
        if (armed.size() == MAX_ARMED) {
            throw new IllegalStateException("At most " + MAX_ARMED + " faults can be armed at the same time");
        }
        armed.add(fault);
    }

    /** Applies the oldest fault that is armed for the point, if any, and returns whether it is a failure. */
    boolean fire(String name, Point point) {
        Optional<Fault> fault = take(location(name, point));
        fault.map(Fault::delay).ifPresent(this::pause);
        fault.filter(Fault::crash).map(crash -> SagaContext.current()).ifPresent(saga -> crashed.add(saga.toString()));
        return fault.isPresent() && fault.get().delay() == null;
    }

    /** Returns whether the current execution of the saga, or of its top-level saga, has crashed. */
    boolean hasCrashed(SagaContext saga) {
        return crashed.contains(saga.toString());
    }

    /** Notes that the crashed execution has ended, so that another one can continue the saga. */
    void restart(SagaContext saga) {
        crashed.remove(saga.toString());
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
            boolean _ = delaysEnded.await(TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS);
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
