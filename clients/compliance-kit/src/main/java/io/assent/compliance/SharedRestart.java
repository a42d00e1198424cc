package io.assent.compliance;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Restarts the service once, when every scenario of a stage has either asked for the restart or ended. */
final class SharedRestart {

    private final ServiceUnderTest service;
    private final Set<Scenario> pending;
    private final CompletableFuture<Boolean> restarted = new CompletableFuture<>();
    private volatile boolean requested;

    SharedRestart(ServiceUnderTest service, List<Scenario> scenarios) {
        this.service = service;
        pending = new HashSet<>(scenarios);
    }

    /** Returns when the service is running again. */
    void await(Scenario scenario) {
        requested = true;
        arrive(scenario);
        restarted.join();
    }

    /** Stops waiting for the scenario. */
    void arrive(Scenario scenario) {
        if (isLast(scenario) && requested) {
            try {
                service.restart();
                restarted.complete(true);
            } catch (RuntimeException e) {
                restarted.completeExceptionally(e);
            }
        }
    }

    private synchronized boolean isLast(Scenario scenario) {
        return pending.remove(scenario) && pending.isEmpty();
    }
}
