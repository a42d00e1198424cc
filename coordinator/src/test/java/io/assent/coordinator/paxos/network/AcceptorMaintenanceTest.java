package io.assent.coordinator.paxos.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.ClusterProperties;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.coordinator.security.Credentials;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.Births;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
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

/** An acceptor lets go of what the log has learned and forgotten (Q6), and of nothing else. */
@Tag("Q6")
class AcceptorMaintenanceTest {

    private static final Registered J = new Registered(List.of(new Address("a", "http://a")));

    @TempDir
    private Path data;

    private final ScriptedLog log = new ScriptedLog();
    private final MockClock clock = new MockClock();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry(SimpleConfig.DEFAULT, clock);
    private final AcceptorMetrics metrics = new AcceptorMetrics(meters);
    private NodeClient client;
    private OwnAcceptors acceptors;
    private AcceptorMaintenance upkeep;

    @BeforeEach
    void open() {
        ClusterProperties cluster = new ClusterProperties(
                List.of(),
                null,
                null,
                Births.GROUP + 1,
                3,
                Duration.ofSeconds(3),
                1024,
                Duration.ofSeconds(1),
                Duration.ofSeconds(10),
                2048,
                null);
        NodeProperties node = new NodeProperties("n1", data);
        client = new NodeClient(cluster, Credentials.none(), Tls.jvmDefault("unused"));
        acceptors = new OwnAcceptors(
                new ClusterLayout(node, cluster),
                node,
                () -> List.of(log),
                client,
                (reason, cause) -> {
                    throw new AssertionError(reason, cause);
                },
                metrics);
        upkeep = new AcceptorMaintenance(acceptors, metrics);
        log.isCaughtUp();
        acceptors.start();
        upkeep.checkAcceptors();
    }

    @AfterEach
    void close() {
        acceptors.close();
        client.destroy();
    }

    private static TransactionId born(long sequence) {
        return Births.born(ScriptedLog.TERM, sequence, Protocol.PAXOS_COMMIT);
    }

    private OwnAcceptor own() {
        OwnAcceptor own = acceptors.of(Births.GROUP);
        assertThat(own).isNotNull();
        return own;
    }

    private AcceptorReply ask(AcceptorRequest request) {
        try {
            return own().submit(request).get(30, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError("No reply to " + request, e);
        }
    }

    private void vote(long sequence) {
        ask(new AcceptorRequest.VoteBundle(born(sequence), J, List.of("a")));
    }

    private List<TransactionId> unlearned() {
        return ((AcceptorReply.Unlearned) ask(new AcceptorRequest.ListUnlearned(null, 10_000))).held();
    }

    private void logHasAcceptors() {
        AcceptorId self = own().self();
        log.apply(new LogRecord.Acceptors(new AcceptorList(List.of(new AcceptorList.Entry(self, "http://n1")))));
    }

    private void logLearns(long sequence) {
        log.apply(new LogRecord.Learned(born(sequence), List.of(), Outcome.ABORTED, 1));
    }

    private void logForgets(long sequence) {
        Horizon horizon = new Horizon(ScriptedLog.TERM, sequence);
        log.apply(new LogRecord.Forgotten(horizon, new BirthMark(1, horizon)));
    }

    private double held() {
        return meters.get("assent.acceptor.transactions").gauge().value();
    }

    /** A round that went on to what is born while it lasts would never end under load, and nothing be forgotten. */
    @Test
    void aRoundEndsWhileVotesKeepComing() {
        logHasAcceptors();
        AtomicLong born = new AtomicLong();
        AtomicBoolean over = new AtomicBoolean();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < 16; i++) {
                threads.execute(() -> {
                    while (!over.get()) {
                        vote(born.getAndIncrement());
                    }
                });
            }
            try {
                await().atMost(Duration.ofSeconds(60)).until(() -> born.get() > 100);
                Future<?> round = threads.submit(upkeep::syncWithLog);
                await().atMost(Duration.ofSeconds(60)).until(round::isDone);
            } finally {
                over.set(true);
            }
        }
    }

    @Test
    void whatTheLogHasLearnedIsToldAndWhatItDoesNotKnowIsNot() {
        logHasAcceptors();
        for (int i = 0; i < 1_100; i++) {
            vote(i);
            if (i % 100 != 0) {
                logLearns(i);
            }
        }

        upkeep.syncWithLog();

        assertThat(unlearned())
                .containsExactly(
                        born(0),
                        born(100),
                        born(200),
                        born(300),
                        born(400),
                        born(500),
                        born(600),
                        born(700),
                        born(800),
                        born(900),
                        born(1_000));
    }

    @Test
    void whatTheLogHasLearnedAndForgottenIsLetGoAndNeverAcceptedAgain_Q6() {
        logHasAcceptors();
        vote(1);
        vote(2);
        logLearns(1);
        assertThat(held()).isEqualTo(2);
        upkeep.syncWithLog();
        assertThat(held()).isEqualTo(1);
        assertThat(ask(new AcceptorRequest.VoteBundle(born(1), J, List.of("a"))))
                .isEqualTo(new AcceptorReply.Rejected(born(1), AcceptorReply.Reason.LEARNED));
        logForgets(1);

        upkeep.syncWithLog();
        upkeep.syncWithLog();

        assertThat(held()).isEqualTo(1);
        assertThat(ask(new AcceptorRequest.VoteBundle(born(1), J, List.of("a"))))
                .isEqualTo(new AcceptorReply.Rejected(born(1), AcceptorReply.Reason.FORGOTTEN));
    }

    @Test
    @Tag("Q9")
    void everythingUpToTheFloorIsDroppedWhetherOrNotItWasLearned() {
        logHasAcceptors();
        vote(1);
        vote(2);
        vote(3);
        logLearns(1);
        log.apply(new LogRecord.Settled(Horizon.of(born(2))));

        upkeep.syncWithLog();
        upkeep.syncWithLog();

        assertThat(unlearned()).containsExactly(born(3));
        for (TransactionId id : List.of(born(0), born(1), born(2))) {
            assertThat(ask(new AcceptorRequest.VoteBundle(id, J, List.of("a"))))
                    .isEqualTo(new AcceptorReply.Rejected(id, AcceptorReply.Reason.FORGOTTEN));
        }
    }

    @Test
    void theLagGrowsOnlyWhileTheFloorStandsBelowTheAcceptorsRecords() {
        logHasAcceptors();
        vote(1);
        vote(2);
        upkeep.syncWithLog();
        assertThat(lagAfterAMinute()).as("version 0 has no floor").isZero();

        log.apply(new LogRecord.Version(ClusterVersion.RETENTION));
        assertThat(lagAfterAMinute()).isEqualTo(60);
        assertThat(lagAfterAMinute()).isEqualTo(120);

        log.apply(new LogRecord.Settled(Horizon.of(born(1))));
        assertThat(lagAfterAMinute()).as("advanced").isZero();
        assertThat(lagAfterAMinute()).isEqualTo(60);

        log.apply(new LogRecord.Settled(Horizon.of(born(2))));
        upkeep.syncWithLog();
        assertThat(lagAfterAMinute()).as("idle").isZero();
    }

    private double lagAfterAMinute() {
        clock.add(Duration.ofMinutes(1));
        upkeep.syncWithLog();
        return meters.get("assent.acceptor.floor.lag").timeGauge().value(TimeUnit.SECONDS);
    }

    @Test
    void aGroupThatNeverHadAcceptorsCostsNoWrite() {
        logForgets(1);

        upkeep.syncWithLog();
        upkeep.syncWithLog();

        assertThat(meters.find("assent.acceptor.requests")
                        .tags("kind", "forget")
                        .counters())
                .isEmpty();
    }
}
