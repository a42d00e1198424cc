package io.assent.protocol.states;

import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.ParticipantBranch;
import io.assent.protocol.paxoscommit.Acceptor;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.state.OpenTransaction;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;

/**
 * Records the state transitions that tests cover. Test scripts and the simulator report every step, but steps are
 * recorded only inside {@link #during}.
 */
public final class Visits {

    private static volatile @Nullable Visits current;

    private final Map<Role, SortedSet<Transition>> transitions = new ConcurrentHashMap<>();

    private Visits() {}

    static Visits during(Runnable run) {
        Visits visits = new Visits();
        current = visits;
        try {
            run.run();
        } finally {
            current = null;
        }
        return visits;
    }

    SortedSet<Transition> of(Role role) {
        return transitions.getOrDefault(role, new TreeSet<>());
    }

    /** Records that a leader began a transaction. */
    public static void begun(Step first) {
        note(Role.coordinator(first.next().id().protocol()), () -> CoordinatorLabels.begun(first));
    }

    /** Records that a leader took over an open transaction. */
    public static void tookOver(OpenTransaction found, Step first) {
        note(Role.coordinator(found.id().protocol()), () -> CoordinatorLabels.tookOver(found, first));
    }

    /** Records that a leader handled an event. */
    public static void step(CoordinatorRole before, CoordinatorEvent event, Step step) {
        note(Role.coordinator(before.id().protocol()), () -> CoordinatorLabels.transition(before, event, step));
    }

    /** Records that a leader started to recover a transaction from the acceptors. */
    public static void recovers(Step first) {
        note(Role.coordinator(first.next().id().protocol()), () -> CoordinatorLabels.recovers(first));
    }

    /** Records that a leader started the ballot of a seal. */
    public static void underSeal(CoordinatorRole before, Step step) {
        note(Role.coordinator(before.id().protocol()), () -> CoordinatorLabels.underSeal(before, step));
    }

    /** Records that an acceptor handled a request, if the request concerns the transaction. */
    public static void asked(Acceptor before, TransactionId id, AcceptorRequest request, Acceptor.Step step) {
        if (AcceptorLabels.isAbout(request, id)) {
            note(Role.PAXOS_COMMIT_ACCEPTOR, () -> AcceptorLabels.transition(before, id, request, step));
        }
    }

    /** Records that a branch handled an event. */
    public static void step(
            ParticipantBranch before, BranchEvent event, io.assent.protocol.participant.BranchStep step) {
        note(Role.participant(before.transaction().protocol()), () -> BranchLabels.transition(before, event, step));
    }

    private static void note(Role role, java.util.function.Supplier<Transition> transition) {
        Visits visits = current;
        if (visits != null) {
            visits.transitions
                    .computeIfAbsent(role, any -> new ConcurrentSkipListSet<>())
                    .add(transition.get());
        }
    }
}
