package io.assent.coordinator.paxos.storage;

import static io.assent.coordinator.paxos.storage.Stores.open;
import static io.assent.coordinator.paxos.storage.Stores.send;
import static io.assent.coordinator.paxos.storage.Stores.votes;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Jvm;
import io.assent.launcher.Watchdog;
import io.assent.protocol.SystemTest;
import io.assent.protocol.paxoscommit.AcceptorReply;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that acknowledged votes survive {@code kill -9} during writes, repeatedly on the same files. */
@Tag("3.1")
@SystemTest
class AcceptorKillTest {

    private static final int KILLS = Integer.getInteger("assent.acceptor.kills", 5);

    @TempDir
    private Path directory;

    @Test
    void acknowledgedVotesSurviveAKillDuringWrites() throws Exception {
        long first = 0;
        int all = 0;
        for (int kill = 0; kill < KILLS; kill++) {
            List<Long> acknowledged = acknowledgedUntilKilled(first, 1_500 + 400 * kill);
            long last = acknowledged.stream().mapToLong(Long::longValue).max().orElseThrow();
            try (AcceptorStore store = open(directory)) {
                Set<Long> lost = new TreeSet<>(acknowledged);
                votes(store, acknowledged.stream().mapToLong(Long::longValue)).forEach(lost::remove);
                lost.removeIf(sequence -> isForgotten(store, sequence));
                assertThat(lost).as("after kill %s", kill).isEmpty();
            }
            all += acknowledged.size();
            first = last + 1_000;
        }
        System.out.println(KILLS + " kills, " + all + " acknowledged votes, none lost");
    }

    private static boolean isForgotten(AcceptorStore store, long sequence) {
        return send(store, Stores.vote(sequence)) instanceof AcceptorReply.Rejected rejected
                && rejected.reason() == AcceptorReply.Reason.FORGOTTEN;
    }

    private List<Long> acknowledgedUntilKilled(long first, int enough) throws IOException, InterruptedException {
        Process victim = Watchdog.start(new ProcessBuilder(Jvm.command(
                        Jvm.mainClass(KillVictim.class), List.of(directory.toString(), Long.toString(first))))
                .redirectError(ProcessBuilder.Redirect.INHERIT));
        List<Long> acknowledged = new ArrayList<>();
        try (BufferedReader out =
                new BufferedReader(new InputStreamReader(victim.getInputStream(), StandardCharsets.UTF_8))) {
            for (String line = out.readLine(); line != null; line = out.readLine()) {
                if (line.matches("[0-9]+")) {
                    acknowledged.add(Long.parseLong(line));
                }
                if (acknowledged.size() == enough) {
                    // Unlike Process.destroyForcibly, this leaves the pipe open for the remaining output.
                    victim.toHandle().destroyForcibly();
                }
            }
        }
        assertThat(victim.waitFor()).as("ended by SIGKILL").isEqualTo(137);
        // The last line may be cut short by the kill, and then be another number.
        acknowledged.removeLast();
        return acknowledged;
    }
}
