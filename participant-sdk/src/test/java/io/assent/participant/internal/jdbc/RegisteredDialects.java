package io.assent.participant.internal.jdbc;

import io.assent.participant.facts.Dialect;
import org.springframework.core.io.support.SpringFactoriesLoader;

/** Creates the built-in dialects for tests outside their packages. */
public final class RegisteredDialects {

    private RegisteredDialects() {}

    /** Returns a new instance of the dialect with the given simple class name. */
    public static Dialect create(String name) {
        return SpringFactoriesLoader.forDefaultResourceLocation().load(Dialect.class).stream()
                .filter(dialect -> dialect.getClass().getSimpleName().equals(name))
                .findFirst()
                .orElseThrow();
    }
}
