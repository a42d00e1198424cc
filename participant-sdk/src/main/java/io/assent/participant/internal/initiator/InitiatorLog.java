package io.assent.participant.internal.initiator;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.state.ContextState;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.transport.RemoteText;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * Logs the steps of an initiator at DEBUG. Each method checks the level first, so its callers need no guard. Idempotency
 * keys, labels and the messages of exceptions are left out, because they can contain the application's data.
 */
final class InitiatorLog {

    private static final int MAX_TEXT_LENGTH = 500;

    private static final Logger LOG = LoggerFactory.getLogger(InitiatorLog.class);

    private InitiatorLog() {}

    static void began(TransactionSettings settings, TransactionId transaction) {
        if (LOG.isDebugEnabled()) {
            LOG.debug(
                    "Began a distributed transaction for \"{}\": transaction={} protocol={} timeout={}",
                    singleLine(settings.name()),
                    transaction,
                    settings.protocol(),
                    settings.timeout());
        }
    }

    static void joined(TransactionSettings settings, TransactionContext context) {
        if (LOG.isDebugEnabled()) {
            LOG.debug(
                    "\"{}\" joins the existing distributed transaction: transaction={}",
                    singleLine(settings.name()),
                    idOf(context));
        }
    }

    static void requestingCommit(TransactionContext context) {
        if (LOG.isDebugEnabled()) {
            LOG.debug("Requesting the commit: transaction={} branches={}", idOf(context), branchesOf(context));
        }
    }

    static void requestingAbort(TransactionContext context) {
        if (LOG.isDebugEnabled()) {
            LOG.debug("Requesting the abort: transaction={} branches={}", idOf(context), branchesOf(context));
        }
    }

    /** Logs the outcome, given as the status that a {@link TransactionSynchronization} receives. */
    static void ended(TransactionContext context, int status) {
        if (LOG.isDebugEnabled()) {
            String outcome = switch (status) {
                case TransactionSynchronization.STATUS_COMMITTED -> "has committed";
                case TransactionSynchronization.STATUS_ROLLED_BACK -> "has aborted";
                default -> "has an unknown or mixed outcome";
            };
            LOG.debug("The distributed transaction {}: transaction={}", outcome, idOf(context));
        }
    }

    /** A transaction begins on first use, so one that has used no database and called no service has no ID. */
    private static String idOf(TransactionContext context) {
        return context.idIfBegun().map(Object::toString).orElse("not-begun");
    }

    private static String branchesOf(TransactionContext context) {
        return singleLine(ContextState.of(context).commitMembers().stream()
                .map(Member::participant)
                .collect(Collectors.joining(",", "[", "]")));
    }

    /** Names come from the application and from called services, and must not be able to forge a log line. */
    private static String singleLine(String text) {
        return RemoteText.singleLine(text, MAX_TEXT_LENGTH);
    }
}
