package io.assent.participant.autoconfigure;

import java.security.Security;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Shortens the JVM's DNS cache lifetime to five seconds, unless it is already configured.
 *
 * <p>By default, the JDK caches addresses for 30 seconds, during which a coordinator that has moved, as containers do,
 * would be unreachable. This must run early, because the JDK reads the property only once, on the first lookup.
 */
public final class InitiatorHostNames implements EnvironmentPostProcessor {

    private static final String DNS_TTL_PROPERTY = "networkaddress.cache.ttl";
    private static final String LEGACY_DNS_TTL_PROPERTY = "sun.net.inetaddr.ttl";
    private static final String DNS_TTL_SECONDS = "5";

    @Override
    public void postProcessEnvironment(ConfigurableEnvironment environment, SpringApplication application) {
        boolean unset =
                Security.getProperty(DNS_TTL_PROPERTY) == null && System.getProperty(LEGACY_DNS_TTL_PROPERTY) == null;
        if (unset && SdkMode.of(environment) == SdkMode.ACTIVE) {
            Security.setProperty(DNS_TTL_PROPERTY, DNS_TTL_SECONDS);
        }
    }
}
