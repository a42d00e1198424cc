package io.assent.participant.internal.jdbc.dialect;

import javax.transaction.xa.XAException;
import javax.transaction.xa.Xid;

/** Implemented by an XA resource that can check a branch's integrity in the round trip of its prepare (rule P10). */
public interface CheckingResource {

    /**
     * Prepares the branch if the query returns a row, and otherwise fails with a rollback code.
     *
     * @param intactQuery a query without parameters
     */
    int prepareIfIntact(Xid xid, String intactQuery) throws XAException;
}
