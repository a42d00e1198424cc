package io.assent.transport;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.boot.origin.OriginLookup;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;

/**
 * Refuses the {@code assent.*} keys that have no effect, which Spring Boot ignores silently.
 *
 * <p>Variables such as {@code ASSENT_HOME} may belong to Kubernetes, a script or the command-line tool. An unknown one is
 * therefore refused only if it starts with {@code ASSENT_SECURITY_}, or is a near miss of a property that is not set.
 *
 * <p>Spring Boot's {@code ignoreUnknownFields} is no substitute. It prints the values, which may be secrets, and cannot
 * handle several records below one prefix.
 */
public final class PropertyNameCheck {

    private static final Logger LOG = LoggerFactory.getLogger(PropertyNameCheck.class);

    private static final Pattern VARIABLE = Pattern.compile("(?i)assent_.+");
    private static final Pattern KUBERNETES = Pattern.compile("ASSENT_(.*_)?(IP|SERVICE_HOST|PORT(_.*)?)");
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([^:${}]+)");

    /** A key from a file in UTF-16, or from a comment after a byte order mark. Spring Boot would bind both. */
    private static final Pattern MISREAD = Pattern.compile("(?s).*\\x00.*|[^\\p{ASCII}]+[#!].*");

    private final KnownProperties known;
    private final List<String> accepted;
    private final ConfigurableEnvironment environment;

    /**
     * Creates a check.
     *
     * @param types the program's records that are annotated with {@code @ConfigurationProperties}
     * @param accepted further names, which are accepted with all keys below them
     */
    public PropertyNameCheck(List<Class<?>> types, List<String> accepted, ConfigurableEnvironment environment) {
        this.known = new KnownProperties(types);
        this.accepted =
                Stream.concat(accepted.stream(), Stream.of("assent.test")).toList();
        this.environment = environment;
    }

    /**
     * Checks the keys of all property sources.
     *
     * @throws InvalidPropertyException if a key is unknown
     */
    public void run() {
        List<String> mistakes = new ArrayList<>();
        for (EnumerablePropertySource<?> source : sources()) {
            for (String key : source.getPropertyNames()) {
                if (isOwn(key)) {
                    checkEncoding(source, key);
                    findMistake(source, key).ifPresent(mistakes::add);
                }
            }
        }
        if (!mistakes.isEmpty()) {
            throw new InvalidPropertyException(
                    String.join("\n", mistakes),
                    "Correct the name, or remove the property. Give a property of your own another prefix than"
                            + " assent. See docs/reference/configuration.md.");
        }
    }

    private static boolean isOwn(String key) {
        int dot = key.indexOf('.');
        return VARIABLE.matcher(key).matches()
                ? !KUBERNETES.matcher(key).matches()
                : dot > 0 && KnownProperties.flatten(key.substring(0, dot)).equals("assent");
    }

    private static void checkEncoding(PropertySource<?> source, String key) {
        if (MISREAD.matcher(key).matches()) {
            throw new InvalidPropertyException(
                    "Spring Boot misreads " + location(source, key) + " because of its encoding.",
                    "Save the file as UTF-8 without a byte order mark.");
        }
    }

    private Optional<String> findMistake(PropertySource<?> source, String key) {
        if (accepted.stream().anyMatch(name -> KnownProperties.isWithin(name, key))
                || known.contains(source, key)
                || isReferenced(key)) {
            return Optional.empty();
        }
        List<String> suggestions = known.suggestionsFor(source, key);
        if (VARIABLE.matcher(key).matches()
                && !KnownProperties.isWithin("assent.security", key)
                && (suggestions.isEmpty()
                        || suggestions.stream().anyMatch(name -> isSet(name) || isSet(name + "-file")))) {
            if (known.isInSection(key)) {
                LOG.warn("Ignoring the unknown variable {}. See docs/reference/configuration.md", printable(key));
            }
            return Optional.empty();
        }
        return Optional.of("The property " + printable(key) + " in " + location(source, key) + " is unknown."
                + (suggestions.isEmpty() ? "" : " Did you mean " + String.join(" or ", suggestions) + "?"));
    }

    /** Returns whether a placeholder refers to a key, which then has an effect under any name. */
    private boolean isReferenced(String key) {
        String flat = KnownProperties.flatten(key);
        return sources().stream()
                .flatMap(source -> Stream.of(source.getPropertyNames()).map(source::getProperty))
                .filter(String.class::isInstance)
                .flatMap(value -> PLACEHOLDER.matcher(String.valueOf(value)).results())
                .anyMatch(found -> KnownProperties.flatten(found.group(1)).equals(flat));
    }

    private boolean isSet(String property) {
        ConfigurationPropertyName name = ConfigurationPropertyName.adapt(property, '.');
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (source.getConfigurationProperty(name) != null
                    || source.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT) {
                return true;
            }
        }
        return false;
    }

    private List<EnumerablePropertySource<?>> sources() {
        return environment.getPropertySources().stream()
                .flatMap(PropertyNameCheck::enumerable)
                .toList();
    }

    /** Unpacks a composite source, which cannot list its keys if one of its parts cannot. */
    private static Stream<EnumerablePropertySource<?>> enumerable(PropertySource<?> source) {
        return switch (source) {
            case CompositePropertySource composite ->
                composite.getPropertySources().stream().flatMap(PropertyNameCheck::enumerable);
            case EnumerablePropertySource<?> enumerable -> Stream.of(enumerable);
            default -> Stream.empty();
        };
    }

    /** Cuts off a value that has become part of its key because of a wrong or missing separator. */
    private static String printable(String key) {
        return key.replaceFirst("^\\W+", "").replaceFirst("(?s)([^\\w.\\[\\]-]|\\p{Alnum}{32}).*", "...");
    }

    private static String location(PropertySource<?> source, String key) {
        String origin = Objects.toString(OriginLookup.getOrigin(source, key), key);
        return origin.contains(key) ? source.getName() : origin;
    }
}
