package io.assent.participant.internal.spring;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.annotation.Isolation;

/**
 * Protects a {@code @Branch} method that relies on its caller's Java or distributed lock.
 *
 * <p>That lock ends with the request, before the commit, so its next holder would read the old row and overwrite the
 * change. Once such a method has read and then updated a table, its later branches open at an isolation level at which
 * the database prevents that. The state has one entry for each method.
 */
final class CallerLocks {

    private static final Logger LOG = LoggerFactory.getLogger(CallerLocks.class);

    private final Map<String, Boolean> calledUnderLock = new ConcurrentHashMap<>();
    private final Map<String, Isolation> raised = new ConcurrentHashMap<>();

    /** Returns the level at which the method opens a branch. */
    Isolation isolationOf(BranchMethod method) {
        return raised.isEmpty() ? method.isolation() : raised.getOrDefault(method.name(), method.isolation());
    }

    /** Watches the unit's statements if the method's first call was made under a lock. */
    void watch(BranchMethod method, UnitOfWork unit) {
        if (!unit.context().isInitiated()
                && !method.readOnly()
                && method.isolation() == Isolation.DEFAULT
                && calledUnderLock.computeIfAbsent(method.name(), CallerLocks::inspectCallers)) {
            unit.access().onReadModifyWrite(safeLevel -> raised.put(method.name(), safeLevel));
        }
    }

    private static boolean inspectCallers(String method) {
        Optional<String> caller = ThreadAffinity.findLockingCaller();
        caller.ifPresent(frame -> LOG.warn(
                "{} appears to be called under a lock, by {}. Its changes commit only after that lock is released."
                        + " If it reads and then updates a table, its isolation level is raised, and concurrent calls"
                        + " can fail. Protect the rows with SELECT ... FOR UPDATE or @Version.",
                method,
                frame));
        return caller.isPresent();
    }
}
