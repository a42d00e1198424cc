package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.api.ProblemType;
import org.junit.jupiter.api.Test;

/** Tests the routes that back up a group and transfer its leadership. */
@ApiTest
class BackupTest {

    private static final String SNAPSHOT = "/v1/cluster/groups/0/snapshot";
    private static final String LEADER = "/v1/cluster/groups/0/leader";

    private final FakeGroup group;
    private final Api api;

    BackupTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    @Test
    void backupCoversTheLeadersIndexAtTheTimeOfTheRequest() {
        Api.Reply reply = api.post(SNAPSHOT, "").expect(200);

        assertThat(reply.response().body()).isEqualTo("group 0 up to " + FakeGroup.INDEX);
        assertThat(reply.header("Content-Type")).contains("application/octet-stream");
        assertThat(reply.header("Content-Length"))
                .contains(Integer.toString(reply.response().body().length()));
        assertThat(reply.header("Content-Disposition").orElseThrow()).contains("group-0.backup");
    }

    @Test
    void forwardedBackupRequestReturnsOnlyTheLeadersIndex() {
        Api.Reply reply = api.post(SNAPSHOT, "", "Assent-Forwarded", "1").expect(200);

        assertThat(reply.header("Assent-Index")).contains(Long.toString(FakeGroup.INDEX));
        assertThat(reply.response().body()).isEmpty();
    }

    @Test
    void rejectsABackupWhileTheReplicaLagsBehindTheLeader() {
        group.setAppliedIndex(FakeGroup.INDEX - 1);

        assertThat(api.post(SNAPSHOT, "").expect(ProblemType.NOT_READY).text("/detail"))
                .contains("committed up to index " + FakeGroup.INDEX);
    }

    @Test
    void backupFailsWithNoQuorumWithoutALeader() {
        group.loseLeader();

        api.post(SNAPSHOT, "").expect(ProblemType.NO_QUORUM);
    }

    @Test
    void localBackupReturnsTheAppliedStateWithoutALeader() {
        group.loseLeader();
        group.setAppliedIndex(17);

        Api.Reply reply = api.post(SNAPSHOT + "?consistency=local", "").expect(200);

        assertThat(reply.response().body()).isEqualTo("group 0 up to 17");
        assertThat(reply.header("Assent-Backup-Warning").orElseThrow()).contains("every entry up to index 17");
    }

    @Test
    void rejectsABackupWithBoundedConsistency() {
        assertThat(api.post(SNAPSHOT + "?consistency=bounded", "")
                        .expect(ProblemType.INVALID_REQUEST)
                        .fields())
                .containsExactly("consistency");
    }

    @Test
    void rejectsAnUnknownOrMalformedGroupNumber() {
        for (String path : new String[] {"7/snapshot", "x/snapshot", "7/leader", "-1/leader"}) {
            assertThat(api.post("/v1/cluster/groups/" + path, "")
                            .expect(ProblemType.INVALID_REQUEST)
                            .fields())
                    .containsExactly("group");
        }
    }

    @Test
    void leaderRequestStartsATransferToTheGivenNode() {
        api.post(LEADER, "{'node':'n1'}").expect(202);

        assertThat(group.transferTargets()).containsExactly("n1");
    }

    @Test
    void rejectsALeaderTransferToAMissingOrUnknownNode() {
        for (String body : new String[] {"", "{}", "{'node':'n9'}"}) {
            assertThat(api.post(LEADER, body)
                            .expect(ProblemType.INVALID_REQUEST)
                            .fields())
                    .containsExactly("node");
        }
        assertThat(group.transferTargets()).isEmpty();
    }
}
