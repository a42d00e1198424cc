package io.assent.participant.internal.jdbc;

import io.assent.participant.internal.context.WarnOnce;
import java.sql.Connection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.util.ClassUtils;

/**
 * A method that runs in an {@link EnclosingTransaction}: a branch, an initiator, a saga step or a compensation. This
 * class holds what the method declares, and logs the warnings about it. It is thread-safe.
 *
 * <p>If such a method has no {@code @Transactional} itself, it <em>widens</em> the transaction of an inner method that
 * has one. Without the SDK's annotation on the outer method, that transaction would commit when the inner method
 * returns. With the annotation, it lasts until the outer method returns.
 */
public final class EnclosingMethod {

    private static final Logger LOG = LoggerFactory.getLogger(EnclosingMethod.class);

    private static final String REPOSITORY = "org.springframework.data.repository.Repository";
    private static final String WIDENING = "widening";

    private final String name;
    private final boolean transactional;
    private final boolean declaresIsolation;
    private final WarnOnce warn = new WarnOnce(LOG);

    /** The names of the repository methods that have joined, so that each is looked up once. */
    private final Set<String> repositoryMethods = ConcurrentHashMap.newKeySet();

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

    /**
     * Warns, once for each needed isolation level, that a joining transaction runs at another level.
     *
     * @param joining the name of that transaction, or null for an unnamed {@code TransactionTemplate}
     */
    void reportIgnored(@Nullable String joining, Isolation needed, Isolation actual) {
        warn.about(
                needed,
                "{} runs at the isolation level {} instead of {}, because it has joined the transaction of {}, whose"
                        + " level was already fixed. Annotate that method with @Transactional(isolation = {}), and"
                        + " likewise any method that uses the same branch before it.",
                joining == null ? "A TransactionTemplate" : joining,
                actual,
                needed,
                name,
                needed);
    }

    /**
     * Warns once that this method widens a transaction of the application. There is no warning if this method has its
     * own {@code @Transactional}, which shows that the wider transaction is intended.
     *
     * @param joining the name of the widened transaction, or null for an unnamed {@code TransactionTemplate}
     */
    void reportWidened(@Nullable String joining) {
        if (isFirstWidening(joining)) {
            warn.about(
                    WIDENING,
                    "{} has no @Transactional, but its Assent annotation widens the transaction of {}. Entities stay"
                            + " managed until the outer method returns, so later changes to them are stored, and locks"
                            + " around the inner call end before the commit. Put the annotation where @Transactional is."
                            + " If the wider transaction is intended, add @Transactional to the outer method.",
                    name,
                    joining == null ? "a TransactionTemplate" : joining);
        }
    }

    /**
     * Like {@link #reportWidened}, for an initiator. This warning does not mention managed entities, because each inner
     * transaction of an initiator has its own persistence context.
     */
    public void reportDeferred(String inner) {
        if (isFirstWidening(inner)) {
            warn.about(
                    WIDENING,
                    "{} has no @Transactional, but its @DistributedTransactional widens the transaction of {}. That"
                            + " method no longer commits when it returns, so locks around its call end before the commit,"
                            + " and it cannot be retried alone. Put the annotation where @Transactional is. If the wider"
                            + " transaction is intended, add @Transactional to the outer method.",
                    name,
                    inner);
        }
    }

    /**
     * Returns whether this method widens the inner transaction, and has not warned of a widening yet. The transaction
     * of a Spring Data repository does not count, because the application has not declared it.
     */
    private boolean isFirstWidening(@Nullable String inner) {
        return !transactional && !warn.hasWarnedAbout(WIDENING) && (inner == null || !isRepositoryMethod(inner));
    }

    /**
     * Returns whether the transaction is that of a repository method. Spring names it {@code class.method} after the
     * implementation, which is either Spring Data's or the application's own base class of repositories.
     */
    private boolean isRepositoryMethod(String transaction) {
        if (transaction.startsWith("org.springframework.") || repositoryMethods.contains(transaction)) {
            return true;
        }
        try {
            String className = ClassUtils.getPackageName(transaction); // The part before the last dot.
            Class<?> target = ClassUtils.forName(className, null);
            boolean repository = ClassUtils.forName(REPOSITORY, null).isAssignableFrom(target);
            if (repository) {
                repositoryMethods.add(transaction);
            }
            return repository;
        } catch (ClassNotFoundException e) {
            return false; // The name is that of a template, or the application does not use Spring Data.
        }
    }
}
