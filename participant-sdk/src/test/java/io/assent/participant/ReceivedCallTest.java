package io.assent.participant;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the construction of a {@link ReceivedCall}. */
class ReceivedCallTest {

    @Test
    void callCreatedFromTokensHasLiveBranchesWithoutEndpoints() {
        Map<String, String> tokens = Map.of("bank-a", "first", "bank-b", "second");

        ReceivedCall call =
                new ReceivedCall(TestIds.born(1, 1), Protocol.TWO_PHASE, Duration.ofSeconds(5), true, tokens);

        assertThat(call.tokens()).isEqualTo(tokens);
        assertThat(call.live("bank-b")).contains(new LiveMember("bank-b", "second", null));
        assertThat(call.path()).isEqualTo(AnswerPath.UNTOLD);
    }
}
