package io.assent.participant.internal.jdbc.sql;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The ways to split SQL into tokens. They differ only in where a string literal ends. */
enum SqlSyntax {
    /** A backslash is an ordinary character. */
    STANDARD("'[^']*+'"),

    /** A backslash escapes a quote inside a string, as in MariaDB. */
    BACKSLASH_ESCAPES("'[^'\\\\]*+(?:\\\\.[^'\\\\]*+)*+'"),

    /** A backslash escapes a quote only in a string with the prefix E. */
    POSTGRES("[Ee]'(?:[^'\\\\]++|\\\\.|'')*+'|'[^']*+'");

    private final Pattern token;

    SqlSyntax(String stringLiteral) {
        String lineComment = "--[^\\n]*+";
        // MySQL and MariaDB execute the content of a comment that begins with ! or M!.
        String blockComment = "/\\*(?!M?!).*?\\*/";
        String quotedName = "\"[^\"]*+\"|`[^`]*+`";
        String dollarQuoted = "\\$(?<tag>(?:[A-Za-z_]\\w*+)?)\\$.*?\\$\\k<tag>\\$";
        String word = "(?<word>[\\p{L}_][\\p{L}\\p{N}_$]*+)";
        String otherCharacter = "\\S";
        this.token = Pattern.compile(
                String.join(
                        "|", stringLiteral, lineComment, blockComment, quotedName, dollarQuoted, word, otherCharacter),
                Pattern.DOTALL);
    }

    /**
     * Returns a matcher that finds each token. The group {@code word} is set for a keyword or an unquoted name, and the
     * group {@code tag} for text in dollar quotes.
     */
    Matcher tokensOf(String sql) {
        return token.matcher(sql);
    }
}
