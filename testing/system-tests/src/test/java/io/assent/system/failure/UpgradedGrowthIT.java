package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.Jvm;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.system.TestJars;
import io.assent.system.compatibility.Release;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a cluster created by a release can be upgraded and grown while the banks of that release transfer money.
 */
@FullTierTest
@Tag(FullTierPart.SCALING)
class UpgradedGrowthIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void anUpgradedClusterAddsNodesAndGroupsWithoutLosingTransfers(int size) throws Exception {
        String[] first = IntStream.rangeClosed(1, size).mapToObj(i -> "n" + i).toArray(String[]::new);
        try (ChangingCluster nodes =
                new ChangingCluster(directory, TestJars.coordinator().program())) {
            for (String id : first) {
                nodes.define(id, Jvm.jar(Release.LAST.coordinatorJar()), size == 1 ? List.of() : nodes.listing(first));
            }
            try (LocalCluster cluster =
                    new LocalCluster(nodes.members(), Release.LAST.bank().program(), directory)) {
                ClusterWorkload workload = ClusterWorkload.prepare(cluster, ClusterWorkload.ALL_PROTOCOLS);
                nodes.addKeys(20);
                workload.underLoad(() -> {
                    ClusterWorkload.ALL_PROTOCOLS.forEach(workload::awaitTransferUnder);
                    for (String id : first) {
                        nodes.start(id, size == 1 ? nodes.addressesOf(id) : nodes.listing(first));
                        nodes.awaitReady();
                    }
                    grow(nodes, size);
                    ClusterWorkload.ALL_PROTOCOLS.forEach(workload::awaitTransferUnder);
                });
                nodes.verifyKeys();
                workload.verifyFinalState();
            }
        }
    }

    private static void grow(ChangingCluster nodes, int size) {
        if (size == 1) {
            nodes.join("n2", "n3");
        } else {
            nodes.join("n4");
            // The banks keep the address of n1, which goes on forwarding.
            nodes.drain("n1");
        }
        List<String> hosts = size == 1 ? List.of("n1", "n2", "n3") : List.of("n2", "n3", "n4");
        assertThat(nodes.resize("groups", 2).groups()).hasSize(2).allSatisfy(group -> {
            assertThat(group.nodes()).isEqualTo(hosts);
            assertThat(group.slots()).isEqualTo(8192);
        });
    }
}
