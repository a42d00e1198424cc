package io.assent.participant.autoconfigure;

import java.security.Security;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Shortens the JVM's DNS cache lifetime to five seconds, unless it is already configured.
 *
 * <p>By default, the JDK caches addresses for 30 seconds, during which a coordinator that has moved, as containers do,
 * would be unreachable. This must run early, because the JDK reads the setting only once, on the first lookup.
 */
public final class InitiatorHostNames implements EnvironmentPostProcessor {

    private static final String SETTING = "networkaddress.cache.ttl";
    private static final String OLD_SETTING = "sun.net.inetaddr.ttl";
    private static final String SECONDS = "5";

    @Override
    public void postProcessEnvironment(ConfigurableEnvironment environment, SpringApplication application) {
        boolean open = Security.getProperty(SETTING) == null && System.getProperty(OLD_SETTING) == null;
        if (open && SdkMode.of(environment) == SdkMode.ACTIVE) {
            Security.setProperty(SETTING, SECONDS);
        }
    }
}
