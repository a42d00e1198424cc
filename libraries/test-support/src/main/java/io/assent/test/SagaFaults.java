package io.assent.test;

import io.assent.participant.internal.saga.SagaObserver;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaOutcomeUnknownException;
import java.util.Objects;

/** Reports sagas to the running test, and makes steps and compensations fail, crash or wait at the points that it has armed. */
final class SagaFaults implements SagaObserver {

    private final AssentTestKit kit;

    SagaFaults(AssentTestKit kit) {
        this.kit = kit;
    }

    @Override
    public boolean resumesInBackground() {
        return false;
    }

    @Override
    public void entered(SagaContext saga) {
        kit.track(saga);
    }

    @Override
    public void beforeEnd(SagaContext saga) {
        kit.faults().filter(faults -> faults.hasCrashed(saga)).ifPresent(faults -> {
            if (TestSagas.isTopLevel(saga)) {
                faults.restart(saga);
            }
            throw new SagaOutcomeUnknownException(saga.url(), crashOf(saga), null);
        });
    }

    private static String crashOf(SagaContext saga) {
        return "The test injected a crash into the saga " + saga + ", which stays active";
    }

    @Override
    public void beforeStep(String step) {
        SagaContext saga = Objects.requireNonNull(SagaContext.current());
        if (kit.faults().filter(faults -> faults.hasCrashed(saga)).isPresent()) {
            throw new IllegalStateException(crashOf(saga));
        }
        pass(step, Point.BEFORE_STEP);
    }

    @Override
    public void afterStep(String step) {
        pass(step, Point.AFTER_STEP);
    }

    @Override
    public void beforeCompensation(String step) {
        pass(step, Point.BEFORE_COMPENSATE);
    }

    @Override
    public void afterCompensation(String step) {
        pass(step, Point.AFTER_COMPENSATE);
    }

    private void pass(String step, Point point) {
        if (kit.failsAt(step, point)) {
            throw new IllegalStateException(Faults.message(step, point));
        }
    }
}
