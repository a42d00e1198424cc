package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.sagas.Hotel.Script;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.circuitbreaker.resilience4j.Resilience4JCircuitBreakerFactory;
import org.springframework.cloud.client.circuitbreaker.CircuitBreaker;

/**
 * Runs the {@link Hotel} with the {@link Agency} and an observation registry. The endpoint that the tests call usually
 * starts a saga of its own, which would be independent if the request came without one.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class AgencyFixture extends HotelFixture {

    Agency.Futures futures;

    @Override
    String newDatabase() {
        return Hotel.newH2Database();
    }

    @Override
    void customize(SpringApplicationBuilder application) {
        application
                .sources(Agency.class)
                .properties(
                        Hotel.exclusions(
                                ".FeignAutoConfiguration",
                                ".BulkheadAutoConfiguration",
                                ".RetryAutoConfiguration",
                                ".CircuitBreakerAutoConfiguration",
                                ".ObservationAutoConfiguration",
                                ".RestClientObservationAutoConfiguration"),
                        "test.libraries=org.springframework.cloud io.github.resilience4j",
                        "resilience4j.retry.instances.hotel.wait-duration=1ms",
                        "resilience4j.retry.instances.polling.wait-duration=1ms",
                        "spring.cloud.openfeign.circuitbreaker.enabled=true");
    }

    @BeforeEach
    void findBeans() {
        futures = service.getBean(Agency.Futures.class);
        service.getBean(Hotel.Routes.class).scripts.clear();
    }

    CircuitBreaker breaker(String id) {
        return service.getBean(Resilience4JCircuitBreakerFactory.class).create(id);
    }

    static Supplier<String> supplier(Script work) {
        return () -> {
            Agency.run(work);
            return "done";
        };
    }

    void bookInOwnSaga() throws Exception {
        work.saga(() -> steps.room(ADA));
    }

    void callSagaEndpoint() {
        remotely(this::bookInOwnSaga);
    }

    void assertLastSagaIsNested() {
        assertThat(guests(hotel)).containsExactly("ada");
        assertThat(coordinator.last().url).contains("ParentLRA=");
    }

    void assertLastSagaIsIndependent() {
        assertThat(guests(hotel)).contains("ada");
        assertThat(coordinator.last().url).doesNotContain("ParentLRA=");
    }
}
