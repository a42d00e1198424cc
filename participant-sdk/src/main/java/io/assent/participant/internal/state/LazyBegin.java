package io.assent.participant.internal.state;

import io.assent.participant.Deadline;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

/** The ID and the deadline of a transaction, which begins when its ID is first needed. This class is thread-safe. */
final class LazyBegin {

    private record Begun(TransactionId id, Deadline deadline) {}

    private final Duration timeout;
    private final SingletonSupplier<Begun> once;

    /** Null until the transaction has begun, and then constant. */
    private volatile @Nullable Begun begun;

    LazyBegin(Duration timeout, Supplier<TransactionId> begin) {
        this.timeout = timeout;
        this.once = SingletonSupplier.of(() -> {
            Deadline earliestDeadline = Deadline.in(timeout);
            Begun known = new Begun(begin.get(), earliestDeadline);
            begun = known;
            return known;
        });
    }

    /** Returns the instance for a transaction that another service has begun. The time left is counted from now. */
    static LazyBegin alreadyBegun(Duration timeLeft, TransactionId id) {
        LazyBegin begin = new LazyBegin(timeLeft, () -> id);
        TransactionId _ = begin.id(); // Fixes the deadline.
        return begin;
    }

    /** Returns the ID, after beginning the transaction if necessary. */
    TransactionId id() {
        return once.obtain().id();
    }

    Optional<TransactionId> idIfBegun() {
        return Optional.ofNullable(begun).map(Begun::id);
    }

    /** Returns the deadline, which is the whole timeout from now until the transaction has begun. */
    Deadline deadline() {
        Begun known = begun;
        return known != null ? known.deadline() : Deadline.in(timeout);
    }
}
