package io.assent.participant.parity;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.springframework.core.io.ClassPathResource;

/** A script of {@code interleavings.txt}. That file describes the format. */
record Interleaving(String name, List<Step> steps) {

    record Step(String caller, String command) {}

    /** Returns the scripts for the engine "postgres" or "innodb". */
    static List<Interleaving> of(String engine) throws IOException {
        String file = new ClassPathResource("interleavings.txt").getContentAsString(StandardCharsets.UTF_8);
        List<Interleaving> scripts = new ArrayList<>();
        List<Step> steps = new ArrayList<>();
        for (String line : file.lines().toList()) {
            if (line.startsWith("== ")) {
                String[] title = line.substring(3).split(" \\| ", -1);
                steps = new ArrayList<>();
                if (title.length == 1 || title[1].equals(engine)) {
                    scripts.add(new Interleaving(title[0], steps));
                }
            } else if (!line.isEmpty() && !line.startsWith("#")) {
                steps.add(new Step(line.substring(0, 1), line.substring(3)));
            }
        }
        return scripts;
    }
}
