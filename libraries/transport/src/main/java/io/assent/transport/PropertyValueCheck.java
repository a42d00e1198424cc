package io.assent.transport;

import java.io.File;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.unit.DataSize;

/**
 * Refuses the values of {@code assent.*} properties that Spring Boot would misread: a duration or a size without a unit,
 * text with an unresolved placeholder, and a new directory with shell syntax in its name. The check is part of the
 * binding, so it skips values that are overridden or unused.
 */
public final class PropertyValueCheck extends AbstractBindHandler {

    private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("assent");
    private static final Pattern NUMBER_OTHER_THAN_ZERO = Pattern.compile("[+-]?0*[1-9][0-9]*");
    private static final Map<Class<?>, String> UNITS =
            Map.of(Duration.class, "ms, s, m, h or d", DataSize.class, "B, KB, MB or GB");

    /** The text that a shell would have expanded or removed, but that Spring Boot takes as part of a path. */
    private static final Pattern SHELL_SYNTAX = Pattern.compile("^[~\"'\\h]|[\"'\\h]$|\\$[\\w(]|\\h#|\\p{Cntrl}");

    private final Environment environment;
    private final ConfigurationPropertyName directory;

    private PropertyValueCheck(BindHandler parent, Environment environment, String directory) {
        super(parent);
        this.directory = ConfigurationPropertyName.of(directory);
        this.environment = environment;
    }

    /**
     * Adds the check to the binding of a context that has not been refreshed yet.
     *
     * @param directory the property of the data directory, which the program creates if it is missing
     */
    public static void register(ConfigurableApplicationContext context, String directory) {
        ConfigurationPropertiesBindHandlerAdvisor advisor =
                parent -> new PropertyValueCheck(parent, context.getEnvironment(), directory);
        context.getBeanFactory().registerSingleton(PropertyValueCheck.class.getName() + ":" + directory, advisor);
    }

    @Override
    public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
        Bindable<T> bindable = super.onStart(name, target, context);
        if (bindable != null && PREFIX.isAncestorOf(name)) {
            for (ConfigurationPropertySource source : context.getSources()) {
                ConfigurationProperty property = source.getConfigurationProperty(name);
                if (property != null) {
                    check(property, bindable.getType().toClass(), context);
                    break;
                }
            }
        }
        return bindable;
    }

    private void check(ConfigurationProperty property, Class<?> type, BindContext context) {
        if (!(property.getValue() instanceof CharSequence || property.getValue() instanceof Number)) {
            return;
        }
        ConfigurationPropertyName name = property.getName();
        String value = context.getBinder().bind(name, Bindable.of(String.class)).orElseGet(() -> "");
        // After an escape character, the bound value looks like a placeholder, but the original one resolves.
        if (value.contains("${") && !resolves(property.getValue().toString())) {
            throw new InvalidPropertyException(
                    name + " has a placeholder that cannot be resolved.",
                    "Set the variable or property that it names. For a literal ${, write \\${.");
        }
        String units = UNITS.get(type);
        if (units != null && NUMBER_OTHER_THAN_ZERO.matcher(value.strip()).matches()) {
            throw new InvalidPropertyException(
                    name + " is " + value.strip() + ", which has no unit.", "Add the intended unit: " + units + ".");
        }
        // An existing directory is accepted under any name, because it may hold data.
        if (name.equals(directory) && SHELL_SYNTAX.matcher(value).find() && !new File(value).isDirectory()) {
            throw new InvalidPropertyException(
                    name + " is \"" + value + "\", which does not exist. A ~, a $, quotes, blanks and comments are part"
                            + " of the name, so the program would start without its data.",
                    "Write the plain path. If the name is intended, create the directory first.");
        }
    }

    private boolean resolves(String text) {
        try {
            environment.resolveRequiredPlaceholders(text);
            return true;
        } catch (IllegalArgumentException _) {
            return false;
        }
    }
}
