package io.assent.participant.internal.jdbc.dialect.postgresql;

import io.assent.participant.internal.jdbc.dialect.BranchXid;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.transaction.xa.Xid;

/**
 * A branch's XID, read from the name that PostgreSQL's JDBC driver gives to a prepared transaction.
 *
 * @param transaction the global transaction ID in Base64
 * @param participant the branch qualifier in Base64
 */
record PostgresXid(String transaction, String participant) implements Xid {

    private static final String DIGIT = "[A-Za-z0-9+/]";
    private static final Pattern NAME =
            Pattern.compile(BranchXid.FORMAT_ID + "_(#{34}==)_((?:#{4})*(?:#{2}==|#{3}=)?)".replace("#", DIGIT));

    /** Returns the XID in the name of a prepared transaction, or empty if that is not a branch. */
    static Optional<Xid> parse(String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches() ? Optional.of(new PostgresXid(parts.group(1), parts.group(2))) : Optional.empty();
    }

    static String nameOf(Xid xid) {
        Base64.Encoder base64 = Base64.getEncoder();
        return xid.getFormatId() + "_" + base64.encodeToString(xid.getGlobalTransactionId()) + "_"
                + base64.encodeToString(xid.getBranchQualifier());
    }

    @Override
    public int getFormatId() {
        return BranchXid.FORMAT_ID;
    }

    @Override
    public byte[] getGlobalTransactionId() {
        return Base64.getDecoder().decode(transaction);
    }

    @Override
    public byte[] getBranchQualifier() {
        return Base64.getDecoder().decode(participant);
    }
}
