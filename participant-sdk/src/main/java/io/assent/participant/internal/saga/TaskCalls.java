package io.assent.participant.internal.saga;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The calls of a {@link SagaTask}, including those of the tasks within it. This class is thread-safe. */
final class TaskCalls {

    final String name;
    final @Nullable TaskCalls parent;

    /** Whether the SDK sees the application stop waiting for the task. */
    final boolean attended;

    private final SagaWork work;
    private final List<TrackedCall> made = new ArrayList<>();
    private int delivered;
    private boolean overflowed;
    private volatile boolean abandoned;

    TaskCalls(String name, SagaWork work, @Nullable TaskCalls parent, boolean attended) {
        this.name = name;
        this.work = work;
        this.parent = parent;
        this.attended = attended;
    }

    synchronized void add(TrackedCall call) {
        if (abandoned) {
            lose(call);
        } else if (made.size() < SagaWork.MAX_DOUBTS) {
            made.add(call);
        } else {
            overflowed = true;
        }
    }

    boolean isAbandoned() {
        return abandoned;
    }

    synchronized void abandon() {
        abandoned = true;
        made.forEach(this::lose);
        made.clear();
        delivered = 0;
        if (overflowed) {
            work.addDoubt("", tooMany());
        }
    }

    synchronized void onDelivery() {
        delivered = made.size();
    }

    synchronized void loseUndelivered() {
        made.subList(delivered, made.size()).forEach(this::lose);
    }

    /** Returns the strongest doubt that the loss of the task's result would cause. */
    synchronized Optional<Doubt> doubt(Doubt.Kind kind) {
        return overflowed
                ? Optional.of(tooMany())
                : made.stream()
                        .flatMap(call -> call.doubtIfApplied(kind, name).stream())
                        .max(Comparator.comparing(Doubt::certain));
    }

    private Doubt tooMany() {
        return Doubt.Kind.TOO_MANY.of(name, SagaWork.MAX_DOUBTS, true);
    }

    private void lose(TrackedCall call) {
        call.onResultLost(Doubt.Kind.TASK_FAILED, name);
    }
}
