package io.assent.participant.internal.propagation.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.OptionalCall;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.participant.internal.propagation.Caller;
import io.assent.participant.internal.propagation.Propagator;
import io.assent.participant.internal.state.ContextState;
import io.assent.protocol.Protocol;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Test;
import org.springframework.http.HttpHeaders;
import org.springframework.util.LinkedMultiValueMap;

/**
 * Tests that a write does not commit if its call is cancelled just as the response arrives, as a timeout of a {@code
 * WebClient} can do on another thread. The tests drive the call directly, in order to choose the interleaving.
 */
class CancelledCallTest {

    private static final String BRANCH = "\"bank\";endpoint=\"http://127.0.0.1:1/a\";token=\"t\";calls=1, end";

    private final TransactionContext context =
            ContextState.initiated(Protocol.TWO_PHASE, Duration.ofHours(1), false, () -> StubCoordinator.TRANSACTION);
    private final HttpHeaders request = new HttpHeaders();
    private final HttpCall call = new HttpPropagator(
                    new Propagator(List.of(), () -> true, null, _ -> false, () -> true), false)
            .start(
                    new Caller(context, null, null, null, false),
                    "POST",
                    URI.create("http://127.0.0.1:1/credit"),
                    request,
                    null);

    @Test
    void cancellationWhileTheResponseIsBeingCountedAbortsTheTransaction() throws InterruptedException {
        Thread timeout = Thread.ofPlatform().unstarted(this::cancel);
        HttpHeaders response = new HttpHeaders(new LinkedMultiValueMap<>(Map.of("Assent-Branch", List.of(BRANCH))) {
            @Override
            public List<String> get(Object name) {
                if (timeout.getState() == Thread.State.NEW) {
                    timeout.start();
                    await().atMost(Duration.ofMinutes(1)).until(() -> timeout.getState() != Thread.State.RUNNABLE);
                }
                return super.get(name);
            }
        });
        call.beforeSend(request);

        call.onResponse(200, response);
        timeout.join();

        assertThat(context.rollbackOnlyReason().orElseThrow().message()).contains("after the call had done its work");
    }

    @Test
    void responseAfterTheCancellationOfAnOptionalCallAddsNoMember() {
        HttpHeaders response = new HttpHeaders();
        response.set("Assent-Branch", BRANCH);
        OptionalCall.mark(request);
        call.beforeSend(request);

        cancel();
        call.onResponse(200, response);

        assertThat(context.isRollbackOnly()).isFalse();
        assertThat(ContextState.of(context).commitMembers()).isEmpty();
    }

    private void cancel() {
        call.onFailure(new CancellationException("the call timed out"));
        call.close();
    }
}
