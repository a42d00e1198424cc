package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.assent.coordinator.node.StartupRefusedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a node persists the cluster version in the marker file of its data directory. */
class MarkerVersionTest {

    @TempDir
    private Path directory;

    /** Handles the marker as the startup of a node without groups does. */
    private MarkerVersion start(boolean hasData) {
        Topology topology = topology();
        LocalReplica replica = hasData
                ? new LocalReplica("n1", new StartDecision.Resume("n1"))
                : new LocalReplica("n1", new StartDecision.Found("n1"));
        try (DataDirectory data = DataDirectory.open(topology, replica, null)) {
            data.updateMarker(topology);
        }
        MarkerVersion version = new MarkerVersion(directory, null);
        version.open();
        return version;
    }

    private Topology topology() {
        return TestTopology.of("n1", directory, List.of(new Topology.Peer("n1", "127.0.0.1:0")), List.of());
    }

    private Path marker() {
        return directory.resolve("node");
    }

    @Test
    void newNodeStartsAtTheMinimumVersionWhichIsNeverLowered() throws IOException {
        start(false).raiseTo(1);

        assertThat(start(true).get()).isEqualTo(4);
        assertThat(Files.readAllLines(marker())).contains("format=3", "version=4");
    }

    @ParameterizedTest
    @ValueSource(strings = {"format=1", "format=2\nreplica=n1", "format=3\nversion=2"})
    void markerOfALowerVersionIsRaisedAsSoonAsTheDirectoryIsOpened(String format) throws IOException {
        Files.writeString(marker(), format + "\nnode=n1\ngroups=\n");

        DataDirectory.open(topology(), new LocalReplica("n1", new StartDecision.Resume("n1")), null)
                .close();

        assertThat(Files.readAllLines(marker())).contains("format=3", "version=4", "node=n1");
    }

    @Test
    void dataWithoutAMarkerGetsTheMinimumVersion() {
        assertThat(start(true).get()).isEqualTo(4);
    }

    @Test
    void raisingTheVersionFailsBeforeTheMarkerIsOpened() {
        assertThatIOException().isThrownBy(() -> new MarkerVersion(directory, null).raiseTo(1));
    }

    @ParameterizedTest
    @CsvSource({"5,supports only versions up to 4", "x,is damaged", "0,is damaged"})
    void startupFailsIfTheStoredVersionIsUnsupportedOrDamaged(String version, String message) throws IOException {
        Files.writeString(marker(), "format=3\nversion=" + version + "\nnode=n1\n");

        assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(() -> start(true))
                .withMessageContaining(message);
    }
}
