package io.assent.coordinator.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.routing.Layouts;
import io.assent.coordinator.routing.NodeProperties;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that at most one node proceeds when several try to restore a cluster from backups. A restoring node needs a
 * grant (a persisted approval) from a majority of the five nodes. Each call of {@link #start} simulates a new process
 * on the node's data directory.
 */
class RestoreGrantsTest {

    @TempDir
    private Path directory;

    private RestoreGrants start(String node) {
        return new RestoreGrants(Layouts.of(node, 5), new NodeProperties(node, directory.resolve(node)));
    }

    private RestoreGrants restoreOn(String node) {
        RestoreGrants grants = start(node);
        grants.beginAttempt();
        return grants;
    }

    /** Starts a node that joins the restoring one, and reports whatever it has granted afterwards. */
    private void join(String node, RestoreGrants restoring) {
        RestoreGrants joining = start(node);
        joining.grant(Objects.requireNonNull(restoring.ownAttempt()));
        restoring.count(node, joining.granted());
    }

    @Test
    void nodeDoesNotGrantASecondRestoreEvenAfterARestart() {
        RestoreGrants first = restoreOn("n1");
        RestoreGrants second = restoreOn("n2");
        join("n3", first);
        join("n4", second);

        join("n5", first);
        join("n5", second);

        assertThat(first.missing()).isZero();
        assertThat(second.missing()).isOne();
    }

    @Test
    void duplicateGrantsAndGrantsOfUnknownNodesAreNotCounted() {
        RestoreGrants restoring = restoreOn("n1");

        join("n2", restoring);
        join("n2", restoring);
        restoring.count("n9", restoring.ownAttempt());
        restoring.count("n3", null);

        assertThat(restoring.missing()).isOne();
    }

    @Test
    void restoringNodeResumesItsAttemptAfterARestart() {
        join("n2", restoreOn("n1"));

        RestoreGrants resumed = restoreOn("n1");
        join("n2", resumed);
        join("n3", resumed);

        assertThat(resumed.missing()).isZero();
    }

    @Test
    void nodeThatHasGrantedAnotherNodesRestoreCannotStartItsOwn() {
        join("n2", restoreOn("n1"));

        assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(() -> restoreOn("n2"))
                .withMessageContaining("has granted the restore n1~");
    }

    @Test
    void nodeThatAbandonsItsRestoreToGrantAnotherCannotResumeIt() {
        RestoreGrants winner = restoreOn("n1");
        restoreOn("n2");

        join("n2", winner);

        assertThat(winner.missing()).isOne();
        assertThatExceptionOfType(StartupRefusedException.class).isThrownBy(() -> restoreOn("n2"));
    }
}
