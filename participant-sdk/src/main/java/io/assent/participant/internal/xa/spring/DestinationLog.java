package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.transport.RemoteText;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * Logs at DEBUG, for each Spring transaction of one manager, whether its work joins a branch, stays local or is
 * rejected, and why.
 *
 * <p>Each method checks the level before it does anything else, so its callers need no guard. No method tests the
 * {@link Destination.Fact}s that have led to a destination. Such a test can fetch a connection, and logging must not
 * change what the SDK does.
 *
 * @param manager the bean name of the transaction manager
 */
record DestinationLog(String manager, UnitOfWorkTracker units) {

    private static final int MAX_NAME_LENGTH = 200;
    private static final String STAYS_LOCAL = "stays local, because there is no distributed transaction";

    private static final Logger LOG = LoggerFactory.getLogger(DestinationLog.class);

    static boolean isEnabled() {
        return LOG.isDebugEnabled();
    }

    /** Logs the rejection of a {@code @Branch} method, which happens before its manager sees a transaction. */
    static void rejected(Destination rejection, BranchMethod method) {
        if (isEnabled()) {
            LOG.debug(
                    "@Branch method {} {}: transaction={}",
                    quote(method.definition().getName()),
                    explainRejection(rejection),
                    idOf(TransactionContext.current()));
        }
    }

    /** Logs that a transaction begins on a thread without a distributed one. */
    void local(String name) {
        if (isEnabled()) {
            log(name, STAYS_LOCAL, null);
        }
    }

    /** Logs the destination of a transaction that does not become a unit of work. */
    void decided(Destination destination, TransactionDefinition definition) {
        if (isEnabled()) {
            log(definition.getName(), explain(destination, definition), TransactionContext.current());
        }
    }

    /** Logs a call for which Spring begins no transaction, so that there is nothing to decide. */
    void notBegun(DefaultTransactionStatus status, TransactionDefinition definition) {
        if (isEnabled() && units.position() != WorkPosition.NO_TRANSACTION) {
            String event = status.hasTransaction()
                    ? "takes part in the enclosing Spring transaction"
                    : "does not begin, because of " + propagationOf(definition);
            log(definition.getName(), event, TransactionContext.current());
        }
    }

    /** Logs a transaction with {@code NESTED} inside another one. */
    void nested(TransactionExecution transaction) {
        if (isEnabled() && units.position() != WorkPosition.NO_TRANSACTION) {
            log(
                    transaction.getTransactionName(),
                    "takes part in the enclosing Spring transaction with a savepoint, because of NESTED",
                    TransactionContext.current());
        }
    }

    void unitStarted(UnitOfWork unit) {
        if (isEnabled()) {
            String branch = "joins the branch of " + quote(unit.owner().id());
            log(unit, unit.hasEnteredBranch() ? branch : branch + ", which opens on first use");
        }
    }

    void unitSuspended(UnitOfWork unit) {
        if (isEnabled()) {
            log(unit, "is suspended");
        }
    }

    void unitResumed(UnitOfWork unit) {
        if (isEnabled()) {
            log(unit, "is resumed");
        }
    }

    void unitCompleted(UnitOfWork unit) {
        if (isEnabled()) {
            log(unit, unit.isLocallyCommitted() ? "has ended, and its work awaits the outcome" : "has rolled back");
        }
    }

    private String explain(Destination destination, TransactionDefinition definition) {
        return switch (destination) {
            case LOCAL -> STAYS_LOCAL;
            // JOIN_UNIT gets here only for NOT_SUPPORTED. Any other transaction with this destination starts a unit,
            // which unitStarted logs.
            case JOIN_UNIT -> "does not leave the branch, because its manager cannot suspend the enclosing transaction";
            case BEGIN_INDEPENDENT, INDEPENDENT -> "stays local, because " + whyIndependent(definition);
            case READ_OUTSIDE_UNITS -> "does not join the branch and may only read, because " + whyOutside(definition);
            case READ_FROM_POOL ->
                "reads only committed data, because it is read-only and the branch of its database is unused or busy";
            default -> explainRejection(destination);
        };
    }

    private static String whyIndependent(TransactionDefinition definition) {
        return switch (propagationOf(definition)) {
            case REQUIRES_NEW -> "of REQUIRES_NEW";
            case NOT_SUPPORTED -> "of NOT_SUPPORTED";
            default -> "it runs within independent work, as under REQUIRES_NEW or NOT_SUPPORTED";
        };
    }

    private String whyOutside(TransactionDefinition definition) {
        if (propagationOf(definition) == Propagation.NOT_SUPPORTED) {
            return "NOT_SUPPORTED cannot suspend the distributed transaction here";
        }
        if (units.participants().main().isEmpty()) {
            return "this service has no participant ID";
        }
        return switch (units.position()) {
            case IN_REQUEST -> "it runs outside a @Branch method";
            case OTHER_THREAD -> "it runs on another thread than the request or the initiating method";
            case BETWEEN_UNITS -> "it is read-only and the branch has no work yet";
            default -> "it is read-only and has another manager than the enclosing transaction";
        };
    }

    private static String explainRejection(Destination rejection) {
        String reason = switch (rejection) {
            case REJECT_NO_DISTRIBUTED_TRANSACTION -> "there is no distributed transaction";
            case REJECT_NO_PARTICIPANT -> "this service has no participant ID";
            case REJECT_OTHER_THREAD -> "it runs on another thread than the request or the initiating method";
            case REJECT_INSIDE_LOCAL_TRANSACTION -> "it is called inside a local transaction";
            case REJECT_FOREIGN_MANAGER -> "its manager cannot use a branch here";
            case REJECT_UNKNOWN_PROPAGATION -> "its manager is final or a proxy, and so hides the propagation";
            case REJECT_UNOBSERVABLE_WRITES -> "it is outside the branch and the SDK cannot see whether it writes";
            case REJECT_UNOBSERVABLE_END -> "Spring would not report the end of its NOT_SUPPORTED";
            case LOCAL,
                    JOIN_UNIT,
                    BEGIN_UNIT,
                    BEGIN_INDEPENDENT,
                    INDEPENDENT,
                    READ_OUTSIDE_UNITS,
                    READ_FROM_POOL,
                    ASK_MANAGER -> "its destination " + rejection + " is unexpected";
        };
        return "is rejected, because " + reason;
    }

    private void log(UnitOfWork unit, String event) {
        log(unit.name(), event, unit.context());
    }

    private void log(@Nullable String name, String event, @Nullable TransactionContext context) {
        LOG.debug("Spring transaction {} {}: transaction={} manager={}", quote(name), event, idOf(context), manager);
    }

    /** The application can give a transaction any name, which must not be able to forge a log line. */
    private static String quote(@Nullable String name) {
        return name == null || name.isEmpty() ? "(unnamed)" : '"' + RemoteText.singleLine(name, MAX_NAME_LENGTH) + '"';
    }

    /** An initiator's transaction receives its ID on first use, which logging must not cause. */
    private static String idOf(@Nullable TransactionContext context) {
        return context == null
                ? "none"
                : context.idIfBegun().map(Object::toString).orElse("not-begun");
    }

    private static Propagation propagationOf(TransactionDefinition definition) {
        return Arrays.stream(Propagation.values())
                .filter(propagation -> propagation.value() == definition.getPropagationBehavior())
                .findFirst()
                .orElse(Propagation.REQUIRED);
    }
}
