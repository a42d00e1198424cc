package io.assent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.ClusterView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the backup commands against two scripted nodes. Both host group 0, and only the second hosts group 1. */
@SystemTest
class BackupTest {

    private static final String GROUP_0 = "POST /v1/cluster/groups/0/snapshot?consistency=linearizable";
    private static final String GROUP_1 = "POST /v1/cluster/groups/1/snapshot?consistency=linearizable";
    private static final String LOCAL_0 = "POST /v1/cluster/groups/0/snapshot?consistency=local";

    @AutoClose
    private final ScriptedNode first = new ScriptedNode();

    @AutoClose
    private final ScriptedNode second = new ScriptedNode();

    @TempDir
    Path parent;

    private Path backup;

    @BeforeEach
    void script() {
        backup = parent.resolve("backup");
        describeCluster(null);
        first.respond(GROUP_0, 200, BackupBytes.of(2, 0, 0, 5));
        second.respond(GROUP_1, 200, BackupBytes.of(1, 1, 1, 5));
    }

    @Test
    void collectsEachGroupFromItsNodeAndNeverReplacesABackup() {
        create().expect(ExitCode.OK);
        create().expect(ExitCode.USAGE);

        assertThat(parent.toFile().list()).containsExactly("backup");
        assertThat(backup.toFile().list()).containsOnly("group-0.backup", "group-1.backup", "backup.json");
        assertThat(verify().expect(ExitCode.OK).json("/groups/1/source")).isEqualTo(second.url());
    }

    @Test
    void namesADirectoryThatCannotBeWritten() throws IOException {
        backup = Files.createFile(parent.resolve("file")).resolve("backup");

        assertThat(create().expect(ExitCode.FAILED).err())
                .contains("Cannot write " + backup, "Check the path, its permissions and the free space.");
    }

    @Test
    void triesAnotherReplicaAfterADamagedDownload() {
        first.respond(GROUP_0, 200, Arrays.copyOf(BackupBytes.of(2, 0, 0, 5), 100));
        second.respond(GROUP_0, 200, BackupBytes.of(2, 0, 0, 5));

        assertThat(create().expect(ExitCode.OK).json("/groups/0/source")).isEqualTo(second.url());
    }

    @Test
    void leavesNothingIfADownloadStalls() {
        second.handle(GROUP_1, exchange -> {
            exchange.sendResponseHeaders(200, 100);
            exchange.getResponseBody().flush();
        });

        assertThat(first.run("backup create --stall-timeout=200ms", backup)
                        .expect(ExitCode.UNAVAILABLE)
                        .err())
                .contains("did not respond in time");
        assertThat(parent).isEmptyDirectory();
    }

    @Test
    void namesDamageAsAPossibleCauseIfADownloadIsCutOff() {
        second.handle(GROUP_1, exchange -> {
            exchange.sendResponseHeaders(200, 100);
            exchange.getResponseBody().flush();
            throw new IOException("Closes the connection");
        });

        assertThat(create().expect(ExitCode.UNAVAILABLE).err()).contains("damaged file");
    }

    @Test
    void leavesNothingIfSlotsHaveMoved() {
        second.respond(GROUP_1, 200, BackupBytes.of(2, 1, 0, 5));

        assertThat(create().expect(ExitCode.INVALID_BACKUP).err()).contains("two owners");
        assertThat(parent).isEmptyDirectory();
    }

    @Test
    void rejectsTheFileOfAnotherCluster() {
        describeCluster("v".repeat(16));

        assertThat(create().expect(ExitCode.UNAVAILABLE).err()).contains("belongs to another cluster");
    }

    @Test
    void takesTheNewestSurvivorOnRequestAndKeepsItsWarning() {
        first.respond(GROUP_0, 503, Map.of());
        first.respond(LOCAL_0, 200, BackupBytes.of(2, 0, 0, 5));
        second.handle(LOCAL_0, exchange -> {
            exchange.getResponseHeaders().add("Assent-Backup-Warning", "Entries may be missing.");
            ScriptedNode.send(exchange, 200, BackupBytes.of(2, 0, 0, 9));
        });
        assertThat(create().expect(ExitCode.UNAVAILABLE).err()).contains("--allow-local");

        for (Run run : List.of(first.run("backup create --allow-local -o json", backup), verify())) {
            assertThat(run.expect(ExitCode.DEGRADED).err())
                    .contains("Group 0: Entries may be missing.")
                    .doesNotContain("Group 1");
            assertThat(run.json("/groups/0/warnings/0")).isEqualTo("Entries may be missing.");
            assertThat(run.json("/groups/0/file/index")).isEqualTo("9");
        }
    }

    @Test
    void fillsALostGroupFromAnEarlierBackup() {
        Path earlier = parent.resolve("earlier");
        first.run("backup create", earlier).expect(ExitCode.OK);
        second.handle(GROUP_1, HttpExchange::close);

        first.run("backup create --allow-local", backup).expect(ExitCode.UNAVAILABLE);
        first.run("backup create --allow-local --fill-from", earlier, backup).expect(ExitCode.DEGRADED);

        assertThat(verify().expect(ExitCode.DEGRADED).json("/groups/1/source")).isEqualTo(earlier.toString());
    }

    @Test
    void verifyDetectsAReplacedOrMissingFile() throws IOException {
        create().expect(ExitCode.OK);

        Files.write(backup.resolve("group-1.backup"), BackupBytes.of(1, 1, 1, 4));
        assertThat(verify().expect(ExitCode.INVALID_BACKUP).err()).contains("not the file that backup.json lists");
        Files.delete(backup.resolve("backup.json"));
        verify().expect(ExitCode.OK);
        Files.delete(backup.resolve("group-1.backup"));
        assertThat(verify().expect(ExitCode.INVALID_BACKUP).err()).contains("has no owner");
    }

    @Test
    void verifyDetectsDamageWithoutAManifest() throws IOException {
        create().expect(ExitCode.OK);
        Files.delete(backup.resolve("backup.json"));
        byte[] intact = BackupBytes.of(2, 0, 0, 5);
        List<byte[]> damaged = new ArrayList<>(List.of(
                new byte[0],
                Arrays.copyOf(intact, intact.length - 1),
                Arrays.copyOf(intact, intact.length + 1),
                BackupBytes.of(2, 1, 0, 5)));
        int table = new String(intact, StandardCharsets.ISO_8859_1).indexOf("table");
        // One byte of each field of the header, and of each part.
        for (int position : List.of(0, 13, 21, 29, 30, 46, 53, 60, table, intact.length - 1)) {
            damaged.add(intact.clone());
            damaged.getLast()[position] ^= 1;
        }

        for (byte[] content : damaged) {
            Files.write(backup.resolve("group-0.backup"), content);
            verify().expect(ExitCode.INVALID_BACKUP);
        }
    }

    private void describeCluster(String incarnation) {
        ClusterView.Replica n1 = new ClusterView.Replica("n1", "FOLLOWER", null, null);
        ClusterView.Replica n2 = new ClusterView.Replica("n2", "LEADER", null, null);
        List<ClusterView.Node> nodes = List.of(
                new ClusterView.Node("n1", first.url(), "UP", null),
                new ClusterView.Node("n2", second.url(), "UP", null));
        List<ClusterView.Group> groups = List.of(
                new ClusterView.Group(0, incarnation, "n2", 1, List.of(n1, n2)),
                new ClusterView.Group(1, null, "n2", 1, List.of(n2)));
        first.respond(Responses.CLUSTER, 200, new ClusterView(nodes, groups, "accept"));
    }

    private Run create() {
        return first.run("backup create -o json", backup);
    }

    private Run verify() {
        return first.run("backup verify -o json", backup);
    }
}
