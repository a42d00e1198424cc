package io.assent.coordinator.paxos.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.ClusterProperties;
import io.assent.coordinator.routing.NodeClient;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.coordinator.security.TestSecurity;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.RegistrarValue.Address;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import io.assent.transport.Tls;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.simple.SimpleConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the cleanup of a Paxos Commit acceptor's votes (Q6). The acceptor discards a transaction only after the log has
 * its outcome, or after the retention floor, the point up to which acceptors may delete records, has passed it.
 */
@Tag("Q6")
@SystemTest
class AcceptorMaintenanceTest {

    private static final Registered MEMBERS = new Registered(List.of(new Address("a", "http://a")));

    @TempDir
    private Path data;

    private final ScriptedLog log = new ScriptedLog();
    private final MockClock clock = new MockClock();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry(SimpleConfig.DEFAULT, clock);
    private final AcceptorMetrics metrics = new AcceptorMetrics(meters);
    private NodeClient client;
    private HostedAcceptors acceptors;
    private AcceptorMaintenance maintenance;

    @BeforeEach
    void open() {
        ClusterProperties cluster = new ClusterProperties(
                List.of(),
                null,
                null,
                TestIds.GROUP + 1,
                3,
                Duration.ofSeconds(3),
                1024,
                Duration.ofSeconds(1),
                Duration.ofSeconds(10),
                2048,
                null);
        NodeProperties node = new NodeProperties("n1", data);
        client = new NodeClient(cluster, TestSecurity.credentials(), Tls.jvmDefault("unused"));
        acceptors = new HostedAcceptors(
                new ClusterLayout(node, cluster),
                node,
                () -> List.of(log),
                client,
                (reason, cause) -> {
                    throw new AssertionError(reason, cause);
                },
                metrics);
        maintenance = new AcceptorMaintenance(acceptors, metrics);
        log.markCaughtUp();
        acceptors.start();
        maintenance.checkAcceptors();
    }

    @AfterEach
    void close() {
        acceptors.close();
        client.destroy();
    }

    private static TransactionId transactionId(long sequence) {
        return TestIds.born(ScriptedLog.TERM, sequence, Protocol.PAXOS_COMMIT);
    }

    private OwnAcceptor own() {
        OwnAcceptor own = acceptors.of(TestIds.GROUP);
        assertThat(own).isNotNull();
        return own;
    }

    private AcceptorReply send(AcceptorRequest request) {
        try {
            return own().submit(request).get(30, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError("No reply to " + request, e);
        }
    }

    private void vote(long sequence) {
        send(new AcceptorRequest.VoteBundle(transactionId(sequence), MEMBERS, List.of("a")));
    }

    private List<TransactionId> unlearned() {
        return ((AcceptorReply.Unlearned) send(new AcceptorRequest.ListUnlearned(null, 10_000))).held();
    }

    private void logAcceptorList() {
        AcceptorId self = own().self();
        log.apply(new LogRecord.Acceptors(new AcceptorList(List.of(new AcceptorList.Entry(self, "http://n1")))));
    }

    private void logOutcome(long sequence) {
        log.apply(new LogRecord.Learned(transactionId(sequence), List.of(), Outcome.ABORTED, 1));
    }

    private void logExpiry(long sequence) {
        Horizon horizon = new Horizon(ScriptedLog.TERM, sequence);
        log.apply(new LogRecord.Forgotten(horizon, new BirthMark(1, horizon)));
    }

    private double held() {
        return meters.get("assent.acceptor.transactions").gauge().value();
    }

    /** A run that also covered newly begun transactions would never end under load, and would discard nothing. */
    @Test
    void aMaintenanceRunEndsEvenWhileNewVotesKeepArriving() {
        logAcceptorList();
        AtomicLong nextSequence = new AtomicLong();
        AtomicBoolean stopped = new AtomicBoolean();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < 16; i++) {
                threads.execute(() -> {
                    while (!stopped.get()) {
                        vote(nextSequence.getAndIncrement());
                    }
                });
            }
            try {
                await().atMost(Duration.ofSeconds(60)).until(() -> nextSequence.get() > 100);
                Future<?> round = threads.submit(maintenance::syncWithLog);
                await().atMost(Duration.ofSeconds(60)).until(round::isDone);
            } finally {
                stopped.set(true);
            }
        }
    }

    @Test
    void marksOnlyTransactionsWithALoggedOutcomeAsLearned() {
        logAcceptorList();
        for (int i = 0; i < 1_100; i++) {
            vote(i);
            if (i % 100 != 0) {
                logOutcome(i);
            }
        }

        maintenance.syncWithLog();

        assertThat(unlearned())
                .containsExactly(
                        transactionId(0),
                        transactionId(100),
                        transactionId(200),
                        transactionId(300),
                        transactionId(400),
                        transactionId(500),
                        transactionId(600),
                        transactionId(700),
                        transactionId(800),
                        transactionId(900),
                        transactionId(1_000));
    }

    @Test
    void discardsALearnedTransactionAndRejectsItsVotesEvenAfterExpiry_Q6() {
        logAcceptorList();
        vote(1);
        vote(2);
        logOutcome(1);
        assertThat(held()).isEqualTo(2);
        maintenance.syncWithLog();
        assertThat(held()).isEqualTo(1);
        assertThat(send(new AcceptorRequest.VoteBundle(transactionId(1), MEMBERS, List.of("a"))))
                .isEqualTo(new AcceptorReply.Rejected(transactionId(1), AcceptorReply.Reason.LEARNED));
        logExpiry(1);

        maintenance.syncWithLog();
        maintenance.syncWithLog();

        assertThat(held()).isEqualTo(1);
        assertThat(send(new AcceptorRequest.VoteBundle(transactionId(1), MEMBERS, List.of("a"))))
                .isEqualTo(new AcceptorReply.Rejected(transactionId(1), AcceptorReply.Reason.FORGOTTEN));
    }

    @Test
    @Tag("Q9")
    void discardsAllTransactionsUpToTheRetentionFloorEvenWithoutAnOutcome() {
        logAcceptorList();
        vote(1);
        vote(2);
        vote(3);
        logOutcome(1);
        log.apply(new LogRecord.Settled(Horizon.of(transactionId(2))));

        maintenance.syncWithLog();
        maintenance.syncWithLog();

        assertThat(unlearned()).containsExactly(transactionId(3));
        for (TransactionId id : List.of(transactionId(0), transactionId(1), transactionId(2))) {
            assertThat(send(new AcceptorRequest.VoteBundle(id, MEMBERS, List.of("a"))))
                    .isEqualTo(new AcceptorReply.Rejected(id, AcceptorReply.Reason.FORGOTTEN));
        }
    }

    @Test
    void theLagMetricGrowsOnlyWhileTheRetentionFloorIsStuckBelowStoredVotes() {
        logAcceptorList();
        vote(1);
        vote(2);
        maintenance.syncWithLog();
        assertThat(lagAfterAMinute()).as("version 0 has no floor").isZero();

        log.apply(new LogRecord.Version(ClusterVersion.MINIMUM));
        assertThat(lagAfterAMinute()).isEqualTo(60);
        assertThat(lagAfterAMinute()).isEqualTo(120);

        log.apply(new LogRecord.Settled(Horizon.of(transactionId(1))));
        assertThat(lagAfterAMinute()).as("advanced").isZero();
        assertThat(lagAfterAMinute()).isEqualTo(60);

        log.apply(new LogRecord.Settled(Horizon.of(transactionId(2))));
        maintenance.syncWithLog();
        assertThat(lagAfterAMinute()).as("idle").isZero();
    }

    private double lagAfterAMinute() {
        clock.add(Duration.ofMinutes(1));
        maintenance.syncWithLog();
        return meters.get("assent.acceptor.floor.lag").timeGauge().value(TimeUnit.SECONDS);
    }

    @Test
    void sendsNoForgetRequestIfTheGroupNeverHadAcceptors() {
        logExpiry(1);

        maintenance.syncWithLog();
        maintenance.syncWithLog();

        assertThat(meters.find("assent.acceptor.requests")
                        .tags("kind", "forget")
                        .counters())
                .isEmpty();
    }
}
