package io.assent.test;

import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;

/** The last 10,000 sagas that one test has started or run a step in. This class is thread-safe. */
final class TestSagas {

    private static final int MAX_SAGAS = 10_000;

    private final TestCoordinator coordinator;
    private final SequencedMap<String, SagaContext> sagas = new LinkedHashMap<>();

    TestSagas(TestCoordinator coordinator) {
        this.coordinator = coordinator;
    }

    synchronized void add(SagaContext saga) {
        sagas.putIfAbsent(saga.id(), saga);
        if (sagas.size() > MAX_SAGAS) {
            sagas.pollFirstEntry();
        }
    }

    private synchronized List<SagaContext> all() {
        return List.copyOf(sagas.values());
    }

    /** Returns a line for each saga that has one of the statuses. */
    List<String> describe(SagaStatus... statuses) {
        return all().stream()
                .flatMap(saga -> coordinator.statusOf(saga).filter(List.of(statuses)::contains).stream()
                        .map(status -> "Saga " + saga + ": it is " + status + ". The application's log has the cause"))
                .toList();
    }

    static boolean isTopLevel(SagaContext saga) {
        return !saga.url().contains("ParentLRA=");
    }

    void assertLast(SagaStatus expected) {
        SagaContext last = all().reversed().stream()
                .filter(TestSagas::isTopLevel)
                .findFirst()
                .orElseThrow(() -> new AssertionError("Expected a " + expected + " saga, but this test has none."));
        Optional<SagaStatus> actual = coordinator.statusOf(last);
        if (!actual.equals(Optional.of(expected))) {
            throw new AssertionError("Saga " + last + " was expected to be " + expected + ", but is "
                    + actual.map(SagaStatus::name).orElse("unknown"));
        }
    }
}
