package io.assent.test;

import io.assent.participant.internal.saga.SagaObserver;
import io.assent.participant.saga.SagaContext;

/** Reports sagas to the running test, and makes steps and compensations fail or wait at the points that it has armed. */
final class SagaFaults implements SagaObserver {

    private final AssentTestKit kit;

    SagaFaults(AssentTestKit kit) {
        this.kit = kit;
    }

    @Override
    public void entered(SagaContext saga) {
        kit.track(saga);
    }

    @Override
    public void beforeStep(String step) {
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
