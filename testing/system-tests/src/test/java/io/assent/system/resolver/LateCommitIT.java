package io.assent.system.resolver;

import static io.assent.system.resolver.PreparedBranchesFixture.OK;
import static io.assent.system.resolver.PreparedBranchesFixture.PAYER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.launcher.Server;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.system.Timeouts;
import io.assent.system.YesVotingParticipant;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests with a real coordinator, resolver and database that a resolved branch does not commit unnoticed. */
@Tag("L18")
@Tag("P17")
@FullTierTest
class LateCommitIT {

    private static final String UNREPORTED = "SELECT COUNT(*) FROM assent_meta WHERE meta_key LIKE 'late-commit:%'";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @AutoClose
    private PreparedBranchesFixture fixture;

    @Test
    void resolvedBranchThatCommitsWithoutACoordinatorNeedsAttentionAfterARestart() throws IOException, SQLException {
        fixture = new PreparedBranchesFixture(DatabaseServer.postgres(), DatabaseServer.postgres(), directory);
        Server resolver = fixture.resolvers.get(PAYER);
        String id = preCommitWithoutAcknowledgement();
        String resolve = "transactions resolve --branch=payer --outcome=COMMITTED --by=anna --reason=booked " + id;
        fixture.assent(OK, resolve);
        fixture.coordinator().kill();

        resolver.start();
        await().atMost(Timeouts.CONDITION)
                .until(() -> fixture.stateOf(id, PAYER).equals("C 1 1"));
        resolver.kill();
        fixture.coordinator().start();
        fixture.coordinator().awaitReady(Timeouts.CONDITION, fixture.coordinator()::reportsReady);
        resolver.start();

        await().atMost(Timeouts.CONDITION)
                .until(() -> fixture.sql(PAYER, UNREPORTED).equals("0"));
        assertThat(fixture.assent(OK, "transactions list --attention"))
                .contains(id, "HEURISTIC", "payer has committed its branch itself, although anna resolved it");
        fixture.assent(OK, resolve);
        assertThat(fixture.assent(OK, "transactions list --attention")).doesNotContain(id);
    }

    /** Leaves the branch as a resolver does that dies after it has persisted PRE_COMMIT. */
    private String preCommitWithoutAcknowledgement() throws IOException, SQLException {
        String id = fixture.prepare(Protocol.THREE_PHASE, PAYER);
        try (YesVotingParticipant voter = new YesVotingParticipant("127.0.0.1", 0)) {
            voter.ignoreCommits(true);
            Map<String, ?> branch = Map.of(
                    "participant",
                    PAYER,
                    "endpoint",
                    "http://127.0.0.1:" + voter.port(),
                    "protocols",
                    Protocol.values());
            Map<String, ?> commit = Map.of("branches", List.of(branch), "await", "DECISION");
            await().atMost(Timeouts.CONDITION)
                    .until(() -> fixture.post("/" + id + "/commit", commit)
                            .path("outcome")
                            .asString("")
                            .equals("COMMITTED"));
        }
        fixture.sql(PAYER, "INSERT INTO assent_known VALUES ('%s', 'payer', 'payer http://a')".formatted(id));
        return id;
    }
}
