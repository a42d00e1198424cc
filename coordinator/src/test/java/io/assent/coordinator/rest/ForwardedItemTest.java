package io.assent.coordinator.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.api.AbortRequest;
import org.junit.jupiter.api.Test;

/** Tests the JSON with which a follower forwards an item of a batch to a leader that may run an earlier release. */
class ForwardedItemTest {

    @Test
    void abortHasOnlyTheFieldsThatItsSenderHasSet() {
        assertThat(RestJson.STRICT.writeValueAsString(new AbortRequest("withdrawn")))
                .isEqualTo("{\"message\":\"withdrawn\"}");
    }
}
