package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.util.unit.DataSize;

/** Tests the defaults, binding and validation of the {@code assent.raft} properties. */
@SystemTest
class RaftNodePropertiesTest {

    @Test
    void theDefaultsDisableUnsafeRatisOptions() {
        var settings = RatisSettings.of(LogCluster.properties(Map.of()), new Topology.Peer("n1", "127.0.0.1:0"));

        assertThat(RaftServerConfigKeys.Log.unsafeFlushEnabled(settings)).isFalse();
        assertThat(RaftServerConfigKeys.Log.asyncFlushEnabled(settings)).isFalse();
        assertThat(RaftServerConfigKeys.Log.appendEntriesComposeEnabled(settings))
                .isFalse();
        assertThat(RaftServerConfigKeys.Log.corruptionPolicy(settings))
                .isEqualTo(RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
        assertThat(RaftServerConfigKeys.Read.leaderLeaseEnabled(settings)).isFalse();
        assertThat(RaftServerConfigKeys.Snapshot.autoTriggerEnabled(settings)).isFalse();
        assertThat(RaftServerConfigKeys.closeThreshold(settings).toLong(TimeUnit.DAYS))
                .isEqualTo(3_650);
    }

    @Test
    void bindsConfiguredValuesAndKeepsTheOtherDefaults() {
        RaftNodeProperties properties =
                LogCluster.properties(Map.of("election.timeout-max", "3s", "segment.size", "1MB", "space.low", "1GB"));

        assertThat(properties.election().timeoutMin()).isEqualTo(Duration.ofMillis(500));
        assertThat(properties.election().timeoutMax()).isEqualTo(Duration.ofSeconds(3));
        assertThat(properties.segment().size()).isEqualTo(DataSize.ofMegabytes(1));
        assertThat(properties.space().low()).isEqualTo(DataSize.ofGigabytes(1));
    }

    /** Each argument lists settings, separated by spaces. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "segment.write-buffer=1MB",
                "segment.write-buffer=63MB append.buffer-size=63MB",
                "append.pending-size=1MB append.pending-batches=1 append.timeout=100ms append.retry-cache-expiry=1ms",
                "append.pending-size=1GB append.pending-batches=4096 append.timeout=1h append.retry-cache-expiry=1h",
                "segment.size=4KB segment.preallocated=1KB segment.cached-size=1B",
                "segment.size=64MB segment.preallocated=64MB segment.cached-segments=2147483647",
                "election.timeout-min=50ms election.timeout-max=51ms election.step-down-wait=1ms staging-timeout=1ms",
                "snapshot.threshold=1 snapshot.interval=0 snapshot.on-stop=true close-timeout=1h transfer-timeout=0"
            })
    void aNodeStartsAndCommitsWithSettingsAtTheirLimits(String settings, @TempDir Path directory) {
        Map<String, String> map = Stream.of(settings.split(" "))
                .map(setting -> setting.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        try (LogCluster cluster = new LogCluster(directory, 1, 1, map).startAll()) {
            cluster.commit(0, Records.founded());
            assertThat(cluster.node(1).log(0).state().founded()).isNotNull();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "append.buffer-size=3MB, assent.raft.segment.write-buffer (2097152B) must not be less than"
                + " assent.raft.append.buffer-size (3145728B)",
        "append.buffer-size=64MB, assent.raft.append.buffer-size",
        "append.pending-size=2GB, assent.raft.append.pending-size",
        "append.pending-batches=4097, assent.raft.append.pending-batches",
        "segment.write-buffer=1023KB, assent.raft.segment.write-buffer",
        "segment.write-buffer=3GB, assent.raft.segment.write-buffer",
        "segment.size=2GB, assent.raft.segment.size",
        "election.timeout-max=30d, assent.raft.election.timeout-max",
        "staging-timeout=1us, assent.raft.staging-timeout"
    })
    void rejectsAValueOutsideTheLimitsOfRatisAndNamesTheProperty(String setting, String message) {
        String[] pair = setting.split("=", 2);
        assertThatExceptionOfType(BindException.class)
                .isThrownBy(() -> LogCluster.properties(Map.of(pair[0], pair[1])))
                .havingRootCause()
                .withMessageContaining(message);
    }

    @Test
    void rejectsATooLowElectionTimeoutOrSnapshotCountAndNamesTheProperty() {
        assertThatExceptionOfType(BindException.class)
                .isThrownBy(() -> LogCluster.properties(Map.of("election.timeout-max", "100ms")))
                .havingRootCause()
                .withMessageContaining("assent.raft.election.timeout-max");
        assertThatExceptionOfType(BindException.class)
                .isThrownBy(() -> LogCluster.properties(Map.of("snapshot.retained", "1")))
                .havingRootCause()
                .withMessageContaining("assent.raft.snapshot.retained");
    }
}
