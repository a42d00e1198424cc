package io.assent.coordinator.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.rest.ExpiredLookups.Lookups;
import io.assent.coordinator.security.Caller;
import io.assent.coordinator.security.Role;
import io.assent.protocol.api.LookupAnswer.Item;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests which lookups a node remembers as signs of prepared branches, and for how long. */
class ExpiredLookupsTest {

    private static final Caller BANK = new Caller("bank", "bank", Set.of(Role.PARTICIPANT), Set.of("bank", "<b>"));

    private final AtomicLong now = new AtomicLong();
    private final ExpiredLookups lookups = new ExpiredLookups(now::get);

    private void expire(String transaction) {
        lookups.record(BANK, List.of(new Item(transaction, "bank", "EXPIRED")));
    }

    @Test
    void countsABranchUntilItsParticipantStopsLookingItUp() {
        expire("t1");
        expire("t2");
        now.set(60_000);
        expire("t1");

        now.set(90_000);
        assertThat(lookups.list()).containsExactly(new Lookups("bank", "t1", 2, 30_000));
        now.set(150_000);
        assertThat(lookups.list()).isEmpty();
    }

    @Test
    void ignoresKnownOutcomesHorizonProbesInvalidNamesAndTheBranchesOfOthers() {
        lookups.record(
                BANK,
                List.of(
                        new Item("t1", "bank", "PENDING"),
                        new Item("1".repeat(28) + "0".repeat(12), "bank", "EXPIRED"),
                        new Item("t1", "<b>", "EXPIRED"),
                        new Item("t1", "shop", "EXPIRED")));

        assertThat(lookups.list()).isEmpty();
    }

    @Test
    void fullTableKeepsCountingItsBranchesAndIgnoresFurtherOnes() {
        for (int round = 0; round < 2; round++) {
            for (int i = 0; i <= ExpiredLookups.MAX_BRANCHES; i++) {
                expire("t" + i);
            }
        }

        assertThat(lookups.list()).hasSize(ExpiredLookups.MAX_BRANCHES).allMatch(branch -> branch.count() == 2);
    }
}
