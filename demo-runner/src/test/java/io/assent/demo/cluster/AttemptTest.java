package io.assent.demo.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The audit holds a bank to its responses, so it must not read more into one than it states. */
class AttemptTest {

    private static Attempt.Result resultOf(Attempt.Response response) {
        return response.toAttempt().result();
    }

    @Test
    void onlyANamedOutcomeIsBelieved() {
        assertThat(resultOf(new Attempt.Response("t", "COMMITTED"))).isEqualTo(Attempt.Result.COMMITTED);
        assertThat(resultOf(new Attempt.Response("t", "ABORTED"))).isEqualTo(Attempt.Result.ABORTED);
    }

    @Test
    void aResponseWithoutAnOutcomeIsUnknown() {
        assertThat(resultOf(new Attempt.Response("t", null))).isEqualTo(Attempt.Result.UNKNOWN);
        assertThat(resultOf(new Attempt.Response(null, null))).isEqualTo(Attempt.Result.UNKNOWN);
    }
}
