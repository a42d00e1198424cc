package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the interventions of operators in transactions. */
public final class AuditLog {

    /** A dedicated logger, so that audit entries can be routed to a separate destination. */
    private static final Logger AUDIT = LoggerFactory.getLogger("assent.audit");

    private AuditLog() {}

    /** Logs an abort request, which has no effect if the transaction is decided. */
    public static void abortRequested(TransactionId transaction, String operator, String reason, String caller) {
        AUDIT.info(
                "An operator requests an abort: transaction={} by=\"{}\" reason=\"{}\" caller=\"{}\"",
                transaction,
                sanitize(operator),
                sanitize(reason),
                caller);
    }

    static void resolved(Request.Resolve request) {
        AUDIT.info(
                "An operator resolves a branch: transaction={} branch={} outcome={} by=\"{}\" reason=\"{}\""
                        + " caller=\"{}\"",
                request.id(),
                request.resolution().participant(),
                request.resolution().outcome(),
                sanitize(request.resolution().operator()),
                sanitize(request.resolution().reason()),
                request.resolution().caller());
    }

    /** Sanitizes user input so that it cannot forge another log line or another field of this one. */
    private static String sanitize(String text) {
        return text.replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]+", " ").replace('"', '\'');
    }
}
