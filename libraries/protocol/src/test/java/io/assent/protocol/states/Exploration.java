package io.assent.protocol.states;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Finds all transitions of a state machine by a breadth-first search that applies every possible event.
 *
 * @param <W> a world: the state of the machine and its environment. Equal worlds are explored once.
 */
abstract class Exploration<W> {

    private final Set<W> known = new LinkedHashSet<>();
    private final Deque<W> left = new ArrayDeque<>();
    private final SortedSet<Transition> transitions = new TreeSet<>();

    /** Passes the initial worlds to {@link #reach}. */
    protected abstract void start();

    /** Passes a world's successors to {@link #reach}, and the transitions to {@link #addTransition}. */
    protected abstract void expand(W world);

    final void reach(W world) {
        if (known.add(world)) {
            left.add(world);
        }
    }

    final void addTransition(Transition transition) {
        transitions.add(transition);
    }

    /** Runs the search and returns all transitions. */
    final SortedSet<Transition> transitions() {
        start();
        while (!left.isEmpty()) {
            expand(left.remove());
        }
        return transitions;
    }
}
