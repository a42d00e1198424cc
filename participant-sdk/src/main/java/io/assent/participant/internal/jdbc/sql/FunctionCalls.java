package io.assent.participant.internal.jdbc.sql;

import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the calls of functions in a query, because a function can change data although the query only seems to read. */
final class FunctionCalls {

    /** A word or the end of a quoted name, followed by a parenthesis. */
    private static final Pattern CALL = Pattern.compile("([\\p{L}_][\\p{L}\\p{N}_$]*+|[\"`])\\s*\\(");

    /** The keywords that can precede a parenthesis, and common functions that change nothing. */
    private static final Set<String> HARMLESS = Set.of(
            ("SELECT FROM WHERE AND OR NOT IN EXISTS ANY ALL AS ON BY JOIN USING HAVING UNION VALUES WITH OVER WHEN THEN ELSE"
                            + " COUNT SUM MIN MAX AVG COALESCE NULLIF CAST EXTRACT LOWER UPPER TRIM SUBSTRING LENGTH"
                            + " CONCAT ABS ROUND NOW DATE DATE_TRUNC TO_CHAR IFNULL GREATEST LEAST ROW_NUMBER RANK"
                            + " STRING_AGG ARRAY_AGG")
                    .split(" "));

    private FunctionCalls() {}

    /** Returns whether the query calls a function that is not known to be harmless. */
    static boolean mayChangeData(String sql) {
        Matcher calls = CALL.matcher(sql);
        while (calls.find()) {
            if (!HARMLESS.contains(calls.group(1).toUpperCase(Locale.ROOT))) {
                return true;
            }
        }
        return false;
    }
}
