package io.assent.protocol.deadlock;

import io.assent.protocol.TransactionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;

/**
 * A cycle of waits. Each transaction waits for the next one, and the last for the first.
 *
 * @param cycle the waits, starting with the victim's
 */
public record Deadlock(List<Wait> cycle) {

    /** Keeps the description within the default limit for the message of an abort request. */
    private static final int MAX_DESCRIBED_WAITS = 5;

    /** Identifies a transaction without the secret part of its ID, with which a reader could take part in it. */
    private static final int SHOWN_ID_LENGTH = 29;

    /** Selects the youngest waiting branch as the victim. */
    static Deadlock of(List<Wait> cycle) {
        Wait victim = Collections.min(
                cycle,
                Comparator.comparingLong(Wait::ageMillis).thenComparing(Wait::transaction, Comparator.reverseOrder()));
        List<Wait> rotated = new ArrayList<>(cycle);
        Collections.rotate(rotated, -cycle.indexOf(victim));
        return new Deadlock(List.copyOf(rotated));
    }

    /** Returns the transaction that must abort. */
    public TransactionId victim() {
        return cycle.getFirst().transaction();
    }

    /** Returns the cycle as a clause. */
    public String describe() {
        StringJoiner text =
                new StringJoiner(", which ", victim() + " ", cycle.size() > MAX_DESCRIBED_WAITS ? ", and so on" : "");
        for (int i = 0; i < Math.min(cycle.size(), MAX_DESCRIBED_WAITS); i++) {
            Wait wait = cycle.get(i);
            text.add("waits at " + wait.participant() + " for a "
                    + wait.resource().name().toLowerCase(Locale.ROOT) + " of "
                    + cycle.get((i + 1) % cycle.size()).transaction().toString().substring(0, SHOWN_ID_LENGTH));
        }
        return text.toString();
    }
}
