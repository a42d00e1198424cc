package io.assent.system.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a leader that is paused, and replaced without noticing, returns no stale state when it resumes. */
@FullTierTest
class PausedLeaderIT {

    private static final int NODES = 3;

    /** Limits a commit request that may remain pending. */
    private static final Duration OLD_LEADER_WAIT = Duration.ofSeconds(5);

    @TempDir
    Path directory;

    private final List<Server> nodes = new ArrayList<>();
    private final List<String> urls = new ArrayList<>();

    @AutoClose
    private ServerGroup servers;

    @BeforeEach
    void startCluster() {
        servers = new ServerGroup(directory);
        List<String> ids = IntStream.range(0, NODES).mapToObj(i -> "n" + i).toList();
        nodes.addAll(servers.startCluster(
                ids, Timeouts.withSlowElections(TestJars.coordinator().program()), List.of()));
        nodes.forEach(node -> urls.add(node.url().toString()));
    }

    @Test
    void pausedLeaderIsReplacedAndReturnsNoStaleStateAfterResuming() throws Exception {
        int oldLeader = awaitLeaderOtherThan(-1, 0);
        String open = begin(urls.get(oldLeader));
        nodes.get(oldLeader).signal("STOP");
        int witness = (oldLeader + 1) % NODES;
        int newLeader = awaitLeaderOtherThan(oldLeader, witness);

        String committed = begin(urls.get(witness));
        assertThat(commit(urls.get(newLeader), committed, Timeouts.REQUEST).statusCode())
                .isEqualTo(200);
        assertThat(stringField(
                        "code", read(urls.get(witness), open, "linearizable").body()))
                .isEqualTo("PRESUMED");

        nodes.get(oldLeader).signal("CONT");
        // Until it learns of its successor, the old leader must report the outcome as unknown, never its stale state.
        for (String consistency : List.of("linearizable", "bounded")) {
            assertNotStale(read(urls.get(oldLeader), open, consistency), "ABORTED");
            assertNotStale(read(urls.get(oldLeader), committed, consistency), "COMMITTED");
        }
        HttpResponse<String> tooLate = commit(urls.get(oldLeader), open, OLD_LEADER_WAIT);
        assertThat(tooLate.statusCode()).as(tooLate.body()).isIn(202, 409, 503);

        Polling.until("the old leader reports the abort", Timeouts.CONDITION, () -> isAborted(oldLeader, open));
        Polling.until(
                "the old leader has replicated the commit",
                Timeouts.CONDITION,
                () -> outcome(oldLeader, committed, "local").equals("COMMITTED"));
        assertThat(stringField(
                        "code", read(urls.get(newLeader), open, "linearizable").body()))
                .isEqualTo("PRESUMED");
    }

    private static void assertNotStale(HttpResponse<String> response, String expectedOutcome) {
        assertThat(response.statusCode()).as(response.body()).isIn(200, 202, 503);
        if (response.statusCode() == 200) {
            assertThat(stringField("outcome", response.body())).isEqualTo(expectedOutcome);
        }
    }

    private boolean isAborted(int node, String id) {
        try {
            HttpResponse<String> response = commit(urls.get(node), id, OLD_LEADER_WAIT);
            return response.statusCode() == 409
                    && response.body().contains("transaction-aborted")
                    && outcome(node, id, "linearizable").equals("ABORTED");
        } catch (IOException e) {
            return false;
        }
    }

    private String outcome(int node, String id, String consistency) {
        try {
            return stringField("outcome", read(urls.get(node), id, consistency).body());
        } catch (IOException e) {
            return "";
        }
    }

    /** Waits until the witness reports a leader other than the given node, and returns that leader. */
    private int awaitLeaderOtherThan(int node, int witness) {
        List<Integer> seen = new ArrayList<>();
        Polling.until("another node leads", Timeouts.CONDITION, () -> {
            String leader = leader(urls.get(witness));
            if (!leader.matches("n[0-9]") || leader.equals("n" + node)) {
                return false;
            }
            seen.add(Integer.parseInt(leader.substring(1)));
            return true;
        });
        return seen.getLast();
    }

    private String leader(String url) {
        try {
            return stringField("leader", PlainHttp.get(url + "/v1/cluster").body());
        } catch (IOException e) {
            return "";
        }
    }

    /** Begins a transaction, retrying while an election is in progress. */
    private String begin(String url) {
        List<String> ids = new ArrayList<>();
        Polling.until("a transaction begins at " + url, Timeouts.CONDITION, () -> {
            try {
                HttpResponse<String> response = PlainHttp.post(url + "/v1/transactions", "{\"timeout\":\"PT10M\"}");
                ids.add(stringField("id", response.body()));
                return response.statusCode() == 201;
            } catch (IOException e) {
                return false;
            }
        });
        return ids.getLast();
    }

    private HttpResponse<String> commit(String url, String id, Duration wait) throws IOException {
        return PlainHttp.post(
                url + "/v1/transactions/" + id + "/commit", "{\"branches\":[],\"wait\":\"" + wait + "\"}");
    }

    private HttpResponse<String> read(String url, String id, String consistency) throws IOException {
        return PlainHttp.get(url + "/v1/transactions/" + id + "?consistency=" + consistency);
    }

    /** Returns the value of the first string field with this name, or an empty string if there is none. */
    private static String stringField(String field, String json) {
        Matcher matcher = Pattern.compile("\"" + field + "\":\"([^\"]*)\"").matcher(json);
        return matcher.find() ? matcher.group(1) : "";
    }
}
