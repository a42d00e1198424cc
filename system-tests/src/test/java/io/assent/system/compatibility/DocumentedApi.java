package io.assent.system.compatibility;

import io.assent.protocol.MarkdownCode;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.util.ClassUtils;

/** Derives the public Java API of a release from its documentation and its jars. */
final class DocumentedApi {

    /**
     * The packages that applications use. The pages on the internals also name classes of other packages, but only as
     * pointers into the source code.
     */
    private static final List<String> PACKAGES = List.of(
            "io.assent.participant",
            "io.assent.participant.action",
            "io.assent.participant.facts",
            "io.assent.participant.file",
            "io.assent.participant.initiator",
            "io.assent.protocol",
            "io.assent.protocol.api");

    /** Types that the documentation describes by their values instead of their names. */
    private static final Set<String> IMPLIED = Set.of("Headers");

    /** Types that no page names, but that the released bank's crash points implement. */
    private static final Set<String> USED_BY_BANK = Set.of("BranchResource", "ResourceBranch", "Ledger");

    private static final Pattern TYPE_NAME = Pattern.compile("(?<![\\w-])[A-Z]\\w+(?![\\w-])");

    private DocumentedApi() {}

    /** Returns the {@link Signatures} of the documented types and of the types in their signatures. */
    static List<String> of(Release release) throws IOException {
        Set<String> names = new TreeSet<>(IMPLIED);
        names.addAll(USED_BY_BANK);
        for (Path page : pages(release.checkout())) {
            MarkdownCode.find(TYPE_NAME, Files.readString(page)).forEach(names::add);
        }
        URL[] classPath = {release.bank().jar().toUri().toURL()};
        try (URLClassLoader loader = new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
            List<Class<?>> roots = PACKAGES.stream()
                    .flatMap(owner -> names.stream().map(name -> owner + "." + name))
                    .filter(name -> ClassUtils.isPresent(name, loader))
                    .<Class<?>>map(name -> ClassUtils.resolveClassName(name, loader))
                    .toList();
            return List.copyOf(Signatures.of(Signatures.closure(roots)));
        }
    }

    private static List<Path> pages(Path checkout) throws IOException {
        try (Stream<Path> docs = Files.walk(checkout.resolve("docs"))) {
            return Stream.concat(Stream.of(checkout.resolve("README.md")), docs)
                    .filter(file -> file.toString().endsWith(".md"))
                    .toList();
        }
    }
}
