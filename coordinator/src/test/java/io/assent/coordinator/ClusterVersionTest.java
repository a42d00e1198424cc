package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.cluster.version.InMemoryVersion;
import io.assent.protocol.api.ProblemType;
import io.micrometer.core.instrument.MeterRegistry;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests the routes that show and raise the cluster version, and the version's effect on joining replicas. */
@ApiTest
class ClusterVersionTest {

    private static final String CLUSTER = "/v1/cluster";
    private static final String NODE = "/v1/cluster/version";

    private final FakeGroup group;
    private final Api api;
    private final InMemoryVersion stored;
    private final MeterRegistry meters;

    ClusterVersionTest(FakeGroup group, Api api, InMemoryVersion stored, MeterRegistry meters) {
        this.group = group;
        this.api = api;
        this.stored = stored;
        this.meters = meters;
    }

    @AfterEach
    void reset() {
        stored.reset(0);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void raisingTheVersionIsIdempotentAndAudited(CapturedOutput output) {
        api.patch(CLUSTER, "{'version':1}").expect(202);
        api.patch(CLUSTER, "{'version':1}").expect(202);

        assertThat(stored.get()).isOne();
        assertThat(output).contains("An operator requests a cluster version: version=1 caller=");
    }

    @Test
    void clusterStatusKeepsTheOldVersionWhileTheNewOneIsOnlyPersistedOnTheNode() {
        stored.reset(1);

        Api.Reply cluster = api.get(CLUSTER).expect(200);

        assertThat(cluster.text("/version")).isEqualTo("0");
        assertThat(cluster.text("/groups/0/version")).isEqualTo("0");
        assertThat(cluster.text("/nodes/0/supportedClusterVersion")).isEqualTo("4");
        assertThat(cluster.text("/nodes/0/persistedClusterVersion")).isEqualTo("1");
        assertThat(meters.get("assent.cluster.version")
                        .tag("group", "0")
                        .gauge()
                        .value())
                .isZero();
        assertThat(meters.get("assent.cluster.version.supported").gauge().value())
                .isEqualTo(4);
    }

    @Test
    void rejectsAnUnsupportedOrLowerVersionWithTheReason() {
        assertThat(api.patch(CLUSTER, "{'version':5}")
                        .expect(ProblemType.CLUSTER_CONFLICT)
                        .text("/detail"))
                .contains("node n1 supports only version 4");
        assertThat(stored.get()).isZero();

        stored.reset(1);
        assertThat(api.patch(CLUSTER, "{'version':0}")
                        .expect(ProblemType.CLUSTER_CONFLICT)
                        .text("/detail"))
                .contains("cannot be lowered");
    }

    @Test
    void rejectsAddingGroupsBelowClusterVersionTwo() {
        assertThat(api.patch(CLUSTER, "{'groups':2}")
                        .expect(ProblemType.CLUSTER_CONFLICT)
                        .text("/detail"))
                .contains("requires version 2");
        assertThat(api.get(CLUSTER + "/layout").expect(200).text("/epoch")).isEqualTo("0");
    }

    @Test
    void planOfAVersionPersistsNothing() {
        assertThat(api.post(CLUSTER + "/plan", "{'version':2}").expect(200).text("/steps/0/description"))
                .isEqualTo("Raise the cluster version from 0 to 2");
        api.post(CLUSTER + "/plan", "{'version':5}").expect(ProblemType.CLUSTER_CONFLICT);

        assertThat(stored.get()).isZero();
    }

    @Test
    void rejectsAnInvalidVersion() {
        for (String body : new String[] {"{}", "{'version':-1}", "{'version':'one'}", "{'version':1,'groups':2}"}) {
            api.patch(CLUSTER, body).expect(ProblemType.INVALID_REQUEST);
            api.post(NODE, body).expect(ProblemType.INVALID_REQUEST);
        }

        assertThat(stored.get()).isZero();
    }

    @Test
    void returnsNotReadyIfTheVersionCannotBePersisted() {
        stored.failWrites(true);

        api.patch(CLUSTER, "{'version':1}").expect(ProblemType.NOT_READY);
        api.post(NODE, "{'version':1}").expect(ProblemType.NOT_READY);
    }

    @Test
    void persistsAVersionRequestedByAnotherNodeOnlyIfItIsSupported() {
        assertThat(api.post(NODE, "{'version':5}").expect(200).text("/persisted"))
                .isEqualTo("0");

        assertThat(api.post(NODE, "{'version':1}").expect(200).response().body())
                .isEqualTo("{\"node\":\"n1\",\"supported\":4,\"persisted\":1,\"newCluster\":false}");
    }

    @Test
    void admitsOnlyAReplicaThatHasPersistedTheVersion() {
        String join = "{'group':0,'node':'n1','replica':'n1~0123456789'}";
        group.log().setMembers(null, "n1");
        stored.reset(1);

        Api.Reply earlierRelease = api.post("/v1/cluster/members", join).expect(200);

        assertThat(earlierRelease.text("/obstacle")).contains("the cluster has version 1");
        assertThat(earlierRelease.text("/version")).isEqualTo("1");
        assertThat(group.log().membershipRequests()).isEmpty();

        api.post("/v1/cluster/members?version=1", join).expect(200);

        assertThat(group.log().membershipRequests()).containsExactly("n1 n1~0123456789");
    }
}
