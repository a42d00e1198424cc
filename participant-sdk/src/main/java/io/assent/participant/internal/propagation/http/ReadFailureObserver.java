package io.assent.participant.internal.propagation.http;

import io.assent.participant.internal.saga.SagaCall;
import io.assent.participant.saga.SagaContext;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.observation.ClientRequestObservationContext;

/**
 * Tells a {@link SagaCall} if its {@code RestClient} or {@code RestTemplate} throws after a successful response, as
 * when the client cannot convert the body. The client throws such an exception outside its interceptors, so only the
 * request's observation sees it.
 */
public final class ReadFailureObserver implements ObservationHandler<ClientRequestObservationContext> {

    /** The request attribute that holds the {@link SagaCall}. */
    static final String CALL = SagaCall.class.getName();

    @Override
    public boolean supportsContext(Observation.Context context) {
        return context instanceof ClientRequestObservationContext;
    }

    @Override
    public void onError(ClientRequestObservationContext context) {
        HttpRequest request = context.getCarrier();
        if (request != null && request.getAttributes().get(CALL) instanceof SagaCall call) {
            call.onReadFailure();
        }
    }

    /**
     * Returns a registry with this handler, for clients that have no registry. It observes only the calls in a saga,
     * and does not track a current observation.
     */
    public ObservationRegistry asRegistry() {
        ObservationRegistry.ObservationConfig config =
                new ObservationRegistry.ObservationConfig().observationHandler(this);
        return new ObservationRegistry() {

            @Override
            public boolean isNoop() {
                return SagaContext.current() == null;
            }

            @Override
            public ObservationConfig observationConfig() {
                return config;
            }

            @Override
            public @Nullable Observation getCurrentObservation() {
                return null;
            }

            @Override
            public Observation.@Nullable Scope getCurrentObservationScope() {
                return null;
            }

            @Override
            public void setCurrentObservationScope(Observation.@Nullable Scope scope) {}
        };
    }
}
