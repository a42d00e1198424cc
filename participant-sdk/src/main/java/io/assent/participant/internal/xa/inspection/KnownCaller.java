package io.assent.participant.internal.xa.inspection;

import io.assent.participant.internal.jdbc.sql.Sql;
import java.lang.StackWalker.StackFrame;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The library code that the SDK recognizes on the thread's stack. A connection does not reveal why it was requested, so
 * the SDK asks {@link #isOnStack} where a library needs special treatment. No other class walks the stack.
 */
public enum KnownCaller {

    /**
     * Spring creates a singleton. Its work, such as creating tables, belongs to application startup, even if lazy
     * initialization defers it to the first request that needs the bean.
     */
    BEAN_CREATION(Reach.TRANSACTION, inClass("org.springframework.beans.factory.support.DefaultSingletonBeanRegistry")),

    /**
     * A library opens a second connection so that its work survives a rollback. Table-based ID generators keep a
     * reserved block of IDs in memory, and would hand it out twice if the reservation were rolled back with the branch.
     * Locks in a table must likewise be visible to other instances at once.
     */
    ISOLATED_WORK(
            Reach.NEAR,
            inClass(
                    "net.javacrumbs.shedlock.provider.jdbc.JdbcStorageAccessor",
                    "net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateStorageAccessor",
                    "org.hibernate.resource.transaction.backend.jdbc.internal.JdbcIsolationDelegate",
                    "org.springframework.jdbc.support.incrementer.MySQLMaxValueIncrementer")),

    /** Spring's advice begins a transaction, as opposed to a template or a direct call of the manager. */
    TRANSACTION_ADVICE(Reach.NEAR, frame -> frame.getMethodName().equals("createTransactionIfNecessary")),

    /** Jdbi opens a connection, and will assume an outer transaction if auto-commit is disabled. */
    JDBI(Reach.NEAR, inClass("org.jdbi.v3.core.Jdbi", "org.jdbi.core.Jdbi")),

    /**
     * A library borrows a connection to run a statement, and will not commit it. This does not match a transaction
     * manager or code that commits by itself, because they obtain their connections directly.
     */
    STATEMENT_TEMPLATE(
            Reach.ALL,
            withSignature(
                    "org\\.springframework\\.jdbc\\.core\\.JdbcTemplate\\(.*StatementCallback",
                    "org\\.mybatis\\.spring\\.",
                    "org\\.jooq\\.impl\\.AbstractQuery\\(")),

    /**
     * Hibernate flushes a change, or the SDK runs its own statement. The current key of a routing data source applies
     * to neither.
     */
    UNROUTED_WORK(
            Reach.ALL, inClass("org.hibernate.event.internal.AbstractFlushingEventListener", Sql.class.getName()));

    /** The part of the stack that is searched. */
    enum Reach {
        /** Enough frames for the wrappers of a data source and the library's own. */
        NEAR,
        /** The frames since the thread entered its transaction, as a called service or as the initiator. */
        TRANSACTION,
        /** The frames since the thread began to serve its request. */
        REQUEST,
        ALL
    }

    private static final int NEAR_FRAMES = 64;
    private static final String FILTER = "io.assent.participant.internal.transaction.http.TransactionFilter";
    private static final Predicate<StackFrame> REQUEST_ENTRY = inClass(FILTER);
    private static final Predicate<StackFrame> TRANSACTION_ENTRY =
            inClass(FILTER, "io.assent.participant.internal.initiator.DistributedTransactions");

    private final Reach reach;

    @SuppressWarnings("ImmutableEnumChecker") // The predicates have no state.
    private final Predicate<StackFrame> frame;

    KnownCaller(Reach reach, Predicate<StackFrame> frame) {
        this.reach = reach;
        this.frame = frame;
    }

    /** Returns whether this code is running on the current thread. */
    public boolean isOnStack() {
        return find(reach, frame).isPresent();
    }

    /** Returns the innermost frame of the current thread that matches. */
    static Optional<StackFrame> find(Reach reach, Predicate<StackFrame> wanted) {
        return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(frames -> within(reach, frames).filter(wanted).findFirst());
    }

    private static Stream<StackFrame> within(Reach reach, Stream<StackFrame> frames) {
        return switch (reach) {
            case NEAR -> frames.limit(NEAR_FRAMES);
            case TRANSACTION -> frames.takeWhile(TRANSACTION_ENTRY.negate());
            case REQUEST -> frames.takeWhile(REQUEST_ENTRY.negate());
            case ALL -> frames;
        };
    }

    private static Predicate<StackFrame> inClass(String... names) {
        Set<String> classes = Set.of(names);
        return frame -> classes.contains(frame.getClassName());
    }

    /** Matches a frame whose class name and method descriptor, as in {@code a.B(I)V}, begin with any given pattern. */
    private static Predicate<StackFrame> withSignature(String... patterns) {
        Pattern pattern = Pattern.compile(String.join("|", patterns));
        return frame ->
                pattern.matcher(frame.getClassName() + frame.getDescriptor()).lookingAt();
    }
}
