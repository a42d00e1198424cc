package io.assent.protocol.states;

import io.assent.protocol.AbortReason;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.Acknowledgements;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.Message;
import io.assent.protocol.paxoscommit.Ballots;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator;
import io.assent.protocol.paxoscommit.RegistrarValue;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import io.assent.protocol.paxoscommit.Tally;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.threephase.ThreePhaseCoordinator;
import io.assent.protocol.twophase.TwoPhaseCoordinator;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The explored state of one transaction at its leader, together with the leader's environment.
 *
 * @param role the leader's state machine
 * @param handedOver submitted records that may still be applied, in any order (rule G4)
 * @param log a snapshot of the production replicated state
 * @param sent the distinct messages that may still receive a reply
 * @param acceptors the state of the acceptors
 */
record CoordinatorWorld(
        CoordinatorRole role,
        List<LogRecord.OfTransaction> handedOver,
        String log,
        List<Message> sent,
        AcceptorGroup acceptors) {

    private static final Tally NOT_COUNTED = Tally.of(AcceptorGroup.LIST);
    private static final Ballots NO_BALLOTS = new Ballots(new TreeMap<>(), Set.of(), NOT_COUNTED, null);

    static CoordinatorWorld of(GroupState log, Step first, AcceptorGroup acceptors) {
        return new CoordinatorWorld(first.next(), List.of(), Snapshots.of(log), List.of(), acceptors).with(first);
    }

    /** Returns the role with its tally rebuilt from the acceptors. Worlds omit the tally so that more are equal. */
    CoordinatorRole live() {
        return role instanceof PaxosCommitCoordinator r
                ? with(
                        r,
                        new Ballots(
                                r.ballots().accepted(),
                                Set.of(),
                                acceptors.heard(r.id(), r.ballots().accepted()),
                                r.ballots().attempt()))
                : role;
    }

    long term() {
        return role.origin().term();
    }

    /** Returns the world after a step of the leader. */
    CoordinatorWorld with(Step step) {
        return new CoordinatorWorld(
                normalize(step.next()),
                sorted(Stream.concat(handedOver.stream(), step.append().stream())),
                log,
                sorted(Stream.concat(sent.stream(), step.send().stream().map(CoordinatorWorld::normalize))
                        .distinct()),
                acceptorsAfter(step.next()));
    }

    /** Returns a copy with the given state, in which the record is no longer in flight. */
    CoordinatorWorld without(LogRecord.OfTransaction record, GroupState state) {
        List<LogRecord.OfTransaction> rest = new ArrayList<>(handedOver);
        rest.remove(record);
        return new CoordinatorWorld(role, rest, Snapshots.of(state), sent, acceptors);
    }

    /** Returns a copy in which the record is also in flight. */
    CoordinatorWorld handedOver(LogRecord.OfTransaction record) {
        return new CoordinatorWorld(
                role, sorted(Stream.concat(handedOver.stream(), Stream.of(record))), log, sent, acceptors);
    }

    CoordinatorWorld with(GroupState state) {
        return new CoordinatorWorld(role, handedOver, Snapshots.of(state), sent, acceptors);
    }

    CoordinatorWorld with(AcceptorGroup now) {
        return new CoordinatorWorld(role, handedOver, log, sent, now);
    }

    /** Returns the members that may have prepared, because they have not voted NO. */
    List<String> mayVote() {
        Registered j = acceptors.registered();
        return j == null
                ? List.of()
                : j.participants().stream()
                        .map(RegistrarValue.Address::participant)
                        .filter(name ->
                                role.member(name).map(m -> m.vote() != Vote.NO).orElse(true))
                        .toList();
    }

    private AcceptorGroup acceptorsAfter(CoordinatorRole next) {
        return switch (next.phase()) {
            case ACTIVE -> acceptors;
            case PREPARING -> acceptors.frozen(next.members());
            case DECIDING -> next.pendingRequests().isEmpty() ? AcceptorGroup.NOT_ASKED : acceptors;
            default ->
                role.phase() == Phase.ACTIVE || (acceptors.acceptors().isEmpty() && !acceptors.forgotten())
                        ? AcceptorGroup.NOT_ASKED
                        : AcceptorGroup.DONE;
        };
    }

    GroupState state() {
        return Snapshots.read(log);
    }

    // These methods drop details that do not affect transitions, to reduce the number of worlds.

    private static Message normalize(Message message) {
        TransactionId id = message.transaction();
        String branch = message.branch();
        long term = message.term();
        return switch (message) {
            case Message.Prepare m -> new Message.Prepare(id, branch, term, List.of(), 0, null, null);
            case Message.PreCommit m -> new Message.PreCommit(id, branch, term, List.of());
            case Message.Commit m -> new Message.Commit(id, branch, term, List.of());
            case Message.CommitOnePhase m -> new Message.CommitOnePhase(id, branch, term, null, null);
            case Message.Abort m -> m;
            case Message.Inquire m -> m;
        };
    }

    private static CoordinatorRole normalize(CoordinatorRole role) {
        return switch (role) {
            case ThreePhaseCoordinator r ->
                new ThreePhaseCoordinator(
                        normalize(r.decision()), sorted(r.preCommitted().stream()), r.preCommitTimedOut());
            case PaxosCommitCoordinator r -> normalize(r);
            default -> normalize((TwoPhaseCoordinator) role);
        };
    }

    private static PaxosCommitCoordinator normalize(PaxosCommitCoordinator r) {
        boolean asks = r.phase() == Phase.PREPARING || r.phase() == Phase.DECIDING;
        SortedMap<AcceptorId, List<String>> votes = new TreeMap<>();
        r.ballots().accepted().forEach((by, of) -> votes.put(by, sorted(of.stream())));
        return with(
                r, asks ? new Ballots(votes, Set.of(), NOT_COUNTED, r.ballots().attempt()) : NO_BALLOTS);
    }

    private static PaxosCommitCoordinator with(PaxosCommitCoordinator r, Ballots ballots) {
        return new PaxosCommitCoordinator(
                r.origin(),
                r.place(),
                r.phase(),
                sorted(r.members().stream()),
                ballots,
                r.learned(),
                r.settled(),
                normalize(r.reason()),
                r.decidedAt(),
                normalize(r.progress()));
    }

    private static @Nullable AbortReason normalize(@Nullable AbortReason reason) {
        return reason == null ? null : AbortReason.of(AbortReason.Code.OPERATOR);
    }

    private static Acknowledgements normalize(Acknowledgements progress) {
        return new Acknowledgements(
                sorted(progress.acknowledged().stream()),
                sorted(progress.heuristics().stream()),
                progress.heuristicsLogged());
    }

    private static TwoPhaseCoordinator normalize(TwoPhaseCoordinator r) {
        return new TwoPhaseCoordinator(
                r.origin(),
                r.phase(),
                sorted(r.members().stream()),
                r.dispatched(),
                r.enlistmentsLost(),
                r.inquiring(),
                r.settled(),
                r.appliedResult(),
                normalize(r.reason()),
                r.decidedAt(),
                normalize(r.progress()));
    }

    private static <T> List<T> sorted(Stream<? extends T> all) {
        return all.<T>map(one -> one)
                .sorted(Comparator.comparing(Object::toString))
                .toList();
    }
}
