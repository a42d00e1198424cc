package io.assent.participant.internal.xa.resource;

import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import java.sql.SQLException;
import javax.transaction.xa.XAException;

/** Interprets the exceptions of XA calls. */
final class XaFailures {

    private XaFailures() {}

    /** Describes an XA failure, preferring the database's message because it is more informative than the driver's. */
    static String describe(String step, XAException e) {
        String message = e.getCause() instanceof SQLException cause ? cause.getMessage() : e.getMessage();
        if (message != null && message.startsWith(BuiltInDialect.DAMAGED)) {
            return message; // The integrity check has failed, not the XA call that included it.
        }
        return step + " failed with code " + e.errorCode + (message == null ? "" : ": " + message);
    }

    static boolean isRollback(XAException e) {
        return e.errorCode >= XAException.XA_RBBASE && e.errorCode <= XAException.XA_RBEND;
    }
}
