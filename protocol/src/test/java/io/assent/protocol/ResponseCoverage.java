package io.assent.protocol;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.assent.protocol.api.ProblemType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

/** Maps documented responses to the tests that cover them, as listed in a module's {@code response-tests.txt}. */
public final class ResponseCoverage {

    /** Relative to the module, because the class path can contain the file of another module. */
    private static final Path FILE = Path.of("src", "test", "resources", "response-tests.txt");

    private final List<Entry> entries;
    private final JavaClasses classes;

    private ResponseCoverage(List<Entry> entries, JavaClasses classes) {
        this.entries = entries;
        this.classes = classes;
    }

    /**
     * One line of the file.
     *
     * @param tests the test methods, each as {@code Class#method}
     */
    public record Entry(DocumentedResponse response, List<String> tests) {}

    /**
     * Reads the file of the current module.
     *
     * @param packages the packages that contain the listed tests
     */
    public static ResponseCoverage read(String... packages) {
        try {
            List<Entry> entries = Files.readAllLines(FILE).stream()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .map(ResponseCoverage::parse)
                    .toList();
            return new ResponseCoverage(entries, new ClassFileImporter().importPackages(packages));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Entry parse(String line) {
        String[] cells = Arrays.stream(line.split("\\|", -1)).map(String::strip).toArray(String[]::new);
        if (cells.length != 3) {
            throw new AssertionError("Expected three columns: " + line);
        }
        return new Entry(new DocumentedResponse(cells[0], cells[1]), List.of(cells[2].split(",\\s*", -1)));
    }

    public List<Entry> entries() {
        return entries;
    }

    /** Returns each response that has an entry. */
    public List<DocumentedResponse> responses() {
        return entries.stream().map(Entry::response).distinct().toList();
    }

    /**
     * Returns the violations of an entry. Each of its tests must exist. A problem type must have the listed status, and
     * one of the tests must refer to it.
     */
    public List<String> violations(Entry entry) {
        List<String> violations = entry.tests().stream()
                .filter(test -> findTest(test) == null)
                .map(test -> "\"" + test + "\" is not a test method")
                .collect(Collectors.toList());
        entry.response().problem().ifPresent(type -> {
            if (!entry.response().status().orElseThrow().equals(Integer.toString(type.status()))) {
                violations.add(type + " has the status " + type.status());
            }
            if (entry.tests().stream().noneMatch(test -> refersTo(test, type))) {
                violations.add("None of the tests expects " + type);
            }
        });
        return violations;
    }

    private boolean refersTo(String test, ProblemType type) {
        JavaMethod method = findTest(test);
        return method != null
                && method.getFieldAccesses().stream()
                        .map(JavaAccess::getTarget)
                        .anyMatch(field -> field.getOwner().isEquivalentTo(ProblemType.class)
                                && field.getName().equals(type.name()));
    }

    private @Nullable JavaMethod findTest(String test) {
        String[] parts = test.split("#", 2);
        return classes.stream()
                .filter(type -> parts.length == 2 && shortName(type).equals(parts[0]))
                .flatMap(type -> type.getMethods().stream())
                .filter(method -> method.getName().equals(parts[1]))
                .filter(method -> method.isAnnotatedWith(Test.class) || method.isAnnotatedWith(ParameterizedTest.class))
                .findFirst()
                .orElse(null);
    }

    private static String shortName(JavaClass type) {
        return type.getName().substring(type.getPackageName().length() + 1).replace('$', '.');
    }
}
