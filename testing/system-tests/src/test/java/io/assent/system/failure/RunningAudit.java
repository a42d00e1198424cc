package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.LocalCluster;
import io.assent.demo.cluster.TotalAuditor;
import io.assent.launcher.Polling;
import io.assent.system.Timeouts;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Reads the banks' total throughout a run. A consistent read may fail during a fault, but must never be wrong. */
final class RunningAudit implements AutoCloseable {

    private static final int READS_PER_RECOVERY = 10;
    private static final Duration REST = Duration.ofMillis(100);

    private final TotalAuditor auditor;
    private final RunHistory history;
    private CompletableFuture<Void> reader = CompletableFuture.completedFuture(null);
    private volatile boolean running = true;

    RunningAudit(LocalCluster cluster, RunHistory history) {
        this.auditor = new TotalAuditor(cluster.banks(), KeyedTransfers.TOTAL, Duration.ofSeconds(10));
        this.history = history;
    }

    void start() {
        reader = CompletableFuture.runAsync(this::readRepeatedly, Thread::startVirtualThread);
    }

    private void readRepeatedly() {
        while (running) {
            auditor.read();
            history.add(counts());
            assertThat(auditor.consistent().wrong()).as(counts()).isZero();
            Polling.pause(REST);
        }
    }

    /** Waits until enough further consistent reads have succeeded. */
    void awaitRecovery() {
        int target = auditor.consistent().right() + READS_PER_RECOVERY;
        Polling.until(READS_PER_RECOVERY + " consistent reads succeed", Timeouts.CONDITION, () -> {
            reader.getNow(null); // Throws if a total was wrong.
            return auditor.consistent().right() >= target;
        });
    }

    /** Completes the running read, and fails if any consistent total was wrong. */
    void verify() {
        running = false;
        reader.join();
    }

    private String counts() {
        return "consistent totals: " + auditor.consistent() + "; plain totals: " + auditor.plain();
    }

    /** Reports the counts, also of a run that has failed. */
    @Override
    public void close() {
        running = false;
        history.announce(counts());
    }
}
