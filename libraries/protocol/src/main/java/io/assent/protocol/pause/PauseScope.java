package io.assent.protocol.pause;

import io.assent.protocol.Member;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Phase;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The participants that are read during a pause.
 *
 * @param participants their IDs, or none to include all participants
 */
public record PauseScope(Set<String> participants) {

    /** Includes every participant. */
    public static final PauseScope ALL = new PauseScope(Set.of());

    public PauseScope {
        participants = Set.copyOf(participants);
    }

    /**
     * Returns the participants that are a member of none of the transactions. If there is one, the pause includes
     * {@link #ALL} (C8), because a misspelled ID would leave the participant that is really read unprotected.
     */
    List<String> absentFrom(Stream<CoordinatorRole> transactions) {
        Set<String> unseen = new TreeSet<>(participants);
        for (Iterator<CoordinatorRole> roles = transactions.iterator(); !unseen.isEmpty() && roles.hasNext(); ) {
            roles.next().members().forEach(member -> unseen.remove(member.participant()));
        }
        return List.copyOf(unseen);
    }

    /** Returns whether a step must wait for the end of the pause, because it starts a commit in this scope (C1). */
    boolean holds(CoordinatorRole before, CoordinatorRole next) {
        return before.phase() == Phase.ACTIVE
                && (next.phase() == Phase.PREPARING || next.phase() == Phase.DECIDING)
                && next.members().size() > 1
                && next.members().stream().anyMatch(this::includes);
    }

    /**
     * Returns whether a transaction can still become visible in this scope without a first commit request (C2).
     *
     * @param proven the members that have reported their commit without acknowledging it (C9)
     */
    boolean awaits(CoordinatorRole role, Set<String> proven) {
        return switch (role.phase()) {
            case ACTIVE, COMMITTED, ABORTING, ABORTED, DROPPED, EXPIRED -> false;
            // The members of a transaction that is being recovered are not known yet.
            case ADOPTING, PREPARING, DECIDING, DELEGATING, DELEGATED, ABORT_DISPATCHED, DEPOSED ->
                role.members().isEmpty() || !unfinishedMembers(role, proven).isEmpty();
            case RECORDING, PRE_COMMITTING, COMMITTING ->
                !unfinishedMembers(role, proven).isEmpty();
        };
    }

    /** Returns the members in this scope whose part of the transaction may not be visible yet. */
    List<Member> unfinishedMembers(CoordinatorRole role, Set<String> proven) {
        return role.members().stream()
                .filter(member -> includes(member) && member.vote() != Vote.READ_ONLY)
                .filter(member -> !role.progress().acknowledged().contains(member.participant()))
                .filter(member -> !proven.contains(member.participant()))
                .toList();
    }

    private boolean includes(Member member) {
        return participants.isEmpty() || participants.contains(member.participant());
    }
}
