package io.assent.coordinator.security;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;

/** Creates the security objects of a node from properties, each given as {@code name=value} below assent.security. */
public final class TestSecurity {

    private TestSecurity() {}

    static SecurityProperties properties(String... properties) {
        MapConfigurationPropertySource source = new MapConfigurationPropertySource();
        for (String property : properties) {
            String[] parts = property.split("=", 2);
            source.put("assent.security." + parts[0], parts[1]);
        }
        return new Binder(source).bindOrCreate("assent.security", SecurityProperties.class);
    }

    static SecurityProperties properties(
            @Nullable String secret,
            @Nullable Path secretFile,
            List<SecurityProperties.Client> clients,
            @Nullable String participantSecret) {
        return new SecurityProperties(
                secret, secretFile, clients, participantSecret, null, List.of(), Map.of(), null, false, false);
    }

    public static CallerAuthenticator callers(SecurityProperties properties) {
        return callers(properties, System::nanoTime);
    }

    static CallerAuthenticator callers(SecurityProperties properties, LongSupplier nanos) {
        return CallerAuthenticator.of(properties, new DefaultSslBundleRegistry(), nanos, Duration.ofSeconds(60));
    }

    public static Caller identify(String authorization, String... properties) {
        return callers(properties(properties)).identify(authorization);
    }

    public static Credentials credentials(String... properties) {
        return credentials(properties(properties), Network.PRIVATE);
    }

    static Credentials credentials(SecurityProperties properties, Network network) {
        return Credentials.of(properties, callers(properties), network);
    }
}
