package io.assent.participant.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a proof is never both used and revoked, with a record of two calls. */
@Tag("L9")
class ProofUsesTest {

    private static final Duration DAY = Duration.ofDays(1);

    private final ProofUses uses = new ProofUses(2);

    @Test
    void overflowRejectsTheRevocationOfACallThatMayBeForgotten() {
        uses.use(1);
        uses.use(2);
        assertThat(uses.revoke(7, DAY)).isEmpty();

        uses.use(3);

        assertThat(uses.revoke(1, DAY).orElseThrow()).contains("no longer knows");
        assertThat(uses.revoke(2, Duration.ZERO).orElseThrow()).contains("has executed");
        assertThat(uses.revoke(8, Duration.ZERO)).isEmpty();
        assertThat(uses.revoke(7, DAY)).as("a duplicate").isEmpty();
    }
}
