package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.Attempt;
import io.assent.demo.cluster.CheckoutAudit;
import io.assent.demo.cluster.CheckoutCluster;
import io.assent.demo.cluster.Databases;
import io.assent.demo.cluster.PaymentProvider;
import io.assent.demo.cluster.ShopClient;
import io.assent.protocol.Protocol;
import io.assent.protocol.Rotating;
import io.assent.protocol.SystemTest;
import io.assent.system.ExtractedJar;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a paid and a declined order in the sample shop on H2. {@link CheckoutIT} adds database servers, load and
 * crashes.
 */
@SystemTest
@Rotating(turn = 1)
class ShopIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private CheckoutCluster cluster;

    @Test
    void aPaidOrderChangesEveryResourceAndADeclinedOrderChangesNone() throws IOException {
        CheckoutCluster.Programs programs = new CheckoutCluster.Programs(
                Timeouts.withSlowElections(TestJars.coordinator().program()),
                Timeouts.withLongServiceTimeouts(TestJars.bank().program()),
                Timeouts.withLongServiceTimeouts(ExtractedJar.extract(TestJars.CHECKOUT, directory.resolve("jar"))
                        .program()));
        cluster = new CheckoutCluster(programs, directory, Databases.EMBEDDED, List.of());
        cluster.start();
        ShopClient shop = new ShopClient(cluster);
        shop.openAccount("ada");

        assertThat(shop.order("valid", "ada", Protocol.TWO_PHASE)).isEqualTo(Attempt.Result.COMMITTED);
        assertThat(shop.order(PaymentProvider.DECLINED, "ada", Protocol.TWO_PHASE))
                .isEqualTo(Attempt.Result.ABORTED);

        cluster.settle(Timeouts.CONDITION);
        CheckoutAudit audit = CheckoutAudit.of(cluster, shop, Files.readAllLines(cluster.eventLog()));
        assertThat(audit.violations()).isEmpty();
        assertThat(audit.effects())
                .isNotEmpty()
                .allSatisfy(
                        (resource, orders) -> assertThat(orders).as(resource).containsExactly("valid"));
    }
}
