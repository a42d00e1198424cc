package io.assent.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.TransactionAbortedException;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.ReasonView;
import io.assent.protocol.api.TransactionView;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.dao.DuplicateKeyException;

/** Tests the fault injection and the outcome assertions of {@link AssentTestKit}. */
@SystemTest
class FaultsIT extends StoreFixture {

    @Autowired
    private AssentTestKit assent;

    private void sell(String item, Protocol protocol) {
        template.withProtocol(protocol).executeWithoutResult(transaction -> sales.sell(item));
    }

    @ParameterizedTest
    @EnumSource
    void aFailureInjectedBeforePrepareAbortsOnlyTheNextTransaction(Protocol protocol) {
        assent.failOnce("shop", Point.BEFORE_PREPARE);

        assertThatThrownBy(() -> sell("tea", protocol))
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("The test injected a failure of \"shop\" at BEFORE_PREPARE");
        assertThat(assent.assertAborted().protocol()).isEqualTo(protocol.name());
        assertThat(sales.items()).isEmpty();

        sell("tea", protocol);
        assent.assertCommitted();
        assertThat(sales.items()).containsExactly("tea");
        assertThat(assent.transactions()).map(TransactionView::outcome).containsExactly("ABORTED", "COMMITTED");
    }

    @ParameterizedTest
    @EnumSource
    void aCommitIsRetriedAfterEachFailure(Protocol protocol) {
        assent.failOnce("shop", Point.BEFORE_COMMIT);
        assent.failOnce("shop", Point.BEFORE_COMMIT);

        sell("tea", protocol);

        assent.assertCommitted();
        assertThat(sales.items()).containsExactly("tea");
    }

    @Test
    void aFailureInjectedBeforeWorkRejectsTheCallAndAbortsTheTransaction() {
        assent.failOnce("shop", Point.BEFORE_WORK);

        assertThatThrownBy(() -> sell("tea")).isInstanceOf(BranchRefusedException.class);

        assent.assertAborted();
        assertThat(sales.items()).isEmpty();
    }

    @Test
    void aTransactionCommitsAfterAnInjectedDelay() {
        assent.delayOnce("shop", Point.BEFORE_PREPARE, Duration.ofMillis(1));

        sell("tea");

        assent.assertCommitted();
        assertThat(sales.items()).containsExactly("tea");
    }

    /** The delay ends with the test method. Otherwise, the test would fail while it waits for completion. */
    @Test
    void awaitCompletionTimesOutAndNamesTheBranchWhoseCommitIsDelayed() {
        assent.delayOnce("shop", Point.BEFORE_COMMIT, Duration.ofDays(1));

        CompletableFuture<Void> _ = CompletableFuture.runAsync(() -> sell("tea"));
        await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(10))
                .until(() -> assent.transactions().stream().anyMatch(sale -> sale.outcome() != null));

        assertThatThrownBy(() -> assent.awaitCompletion(Duration.ofMillis(50)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll("did not complete", "COMMITTING", "the branch of \"shop\" is open");
        assertThat(sales.items()).isEmpty();
    }

    @Test
    void outcomeAssertionsFailIfTheOutcomeDiffersOrNoTransactionBegan() {
        assertThatThrownBy(assent::assertCommitted).hasMessageContaining("no transaction began in this test");
        assertThatThrownBy(assent::assertAborted).hasMessageContaining("no transaction began in this test");

        sell("tea");
        assertThatThrownBy(assent::assertAborted)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("was expected to be ABORTED, but is COMMITTED");

        assertThatThrownBy(() -> sell("tea")).isInstanceOf(DuplicateKeyException.class);
        assertThatThrownBy(assent::assertCommitted)
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll("was expected to be COMMITTED, but is ABORTED", "INITIATOR");
        assertThat(assent.assertAborted().reason()).extracting(ReasonView::code).isEqualTo("INITIATOR");
    }

    @Test
    void rejectsADelayOrTimeoutThatIsNotPositive() {
        assertThatThrownBy(() -> assent.delayOnce("shop", Point.BEFORE_WORK, Duration.ZERO))
                .hasMessage("The delay must be positive, but is PT0S");
        assertThatThrownBy(() -> assent.awaitCompletion(Duration.ofSeconds(-1)))
                .hasMessage("The timeout must be positive, but is PT-1S");
    }
}
