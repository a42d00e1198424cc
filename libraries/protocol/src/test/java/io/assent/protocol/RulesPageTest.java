package io.assent.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that {@code docs/internals/rules.md}, the list of numbered protocol rules such as L7, matches the rules and
 * sections that the code cites, and that every rule has a test.
 */
@Tag(FullTierPart.PAGES)
class RulesPageTest {

    /** The modules whose code cites rules. */
    private static final String[] MODULES = {
        "libraries/protocol",
        "coordinator",
        "participant-sdk",
        "sample-bank",
        "samples/demo-runner",
        "testing/system-tests"
    };

    /** Matches a rule ID such as L8 in a comment, string or test name. A bare V would be a type parameter. */
    private static final Pattern CITED_RULE =
            Pattern.compile("(?<![A-Za-z0-9])([GLUPTQRDEFISCK][0-9]{1,2})(?![A-Za-z0-9])|(?<=[_\"])(V)\\b");

    /** Matches a table or section number such as 1.7, unless it follows an RFC number or a paper's year. */
    private static final Pattern CITED_SECTION =
            Pattern.compile("[TtSs](?:able|ection)s? (?<!\\d{4},? \\w{5,8} )(\\d(?:\\.\\d)?)(?!\\.?\\d)");

    private static final Pattern RULE = Pattern.compile("(?m)^\\| ([GLUPTQRDEFISCK][0-9]{1,2}|V) \\|");

    private static final Pattern TAG = Pattern.compile("@Tag\\(\"([\\w.]+)\"\\)");
    private static final Pattern SECTION = Pattern.compile("(?m)^##+ (\\d(?:\\.\\d)?) ");

    @Test
    void pageListsExactlyTheRulesThatTheCodeCites() throws IOException {
        assertThat(found(RULE, page("rules"))).isEqualTo(cited(CITED_RULE));
    }

    @Test
    void pageContainsEverySectionThatTheCodeCites() throws IOException {
        assertThat(found(SECTION, page("rules"))).containsAll(cited(CITED_SECTION));
    }

    @Test
    void everyRuleHasATestTaggedWithItsId() throws IOException {
        Set<String> rules = found(RULE, page("rules"));
        rules.removeIf(rule -> rule.matches("I.*|F[123]")); // Invariants and definitions have no tags.
        Set<String> tags = cited(TAG);
        tags.removeAll(found(SECTION, page("rules")));

        assertThat(tags).isEqualTo(rules);
    }

    private static String page(String name) throws IOException {
        return Files.readString(Repository.path("docs/internals", name + ".md"));
    }

    private static Set<String> cited(Pattern pattern) throws IOException {
        Set<String> all = new TreeSet<>();
        for (String module : MODULES) {
            for (String source : Sources.of(module, "src")) {
                all.addAll(found(pattern, source));
            }
        }
        return all;
    }

    private static Set<String> found(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map(match -> match.group(1) == null ? match.group(2) : match.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
