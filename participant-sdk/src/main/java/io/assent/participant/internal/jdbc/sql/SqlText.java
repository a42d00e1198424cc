package io.assent.participant.internal.jdbc.sql;

import static io.assent.participant.internal.jdbc.sql.SqlEffect.CHANGES;
import static io.assent.participant.internal.jdbc.sql.SqlEffect.READS;
import static io.assent.participant.internal.jdbc.sql.SqlEffect.TOUCHES_NO_ROW;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * SQL that has been tokenized once for all checks.
 *
 * @param text the SQL, which may consist of several statements
 * @param effect the effect of all statements
 * @param statements the first word of each statement in upper case. For {@code SET} and {@code CREATE}, whose options
 *     decide whether they commit, the remaining tokens follow
 * @param callsFunctions whether a query calls a function that might change data
 * @param ordinary whether the text is one query or change that can affect neither the transaction nor the session, as
 *     far as it shows. Most statements are, and a branch skips those checks for them
 */
public record SqlText(
        String text, SqlEffect effect, List<List<String>> statements, boolean callsFunctions, boolean ordinary) {

    private static final Set<String> QUERIES =
            Set.of("SELECT", "WITH", "VALUES", "TABLE", "SHOW", "EXPLAIN", "DESCRIBE", "DESC");
    private static final Set<String> SESSION_COMMANDS =
            Set.of("SET", "RESET", "USE", "COMMIT", "ROLLBACK", "SAVEPOINT", "RELEASE");
    private static final Set<String> CHANGING = Set.of("INSERT", "UPDATE", "DELETE", "MERGE", "REPLACE");
    private static final Set<String> LOCKING = Set.of("UPDATE", "SHARE", "NO", "KEY");
    private static final Set<String> ORDINARY = Set.of("SELECT", "WITH", "INSERT", "UPDATE", "DELETE");
    private static final List<String> NOT_ORDINARY = List.of(";", "set_config", "SET_CONFIG", "_lock", "_LOCK");

    private static final String OTHER_TOKENS = "|--[^\\n]*+|/\\*(?!M?!).*?\\*/|\"[^\"]*+\"|`[^`]*+`"
            + "|\\$(?<tag>(?:[A-Za-z_]\\w*+)?)\\$.*?\\$\\k<tag>\\$|(?<word>[\\p{L}_][\\p{L}\\p{N}_$]*+)|\\S";
    private static final Pattern STANDARD = Pattern.compile("'[^']*+'" + OTHER_TOKENS, Pattern.DOTALL);

    /** The syntax in which a backslash escapes a quote inside a string, as in MariaDB. */
    private static final Pattern WITH_ESCAPES =
            Pattern.compile("'[^'\\\\]*+(?:\\\\.[^'\\\\]*+)*+'" + OTHER_TOKENS, Pattern.DOTALL);

    /** PostgreSQL's syntax, in which a backslash escapes a quote only in a string with the prefix E. */
    private static final Pattern POSTGRES =
            Pattern.compile("[Ee]'(?:[^'\\\\]++|\\\\.|'')*+'|'[^']*+'" + OTHER_TOKENS, Pattern.DOTALL);

    private static final Pattern QUOTED_NAME = Pattern.compile("['\"][\\w.]+['\"]");

    private static final Pattern SETS_PARAMETER = Pattern.compile("(?is)\\s*select\\s+set_config\\b(?!.*\\bfrom\\b).*");
    private static final Set<String> NEEDS_BRANCH_ROW = Set.of(
            "ROLE",
            "AUTHORIZATION",
            "ONLY",
            "TRANSACTION_READ_ONLY",
            "SAVEPOINT",
            "ROLLBACK",
            "ABORT",
            "END",
            "PREPARE");
    private static final Set<String> WITH_OPTIONS = Set.of("SET", "CREATE");

    /** The length of the longest text that is cached. */
    static final int MAX_CACHED_LENGTH = 4096;

    private static final int CACHE_SIZE = 1024;

    /** Emptied when it is full, because tracking the order of use would cost every statement a write. */
    private static final Map<String, SqlText> RECENT = new ConcurrentHashMap<>();

    public SqlText {
        statements = statements.stream().map(List::copyOf).toList();
    }

    /** Tokenizes the SQL, unless that has been done recently. */
    public static SqlText of(String sql) {
        if (sql.length() > MAX_CACHED_LENGTH) {
            return tokenize(sql);
        }
        SqlText known = RECENT.get(sql);
        if (known == null && RECENT.size() >= CACHE_SIZE) {
            RECENT.clear();
        }
        return known != null ? known : RECENT.computeIfAbsent(sql, SqlText::tokenize);
    }

    /** Returns whether a statement certainly changes rows, unlike a procedure or a locking query. */
    public boolean writesRows() {
        return statements.stream().anyMatch(words -> CHANGING.contains(words.getFirst()));
    }

    /** Returns whether the text appears to do nothing but configure the session. */
    public boolean onlyConfigures() {
        return effect == TOUCHES_NO_ROW
                || (effect == READS && SETS_PARAMETER.matcher(text).matches());
    }

    /**
     * Returns whether the text locks tables or only sets parameters, which on PostgreSQL takes no snapshot, and can
     * neither prevent nor undo a later insert of the branch's row.
     */
    public boolean mayPrecedeBranchRow() {
        boolean locks = statements.stream().anyMatch(words -> words.getFirst().equals("LOCK"));
        boolean sets = !statements.isEmpty()
                && statements.stream().allMatch(words -> words.getFirst().equals("SET"));
        return (locks || sets) && statements.stream().flatMap(List::stream).noneMatch(NEEDS_BRANCH_ROW::contains);
    }

    /** Returns whether a statement may set a variable or take a named lock that outlasts the transaction. */
    public boolean mayKeepSessionState() {
        return effect == TOUCHES_NO_ROW || text.contains("_lock") || text.contains("_LOCK");
    }

    /**
     * Returns PostgreSQL's reading of the text without its comments, and without quoted text other than plain names.
     * The body of a {@code DO} block counts as code.
     */
    public String postgresCode() {
        boolean block = statements.stream().anyMatch(words -> words.getFirst().equals("DO"));
        return POSTGRES.matcher(text).replaceAll(match -> {
            String token = match.group();
            String tag = match.group("tag");
            if (block && tag != null) {
                String body = token.substring(tag.length() + 2, token.length() - tag.length() - 2);
                return Matcher.quoteReplacement(tokenize(body).postgresCode());
            }
            return token.length() == 1
                            || match.group("word") != null
                            || QUOTED_NAME.matcher(token).matches()
                    ? "$0"
                    : " ";
        });
    }

    private static SqlText tokenize(String sql) {
        Reader reader = new Reader(STANDARD, sql);
        SqlEffect effect = reader.read();
        if (effect != CHANGES && sql.contains("\\'")) {
            effect = effect.max(new Reader(WITH_ESCAPES, sql).read());
        }
        boolean ordinary = effect != TOUCHES_NO_ROW
                && reader.statements.size() == 1
                && ORDINARY.contains(reader.statements.getFirst().getFirst())
                && NOT_ORDINARY.stream().noneMatch(sql::contains);
        boolean callsFunctions = effect != CHANGES && ReadOnlySession.isNeededFor(sql);
        return new SqlText(sql, effect, reader.statements, callsFunctions, ordinary);
    }

    /** Scans the text token by token, remembering the last two tokens. */
    private static final class Reader {
        private static final String START = "";

        private final String sql;
        private final Matcher tokens;
        private final boolean multipleStatements;
        private final List<List<String>> statements = new ArrayList<>();
        private List<String> statement = List.of();
        private String beforeLast = START;
        private String last = START;
        private boolean explained;

        Reader(Pattern syntax, String sql) {
            this.sql = sql;
            this.tokens = syntax.matcher(sql);
            this.multipleStatements = sql.indexOf(';') >= 0;
        }

        SqlEffect read() {
            SqlEffect effect = READS;
            while ((effect != CHANGES || multipleStatements || statement.isEmpty() || keepsOptions())
                    && tokens.find()) {
                String text = tokens.group();
                if (text.startsWith("--") || (text.startsWith("/*") && text.length() > 1)) {
                    continue;
                }
                if (last.equals(START) && sql.startsWith("//", tokens.start())) {
                    skipLine(); // A comment in H2, and a syntax error at this position elsewhere.
                    continue;
                }
                String word = tokens.group("word");
                String token = word != null ? word.toUpperCase(Locale.ROOT) : text.length() > 1 ? "'" : text;
                effect = effect.max(last.equals(START) ? effectOfFirstToken(token) : effectOfLaterToken(token));
                collect(token, word != null);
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

        private void skipLine() {
            int end = sql.indexOf('\n', tokens.end());
            tokens.region(end < 0 ? sql.length() : end, sql.length());
        }

        private boolean keepsOptions() {
            return !statement.isEmpty() && WITH_OPTIONS.contains(statement.getFirst());
        }

        private void collect(String token, boolean word) {
            if (";".equals(token)) {
                statement = List.of();
            } else if (keepsOptions()) {
                statement.add(token);
            } else if (statement.isEmpty() && word) {
                statement = new ArrayList<>(List.of(token));
                statements.add(statement);
            }
        }

        private SqlEffect effectOfFirstToken(String token) {
            explained = "EXPLAIN".equals(token);
            boolean harmless = QUERIES.contains(token) || "(".equals(token) || ";".equals(token);
            return harmless ? READS : SESSION_COMMANDS.contains(token) ? TOUCHES_NO_ROW : CHANGES;
        }

        private SqlEffect effectOfLaterToken(String token) {
            boolean named = Character.isLetter(token.charAt(0)) || "'".equals(token) || "_".equals(token);
            boolean begins = explained || "(".equals(beforeLast) || ")".equals(beforeLast);
            boolean changes = CHANGING.contains(last) && begins && named;
            boolean locks = ("FOR".equals(last) && !"VALUE".equals(beforeLast) && LOCKING.contains(token))
                    || ("LOCK".equals(last) && "IN".equals(token))
                    || (token.startsWith("PG_") && token.contains("ADVISORY_XACT_LOCK"));
            if (changes || locks || "INTO".equals(token)) {
                return CHANGES;
            }
            boolean advancesSequence = "NEXTVAL".equals(token) || ("NEXT".equals(last) && "VALUE".equals(token));
            return advancesSequence ? TOUCHES_NO_ROW : READS;
        }
    }
}
