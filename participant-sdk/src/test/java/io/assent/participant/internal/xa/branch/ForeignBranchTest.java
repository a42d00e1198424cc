package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.RecoveryShutdownTest.stub;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.participant.Notice;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/**
 * Tests the recovery of a prepared branch whose transaction none of the configured coordinators began. This can happen
 * if the participant's stored list of known clusters is lost or edited.
 */
@ExtendWith(OutputCaptureExtension.class)
class ForeignBranchTest {

    private final TransactionId transaction = TransactionId.parse("0".repeat(TransactionId.TEXT_LENGTH));
    private final AtomicInteger listings = new AtomicInteger();

    @Test
    void preparedBranchOfAnUnknownClusterIsLeftInDoubtAndReportedOnce(CapturedOutput output) {
        BranchResource resource = stub(BranchResource.class, "prepared", () -> {
            listings.incrementAndGet();
            return Set.of(transaction);
        });
        Ledger ledger = stub(Ledger.class, "", () -> false);
        AtomicBoolean unreachable = new AtomicBoolean(true);
        AtomicReference<List<ClusterView.Group>> groups =
                new AtomicReference<>(List.of(new ClusterView.Group(transaction.group(), null, null, 0, List.of())));
        CoordinatorClient coordinators = stub(CoordinatorClient.class, "", () -> {
            if (unreachable.get()) {
                throw new CoordinatorUnavailableException("no coordinator responds", null);
            }
            return new ClusterView(List.of(), groups.get(), "accept");
        });
        NoticeCounters notices = new NoticeCounters("bank-a");
        BranchRegistry branches = new BranchRegistry(
                resource, ledger, notices, PeerInquirer.NONE, Duration.ofSeconds(2), Duration.ofSeconds(30));
        BranchRecovery recovery = new BranchRecovery(
                branches,
                new HorizonTracker(branches, resource, ledger, coordinators),
                new IncarnationTracker(ledger, coordinators),
                coordinators,
                notices,
                Duration.ofMillis(1));
        recovery.start();
        try {
            await().atMost(Duration.ofSeconds(60)).until(() -> listings.get() > 5);
            assertThat(notices.count(Notice.FOREIGN_IN_DOUBT))
                    .as("while no coordinator responds")
                    .isZero();
            unreachable.set(false);
            int whileUnreachable = listings.get();
            await().atMost(Duration.ofSeconds(60)).until(() -> listings.get() > whileUnreachable + 5);
            assertThat(notices.count(Notice.FOREIGN_IN_DOUBT))
                    .as("while the incarnation of the transaction's group is unknown")
                    .isZero();
            groups.set(List.of(new ClusterView.Group(transaction.group(), "0000000000000001", "n1", 1, List.of())));
            int before = listings.get();
            await().atMost(Duration.ofSeconds(60)).until(() -> listings.get() > before + 5);
        } finally {
            recovery.stop();
        }

        assertThat(branches.all()).isEmpty();
        assertThat(notices.count(Notice.FOREIGN_IN_DOUBT)).isEqualTo(1);
        assertThat(output.getAll().lines().filter(line -> line.contains("transaction=" + transaction)))
                .singleElement()
                .asString()
                .contains(
                        "needs an operator's attention",
                        "participant=bank-a",
                        "holds its locks",
                        "assent.coordinators");
    }
}
