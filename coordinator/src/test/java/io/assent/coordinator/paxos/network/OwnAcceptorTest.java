package io.assent.coordinator.paxos.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.paxos.storage.AcceptorStoreSettings;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.Ballot;
import io.assent.protocol.state.LogRecord;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a node serves only the acceptor storage whose ID is recorded in the group's log (Q1). */
@Tag("Q1")
class OwnAcceptorTest {

    private static final AcceptorId OTHER = new AcceptorId("n1", 0xab);

    @TempDir
    private Path data;

    private final ScriptedLog log = new ScriptedLog();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final List<String> fatalErrors = new ArrayList<>();
    private OwnAcceptor acceptor;

    private OwnAcceptor newAcceptor() {
        return new OwnAcceptor(
                log,
                AcceptorStoreSettings.of(directory(), "n1", TestIds.GROUP),
                (reason, cause) -> fatalErrors.add(reason),
                new AcceptorMetrics(meters));
    }

    private Path directory() {
        return data.resolve("acceptors");
    }

    @BeforeEach
    void createAcceptor() {
        acceptor = newAcceptor();
    }

    @AfterEach
    void close() {
        acceptor.close();
    }

    private void recordInLog(AcceptorId id) {
        log.apply(new LogRecord.Acceptors(new AcceptorList(List.of(new AcceptorList.Entry(id, "http://n1")))));
    }

    private AcceptorId createStorage() {
        log.markCaughtUp();
        acceptor.start();
        acceptor.openOrVerify();
        AcceptorId self = acceptor.self();
        assertThat(self).isNotNull();
        return self;
    }

    private void restart() {
        acceptor.close();
        acceptor = newAcceptor();
    }

    @Test
    void createsTheStorageOnlyAfterTheLogHasCaughtUp() {
        acceptor.start();
        acceptor.openOrVerify();
        assertThat(acceptor.self()).isNull();
        assertThat(directory()).doesNotExist();

        log.markCaughtUp();
        acceptor.openOrVerify();

        assertThat(acceptor.self()).isNotNull();
    }

    @Test
    void stopsTheProcessIfTheStorageRecordedInTheLogIsMissing() {
        acceptor.start();
        recordInLog(OTHER);
        log.markCaughtUp();

        acceptor.openOrVerify();

        assertThat(acceptor.self()).isNull();
        assertThat(fatalErrors)
                .singleElement()
                .asString()
                .contains(OTHER.toString())
                .contains("assent.cluster.join");
    }

    @Test
    void startupFailsIfAStorageKnownToAnotherNodeIsMissing() {
        assertThatThrownBy(() -> acceptor.failOnLostStorage(OTHER))
                .isInstanceOf(StartupRefusedException.class)
                .hasMessageContaining(OTHER.toString());
    }

    @Test
    void keepsTheAcceptorIdAcrossARestart() {
        AcceptorId self = createStorage();
        recordInLog(self);
        restart();

        acceptor.start();

        assertThat(acceptor.self()).isEqualTo(self);
        assertThat(fatalErrors).isEmpty();
    }

    @Test
    void startupFailsIfTheLogRecordsADifferentAcceptorId() {
        createStorage();
        recordInLog(OTHER);
        restart();

        assertThatThrownBy(() -> acceptor.start())
                .isInstanceOf(StartupRefusedException.class)
                .hasMessageContaining(OTHER.toString());
    }

    @Test
    void stopsTheProcessIfTheLogLaterRecordsADifferentAcceptorId() {
        AcceptorId self = createStorage();
        acceptor.openOrVerify();
        assertThat(fatalErrors).isEmpty();
        recordInLog(OTHER);

        acceptor.openOrVerify();

        assertThat(fatalErrors)
                .singleElement()
                .asString()
                .contains(OTHER.toString())
                .contains(self.toString());
    }

    @Test
    void toleratesDamagedStorageIfTheGroupHasNoAcceptors() throws IOException {
        createStorage();
        Files.writeString(directory().resolve("acceptor"), "nonsense");
        restart();

        acceptor.start();
        acceptor.openOrVerify();

        assertThat(acceptor.self()).isNull();
        assertThat(fatalErrors).isEmpty();
    }

    @Test
    void startupFailsOnDamagedStorageIfTheGroupHasAcceptors() throws IOException {
        recordInLog(createStorage());
        Files.writeString(directory().resolve("acceptor"), "nonsense");
        restart();

        assertThatThrownBy(() -> acceptor.start()).isInstanceOf(StartupRefusedException.class);
    }

    @Test
    void rejectsRequestsBeforeOpeningAndAfterClosing() {
        AcceptorRequest request = new AcceptorRequest.Phase1a(TestIds.born(5, 1, Protocol.PAXOS_COMMIT), new Ballot(3));

        assertRefused(request);
        createStorage();
        assertThat(acceptor.submit(request)).succeedsWithin(Duration.ofSeconds(30));
        acceptor.close();
        assertRefused(request);
        assertThat(meters.get("assent.acceptor.requests")
                        .tags("kind", "promise", "result", "done")
                        .counter()
                        .count())
                .isEqualTo(1);
    }

    private void assertRefused(AcceptorRequest request) {
        assertThatThrownBy(() -> acceptor.submit(request).get())
                .isInstanceOf(ExecutionException.class)
                .hasRootCauseInstanceOf(OwnAcceptor.NotOpenException.class);
    }
}
