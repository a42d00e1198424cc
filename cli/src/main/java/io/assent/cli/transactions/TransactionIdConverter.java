package io.assent.cli.transactions;

import io.assent.cli.database.BranchNames;
import io.assent.protocol.TransactionId;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Accepts a transaction ID, or the name under which a database lists one of the transaction's prepared branches. The
 * result is always an ID, so that an argument cannot alter the path or the query of a request.
 */
public final class TransactionIdConverter implements ITypeConverter<String> {

    public static final String DESCRIPTION =
            "The transaction ID, or a database's name for one of its prepared branches.";

    /** A way to write an XID. The pattern's group has the 25 bytes of the ID. */
    private record Notation(String pattern, Function<String, byte[]> decoder) {}

    private static final List<Notation> NOTATIONS = List.of(
            new Notation(BranchNames.POSTGRESQL, Base64.getDecoder()::decode),
            // MariaDB, whose quotes a shell may have removed
            new Notation("X'?(\\p{XDigit}{50})'?(?:,.+," + BranchNames.FORMAT_ID + ")?", HexFormat.of()::parseHex),
            // MySQL
            new Notation("0x(\\p{XDigit}{50})\\p{XDigit}*", HexFormat.of()::parseHex),
            // H2
            new Notation(
                    "XID\\|" + BranchNames.FORMAT_ID + "\\|[\\w-]+\\|([\\w-]{34})", Base64.getUrlDecoder()::decode));

    @Override
    public String convert(String text) {
        if (text.matches("[0-9a-v]{40}")) {
            return text;
        }
        for (Notation notation : NOTATIONS) {
            Matcher name = Pattern.compile(notation.pattern()).matcher(text.strip());
            if (name.matches()) {
                return TransactionId.ofBytes(notation.decoder().apply(name.group(1)))
                        .toString();
            }
        }
        throw new TypeConversionException("'" + text + "' is not a transaction ID of 40 characters from 0-9 and a-v,"
                + " nor the name of one of Assent's branches in pg_prepared_xacts, XA RECOVER FORMAT='SQL' (MariaDB)"
                + " or XA RECOVER CONVERT XID (MySQL)");
    }
}
