package io.assent.participant.autoconfigure;

import io.assent.participant.StartupRefusedException;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Fails startup on a Spring Boot version older than 4, before any bean is defined. This class uses only APIs that also
 * exist in Spring Boot 3.
 */
final class SpringBootVersionCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    private static final int REQUIRED_MAJOR = 4;

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        check(SpringBootVersion.getVersion());
    }

    static void check(String version) {
        if (Integer.parseInt(version.substring(0, version.indexOf('.'))) < REQUIRED_MAJOR) {
            throw new StartupRefusedException(
                    "The Assent SDK requires Spring Boot 4, but this application uses Spring Boot " + version + ".",
                    "Upgrade to Spring Boot 4, or remove assent-participant-sdk and use the REST API.");
        }
    }
}
