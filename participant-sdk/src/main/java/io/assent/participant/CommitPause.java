package io.assent.participant;

import io.assent.protocol.api.PauseRequest;
import java.time.Duration;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds commits for a moment, so that reads in several services see each distributed transaction in all of them or in
 * none. The SDK provides a thread-safe bean of this type. With {@code assent.enabled=false}, it only runs the reads.
 */
public interface CommitPause {

    /**
     * Runs the reads in a pause of all participants, whose limit is one second.
     *
     * @see #during(Set, Duration, Supplier)
     * @since 0.1.0
     */
    default <T extends @Nullable Object> T during(Supplier<T> reads) {
        return during(Set.of(), reads);
    }

    /** Runs the reads in a pause whose limit is one second. See {@link #during(Set, Duration, Supplier)}. */
    default <T extends @Nullable Object> T during(Set<String> participants, Supplier<T> reads) {
        return during(participants, PauseRequest.DEFAULT_LIMIT, reads);
    }

    /**
     * Runs the reads at most once. Their result or exception reaches the caller only if the pause has lasted.
     *
     * @param participants the ID of every participant that writes to the databases that are read, or none to pause all
     * @param limit the time after which commits resume in any case, from 100 ms to 5 s
     * @param reads queries that take no locks, begin no distributed transaction, and are complete when they return
     * @throws CommitPauseException if the pause did not begin, or ended before the reads
     * @throws CoordinatorRefusedException if an argument is invalid, or the service lacks the role {@code PAUSER}
     * @throws org.springframework.transaction.IllegalTransactionStateException if the caller is in a transaction
     */
    <T extends @Nullable Object> T during(Set<String> participants, Duration limit, Supplier<T> reads);
}
