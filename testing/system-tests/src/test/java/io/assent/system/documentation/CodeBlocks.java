package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;

/** Reads the fenced code blocks of a page, given its path in the repository. */
final class CodeBlocks {

    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```\\w*\n(.*?)^ *```");

    private CodeBlocks() {}

    static List<String> of(String page) throws IOException {
        return BLOCK.matcher(Files.readString(Repository.path(page)))
                .results()
                .map(block -> block.group(1).strip())
                .toList();
    }

    /** Returns the only block of the page that contains the text. */
    static String containing(String page, String text) throws IOException {
        List<String> found =
                of(page).stream().filter(code -> code.contains(text)).toList();
        assertThat(found).as("The blocks of %s that contain %s", page, text).hasSize(1);
        return found.getFirst();
    }
}
