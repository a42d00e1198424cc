package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.cluster.version.InMemoryVersion;
import io.assent.protocol.api.ProblemType;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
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
        stored.reset(4);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void requestingTheCurrentVersionSucceedsAndIsAudited(CapturedOutput output) {
        api.patch(CLUSTER, "{'version':4}").expect(202);

        assertThat(output).contains("An operator requests a cluster version: version=4 caller=");
    }

    @Test
    void clusterStatusAndMetricsShowTheVersions() {
        Api.Reply cluster = api.get(CLUSTER).expect(200);

        assertThat(List.of(
                        "/version",
                        "/groups/0/version",
                        "/nodes/0/supportedClusterVersion",
                        "/nodes/0/persistedClusterVersion"))
                .map(cluster::text)
                .containsOnly("4");
        assertThat(meters.get("assent.cluster.version")
                        .tag("group", "0")
                        .gauge()
                        .value())
                .isEqualTo(4);
        assertThat(meters.get("assent.cluster.version.supported").gauge().value())
                .isEqualTo(4);
    }

    @Test
    void rejectsAnUnsupportedOrLowerVersionWithTheReason() {
        assertThat(api.patch(CLUSTER, "{'version':5}")
                        .expect(ProblemType.CLUSTER_CONFLICT)
                        .text("/detail"))
                .contains("node n1 supports only version 4");
        api.post(CLUSTER + "/plan", "{'version':5}").expect(ProblemType.CLUSTER_CONFLICT);
        assertThat(api.patch(CLUSTER, "{'version':3}")
                        .expect(ProblemType.CLUSTER_CONFLICT)
                        .text("/detail"))
                .contains("cannot be lowered");
        assertThat(stored.get()).isEqualTo(4);
    }

    @Test
    void rejectsAnInvalidVersion() {
        for (String body : new String[] {"{}", "{'version':-1}", "{'version':'one'}", "{'version':1,'groups':2}"}) {
            api.patch(CLUSTER, body).expect(ProblemType.INVALID_REQUEST);
            api.post(NODE, body).expect(ProblemType.INVALID_REQUEST);
        }

        assertThat(stored.get()).isEqualTo(4);
    }

    @Test
    void returnsNotReadyIfTheVersionCannotBePersisted() {
        stored.reset(3);
        stored.failWrites(true);

        api.post(NODE, "{'version':4}").expect(ProblemType.NOT_READY);
    }

    @Test
    void persistsAVersionRequestedByAnotherNodeOnlyIfItIsSupported() {
        stored.reset(3);
        assertThat(api.post(NODE, "{'version':5}").expect(200).text("/persisted"))
                .isEqualTo("3");

        assertThat(api.post(NODE, "{'version':4}").expect(200).response().body())
                .isEqualTo("{\"node\":\"n1\",\"supported\":4,\"persisted\":4,\"newCluster\":false}");
    }

    @Test
    void admitsOnlyAReplicaThatHasPersistedTheVersion() {
        String join = "{'group':0,'node':'n1','replica':'n1~0123456789'}";
        group.log().setMembers(null, "n1");

        Api.Reply unversioned = api.post("/v1/cluster/members", join).expect(200);

        assertThat(unversioned.text("/obstacle")).contains("the cluster has version 4");
        assertThat(unversioned.text("/version")).isEqualTo("4");
        assertThat(group.log().membershipRequests()).isEmpty();

        api.post("/v1/cluster/members?version=4", join).expect(200);

        assertThat(group.log().membershipRequests()).containsExactly("n1 n1~0123456789");
    }
}
