package io.assent.participant.parity;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * A piece of application code that runs once in each {@link Mode}.
 *
 * @param requests the code of each request; in a branch, all requests belong to one distributed transaction
 * @param body the code inside the boundary, if the scenario is nothing else. It then also runs in a transaction that
 *     fails at the very end
 * @param engines the databases on which it runs, or empty for all
 * @param differences what is expected where the result deliberately differs from the reference
 */
record Scenario(
        String name,
        List<Request> requests,
        @Nullable Body body,
        Set<String> engines,
        Map<Mode, Expected> differences) {

    enum Mode {
        LOCAL,
        BRANCH,
        TRANSACTIONAL_INITIATOR,
        /** An initiator without {@code @Transactional}. */
        INITIATOR
    }

    @FunctionalInterface
    interface Request {
        Object run(Shop shop, Boundary transaction) throws Exception;
    }

    @FunctionalInterface
    interface Body {
        Object run(Shop shop) throws Exception;
    }

    /**
     * A deliberate result.
     *
     * @param outcome a part of the result or of the error
     * @param rows the items afterwards
     */
    record Expected(Difference difference, String outcome, String rows) {}

    /** Returns a scenario that runs entirely in one transactional method. */
    static Scenario inside(String name, Body body) {
        return new Scenario(
                name, List.of((shop, transaction) -> transaction.run(() -> body.run(shop))), body, Set.of(), Map.of());
    }

    /** Returns a scenario whose requests call the transactional method themselves. */
    static Scenario around(String name, Request... requests) {
        return new Scenario(name, List.of(requests), null, Set.of(), Map.of());
    }

    Scenario on(String... names) {
        return new Scenario(name, requests, body, Set.of(names), differences);
    }

    Scenario differs(Mode mode, Difference difference, String outcome, String rows) {
        Map<Mode, Expected> all = new HashMap<>(differences);
        all.put(mode, new Expected(difference, outcome, rows));
        return new Scenario(name, requests, body, engines, all);
    }

    Scenario differsEverywhere(Difference difference, String outcome, String rows) {
        return differs(Mode.BRANCH, difference, outcome, rows).differsInInitiators(difference, outcome, rows);
    }

    Scenario differsInInitiators(Difference difference, String outcome, String rows) {
        return differs(Mode.TRANSACTIONAL_INITIATOR, difference, outcome, rows)
                .differs(Mode.INITIATOR, difference, outcome, rows);
    }

    /** Runs the steps in order and returns the result of the last one. */
    static Object steps(Callable<?>... steps) throws Exception {
        Object result = "";
        for (Callable<?> step : steps) {
            result = step.call();
        }
        return result;
    }

    static Object fail(Exception failure) throws Exception {
        throw failure;
    }

    /** Runs the work, and returns the name of its exception if it throws one. */
    static Object catching(Callable<?> work) {
        try {
            return work.call();
        } catch (Exception e) {
            return e.getClass().getSimpleName();
        }
    }
}
