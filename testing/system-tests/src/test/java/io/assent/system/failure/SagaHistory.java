package io.assent.system.failure;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Records what the initiator and the participants of one saga have seen, and checks it against the guarantees of
 * sagas. The saga has at most one nested saga, and its steps are numbered in the order of joining. Thread-safe.
 */
final class SagaHistory {

    /** The expected states. A saga can skip some of them, but never returns to an earlier one. */
    private static final List<String> STATES = List.of("Active", "Closing", "Closed", "Cancelling", "Cancelled");

    enum Scope {
        TOP,
        NESTED
    }

    enum Outcome {
        CLOSE,
        CANCEL
    }

    record Step(int number, Scope scope) {}

    sealed interface Event {}

    /** The initiator is about to request an outcome. Setting a time limit counts as a request to cancel. */
    record Requested(Scope scope, Outcome outcome) implements Event {}

    /** A node has acknowledged a request to close or cancel. */
    record Acknowledged(Scope scope, Outcome outcome) implements Event {}

    /** A node has acknowledged a join. */
    record Joined(Step step) implements Event {}

    /**
     * A node has responded with a state, or with another text.
     *
     * @param sentAt the size of the history when the request was sent
     */
    record Reported(Scope scope, String state, String node, int sentAt) implements Event {

        boolean isFinal() {
            return state.equals("Closed") || state.equals("Cancelled");
        }

        boolean implies(Outcome outcome) {
            return state.startsWith(outcome == Outcome.CLOSE ? "Clos" : "Cancel");
        }
    }

    /** A participant has received the callback of an outcome. */
    record Called(Step step, Outcome outcome) implements Event {}

    /** A participant has completed or compensated its step, and is about to say so. */
    record Finished(Step step, Outcome outcome) implements Event {}

    private final String name;
    private final List<Event> events = new ArrayList<>();

    SagaHistory(String name) {
        this.name = name;
    }

    String name() {
        return name;
    }

    synchronized void add(Event event) {
        events.add(event);
    }

    synchronized int size() {
        return events.size();
    }

    synchronized <T extends Event> List<T> all(Class<T> type) {
        return events.stream().filter(type::isInstance).map(type::cast).toList();
    }

    /** Returns the outcome that a node has reported as final. That of a closed nested saga depends on its parent. */
    synchronized Optional<Outcome> outcome(Scope scope) {
        List<Reported> reports = all(Reported.class).stream()
                .filter(report -> report.scope() == scope && report.isFinal())
                .toList();
        if (reports.stream().anyMatch(report -> report.implies(Outcome.CANCEL))) {
            return Optional.of(Outcome.CANCEL);
        }
        return reports.isEmpty() ? Optional.empty() : Optional.of(Outcome.CLOSE);
    }

    /** Returns the broken guarantees of a saga that should have finished. */
    synchronized List<String> violations() {
        List<String> violations = new ArrayList<>();
        for (Scope scope : Scope.values()) {
            if (scope == Scope.TOP || events.stream().anyMatch(event -> scopeOf(event) == scope)) {
                outcome(scope)
                        .ifPresentOrElse(
                                outcome -> checkOutcome(scope, outcome, violations),
                                () -> violations.add(scope + " has not finished"));
            }
        }
        for (int position = 0; position < events.size(); position++) {
            if (events.get(position) instanceof Reported report) {
                checkReport(report, position, violations);
            } else if (events.get(position) instanceof Called call && call.outcome() == Outcome.CANCEL) {
                checkOrder(call.step(), position, violations);
            }
        }
        return violations;
    }

    private void checkOutcome(Scope scope, Outcome outcome, List<String> violations) {
        Outcome parent = scope == Scope.TOP ? null : outcome(Scope.TOP).orElse(null);
        if (outcome != parent && !events.contains(new Requested(scope, outcome))) {
            violations.add(scope + " ended with " + outcome + ", which nobody requested");
        }
        if (parent == Outcome.CANCEL && outcome == Outcome.CLOSE) {
            violations.add(scope + " stayed closed although its parent was cancelled");
        }
        boolean mayHaveClosed = parent == Outcome.CANCEL && events.contains(new Requested(scope, Outcome.CLOSE));
        Outcome other = outcome == Outcome.CLOSE ? Outcome.CANCEL : Outcome.CLOSE;
        events.stream()
                .filter(event -> scopeOf(event) == scope && implies(event, other))
                .filter(event -> !(other == Outcome.CLOSE && mayHaveClosed))
                .forEach(event -> violations.add(event + " contradicts the outcome " + outcome));
    }

    private void checkReport(Reported report, int position, List<String> violations) {
        if (!STATES.contains(report.state())) {
            violations.add(report + " is not an expected state");
            return;
        }
        for (Event event : events.subList(0, report.sentAt())) {
            if (event instanceof Reported earlier
                    && earlier.scope() == report.scope()
                    && STATES.indexOf(earlier.state()) > STATES.indexOf(report.state())) {
                violations.add(report + " is older than " + earlier);
            }
        }
        if (report.isFinal()) {
            Outcome reported = report.implies(Outcome.CLOSE) ? Outcome.CLOSE : Outcome.CANCEL;
            steps().filter(step -> report.scope() == Scope.TOP || step.scope() == Scope.NESTED)
                    .map(step -> new Finished(
                            step,
                            step.scope() == report.scope()
                                    ? reported
                                    : outcome(step.scope()).orElse(reported)))
                    .filter(finished -> !events.subList(0, position).contains(finished))
                    .forEach(finished -> violations.add(report + " was not preceded by " + finished));
        }
    }

    /** A nested saga that is cancelled on its own does not wait for the later steps of its parent. */
    private void checkOrder(Step step, int position, List<String> violations) {
        boolean alone = step.scope() == Scope.NESTED && events.contains(new Requested(Scope.NESTED, Outcome.CANCEL));
        steps().filter(later -> later.number() > step.number() && !(alone && later.scope() == Scope.TOP))
                .filter(later -> !events.subList(0, position).contains(new Finished(later, Outcome.CANCEL)))
                .forEach(later -> violations.add(step + " received compensate before " + later + " had finished"));
    }

    /** Returns the steps whose join was acknowledged. The others may or may not receive callbacks. */
    private Stream<Step> steps() {
        return all(Joined.class).stream().map(Joined::step);
    }

    private static boolean implies(Event event, Outcome outcome) {
        return switch (event) {
            case Acknowledged acknowledged -> acknowledged.outcome() == outcome;
            case Reported report -> report.implies(outcome);
            case Called call -> call.outcome() == outcome;
            default -> false;
        };
    }

    private static Scope scopeOf(Event event) {
        return switch (event) {
            case Requested requested -> requested.scope();
            case Acknowledged acknowledged -> acknowledged.scope();
            case Joined joined -> joined.step().scope();
            case Reported report -> report.scope();
            case Called call -> call.step().scope();
            case Finished finished -> finished.step().scope();
        };
    }

    @Override
    public synchronized String toString() {
        return name
                + IntStream.range(0, events.size())
                        .mapToObj(position -> "\n" + position + " " + events.get(position))
                        .collect(Collectors.joining());
    }
}
