package io.assent.demo.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests that a transfer is recorded as committed or aborted only if the bank's response states that outcome. */
class AttemptTest {

    private static Attempt.Result resultOf(Attempt.Response response) {
        return response.toAttempt().result();
    }

    @Test
    void aResponseWithAnOutcomeYieldsThatOutcome() {
        assertThat(resultOf(new Attempt.Response("t", "COMMITTED"))).isEqualTo(Attempt.Result.COMMITTED);
        assertThat(resultOf(new Attempt.Response("t", "ABORTED"))).isEqualTo(Attempt.Result.ABORTED);
    }

    @Test
    void aResponseWithoutAnOutcomeYieldsAnUnknownResult() {
        assertThat(resultOf(new Attempt.Response("t", null))).isEqualTo(Attempt.Result.UNKNOWN);
        assertThat(resultOf(new Attempt.Response(null, null))).isEqualTo(Attempt.Result.UNKNOWN);
    }
}
