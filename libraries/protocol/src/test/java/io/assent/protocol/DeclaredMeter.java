package io.assent.protocol;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A meter as the source declares it with one of Micrometer's builders. A running server would not reveal all meters,
 * because many are registered only with their first event.
 *
 * @param unit the base unit of a gauge, or an empty string
 */
record DeclaredMeter(String name, String type, String unit, List<String> tags, String description) {

    /** A statement that builds a meter. The groups are the builder's class, and the text from its first argument. */
    private static final Pattern BUILDER =
            Pattern.compile("(\\w*(?:Counter|Gauge|Timer|Summary))\\.builder\\(\\s*((?:\"[^\"]*\"|[^\";]++)*+);");

    /** The name and the description of a meter, as adjacent arguments of a method that builds it. */
    private static final Pattern ARGUMENTS = Pattern.compile("\"(assent\\.[a-z.]+)\",\\s*\"([^\"]+)\"");

    private static final Pattern CONSTANT = Pattern.compile("static final String (\\w+) = (\"[^\"]*\");");
    private static final Pattern NAME = Pattern.compile("^\"([^\"]+)\"");
    private static final Pattern DESCRIPTION = Pattern.compile("\\.description\\(\\s*\"([^\"]+)\"");
    private static final Pattern UNIT = Pattern.compile("\\.baseUnit\\(\"(\\w+)\"");
    private static final Pattern TAG = Pattern.compile("\"(\\w+)\",");
    private static final Pattern SHARED_TAG = Pattern.compile("Tags\\.of\\(\"(\\w+)\",");

    /** Returns the meters of a source file. */
    static Stream<DeclaredMeter> in(String file) {
        String source = BUILDER.matcher(file).find() ? withPlainLiterals(file) : "";
        return BUILDER.matcher(source).results().flatMap(builder -> of(builder.group(1), builder.group(2), source));
    }

    private static Stream<DeclaredMeter> of(String builder, String statement, String source) {
        String type = builder.replaceFirst("^(Function|Time)(?=[A-Z])", "");
        String unit = builder.equals("TimeGauge") ? "seconds" : first(UNIT, statement);
        List<String> tags = Stream.concat(
                        statement.contains(".tags(") ? all(SHARED_TAG, source) : Stream.empty(), all(TAG, statement))
                .toList();
        String name = first(NAME, statement);
        if (!name.isEmpty()) {
            return Stream.of(new DeclaredMeter(name, type, unit, tags, first(DESCRIPTION, statement)));
        }
        List<MatchResult> calls = ARGUMENTS.matcher(source).results().toList();
        if (calls.isEmpty()) {
            throw new AssertionError("Give this meter a literal or a constant as its name: " + statement);
        }
        return calls.stream().map(call -> new DeclaredMeter(call.group(1), type, unit, tags, call.group(2)));
    }

    /** Joins concatenated literals, and replaces string constants with their values. */
    private static String withPlainLiterals(String file) {
        String source = file.replaceAll("\"\\s*\\+\\s*\"", "");
        for (MatchResult constant : CONSTANT.matcher(source).results().toList()) {
            source = source.replace("(" + constant.group(1) + ",", "(" + constant.group(2) + ",")
                    .replace("(" + constant.group(1) + ")", "(" + constant.group(2) + ")");
        }
        return source;
    }

    private static Stream<String> all(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(found -> found.group(1));
    }

    private static String first(Pattern pattern, String text) {
        return all(pattern, text).findFirst().orElse("");
    }
}
