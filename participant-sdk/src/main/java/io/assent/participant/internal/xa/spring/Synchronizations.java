package io.assent.participant.internal.xa.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Removes synchronizations from the current thread, for which Spring has no method. */
final class Synchronizations {

    private Synchronizations() {}

    /** Removes and returns the matching synchronizations. Synchronization must be active, and stays so. */
    static List<TransactionSynchronization> remove(Predicate<TransactionSynchronization> matching) {
        List<TransactionSynchronization> all = TransactionSynchronizationManager.getSynchronizations();
        List<TransactionSynchronization> kept = new ArrayList<>();
        List<TransactionSynchronization> removed = new ArrayList<>();
        for (TransactionSynchronization each : all) {
            (matching.test(each) ? removed : kept).add(each);
        }
        if (!removed.isEmpty()) {
            TransactionSynchronizationManager.clearSynchronization();
            TransactionSynchronizationManager.initSynchronization();
            kept.forEach(TransactionSynchronizationManager::registerSynchronization);
        }
        return removed;
    }
}
