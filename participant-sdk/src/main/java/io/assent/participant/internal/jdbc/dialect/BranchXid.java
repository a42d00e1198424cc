package io.assent.participant.internal.jdbc.dialect;

import io.assent.protocol.TransactionId;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import javax.transaction.xa.Xid;

/**
 * The XID of a branch, made of the 25 bytes of the transaction id and the participant id.
 *
 * @param transaction the transaction id
 * @param participant the participant id
 */
public record BranchXid(TransactionId transaction, String participant) implements Xid {

    /** "ASST" in ASCII. A prepared transaction with any other format id does not belong to Assent. */
    public static final int FORMAT_ID = 0x41535354;

    /** Returns the transaction id in the XID, or empty if the XID is not that of a branch of the participant. */
    public static Optional<TransactionId> transactionOf(Xid xid, String participant) {
        boolean ours = xid.getFormatId() == FORMAT_ID
                && Arrays.equals(xid.getBranchQualifier(), participant.getBytes(StandardCharsets.US_ASCII))
                && xid.getGlobalTransactionId().length == TransactionId.LENGTH;
        return ours ? Optional.of(TransactionId.ofBytes(xid.getGlobalTransactionId())) : Optional.empty();
    }

    @Override
    public int getFormatId() {
        return FORMAT_ID;
    }

    @Override
    public byte[] getGlobalTransactionId() {
        return transaction.toByteArray();
    }

    @Override
    public byte[] getBranchQualifier() {
        return participant.getBytes(StandardCharsets.US_ASCII);
    }
}
