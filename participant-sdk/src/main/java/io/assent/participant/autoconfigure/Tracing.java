package io.assent.participant.autoconfigure;

import io.micrometer.observation.ObservationRegistry;

/**
 * Holds the registry in which the SDK records its observations.
 *
 * @param observations the application's registry, or {@link ObservationRegistry#NOOP} if it has no tracer
 */
record Tracing(ObservationRegistry observations) {

    static final Tracing OFF = new Tracing(ObservationRegistry.NOOP);

    @SuppressWarnings("ReferenceEquality")
    boolean isOn() {
        return observations != ObservationRegistry.NOOP;
    }
}
