package io.assent.coordinator.config;

import io.assent.coordinator.node.StartupRefusedException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;

/** Finds the mistakes that Spring Boot accepts silently: unknown property names, and values without a unit. */
final class ConfigurationCheck {

    private static final String RETENTION = "assent.log.retention";

    private static final Map<String, String> DEFAULT_UNITS = Map.of(
            "java.time.Duration", "milliseconds. Add a unit, such as ms, s, m or h",
            "org.springframework.util.unit.DataSize", "bytes. Add a unit, such as B, KB, MB or GB");

    private static final Pattern OWN_PREFIX = Pattern.compile("(?i)assent[._].+");
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([^:${}]+)");

    /** The keys of other programs, which may share a file or an environment with the coordinator. */
    private static final Pattern FOREIGN = Pattern.compile(String.join(
            "|",
            // The SDK and tests
            "(?i:assent[._](actions|cache|coordinators|enabled|files|initiator|participant|propagation|test)([._\\[].*)?)",
            "(?i:assent[._]security[._](client.?secret(.?file)?|require.?signature|ssl.?bundle))",
            // The command-line tool and scripts
            "ASSENT_(ENDPOINTS|TIMEOUT|SECRET|(SECRET|CA|CERT|KEY)_FILE)",
            // Kubernetes
            "ASSENT_(.*_)?(IP|SERVICE_HOST|PORT(_.*)?)"));

    private final KnownProperties known;
    private final Binder binder;
    private final Set<String> keys = new TreeSet<>();

    /** The flattened keys that placeholders refer to. They have an effect under any name. */
    private final Set<String> referenced = new TreeSet<>();

    ConfigurationCheck(KnownProperties known, ConfigurableEnvironment environment) {
        this.known = known;
        this.binder = Binder.get(environment);
        for (PropertySource<?> source : environment.getPropertySources()) {
            if (source instanceof EnumerablePropertySource<?> enumerable) {
                for (String key : enumerable.getPropertyNames()) {
                    if (OWN_PREFIX.matcher(key).matches()
                            && !FOREIGN.matcher(key).matches()) {
                        keys.add(key);
                    }
                    if (source.getProperty(key) instanceof String value) {
                        PLACEHOLDER
                                .matcher(value)
                                .results()
                                .forEach(found -> referenced.add(KnownProperties.flatten(found.group(1))));
                    }
                }
            }
        }
    }

    /**
     * Checks the configuration. No message contains the value of an unknown key, which may be a secret.
     *
     * @throws StartupRefusedException if a property is misspelled, or a short retention has no unit
     */
    void run(Consumer<String> warnings) {
        checkNames(warnings);
        if (binder.bind("assent.node.data-dir", String.class)
                .map(String::isBlank)
                .orElseGet(() -> false)) {
            throw new StartupRefusedException(
                    "assent.node.data-dir is empty.",
                    "Set it to the node's data directory. If it comes from a variable, check that the variable is"
                            + " set.");
        }
        known.types().forEach((name, type) -> {
            String unit = DEFAULT_UNITS.get(type);
            if (unit != null) {
                binder.bind(name, String.class).ifBound(value -> checkUnit(name, value.strip(), unit, warnings));
            }
        });
    }

    private void checkNames(Consumer<String> warnings) {
        List<String> misspelled = new ArrayList<>();
        for (String key : keys) {
            if (referenced.contains(KnownProperties.flatten(key))
                    || known.types().keySet().stream().anyMatch(name -> known.matches(name, key) && isSet(name))) {
                continue;
            }
            List<String> suggestions = known.suggestionsFor(key);
            if (suggestions.isEmpty() || suggestions.stream().anyMatch(name -> isSet(name) || isSet(name + "-file"))) {
                warnings.accept("Ignoring the unknown property " + key + ". See docs/reference/configuration.md");
            } else {
                misspelled.add(
                        "The property " + key + " is unknown. Did you mean " + String.join(" or ", suggestions) + "?");
            }
        }
        if (!misspelled.isEmpty()) {
            throw new StartupRefusedException(
                    String.join("\n", misspelled),
                    "Correct the name, or remove the property. See docs/reference/configuration.md.");
        }
    }

    private boolean isSet(String name) {
        return known.isCollection(name)
                ? keys.stream().anyMatch(key -> known.matches(name, key))
                : binder.bind(name, Object.class).isBound();
    }

    private static void checkUnit(String name, String value, String unit, Consumer<String> warnings) {
        if (!value.matches("[+-]?[0-9]+")) {
            return;
        }
        BigInteger number = new BigInteger(value);
        if (name.equals(RETENTION)) {
            throw new StartupRefusedException(
                    "assent.log.retention has no unit, so outcomes and idempotency keys would expire after " + value
                            + " milliseconds.",
                    "Add the intended unit (ms, s, m, h or d), as in " + value + "s.");
        }
        if (number.signum() != 0) {
            warnings.accept(name + " has no unit, and is read as " + value + " " + unit);
        }
    }
}
