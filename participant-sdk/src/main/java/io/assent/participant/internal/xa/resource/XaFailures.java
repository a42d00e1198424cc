package io.assent.participant.internal.xa.resource;

import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import java.sql.SQLException;
import javax.transaction.xa.XAException;

/** Interprets the exceptions of XA calls. */
final class XaFailures {

    private XaFailures() {}

    /** Describes an XA failure, preferring the database's exception because it is more informative than the driver's. */
    static String describe(String step, XAException e) {
        String message = e.getCause() instanceof SQLException cause ? cause.getMessage() : e.getMessage();
        if (message != null && message.startsWith(BuiltInDialect.DAMAGED)) {
            return message; // The integrity check has failed, not the XA call that included it.
        }
        // A prepare checks deferred constraints, whose errors quote rows.
        return step + " failed with code " + e.errorCode + ": "
                + FailureText.of(e.getCause() instanceof SQLException cause ? cause : e);
    }

    static boolean isRollback(XAException e) {
        return e.errorCode >= XAException.XA_RBBASE && e.errorCode <= XAException.XA_RBEND;
    }
}
