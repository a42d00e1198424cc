package io.assent.participant.internal.saga;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.call.CallRequest;
import io.assent.participant.internal.call.CallResult;
import io.assent.participant.internal.http.HttpStatuses;
import io.assent.participant.internal.http.SafeMethods;
import io.assent.participant.saga.SagaContext;
import java.net.ConnectException;
import java.net.URI;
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
        return new SagaCall(saga, request("POST", "http://hotel/rooms/" + room), new byte[0]);
    }

    private static CallRequest request(String method, String url) {
        return new CallRequest(method, URI.create(url), !SafeMethods.contains(method), URI::toString);
    }

    private static String succeed(SagaCall call) {
        call.onResponse(HttpStatuses.of(200), List.of("applied"));
        return call.id();
    }

    @ParameterizedTest
    @CsvSource({
        "POST, 200, , none",
        "POST, 409, , none",
        "POST, 408, , unconfirmed",
        "POST, 500, , unconfirmed",
        "POST, 503, , unconfirmed",
        "GET, 503, , none",
        "POST, 502, none, none",
        "POST, 500, failed, none",
        "POST, 402, 'failed, unconfirmed, 0123abcd', unconfirmed",
        "POST, 200, 'applied, unconfirmed, 0123abcd', unconfirmed",
        "POST, 500, 'Applied ,failed', uncertain",
        "GET, 500, applied, uncertain",
        "POST, 200, failed, uncertain",
        "POST, 200, unheard-of, uncertain"
    })
    void responseLeavesADoubtUnlessItsStatusMatchesItsEffects(String method, int status, String effects, String doubt) {
        new SagaCall(saga, request(method, "http://hotel"), null)
                .onResponse(HttpStatuses.of(status), effects == null ? List.of() : List.of(effects));

        assertThat(work.doubts().stream()
                        .map(found -> found.certain() ? "uncertain" : "unconfirmed")
                        .findFirst()
                        .orElse("none"))
                .isEqualTo(doubt);
    }

    @ParameterizedTest
    @CsvSource({", false", "applied, false", "'applied, 0123abcd', true"})
    void lostResultIsACertainDoubtOnlyIfItHadTheReceiptOfAStep(String effects, boolean certain) {
        SagaCall call = post(1);
        call.onResponse(HttpStatuses.of(200), effects == null ? List.of() : List.of(effects));
        call.onReadFailure();

        assertThat(work.doubts()).extracting(Doubt::certain).containsExactly(certain);
    }

    @Test
    void failedRetryDoesNotWeakenACertainDoubt() {
        post(1).onResponse(HttpStatuses.of(500), List.of("applied, 0123abcd"));
        post(1).close();

        assertThat(work.doubts()).extracting(Doubt::certain).containsExactly(true);
    }

    @ParameterizedTest
    @CsvSource({"false, false, applied", "true, false, unconfirmed", "false, true, unconfirmed"})
    void successfulCallOfAThirdPartyIsReportedAsAStepOnlyWithASuccess(boolean error, boolean thrown, String report) {
        post(1).onResponse(HttpStatuses.of(200), List.of());

        assertThat(work.report(error, thrown)).isEqualTo(report);
    }

    @Test
    void onlyASuccessfulRetryResolvesALostResponse() {
        SagaCall lost = post(1);
        SagaCall concurrent = post(1);
        lost.close();
        succeed(concurrent);
        post(1).onFailure(new CallResult.NeverSent(new ConnectException()));
        post(1).onResponse(HttpStatuses.of(409), List.of("failed"));
        assertThat(work.doubts()).hasSize(1);

        assertThat(succeed(post(1))).isEqualTo(lost.id());
        assertThat(work.doubts()).isEmpty();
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

        assertThat(work.doubts().getFirst().cause()).contains("more than 10000");
    }
}
