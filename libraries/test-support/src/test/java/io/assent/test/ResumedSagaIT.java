package io.assent.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.internal.saga.SagaKeys;
import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaInProgressException;
import io.assent.participant.saga.SagaStatus;
import io.assent.participant.saga.Sagas;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.client.RestClient;

/** Tests sagas with an idempotency key against the embedded coordinator, with {@link AssentTestKit#crashOnce}. */
@SystemTest
class ResumedSagaIT extends StoreFixture {

    private final String order = UUID.randomUUID().toString();
    private final List<SagaContext> executions = new ArrayList<>();

    @Autowired
    private AssentTestKit assent;

    @Autowired
    private Reservations reservations;

    @Autowired
    private Reservations.Orders orders;

    @Autowired
    private Sagas sagas;

    @BeforeEach
    void forgetEarlierTests() {
        reservations.released().clear();
    }

    private void place(Runnable work) {
        orders.placeOnce(order, () -> {
            executions.add(Objects.requireNonNull(SagaContext.current()));
            work.run();
        });
    }

    private void order(String... items) {
        place(() -> List.of(items).forEach(reservations::reserve));
    }

    private void crashAfterReserving(Runnable call) {
        assent.crashOnce("reserve", Point.AFTER_STEP);
        assertThatThrownBy(call::run).hasMessageStartingWith("The test injected");
    }

    @ParameterizedTest
    @EnumSource(names = {"BEFORE_STEP", "AFTER_STEP"})
    void repeatedCallResumesTheSagaAfterACrash(Point point) {
        assent.crashOnce("reserve", point);
        assertThatThrownBy(() -> order("cup", "pot")).hasMessageContaining(point.name());
        assertThat(sagas.status(executions.getFirst().url())).contains(SagaStatus.ACTIVE);

        order("cup", "pot");
        order("cup", "pot");

        assent.assertSagaClosed();
        assertThat(executions)
                .extracting(SagaContext::url)
                .hasSize(2)
                .containsOnly(executions.getFirst().url());
        assertThat(sales.items()).containsExactlyInAnyOrder("cup", "pot");
        assertThat(reservations.released()).isEmpty();
    }

    @Test
    void sagaWithAutoResumeFinishesWithoutARepeatedCall() {
        assent.crashOnce("reserve", Point.AFTER_STEP);
        assertThatThrownBy(() -> orders.finish(order, List.of("cup", "pot")))
                .isInstanceOf(SagaInProgressException.class);

        assertThat(assent.resumeSagas()).isEqualTo(1);

        assent.assertSagaClosed();
        assertThat(assent.resumeSagas()).isZero();
        assertThat(sales.items()).containsExactlyInAnyOrder("cup", "pot");
        assertThat(reservations.released()).isEmpty();
    }

    @Test
    @Tag("S23")
    void sagaThatAnOperatorHasCancelledIsNotResumed(@Autowired JdbcClient jdbc) {
        assent.crashOnce("reserve", Point.AFTER_STEP);
        assertThatThrownBy(() -> orders.finish(order, List.of("cup", "pot")))
                .isInstanceOf(SagaInProgressException.class);
        SagaContext saga = SagaContext.of(jdbc.sql("select saga_url from assent_saga_key where due_at is not null")
                .query(String.class)
                .single());
        RestClient.create()
                .post()
                .uri(assent.coordinatorUrl().resolve("/v1/sagas/" + saga + "/cancel"))
                .body(Map.of("by", "ada", "reason", "The customer has called"))
                .retrieve()
                .toBodilessEntity();
        assent.assertSagaCancelled();

        assertThat(assent.resumeSagas()).isEqualTo(1);

        assertThat(assent.resumeSagas()).isZero();
        assertThat(sales.items()).isEmpty();
    }

    @Test
    void coordinatorShowsEachResumption() throws IOException {
        crashAfterReserving(() -> order("cup", "pot"));
        crashAfterReserving(() -> order("cup", "pot"));

        order("cup", "pot");

        assent.assertSagaClosed();
        assertThat(reservations.released()).isEmpty();
        try (InputStream view = assent.coordinatorUrl()
                .resolve("/v1/sagas/" + executions.getFirst())
                .toURL()
                .openStream()) {
            assertThat(new String(view.readAllBytes(), StandardCharsets.UTF_8))
                    .containsSubsequence("Resumed by a repeated call", "Resumed by a repeated call");
        }
    }

    @Test
    void repetitionThatOmitsAStepIsCancelledAndTheNextCallSucceeds() {
        crashAfterReserving(() -> order("cup"));

        assertThatThrownBy(() -> order("pot"))
                .isInstanceOf(SagaCancelledException.class)
                .hasMessageContaining("repeat the call");
        order("pot");

        assent.assertSagaClosed();
        assertThat(reservations.released()).containsExactly("pot", "cup");
        assertThat(sales.items()).containsExactly("pot");
    }

    @Test
    void sagaWithAnAttemptIsCompensatedAndStartedAnewByTheNextCall() {
        Runnable call = () -> place(() -> sagas.attempt(() -> reservations.reserve("cup")));
        crashAfterReserving(call);

        call.run();

        assent.assertSagaClosed();
        assertThat(sagas.status(executions.getFirst().url())).contains(SagaStatus.CANCELLED);
        assertThat(reservations.released()).containsExactly("cup");
        assertThat(sales.items()).containsExactly("cup");
    }

    @Test
    void methodThatCatchesTheCrashRunsNoFurtherStepAndLeavesItsSagaActive() {
        crashAfterReserving(() -> place(() -> {
            assertThatThrownBy(() -> reservations.reserve("cup")).hasMessageContaining("AFTER_STEP");
            assertThatThrownBy(() -> reservations.reserve("pot")).hasMessageContaining("crash");
        }));

        assertThat(sales.items()).containsExactly("cup");
        order("cup");
        assent.assertSagaClosed();
        assertThat(reservations.released()).isEmpty();
    }

    @Test
    void cleanupDeletesAKeyOnlyWhenTheCoordinatorReportsItsSagaAsUnknown(
            @Autowired SagaKeys keys, @Autowired JdbcClient jdbc) {
        jdbc.sql("delete from assent_saga_key").update();
        order("cup");
        String url = executions.getFirst().url();
        JdbcClient.MappedQuerySpec<Integer> rows =
                jdbc.sql("select count(*) from assent_saga_key").query(Integer.class);
        assent.assertSagaClosed();

        keys.deleteForgotten();
        assertThat(rows.single()).isEqualTo(1);

        // A URL with another secret has the same response as that of a deleted saga.
        jdbc.sql("update assent_saga_key set saga_url = ?")
                .param(url.substring(0, url.length() - 32) + "0".repeat(32))
                .update();
        keys.deleteForgotten();
        assertThat(rows.single()).isZero();
    }

    @Test
    void crashAtAPointOutsideAStepIsRejected() {
        assertThatThrownBy(() -> assent.crashOnce("shop", Point.BEFORE_PREPARE))
                .hasMessageContaining("BEFORE_STEP or AFTER_STEP");
    }
}
