package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.transport.RotatingSecret;
import io.assent.transport.SecurityPropertyException;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Reads the secrets of the coordinator's properties. */
final class Secrets {

    private Secrets() {}

    /**
     * Returns the secret of a property or of its {@code -file} companion, or {@code null} if neither is set.
     *
     * @throws StartupRefusedException if the secret is not usable
     */
    static @Nullable RotatingSecret read(
            String property, @Nullable String value, @Nullable Path file, LongSupplier nanos) {
        try {
            return RotatingSecret.of(property, value, file, nanos);
        } catch (SecurityPropertyException e) {
            throw new StartupRefusedException(e.description(), e.action());
        }
    }
}
