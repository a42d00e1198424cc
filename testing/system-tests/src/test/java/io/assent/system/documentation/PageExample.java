package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.ExtractedJar;
import io.assent.protocol.Repository;
import io.assent.system.PlainHttp;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.springframework.util.StringUtils;

/** Compiles the example of a page in {@code docs/developing} into an application, and sends requests to it. */
final class PageExample {

    /** The section "Example", up to the next heading. A single {@code #} begins a comment in a code block. */
    private static final Pattern EXAMPLE = Pattern.compile("(?ms)^##+ Example$(.*?)^##+ ");

    /** The libraries of the samples that an example has only if it lists them. */
    private static final Pattern OPTIONAL = Pattern.compile(
            "jpa|hibernate|spring-data|boot-data|spring-orm|aspect|validat|actuator|health|micrometer-(core|metrics|jakarta)"
                    + "|cache|caffeine|lettuce|netty|reactor|kafka|modulith");

    /** The parts of an application that no page shows: its imports, main class, tables and basic properties. */
    private static final String APPLICATION = """
            ```java
            package example;

            import io.assent.participant.initiator.DistributedTransactional;
            import java.util.*;
            import org.springframework.beans.factory.annotation.*;
            import org.springframework.boot.*;
            import org.springframework.boot.autoconfigure.*;
            import org.springframework.context.annotation.*;
            import org.springframework.jdbc.core.simple.*;
            import org.springframework.stereotype.*;
            import org.springframework.transaction.annotation.*;
            import org.springframework.web.bind.annotation.*;
            %s

            @SpringBootApplication
            public class Shop {
                public static void main(String[] arguments) { SpringApplication.run(Shop.class, arguments); }
            }

            %s
            ```

            ```sql
            CREATE TABLE IF NOT EXISTS orders (id VARCHAR(64) PRIMARY KEY);
            CREATE TABLE IF NOT EXISTS invoice (id VARCHAR(64) PRIMARY KEY);
            CREATE TABLE IF NOT EXISTS price (item VARCHAR(64) PRIMARY KEY, cents BIGINT CHECK (cents >= 0));
            ```

            ```properties
            server.address=127.0.0.1
            assent.participant.id=shop
            spring.sql.init.mode=always
            %s
            ```
            """;

    private PageExample() {}

    /**
     * Returns the program that runs the example, whose main class is {@code example.Shop}.
     *
     * @param beans imports, a blank line, and classes with one {@code %s} for each Java block of the example
     * @param sample the application whose libraries the example uses
     * @param libraries a regular expression for the optional libraries that the page lists, or an empty string
     */
    static List<String> compileExample(String page, String beans, ExtractedJar sample, String libraries, Path directory)
            throws IOException {
        String example = EXAMPLE.matcher(Files.readString(Repository.path("docs/developing", page)))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
        List<String> methods = blocks(example, "java");
        assertThat(StringUtils.countOccurrencesOf(beans, "%s")).isEqualTo(methods.size());
        String[] parts = beans.formatted(methods.toArray()).split("\n\n", 2);
        String text = APPLICATION.formatted(parts[0], parts[1], String.join("", blocks(example, "properties")));
        return compile(page, text, sample, libraries, directory);
    }

    private static List<String> blocks(String markdown, String language) {
        return CodeBlocks.in(markdown).stream()
                .filter(block -> block.language().equals(language))
                .map(CodeBlocks.Block::code)
                .toList();
    }

    /** Compiles the code blocks of {@code text} as they are. */
    static List<String> compile(String page, String text, ExtractedJar sample, String libraries, Path directory)
            throws IOException {
        Path classes = Files.createDirectory(directory.resolve(page + ".classes"));
        Predicate<String> unused = OPTIONAL.asPredicate()
                .and(name -> libraries.isEmpty()
                        || !Pattern.compile(libraries).matcher(name).find());
        String classPath;
        try (Stream<Path> jars = Files.list(sample.libraries())) {
            classPath = Stream.concat(
                            Stream.of(classes),
                            jars.filter(jar -> !unused.test(jar.getFileName().toString())))
                    .map(Path::toString)
                    .collect(Collectors.joining(File.pathSeparator));
        }
        List<String> arguments =
                new ArrayList<>(List.of("-parameters", "-proc:none", "-cp", classPath, "-d", classes.toString()));
        for (CodeBlocks.Block block : CodeBlocks.in(text)) {
            if (!Set.of("java", "sql", "properties").contains(block.language())) {
                continue;
            }
            String name = switch (block.language()) {
                case "java" -> block.code().replaceFirst("(?s).*?\\bclass (\\w+).*", "$1.java");
                case "sql" -> "schema.sql";
                default -> "application.properties";
            };
            Path file = Files.writeString(classes.resolve(name), block.code(), StandardOpenOption.CREATE_NEW);
            if (name.endsWith(".java")) {
                arguments.add(file.toString());
            }
        }
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
        return List.of("-cp", classPath, "example.Shop");
    }

    static String get(String url) {
        try {
            return PlainHttp.get(url).body();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static HttpResponse<String> post(String url, String json, String... headers) {
        try {
            return PlainHttp.post(url, json, headers);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
