package io.assent.participant.internal.xa.resource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.participant.server.Replication;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import io.assent.protocol.participant.Facts;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests that a branch reports no fact that the primary shows but its synchronous standby lacks. */
@Tag("P14")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class StandbyContract {

    Replication replication;
    Engine engine;
    TransactionId transaction;

    abstract Replication startServers();

    @BeforeAll
    void start() throws SQLException {
        replication = startServers();
        engine = new Engine(replication.primary().newDatabase() + "?socketFactory=" + CountingSockets.class.getName());
    }

    @BeforeEach
    void newTransaction() {
        transaction = BranchContract.transaction();
    }

    @AfterEach
    void reconnect() {
        replication.resume();
        await().atMost(Duration.ofMinutes(1)).until(() -> replication.waiting() == 0);
    }

    @AfterAll
    void stop() {
        if (engine != null) {
            engine.close();
            replication.close();
        }
    }

    private ResourceBranch elsewhere() {
        return engine.database().branch(transaction);
    }

    ResourceBranch begun() {
        ResourceBranch branch = elsewhere();
        assertThat(branch.begin(BranchContract.writing())).isEmpty();
        assertThat(branch.isIntact()).isTrue();
        return branch;
    }

    /** Starts a call, and asserts that it waits for the standby. */
    <T> CompletableFuture<T> blocked(Supplier<T> call) throws SQLException {
        long before = replication.waiting();
        CompletableFuture<T> result = CompletableFuture.supplyAsync(call, Thread.ofPlatform()::start);
        await().atMost(Duration.ofMinutes(1)).until(() -> result.isDone() || replication.waiting() > before);
        assertThat(result).as("the result without the standby").isNotDone();
        return result;
    }

    <T> T onlyWithTheStandby(Supplier<T> call) throws SQLException {
        CompletableFuture<T> result = blocked(call);
        replication.resume();
        return result.join();
    }

    private void writeOnlyToThePrimary(Supplier<?> write) throws SQLException {
        replication.interrupt();
        CompletableFuture<?> _ = blocked(write);
        replication.revealCommits();
    }

    @Test
    void readingAConfirmedPrepareDoesNotWaitForTheStandby() {
        assertThat(begun().prepare()).isEqualTo(PrepareResult.PREPARED);
        replication.interrupt();

        assertThat(elsewhere().readFacts().facts()).isEqualTo(Facts.PREPARED);
    }

    @Test
    void aCommitIsReadOnlyOnceItIsReplicated() throws SQLException {
        writeOnlyToThePrimary(begun()::commitOnePhase);

        assertThat(onlyWithTheStandby(elsewhere()::readFacts).facts()).isEqualTo(Facts.COMMITTED);
    }

    @Test
    void aTombstoneReportsAnEarlierCommitOnlyOnceThatIsReplicated() throws SQLException {
        writeOnlyToThePrimary(begun()::commitOnePhase);

        assertThat(onlyWithTheStandby(elsewhere()::writeTombstone)).isEqualTo(TombstoneResult.COMMITTED);
    }

    @Test
    void lateWorkReportsATombstoneOnlyOnceThatIsReplicated() throws SQLException {
        writeOnlyToThePrimary(elsewhere()::writeTombstone);

        assertThat(onlyWithTheStandby(() -> elsewhere().begin(BranchContract.writing())))
                .contains(Obstacle.TOMBSTONE);
    }

    @Test
    void aRepeatedPreCommitSucceedsOnlyOnceTheFirstIsReplicated() throws SQLException {
        List<Member> members = List.of(Member.of(Engine.PARTICIPANT, "http://127.0.0.1:1/branches"));
        writeOnlyToThePrimary(() -> elsewhere().writeKnown(members));

        assertThat(onlyWithTheStandby(() -> elsewhere().writeKnown(members))).isTrue();
    }
}
