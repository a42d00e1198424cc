package io.assent.system.resolver;

import static io.assent.system.resolver.PreparedBranchesFixture.PAYER;
import static io.assent.system.resolver.PreparedBranchesFixture.PREPARED;
import static io.assent.system.resolver.PreparedBranchesFixture.USAGE;
import static io.assent.system.resolver.PreparedBranchesFixture.withCredentials;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.server.Replication;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code assent prepared-branches} on a PostgreSQL server with a synchronous standby. */
@FullTierTest
@Tag("P14")
class PreparedBranchesStandbyIT {

    @Test
    void rejectsTheStandbyAndReportsNoCommitThatTheStandbyMayLack(@TempDir Path directory)
            throws IOException, SQLException {
        try (Replication.Postgres replication = new Replication.Postgres();
                var fixture = new PreparedBranchesFixture(replication.primary(), replication.primary(), directory)) {
            String id = fixture.commit(fixture.prepare(Protocol.TWO_PHASE, PAYER), PAYER, "stock");
            String standby = withCredentials(
                    replication.standby().url(fixture.urls.get(PAYER).replaceAll(".*/", "")));
            assertThat(fixture.assent(USAGE, "prepared-branches --database=" + standby))
                    .contains("is a standby");
            replication.interrupt();

            CompletableFuture<String> command =
                    CompletableFuture.supplyAsync(() -> fixture.assent(PREPARED, "prepared-branches --complete"));
            await().atMost(Timeouts.CONDITION).until(() -> {
                replication.cancelWaits();
                return command.isDone();
            });

            assertThat(command.join()).contains("FAILED", "has not confirmed that this is durable");
            assertThat(fixture.stateOf(id, PAYER)).isEqualTo("C 1 0");
        }
    }
}
