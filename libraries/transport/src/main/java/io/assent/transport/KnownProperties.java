package io.assent.transport;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * The properties of a program. Spring Boot's binder decides which spellings are valid: a key is known if the binder asks
 * for it while it binds a source that has only this key.
 *
 * @param types the records that are annotated with {@link ConfigurationProperties}
 */
record KnownProperties(List<Class<?>> types) {

    /** The single words that identify a property even in the wrong section, as every hyphenated name does. */
    private static final Set<String> DISTINCTIVE =
            Set.of("join", "restore", "retention", "secret", "nodes", "groups", "replicas", "clients");

    /** The length of a last element from which two edits count as a typo. They turn a shorter one into another word. */
    private static final int LONG_ELEMENT = 6;

    /** Removes the case and the separators, in which the spellings of one name differ. */
    static String flatten(String key) {
        return key.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
    }

    /** Returns whether a key spells a name, or that of a property below it. */
    static boolean isWithin(String name, String key) {
        return prefixes(key).stream().anyMatch(prefix -> flatten(prefix).equals(flatten(name)));
    }

    /** Returns whether a key lies below the prefix of a record, other than {@code assent} itself. */
    boolean isInSection(String key) {
        return types.stream()
                .map(KnownProperties::prefix)
                .anyMatch(section -> section.contains(".")
                        && isWithin(section, key)
                        && !flatten(section).equals(flatten(key)));
    }

    /** Returns whether a key sets a property, or is a section without entries, as in YAML. */
    boolean contains(PropertySource<?> source, String key) {
        ConfigurationPropertySource single = sourceWithOnly(source, key);
        List<Class<?>> candidates =
                types.stream().filter(type -> isWithin(prefix(type), key)).toList();
        return requestedNames(single, candidates).entrySet().stream()
                .filter(name -> single.getConfigurationProperty(name.getKey()) != null)
                .anyMatch(name -> !name.getValue().isRecord()
                        || Objects.toString(source.getProperty(key), "").isBlank());
    }

    /** Returns the properties of which an unknown key is a near miss. */
    List<String> suggestionsFor(PropertySource<?> source, String key) {
        Map<ConfigurationPropertyName, Class<?>> requested = requestedNames(sourceWithOnly(source, key), types);
        requested.values().removeIf(Class::isRecord);
        for (String prefix : prefixes(withFirstIndex(key))) {
            boolean whole = prefix.equals(withFirstIndex(key));
            TreeMap<Integer, List<String>> byDistance = new TreeMap<>();
            requested.forEach((property, type) -> {
                String name = property.toString();
                int distance = editDistance(flatten(prefix), flatten(name));
                boolean hasEntries = type == List.class || type == Map.class;
                if ((whole || hasEntries) && distance <= (lastElement(name).length() < LONG_ELEMENT ? 1 : 2)) {
                    byDistance.computeIfAbsent(distance, _ -> new ArrayList<>()).add(name);
                }
            });
            if (!byDistance.isEmpty()) {
                return byDistance.firstEntry().getValue();
            }
        }
        // A variable is split only after a known section, because scripts use names such as ASSENT_DB_SECRET.
        String last = flatten(lastElement(isInSection(key) ? key.replaceFirst("^[^._]+_[^._]+_", "") : key));
        return requested.keySet().stream()
                .map(ConfigurationPropertyName::toString)
                .filter(name -> lastElement(name).contains("-") || DISTINCTIVE.contains(lastElement(name)))
                .filter(name -> flatten(lastElement(name)).equals(last))
                .toList();
    }

    private static ConfigurationPropertySource sourceWithOnly(PropertySource<?> source, String key) {
        Map<String, Object> entry = Map.of(withFirstIndex(key), "");
        return Objects.requireNonNull(ConfigurationPropertySource.from(
                source instanceof SystemEnvironmentPropertySource
                        ? new SystemEnvironmentPropertySource(source.getName(), entry)
                        : new MapPropertySource(source.getName(), entry)));
    }

    /** Replaces each index with 0, because the binder stops at the first missing element of a list. */
    private static String withFirstIndex(String key) {
        return key.replaceAll("(?<=[._\\[])[0-9]+(?=[._\\]]|$)", "0");
    }

    /** Returns the names for which the binder asks, with their types. */
    private static Map<ConfigurationPropertyName, Class<?>> requestedNames(
            ConfigurationPropertySource source, List<Class<?>> types) {
        Map<ConfigurationPropertyName, Class<?>> names = new TreeMap<>();
        BindHandler recorder = new BindHandler() {
            @Override
            public <T> Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
                names.put(name, target.getType().toClass());
                return target;
            }

            // A single empty value is rarely a valid configuration.
            @Override
            public @Nullable Object onFailure(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) {
                return null;
            }
        };
        Binder binder = new Binder(source);
        types.forEach(type -> binder.bind(prefix(type), Bindable.of(type), recorder));
        return names;
    }

    private static String prefix(Class<?> type) {
        return type.getAnnotation(ConfigurationProperties.class).value();
    }

    /** Returns a key and its parts before each separator, the longest first. */
    private static List<String> prefixes(String key) {
        List<String> prefixes = new ArrayList<>(List.of(key));
        for (int end = key.length() - 1; end > 0; end--) {
            if ("._[".indexOf(key.charAt(end)) >= 0) {
                prefixes.add(key.substring(0, end));
            }
        }
        return prefixes;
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
