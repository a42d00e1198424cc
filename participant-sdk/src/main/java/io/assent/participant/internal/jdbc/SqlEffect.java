package io.assent.participant.internal.jdbc;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What SQL does to the database, as far as its text tells: a function or a view that changes something looks as if it
 * read. Where the text leaves room, it is taken for a change.
 */
enum SqlEffect {
    /** It changes nothing. */
    READS,
    /** It changes no row and locks none: it takes numbers from a sequence, or sets up the session. */
    TOUCHES_NO_ROW,
    /** It may change rows or tables, or hold locks. */
    CHANGES;

    private static final Set<String> QUERIES =
            Set.of("SELECT", "WITH", "VALUES", "TABLE", "SHOW", "EXPLAIN", "DESCRIBE", "DESC");
    private static final Set<String> OF_SESSION =
            Set.of("SET", "RESET", "USE", "COMMIT", "ROLLBACK", "SAVEPOINT", "RELEASE");
    private static final Set<String> CHANGING = Set.of("INSERT", "UPDATE", "DELETE", "MERGE", "REPLACE");
    private static final Set<String> LOCKING = Set.of("UPDATE", "SHARE", "NO", "KEY");

    private static final String REST = "|--[^\\n]*+|/\\*(?!M?!).*?\\*/|\"[^\"]*+\"|`[^`]*+`"
            + "|\\$(?<tag>(?:[A-Za-z_]\\w*+)?)\\$.*?\\$\\k<tag>\\$|(?<word>[\\p{L}_][\\p{L}\\p{N}_$]*+)|\\S";
    private static final Pattern STANDARD = Pattern.compile("'[^']*+'" + REST, Pattern.DOTALL);

    /** Strings in which a backslash takes a quotation mark its meaning, as in MariaDB. */
    private static final Pattern WITH_ESCAPES =
            Pattern.compile("'[^'\\\\]*+(?:\\\\.[^'\\\\]*+)*+'" + REST, Pattern.DOTALL);

    /** What all statements of this text do. */
    static SqlEffect of(String sql) {
        SqlEffect effect = new Reader(STANDARD.matcher(sql)).read();
        return sql.contains("\\'") ? worse(effect, new Reader(WITH_ESCAPES.matcher(sql)).read()) : effect;
    }

    /** Returns the first word of each statement in the text, in upper case. */
    static List<String> keywords(String sql) {
        List<String> keywords = new ArrayList<>();
        boolean several = sql.indexOf(';') >= 0;
        boolean atStart = true;
        for (Matcher tokens = STANDARD.matcher(sql); (atStart || several) && tokens.find(); ) {
            String word = tokens.group("word");
            if (word != null && atStart) {
                keywords.add(word.toUpperCase(Locale.ROOT));
            }
            atStart = ";".equals(tokens.group()) || atStart && word == null;
        }
        return keywords;
    }

    private static SqlEffect worse(SqlEffect one, SqlEffect other) {
        return one.compareTo(other) >= 0 ? one : other;
    }

    /** Goes through the text, token by token, and keeps the last two. */
    private static final class Reader {
        private static final String START = "";

        private final Matcher tokens;
        private String beforeLast = START;
        private String last = START;
        private boolean explained;

        Reader(Matcher tokens) {
            this.tokens = tokens;
        }

        SqlEffect read() {
            SqlEffect effect = READS;
            while (effect != CHANGES && tokens.find()) {
                String text = tokens.group();
                if (text.startsWith("--") || text.startsWith("/*") && text.length() > 1) {
                    continue;
                }
                String word = tokens.group("word");
                String token = word != null ? word.toUpperCase(Locale.ROOT) : text.length() > 1 ? "'" : text;
                effect = worse(effect, last.equals(START) ? first(token) : further(token));
                if (";".equals(token)) {
                    beforeLast = START;
                    last = START;
                    explained = false;
                } else if (!last.equals(START) || !"(".equals(token)) {
                    beforeLast = last;
                    last = token;
                }
            }
            return effect;
        }

        private SqlEffect first(String token) {
            explained = "EXPLAIN".equals(token);
            boolean harmless = QUERIES.contains(token) || "(".equals(token) || ";".equals(token);
            return harmless ? READS : OF_SESSION.contains(token) ? TOUCHES_NO_ROW : CHANGES;
        }

        private SqlEffect further(String token) {
            boolean named = Character.isLetter(token.charAt(0)) || "'".equals(token) || "_".equals(token);
            boolean begins = explained || "(".equals(beforeLast) || ")".equals(beforeLast);
            boolean changes = CHANGING.contains(last) && begins && named;
            boolean locks = "FOR".equals(last) && !"VALUE".equals(beforeLast) && LOCKING.contains(token)
                    || "LOCK".equals(last) && "IN".equals(token);
            if (changes || locks || "INTO".equals(token)) {
                return CHANGES;
            }
            boolean numbers = "NEXTVAL".equals(token) || "NEXT".equals(last) && "VALUE".equals(token);
            return numbers ? TOUCHES_NO_ROW : READS;
        }
    }
}
