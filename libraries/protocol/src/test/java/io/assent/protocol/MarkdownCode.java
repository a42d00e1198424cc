package io.assent.protocol;

import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the code in a page of the manual. */
public final class MarkdownCode {

    private static final Pattern CODE = Pattern.compile("(?m)^```(?s:.*?)^```|^ {4}.*$|`[^`\n]+`");

    private MarkdownCode() {}

    /** Returns the matches of the pattern in the page's fenced blocks, indented blocks and inline code. */
    public static Stream<String> find(Pattern pattern, String markdown) {
        return CODE.matcher(markdown)
                .results()
                .flatMap(code -> pattern.matcher(code.group()).results())
                .map(MatchResult::group);
    }
}
