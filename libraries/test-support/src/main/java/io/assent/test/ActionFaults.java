package io.assent.test;

import io.assent.participant.internal.action.ActionInterceptor;
import java.util.UUID;

/** Makes the calls of action handlers fail or wait at the points that a test has armed. */
final class ActionFaults implements ActionInterceptor {

    private final AssentTestKit kit;

    ActionFaults(AssentTestKit kit) {
        this.kit = kit;
    }

    @Override
    public void intercept(String handler, Step step, UUID action, Runnable call) {
        switch (step) {
            case RESERVE -> run(handler, Point.BEFORE_RESERVE, call, Point.AFTER_RESERVE);
            case CONFIRM -> run(handler, Point.BEFORE_CONFIRM, call, Point.AFTER_CONFIRM);
            case CANCEL -> run(handler, Point.BEFORE_CANCEL, call, Point.AFTER_CANCEL);
        }
    }

    private void run(String handler, Point before, Runnable call, Point after) {
        pass(handler, before);
        call.run();
        pass(handler, after);
    }

    private void pass(String handler, Point point) {
        if (kit.failsAt(handler, point)) {
            throw new IllegalStateException(Faults.message(handler, point));
        }
    }
}
