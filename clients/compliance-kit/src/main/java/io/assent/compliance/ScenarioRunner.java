package io.assent.compliance;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** Runs scenarios against a service. The stages run in order, and the scenarios of one stage run concurrently. */
public final class ScenarioRunner {

    /** Leaves room in a pool of ten connections. It must not be less than the number of scenarios that restart. */
    private static final int CONCURRENCY = 7;

    private final ServiceUnderTest service;
    private final Duration timeout;

    /**
     * Creates a runner for a service that is not started yet.
     *
     * @param timeout the limit for each reply, recovery or lock that a scenario waits for
     */
    public ScenarioRunner(ServiceUnderTest service, Duration timeout) {
        this.service = service;
        this.timeout = timeout;
    }

    /**
     * Starts the service and runs the scenarios. Stops early if a plain commit fails or the service exits.
     *
     * @param listener receives each result as soon as it is known, on any thread
     */
    public List<Result> run(Collection<Scenario> scenarios, Consumer<Result> listener) {
        service.start();
        service.testbed().awaitReady();
        List<Result> results = new ArrayList<>();
        for (Scenario.Stage stage : Scenario.Stage.values()) {
            results.addAll(runStage(
                    scenarios.stream()
                            .filter(scenario -> scenario.stage() == stage)
                            .toList(),
                    listener));
            boolean failed = !results.stream().allMatch(Result::passed);
            if (failed && (stage == Scenario.Stage.FIRST || service.exitReport().isPresent())) {
                break;
            }
        }
        return results;
    }

    private List<Result> runStage(List<Scenario> scenarios, Consumer<Result> listener) {
        SharedRestart restart = new SharedRestart(service, scenarios);
        try (ExecutorService threads = Executors.newFixedThreadPool(CONCURRENCY)) {
            List<CompletableFuture<Result>> running = scenarios.stream()
                    .map(scenario ->
                            CompletableFuture.supplyAsync(() -> runScenario(scenario, restart, listener), threads))
                    .toList();
            return running.stream().map(ScenarioRunner::join).toList();
        }
    }

    private Result runScenario(Scenario scenario, SharedRestart restart, Consumer<Result> listener) {
        try {
            Result result = new Trial(scenario, service, timeout, () -> restart.await(scenario)).run();
            listener.accept(result);
            return result;
        } finally {
            restart.arrive(scenario);
        }
    }

    /** Waits for a task, and throws its exception without a wrapper. */
    static <T> T join(CompletableFuture<T> task) {
        try {
            return task.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
