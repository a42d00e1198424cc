package io.assent.protocol.states;

import java.util.Comparator;

/**
 * A state transition, labeled as on the generated page.
 *
 * @param from the previous state, or {@link #START}
 * @param event the triggering event
 * @param detail text that distinguishes transitions with the same event; may be empty
 * @param to the next state
 */
record Transition(String from, String event, String detail, String to) implements Comparable<Transition> {

    /** The initial pseudo-state. */
    static final String START = "[*]";

    private static final Comparator<Transition> ORDER = Comparator.comparing(Transition::from)
            .thenComparing(Transition::to)
            .thenComparing(Transition::event)
            .thenComparing(Transition::detail);

    boolean changes() {
        return !from.equals(to);
    }

    @Override
    public int compareTo(Transition other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return from + " -- " + event + (detail.isEmpty() ? "" : " (" + detail + ")") + " --> " + to;
    }
}
