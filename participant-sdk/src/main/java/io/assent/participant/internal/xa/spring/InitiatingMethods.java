package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext.Scope;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.jdbc.EnclosingMethod;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;

/**
 * Treats each {@code @DistributedTransactional} method as an {@link EnclosingMethod}, for {@link BranchListener}. If the
 * method has a Spring transaction of its own, the transactions that join it keep their isolation level and timeout.
 * Otherwise the application is warned once that its inner transactions no longer commit when they return.
 */
final class InitiatingMethods {

    /** Overloaded methods share a qualified name, and only some of them may have {@code @Transactional}. */
    private record Key(String name, boolean transactional) {}

    private final Map<Key, EnclosingMethod> methods = new ConcurrentHashMap<>();
    private final UnitOfWorkTracker units;

    InitiatingMethods(UnitOfWorkTracker units) {
        this.units = units;
    }

    /** Handles a unit that has just begun as this Spring transaction. The result must be closed when that ends. */
    Scope enclose(PlatformTransactionManager manager, UnitOfWork unit, TransactionExecution transaction) {
        Optional<String> running = SpringTransactions.initiatingMethod();
        if (running.isEmpty()) {
            return () -> {};
        }
        String method = running.get();
        if (method.equals(transaction.getTransactionName())) {
            return describe(new Key(method, /* transactional= */ true)).enter(manager, unit.resources()::connection)
                    ::close;
        }
        if (deservesWarning(unit, transaction)) {
            describe(new Key(method, /* transactional= */ false)).reportDeferred(transaction.getTransactionName());
        }
        return () -> {};
    }

    /**
     * A transaction without a name can be the SDK's own. One of an additional database is not reported either, because
     * an inner transaction is the only way to use that database.
     */
    private boolean deservesWarning(UnitOfWork unit, TransactionExecution inner) {
        return !inner.getTransactionName().isEmpty()
                && !inner.isReadOnly()
                && units.participants().isMain(unit.owner());
    }

    private EnclosingMethod describe(Key method) {
        return methods.computeIfAbsent(
                method, key -> new EnclosingMethod(key.name(), key.transactional(), /* declaresIsolation= */ false));
    }
}
