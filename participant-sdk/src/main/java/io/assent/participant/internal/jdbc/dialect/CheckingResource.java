package io.assent.participant.internal.jdbc.dialect;

import javax.transaction.xa.XAException;
import javax.transaction.xa.Xid;

/** Implemented by an XA resource that can check a branch's integrity in the round trip of its prepare (rule P10). */
public interface CheckingResource {

    /** Prepares the branch if the SQL condition holds, and otherwise fails with a rollback code. */
    int prepareIfIntact(Xid xid, String condition) throws XAException;
}
