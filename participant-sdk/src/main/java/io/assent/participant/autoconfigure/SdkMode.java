package io.assent.participant.autoconfigure;

import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/** Whether the SDK is in use, as {@code assent.enabled} and {@code assent.coordinators} decide. */
enum SdkMode {
    /** Coordinators are configured. */
    ACTIVE,
    /** No coordinators are configured, and the application must not use the SDK. */
    INACTIVE,
    /** {@code assent.enabled=false}: the annotations and the template use local transactions. */
    DISABLED;

    static SdkMode of(Environment environment) {
        Binder properties = Binder.get(environment);
        if (!properties.bind("assent.enabled", Boolean.class).orElse(true)) {
            return DISABLED;
        }
        // An empty value counts as configured. It is usually an unset variable, and fails validation.
        return properties
                        .bind("assent.coordinators", Bindable.listOf(String.class))
                        .isBound()
                ? ACTIVE
                : INACTIVE;
    }
}
