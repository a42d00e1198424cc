package io.assent.participant.internal.jdbc.dialect;

import javax.transaction.xa.XAException;
import javax.transaction.xa.Xid;

/** Implemented by an XA resource that can send a branch's integrity check and its prepare in one round trip. */
public interface PipelinedPrepare {

    /** The reason that is reported for a branch that fails its integrity check. */
    String DAMAGED = "an error or a statement has rolled back or ended the branch's database transaction";

    /**
     * Prepares the branch like {@link javax.transaction.xa.XAResource#prepare}, but fails if the query returns no row.
     */
    int prepareIf(String query, Xid xid) throws XAException;
}
