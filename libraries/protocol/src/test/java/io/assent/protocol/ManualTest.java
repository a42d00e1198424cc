package io.assent.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the manual's links resolve, that its code blocks name their language, and that the log messages and
 * classes it mentions exist in the code.
 */
@Tag(FullTierPart.PAGES)
class ManualTest {

    private static final String[] MODULES = {"libraries/protocol", "coordinator", "participant-sdk", "cli"};
    private static final Pattern CLASS = Pattern.compile("`([A-Z][a-z]\\w*)[.`]");
    private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");
    private static final Pattern FENCED = Pattern.compile("(?ms)^ *```(\\S*).*?^ *```$");
    private static final Pattern QUOTE = Pattern.compile("`([^`]+)`");

    /** The first line of an indented code block. Text that continues a list item is indented by fewer spaces. */
    private static final Pattern INDENTED = Pattern.compile("\\n\\n(?: {4}|\\t)\\s*(\\S.*)");

    /** The concatenation of two string literals. */
    private static final Pattern CONTINUED = Pattern.compile("\"\\s*\\+\\s*\"");

    private final Map<Path, Set<String>> anchorsByPage = new HashMap<>();

    @Test
    void everyRelativeLinkPointsToAnExistingFileAndHeading() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path page : pages()) {
            LINK.matcher(text(page))
                    .results()
                    .map(match -> match.group(1))
                    .filter(link -> !link.contains("://"))
                    .filter(link -> !targetExists(page, link))
                    .forEach(link -> broken.add(Repository.ROOT.relativize(page) + ": " + link));
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void everyCodeBlockIsFencedAndNamesItsLanguage() throws IOException {
        List<String> violations = new ArrayList<>();
        for (Path page : pages()) {
            Path name = Repository.ROOT.relativize(page);
            FENCED.matcher(Sources.read(page))
                    .results()
                    .filter(block -> block.group(1).isEmpty())
                    .forEach(block -> violations.add(name + " has a fence without a language: " + block.group()));
            INDENTED.matcher(text(page))
                    .results()
                    .forEach(block -> violations.add(name + " has an indented block: " + block.group(1)));
        }
        assertThat(violations).isEmpty();
    }

    @Test
    void everyLogMessageQuotedInTheRunbookExistsInTheCode() throws IOException {
        List<String> sources = new ArrayList<>();
        for (String module : List.of("coordinator", "participant-sdk", "resolver")) {
            sources.addAll(Sources.of(module, "src/main"));
        }
        String code = CONTINUED.matcher(String.join("", sources)).replaceAll("");
        List<String> quotes = quotedLines();
        assertThat(quotes).hasSizeGreaterThan(20);
        assertThat(quotes.stream()
                        .filter(quote ->
                                !Stream.of(quote.split("\\.\\.\\.", -1)).allMatch(code::contains)))
                .isEmpty();
    }

    @Test
    void everyClassNamedOnTheArchitecturePageExists() throws IOException {
        Set<String> classes = new HashSet<>();
        for (String module : MODULES) {
            classes.addAll(Sources.names(module, "src"));
        }
        assertThat(CLASS.matcher(Sources.read(Repository.path("docs/internals/architecture.md")))
                        .results())
                .isNotEmpty()
                .allSatisfy(name -> assertThat(classes).contains(name.group(1)));
    }

    /** Returns the code spans in the first column of the runbook's "Log message" tables. */
    private static List<String> quotedLines() throws IOException {
        List<String> quotes = new ArrayList<>();
        boolean quoting = false;
        for (String line : Files.readAllLines(Repository.path("docs/operating/runbook.md"))) {
            quoting = line.startsWith("| Log message") || (quoting && line.startsWith("|"));
            if (quoting) {
                QUOTE.matcher(line.split("\\|", -1)[1]).results().forEach(match -> quotes.add(match.group(1)));
            }
        }
        return quotes;
    }

    private static List<Path> pages() throws IOException {
        try (Stream<Path> top = Files.list(Repository.ROOT);
                Stream<Path> docs = Files.walk(Repository.path("docs"))) {
            return Stream.concat(top, docs)
                    .filter(file -> file.toString().endsWith(".md"))
                    .toList();
        }
    }

    private boolean targetExists(Path page, String link) {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
        return Files.exists(target) && (parts.length == 1 || anchors(target).contains(parts[1]));
    }

    private Set<String> anchors(Path page) {
        return anchorsByPage.computeIfAbsent(page.normalize(), ManualTest::readAnchors);
    }

    private static Set<String> readAnchors(Path page) {
        return HEADING.matcher(text(page))
                .results()
                .map(heading -> GeneratedPage.anchor(heading.group(1)))
                .collect(Collectors.toSet());
    }

    private static String text(Path page) {
        return FENCED.matcher(Sources.read(page)).replaceAll("");
    }
}
