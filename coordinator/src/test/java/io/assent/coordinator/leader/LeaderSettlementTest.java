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
import io.assent.protocol.state.ClusterVersion;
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

/** A leader advances the floor, so that acceptors drop transactions whose outcomes are retained for 24 hours. */
@Tag("Q9")
@Tag("Q10")
class LeaderSettlementTest {

    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final int SEGMENT_BYTES = 2_048;
    private static final Registered J =
            new Registered(List.of(new Address("bank-a", Stage.ENDPOINT), new Address("bank-b", Stage.ENDPOINT)));

    private final Stage stage =
            Stage.founded(new RuntimeLimits(1_000, 100, 100, 10, 0, 0, Duration.ofHours(24), Duration.ZERO));
    private final GroupState state = stage.log.state;

    @AfterEach
    void closeStores() {
        stage.acceptors.stores.values().forEach(AcceptorStore::close);
    }

    private void upgrade() {
        stage.applyElsewhere(new LogRecord.Version(ClusterVersion.RETENTION));
    }

    private TransactionId begin(Protocol protocol) {
        CompletableFuture<LeaderAnswer> response = stage.askToBegin(
                new Group.Begin(protocol, Duration.ofHours(1).toMillis(), Transaction.Description.NONE, null, null));
        stage.turn();
        stage.applyAll();
        return Stage.shown(response).id();
    }

    private CompletableFuture<LeaderAnswer> requestCommit(TransactionId id) {
        return stage.commit(id, Group.Await.DECISION, Stage.member("bank-a"), Stage.member("bank-b"));
    }

    /** The acceptors choose commit. LEARNED is submitted, but not applied. */
    private TransactionId choose(TransactionId id) {
        stage.sent();
        CompletableFuture<LeaderAnswer> response = requestCommit(id);
        stage.sent().forEach(prepare -> stage.vote(prepare, Vote.YES));
        assertThat(response).isDone();
        return id;
    }

    private TransactionId commit() {
        TransactionId id = choose(begin(Protocol.PAXOS_COMMIT));
        stage.sent().forEach(stage::acknowledge);
        stage.applyAll();
        return id;
    }

    /** Lets one interval pass, and the acceptors reply. */
    private void tick() {
        stage.pass(INTERVAL);
        for (int i = 0; i < 6; i++) {
            stage.turn();
        }
    }

    private void run(int intervals) {
        for (int i = 0; i < intervals; i++) {
            tick();
            stage.applyAll();
        }
    }

    private AcceptorReply vote(int acceptor, TransactionId id) {
        return stage.acceptors.tell(
                ScriptedAcceptors.id(acceptor), new AcceptorRequest.VoteBundle(id, J, List.of("bank-a", "bank-b")));
    }

    private Status outcome(TransactionId id) {
        return stage.reader().outcome(id).status();
    }

    private List<LogRecord> settledRecords() {
        return stage.log.handedOver.stream()
                .filter(LogRecord.Settled.class::isInstance)
                .toList();
    }

    @Test
    void nothingIsWrittenWithoutPaxosCommit() {
        upgrade();
        assertThat(stage.abort(begin(Protocol.TWO_PHASE))).isDone();
        run(5);
        assertThat(settledRecords()).isEmpty();
        assertThat(stage.acceptors.asked).isEmpty();
    }

    @Test
    void nothingIsWrittenBeforeTheUpgradeOrAfterTheLastTransactionIsSettled() {
        TransactionId id = commit();
        stage.acceptors.asked.clear();
        run(5);
        assertThat(settledRecords()).isEmpty();
        assertThat(stage.acceptors.asked).isEmpty();

        upgrade();
        run(1);
        stage.acceptors.asked.clear();
        assertThat(stage.abort(begin(Protocol.TWO_PHASE))).isDone();
        run(5);
        assertThat(settledRecords()).containsExactly(new LogRecord.Settled(Horizon.of(id)));
        assertThat(stage.acceptors.asked).isEmpty();
    }

    @Test
    void onlyAnUndecidedPaxosTransactionHoldsBackTheFloor() {
        upgrade();
        begin(Protocol.TWO_PHASE);
        TransactionId unacknowledged = choose(begin(Protocol.PAXOS_COMMIT));
        TransactionId slow = begin(Protocol.PAXOS_COMMIT);
        TransactionId last = commit();
        run(5);
        assertThat(state.floor()).isEqualTo(Horizon.of(unacknowledged));

        choose(slow);
        stage.applyAll();
        run(1);
        assertThat(state.floor()).isEqualTo(Horizon.of(last));
        assertThat(List.of(unacknowledged, slow, last))
                .extracting(this::outcome)
                .containsOnly(Status.COMMITTED);
    }

    @Test
    void theFloorWaitsUntilLearnedIsAppliedAndAMajorityIsSealed() {
        upgrade();
        TransactionId id = choose(begin(Protocol.PAXOS_COMMIT));
        tick();
        tick();
        tick();
        assertThat(settledRecords()).isEmpty();

        stage.acceptors.silent.addAll(List.of(ScriptedAcceptors.id(2), ScriptedAcceptors.id(3)));
        run(3);
        assertThat(settledRecords()).isEmpty();

        stage.acceptors.silent.remove(ScriptedAcceptors.id(2));
        run(1);
        assertThat(state.floor()).isEqualTo(Horizon.of(id));
    }

    @Test
    void votesThatOnlyAnUnsealedAcceptorHoldsNeverCommit() {
        upgrade();
        TransactionId id = begin(Protocol.PAXOS_COMMIT);
        assertThat(requestCommit(id)).isNotDone();
        assertThat(vote(3, id)).isInstanceOf(AcceptorReply.VotesAccepted.class);
        stage.acceptors.silent.add(ScriptedAcceptors.id(3));
        stage.lead(2);
        stage.turn();
        stage.applyAll();
        tick();
        assertThat(settledRecords()).containsExactly(new LogRecord.Settled(Horizon.endOf(1)));

        // The holder of the votes returns while SETTLED is still in flight, and a participant asks for the outcome.
        stage.acceptors.silent.set(0, ScriptedAcceptors.id(2));
        stage.leader().handle(new Request.Settle(id, new CompletableFuture<>()));
        tick();
        assertThat(outcome(id)).isEqualTo(Status.PENDING);
        stage.applyAll();
        assertThat(outcome(id)).isEqualTo(Status.ABORTED);

        stage.lead(3);
        stage.leader().handle(new Request.Settle(id, new CompletableFuture<>()));
        run(3);
        assertThat(outcome(id)).isEqualTo(Status.ABORTED);
        assertThat(stage.acceptors.asked).noneMatch(AcceptorRequest.Phase1a.class::isInstance);
        assertThat(vote(2, id)).isEqualTo(new AcceptorReply.Rejected(id, AcceptorReply.Reason.SEALED));
    }

    @Test
    void theAcceptorsOfSettledTermsAreNeverNeededAgain() {
        upgrade();
        TransactionId id = commit();
        run(6);
        stage.lead(2);
        stage.applyAll();
        run(2);
        assertThat(state.floor()).isEqualTo(Horizon.endOf(1));

        stage.acceptors.silent.addAll(stage.acceptors.all.keySet());
        stage.acceptors.asked.clear();
        run(2);
        assertThat(outcome(id)).isEqualTo(Status.COMMITTED);
        stage.pass(Duration.ofHours(24));
        run(7);
        assertThat(outcome(id)).isEqualTo(Status.EXPIRED);
        assertThat(stage.acceptors.asked).isEmpty();
    }

    @Test
    void theHorizonDoesNotFollowTheFloorToTheEndOfATerm() {
        upgrade();
        commit();
        stage.lead(2);
        stage.applyAll();
        run(2);
        stage.acceptors.silent.addAll(stage.acceptors.all.keySet());
        assertThat(stage.abort(begin(Protocol.TWO_PHASE))).isDone();
        run(7);
        stage.pass(Duration.ofHours(25));
        run(7);
        assertThat(state.floor()).isEqualTo(Horizon.endOf(1));
        assertThat(state.horizon().isEndOfTerm()).isFalse();
    }

    /** A later leader has committed and settled the transaction, and none of its records has reached this replica. */
    private void dropElsewhere(TransactionId id) {
        for (int acceptor = 2; acceptor <= 3; acceptor++) {
            stage.acceptors.tell(
                    ScriptedAcceptors.id(acceptor), new AcceptorRequest.Forget(id.incarnation(), Horizon.of(id)));
        }
    }

    @Test
    void aDeposedLeaderDoesNotReportADroppedTransactionAsExpired() {
        TransactionId id = begin(Protocol.PAXOS_COMMIT);
        stage.lead(2);
        dropElsewhere(id);
        CompletableFuture<LeaderAnswer> response = stage.abort(id);
        tick();
        Stage.assertLeaderChanged(response);
    }

    @Test
    void aDeposedLeaderDoesNotShowItsDroppedTransactionAsAborted() {
        TransactionId id = begin(Protocol.PAXOS_COMMIT);
        assertThat(requestCommit(id)).isNotDone();
        dropElsewhere(id);
        stage.sent().forEach(prepare -> stage.vote(prepare, Vote.YES));
        tick();
        assertThat(stage.isDeposed()).isTrue();
        assertThat(stage.reader().show(id).state()).isEqualTo(Transaction.State.PREPARING);
    }

    @Test
    @SystemTest
    void diskAndHeapOfAcceptorsAreLevelUnderSteadyLoad(@TempDir Path directory) throws IOException {
        openStores(directory);
        List<TransactionId> committed = new ArrayList<>();
        for (int round = 0; round < 20; round++) {
            commitForOneInterval(round, committed);
        }
        long backlog = segmentBytes(directory);
        assertThat(backlog).as("bytes at version 0").isGreaterThan(3 * 10 * SEGMENT_BYTES);

        upgrade();
        long most = 0;
        for (int round = 20; round < 80; round++) {
            commitForOneInterval(round, committed);
            if (round >= 23) {
                most = Math.max(most, segmentBytes(directory));
                for (AcceptorStore store : stage.acceptors.stores.values()) {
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
            stage.acceptors.stores.put(store.self(), store);
            entries.add(new AcceptorList.Entry(store.self(), "http://127.0.0.1:1/" + replica));
        }
        stage.acceptors.self = entries.getFirst().id();
        stage.acceptors.discovered = Optional.of(new AcceptorList(entries));
    }

    /** Commits ten transactions and passes the log's state to the acceptors. Every tenth round has a new leader. */
    private void commitForOneInterval(int round, List<TransactionId> committed) {
        if (round % 10 == 9) {
            stage.lead(stage.log.term + 1);
        }
        List<TransactionId> ids = Stream.generate(this::commit).limit(10).toList();
        committed.addAll(ids);
        run(1);
        assertThat(ids).extracting(state::read).hasOnlyElementsOfType(TransactionStatus.Finished.class);
        for (AcceptorId acceptor : stage.acceptors.stores.keySet()) {
            ids.forEach(id -> stage.acceptors.tell(acceptor, new AcceptorRequest.Learned(id)));
            stage.acceptors.tell(
                    acceptor, new AcceptorRequest.Forget(ids.getFirst().incarnation(), state.floor()));
            // The store deletes segments after it has replied, and at least one after each request.
            for (int i = 0; i < 10; i++) {
                stage.acceptors.tell(acceptor, new AcceptorRequest.ListUnlearned(null, 1));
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
