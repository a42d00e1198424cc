package io.assent.coordinator.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.MAP;

import io.assent.coordinator.paxos.storage.AcceptorStore;
import io.assent.coordinator.paxos.storage.AcceptorStoreSettings;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.RegistrarValue.Address;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OutcomeReader.Status;
import io.assent.protocol.state.TransactionStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how a leader advances the floor, the point up to which Paxos acceptors may delete their records. The log still
 * retains the outcomes for 24 hours.
 */
@Tag("Q9")
@Tag("Q10")
class LeaderSettlementTest {

    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final int SEGMENT_BYTES = 2_048;
    private static final Registered MEMBERS = new Registered(
            List.of(new Address("bank-a", LeaderFixture.ENDPOINT), new Address("bank-b", LeaderFixture.ENDPOINT)));

    private final LeaderFixture fixture =
            LeaderFixture.founded(new RuntimeLimits(1_000, 100, 100, 10, 0, 0, Duration.ofHours(24), Duration.ZERO));
    private final GroupState state = fixture.log.state;

    @AfterEach
    void closeStores() {
        fixture.acceptors.stores.values().forEach(AcceptorStore::close);
    }

    private TransactionId begin(Protocol protocol) {
        CompletableFuture<LeaderResponse> response = fixture.requestBegin(
                new Group.Begin(protocol, Duration.ofHours(1).toMillis(), Transaction.Description.NONE, null, null));
        fixture.runIteration();
        fixture.applyAll();
        return LeaderFixture.transactionOf(response).id();
    }

    private CompletableFuture<LeaderResponse> requestCommit(TransactionId id) {
        return fixture.commit(id, Group.Await.DECISION, LeaderFixture.member("bank-a"), LeaderFixture.member("bank-b"));
    }

    /** The acceptors choose commit. LEARNED is submitted, but not applied. */
    private TransactionId choose(TransactionId id) {
        fixture.takeSentMessages();
        CompletableFuture<LeaderResponse> response = requestCommit(id);
        fixture.takeSentMessages().forEach(prepare -> fixture.vote(prepare, Vote.YES));
        assertThat(response).isDone();
        return id;
    }

    private TransactionId commit() {
        TransactionId id = choose(begin(Protocol.PAXOS_COMMIT));
        fixture.takeSentMessages().forEach(fixture::acknowledge);
        fixture.applyAll();
        return id;
    }

    /** Lets one interval pass, and the acceptors reply. */
    private void tick() {
        fixture.advanceTime(INTERVAL);
        for (int i = 0; i < 6; i++) {
            fixture.runIteration();
        }
    }

    private void run(int intervals) {
        for (int i = 0; i < intervals; i++) {
            tick();
            fixture.applyAll();
        }
    }

    private AcceptorReply vote(int acceptor, TransactionId id) {
        return fixture.acceptors.send(
                ScriptedAcceptors.id(acceptor),
                new AcceptorRequest.VoteBundle(id, MEMBERS, List.of("bank-a", "bank-b")));
    }

    private Status outcome(TransactionId id) {
        return fixture.reader().outcome(id).status();
    }

    private List<LogRecord> settledRecords() {
        return fixture.log.submitted.stream()
                .filter(LogRecord.Settled.class::isInstance)
                .toList();
    }

    @Test
    void writesNoSettledRecordWithoutPaxosCommitTransactions() {
        assertThat(fixture.abort(begin(Protocol.TWO_PHASE))).isDone();
        run(5);
        assertThat(settledRecords()).isEmpty();
        assertThat(fixture.acceptors.requests).isEmpty();
    }

    @Test
    void writesOneSettledRecordForOneTransaction() {
        TransactionId id = commit();
        run(2);
        fixture.acceptors.requests.clear();
        assertThat(fixture.abort(begin(Protocol.TWO_PHASE))).isDone();
        run(5);
        assertThat(settledRecords()).containsExactly(new LogRecord.Settled(Horizon.of(id)));
        assertThat(fixture.acceptors.requests).isEmpty();
    }

    @Test
    void onlyAnUndecidedPaxosTransactionBlocksAcceptorCleanup() {
        begin(Protocol.TWO_PHASE);
        TransactionId unacknowledged = choose(begin(Protocol.PAXOS_COMMIT));
        TransactionId slow = begin(Protocol.PAXOS_COMMIT);
        TransactionId last = commit();
        run(5);
        assertThat(state.floor()).isEqualTo(Horizon.of(unacknowledged));

        choose(slow);
        fixture.applyAll();
        run(1);
        assertThat(state.floor()).isEqualTo(Horizon.of(last));
        assertThat(List.of(unacknowledged, slow, last))
                .extracting(this::outcome)
                .containsOnly(Status.COMMITTED);
    }

    @Test
    void acceptorCleanupWaitsUntilTheOutcomeIsLoggedAndAMajorityResponds() {
        TransactionId id = choose(begin(Protocol.PAXOS_COMMIT));
        tick();
        tick();
        tick();
        assertThat(settledRecords()).isEmpty();

        fixture.acceptors.unresponsive.addAll(List.of(ScriptedAcceptors.id(2), ScriptedAcceptors.id(3)));
        run(3);
        assertThat(settledRecords()).isEmpty();

        fixture.acceptors.unresponsive.remove(ScriptedAcceptors.id(2));
        run(1);
        assertThat(state.floor()).isEqualTo(Horizon.of(id));
    }

    @Test
    void abortsATransactionWhoseVotesReachedOnlyAnAcceptorThatMissedTheCleanup() {
        TransactionId id = begin(Protocol.PAXOS_COMMIT);
        assertThat(requestCommit(id)).isNotDone();
        assertThat(vote(3, id)).isInstanceOf(AcceptorReply.VotesAccepted.class);
        fixture.acceptors.unresponsive.add(ScriptedAcceptors.id(3));
        fixture.electNewLeader(2);
        fixture.runIteration();
        fixture.applyAll();
        tick();
        assertThat(settledRecords()).containsExactly(new LogRecord.Settled(Horizon.endOf(1)));

        // The holder of the votes returns while SETTLED is still in flight, and a participant asks for the outcome.
        fixture.acceptors.unresponsive.set(0, ScriptedAcceptors.id(2));
        fixture.leader().handle(new Request.Settle(id, new CompletableFuture<>()));
        tick();
        assertThat(outcome(id)).isEqualTo(Status.PENDING);
        fixture.applyAll();
        assertThat(outcome(id)).isEqualTo(Status.ABORTED);

        fixture.electNewLeader(3);
        fixture.leader().handle(new Request.Settle(id, new CompletableFuture<>()));
        run(3);
        assertThat(outcome(id)).isEqualTo(Status.ABORTED);
        assertThat(fixture.acceptors.requests).noneMatch(AcceptorRequest.Phase1a.class::isInstance);
        assertThat(vote(2, id)).isEqualTo(new AcceptorReply.Rejected(id, AcceptorReply.Reason.SEALED));
    }

    @Test
    void readsAndExpiresOutcomesOfASettledTermWithoutContactingAcceptors() {
        TransactionId id = commit();
        run(6);
        fixture.electNewLeader(2);
        fixture.applyAll();
        run(2);
        assertThat(state.floor()).isEqualTo(Horizon.endOf(1));

        fixture.acceptors.unresponsive.addAll(fixture.acceptors.all.keySet());
        fixture.acceptors.requests.clear();
        run(2);
        assertThat(outcome(id)).isEqualTo(Status.COMMITTED);
        fixture.advanceTime(Duration.ofHours(24));
        run(7);
        assertThat(outcome(id)).isEqualTo(Status.EXPIRED);
        assertThat(fixture.acceptors.requests).isEmpty();
    }

    @Test
    void acceptorCleanupOfAWholeTermDoesNotMoveTheRetentionHorizonToTheTermsEnd() {
        commit();
        fixture.electNewLeader(2);
        fixture.applyAll();
        run(2);
        fixture.acceptors.unresponsive.addAll(fixture.acceptors.all.keySet());
        assertThat(fixture.abort(begin(Protocol.TWO_PHASE))).isDone();
        run(7);
        fixture.advanceTime(Duration.ofHours(25));
        run(7);
        assertThat(state.floor()).isEqualTo(Horizon.endOf(1));
        assertThat(state.horizon().isEndOfTerm()).isFalse();
    }

    /** A later leader has committed and settled the transaction, and none of its records has reached this replica. */
    private void dropElsewhere(TransactionId id) {
        for (int acceptor = 2; acceptor <= 3; acceptor++) {
            fixture.acceptors.send(
                    ScriptedAcceptors.id(acceptor), new AcceptorRequest.Forget(id.incarnation(), Horizon.of(id)));
        }
    }

    @Test
    void aDeposedLeaderFailsAnAbortWithLeaderChangedIfAcceptorsHaveDeletedTheTransaction() {
        TransactionId id = begin(Protocol.PAXOS_COMMIT);
        fixture.electNewLeader(2);
        dropElsewhere(id);
        CompletableFuture<LeaderResponse> response = fixture.abort(id);
        tick();
        LeaderFixture.assertLeaderChanged(response);
    }

    @Test
    void aDeposedLeaderStillShowsATransactionAsPreparingIfAcceptorsHaveDeletedIt() {
        TransactionId id = begin(Protocol.PAXOS_COMMIT);
        assertThat(requestCommit(id)).isNotDone();
        dropElsewhere(id);
        fixture.takeSentMessages().forEach(prepare -> fixture.vote(prepare, Vote.YES));
        tick();
        assertThat(fixture.isDeposed()).isTrue();
        assertThat(fixture.reader().show(id).state()).isEqualTo(Transaction.State.PREPARING);
    }

    @Test
    @SystemTest
    void acceptorDiskAndHeapUsageStayBoundedUnderSteadyLoad(@TempDir Path directory) throws IOException {
        openStores(directory);
        List<TransactionId> committed = new ArrayList<>();

        long most = 0;
        for (int round = 0; round < 80; round++) {
            commitForOneInterval(round, committed);
            if (round >= 3) {
                most = Math.max(most, segmentBytes(directory));
                for (AcceptorStore store : fixture.acceptors.stores.values()) {
                    assertThat(store.transactions()).isZero();
                    // One chunk of bits for each term above the floor.
                    assertThat(store).extracting("acceptor.learned.chunks", MAP).hasSizeLessThanOrEqualTo(2);
                }
            }
        }
        assertThat(most).isLessThan(3 * 4 * SEGMENT_BYTES);
        assertThat(state.horizon()).isEqualTo(Horizon.NONE);
        assertThat(committed).hasSize(800).extracting(this::outcome).containsOnly(Status.COMMITTED);
    }

    private void openStores(Path directory) {
        List<AcceptorList.Entry> entries = new ArrayList<>();
        for (String replica : List.of("n1", "n2", "n3")) {
            AcceptorStore store = AcceptorStore.open(
                    new AcceptorStoreSettings(directory.resolve(replica), replica, 0, SEGMENT_BYTES, 100, 0),
                    null,
                    (reason, cause) -> {});
            fixture.acceptors.stores.put(store.self(), store);
            entries.add(new AcceptorList.Entry(store.self(), "http://127.0.0.1:1/" + replica));
        }
        fixture.acceptors.self = entries.getFirst().id();
        fixture.acceptors.discovered = Optional.of(new AcceptorList(entries));
    }

    /** Commits ten transactions and passes the log's state to the acceptors. Every tenth round has a new leader. */
    private void commitForOneInterval(int round, List<TransactionId> committed) {
        if (round % 10 == 9) {
            fixture.electNewLeader(fixture.log.term + 1);
        }
        List<TransactionId> ids = Stream.generate(this::commit).limit(10).toList();
        committed.addAll(ids);
        run(1);
        assertThat(ids).extracting(state::read).hasOnlyElementsOfType(TransactionStatus.Finished.class);
        for (AcceptorId acceptor : fixture.acceptors.stores.keySet()) {
            ids.forEach(id -> fixture.acceptors.send(acceptor, new AcceptorRequest.Learned(id)));
            fixture.acceptors.send(
                    acceptor, new AcceptorRequest.Forget(ids.getFirst().incarnation(), state.floor()));
            // The store deletes segments after it has replied, and at least one after each request.
            for (int i = 0; i < 10; i++) {
                fixture.acceptors.send(acceptor, new AcceptorRequest.ListUnlearned(null, 1));
            }
        }
    }

    private static long segmentBytes(Path directory) throws IOException {
        long bytes = 0;
        for (String replica : List.of("n1", "n2", "n3")) {
            try (Stream<Path> files = Files.list(directory.resolve(replica))) {
                bytes += files.filter(file -> file.getFileName().toString().startsWith("segment-"))
                        .mapToLong(file -> file.toFile().length())
                        .sum();
            }
        }
        return bytes;
    }
}
