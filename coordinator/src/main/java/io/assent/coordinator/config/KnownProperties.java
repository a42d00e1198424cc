package io.assent.coordinator.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The coordinator's properties, according to its configuration metadata.
 *
 * @param types the name of each property's type, by property name
 */
record KnownProperties(Map<String, String> types) {

    private static final String METADATA = "META-INF/spring-configuration-metadata.json";

    /** The single words that identify a property even in the wrong section, as every hyphenated name does. */
    private static final Set<String> DISTINCTIVE =
            Set.of("join", "restore", "retention", "secret", "nodes", "groups", "replicas", "clients");

    /** The length of a last element from which two edits count as a typo. They turn a shorter one into another word. */
    private static final int LONG_ELEMENT = 6;

    /** Reads the metadata, which is absent if the coordinator was compiled without annotation processing. */
    static Optional<KnownProperties> load() {
        try {
            for (URL url :
                    Collections.list(KnownProperties.class.getClassLoader().getResources(METADATA))) {
                try (InputStream in = url.openStream()) {
                    String json = new String(in.readAllBytes(), StandardCharsets.UTF_8);
                    if (json.contains("\"assent.node.id\"")) {
                        return Optional.of(parse(json));
                    }
                }
            }
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static KnownProperties parse(String json) {
        Map<String, String> types = new TreeMap<>();
        for (JsonNode property : JsonMapper.shared().readTree(json).path("properties")) {
            types.put(property.path("name").asString(), property.path("type").asString(""));
        }
        return new KnownProperties(types);
    }

    /** Removes the case and the separators, in which the spellings of one name differ. */
    static String flatten(String key) {
        return key.toLowerCase(Locale.ROOT).replace(".", "").replace("-", "").replace("_", "");
    }

    boolean isCollection(String name) {
        return types.getOrDefault(name, "").startsWith("java.util.");
    }

    /** Returns whether a key spells the property's name, or that of an entry in its list or map. */
    boolean matches(String name, String key) {
        String flat = flatten(name);
        if (isCollection(name)) {
            for (int end = 0; end < key.length(); end++) {
                if ("._[".indexOf(key.charAt(end)) >= 0
                        && flatten(key.substring(0, end)).equals(flat)) {
                    return true;
                }
            }
        }
        return flatten(key).equals(flat);
    }

    /** Returns the properties of which an unknown key is a near miss. */
    List<String> suggestionsFor(String key) {
        String withoutIndex = key.replaceFirst("(\\[|[._][0-9]).*", "");
        TreeMap<Integer, List<String>> byDistance = new TreeMap<>();
        for (String name : types.keySet()) {
            int distance = editDistance(flatten(withoutIndex), flatten(name));
            if (distance <= (lastElement(name).length() < LONG_ELEMENT ? 1 : 2)) {
                byDistance.computeIfAbsent(distance, any -> new ArrayList<>()).add(name);
            }
        }
        String last = lastElementOfKey(withoutIndex);
        return byDistance.values().stream()
                .findFirst()
                .orElseGet(() -> types.keySet().stream()
                        .filter(name -> lastElement(name).contains("-") || DISTINCTIVE.contains(lastElement(name)))
                        .filter(name -> flatten(lastElement(name)).equals(flatten(last)))
                        .toList());
    }

    /**
     * Splits an environment variable only after a known section, because scripts use names such as ASSENT_DB_SECRET.
     */
    private String lastElementOfKey(String key) {
        String[] words = key.toLowerCase(Locale.ROOT).split("_", 3);
        boolean inSection = words.length == 3
                && types.keySet().stream().anyMatch(name -> name.startsWith(words[0] + "." + words[1] + "."));
        return inSection ? words[2] : lastElement(key);
    }

    private static String lastElement(String name) {
        return name.substring(name.lastIndexOf('.') + 1);
    }

    /** Counts the insertions, deletions, replacements and swaps of adjacent characters between two strings. */
    private static int editDistance(String a, String b) {
        int[][] edits = new int[a.length() + 1][b.length() + 1];
        for (int i = 0; i <= a.length(); i++) {
            for (int j = 0; j <= b.length(); j++) {
                if (i == 0 || j == 0) {
                    edits[i][j] = i + j;
                    continue;
                }
                int replaced = edits[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                edits[i][j] = Math.min(replaced, Math.min(edits[i - 1][j], edits[i][j - 1]) + 1);
                if (i > 1 && j > 1 && a.charAt(i - 1) == b.charAt(j - 2) && a.charAt(i - 2) == b.charAt(j - 1)) {
                    edits[i][j] = Math.min(edits[i][j], edits[i - 2][j - 2] + 1);
                }
            }
        }
        return edits[a.length()][b.length()];
    }
}
