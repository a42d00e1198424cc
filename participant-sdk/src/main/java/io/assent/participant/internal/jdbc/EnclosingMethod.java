package io.assent.participant.internal.jdbc;

import java.sql.Connection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Isolation;

/**
 * A method that runs in an {@link EnclosingTransaction}: a branch, an initiator, a saga step or a compensation. This
 * class is thread-safe.
 */
public final class EnclosingMethod {

    private static final Logger LOG = LoggerFactory.getLogger(EnclosingMethod.class);

    private final String name;
    private final boolean transactional;
    private final boolean declaresIsolation;
    private final Set<Isolation> reported = ConcurrentHashMap.newKeySet();

    /**
     * Describes a method.
     *
     * @param name the qualified name, which Spring also gives to the method's own {@code @Transactional}
     * @param transactional whether the application has declared a Spring transaction for the method
     * @param declaresIsolation whether the method is known to have an isolation level of its own
     */
    public EnclosingMethod(String name, boolean transactional, boolean declaresIsolation) {
        this.name = name;
        this.transactional = transactional;
        this.declaresIsolation = declaresIsolation;
    }

    /**
     * Marks the manager's current transaction as this method's, until the result is closed.
     *
     * @param connection provides the transaction's connection, or null if it has none
     */
    public EnclosingTransaction enter(PlatformTransactionManager manager, Supplier<@Nullable Connection> connection) {
        return EnclosingTransaction.begin(this, manager, connection);
    }

    String name() {
        return name;
    }

    /** Returns whether the application has declared a Spring transaction for the method. */
    public boolean isTransactional() {
        return transactional;
    }

    boolean declaresIsolation() {
        return declaresIsolation;
    }

    /** Warns, once for each level, that a joining transaction runs at another level than it needs. */
    void reportIgnored(@Nullable String joining, Isolation needed, Isolation actual) {
        if (reported.add(needed)) {
            LOG.warn(
                    "{} runs at the isolation level {} instead of {}, because it has joined the transaction of {}, whose"
                            + " level was already fixed. Annotate that method with @Transactional(isolation = {}), and"
                            + " likewise any method that uses the same branch before it.",
                    joining == null ? "A TransactionTemplate" : joining,
                    actual,
                    needed,
                    name,
                    needed);
        }
    }
}
