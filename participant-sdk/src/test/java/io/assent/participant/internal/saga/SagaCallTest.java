package io.assent.participant.internal.saga;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.saga.SagaContext;
import java.net.ConnectException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which responses leave a request in doubt, and that exceeding a limit never hides a doubt or a second call. */
class SagaCallTest {

    private final SagaContext saga = SagaContext.of("http://127.0.0.1:1/lra-coordinator/trip");
    private final SagaWork work = SagaWork.of(saga);

    private SagaCall post(int room) {
        return SagaCall.to(saga, "POST", "http://hotel/rooms/" + room).start(null);
    }

    private static String succeed(SagaCall call) {
        call.onResponse(200, List.of("applied"));
        return call.id();
    }

    @ParameterizedTest
    @CsvSource({
        "POST, 200, , false",
        "POST, 409, , false",
        "POST, 500, , true",
        "POST, 503, , true",
        "GET, 503, , false",
        "POST, 502, none, false",
        "POST, 500, failed, false",
        "POST, 500, 'Applied ,failed', true",
        "GET, 500, applied, true",
        "POST, 200, failed, true",
        "POST, 200, unheard-of, true"
    })
    void responseLeavesADoubtUnlessItsStatusMatchesItsEffects(
            String method, int status, String effects, boolean doubt) {
        SagaCall.to(saga, method, "http://hotel")
                .start(null)
                .onResponse(status, effects == null ? List.of() : List.of(effects));

        assertThat(work.firstDoubt().isPresent()).isEqualTo(doubt);
    }

    @Test
    void onlyASuccessfulRetryResolvesALostResponse() {
        SagaCall lost = post(1);
        SagaCall concurrent = post(1);
        lost.close();
        succeed(concurrent);
        post(1).onFailure(new ConnectException());
        post(1).onResponse(409, List.of("failed"));
        assertThat(work.firstDoubt()).isPresent();

        assertThat(succeed(post(1))).isEqualTo(lost.id());
        assertThat(work.firstDoubt()).isEmpty();
    }

    @Test
    void requestThatIsNoLongerRememberedGetsANewId() {
        String first = succeed(post(0));
        IntStream.rangeClosed(1, CallIdAllocator.LIMIT).forEach(room -> succeed(post(room)));

        assertThat(succeed(post(0))).isNotEqualTo(first);
    }

    @Test
    void lostResponseBeyondTheLimitOfDoubtsIsNotForgotten() {
        List<SagaCall> pending = IntStream.rangeClosed(1, SagaWork.MAX_DOUBTS)
                .mapToObj(this::post)
                .toList();
        post(0).close();
        pending.forEach(SagaCallTest::succeed);

        assertThat(work.firstDoubt().orElseThrow()).contains("more than 10000");
    }
}
