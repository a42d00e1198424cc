package io.assent.protocol.states;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.coordinator.Timer;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator.Place;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.SlotRange;
import io.assent.protocol.state.TransactionStatus;
import io.assent.protocol.threephase.ThreePhaseCoordinator;
import io.assent.protocol.twophase.TwoPhaseCoordinator;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Explores a leader's transitions for a transaction with at most two members and one later leader. */
final class CoordinatorExploration extends Exploration<CoordinatorWorld> {

    private static final long BIRTH_TERM = 5;
    private static final long NOW = 20_000;
    private static final String KEY = "key";
    private static final Place PLACE = new Place(AcceptorGroup.LIST, AcceptorGroup.SELF, TestIds.KEY);

    private final Map<Later, Set<TransactionStatus>> seen = new HashMap<>();
    private final Protocol protocol;
    private final TransactionId id;
    private final Member a;
    private final Member b;
    private final Member reader;
    private final Member selfEnlisted;

    /**
     * The starting point of a later leader.
     *
     * @param log a snapshot of the replicated state
     * @param term the previous leader's term
     * @param learned the records that it can derive from the acceptors if the log lacks the transaction
     */
    private record Later(String log, long term, List<LogRecord> learned) {}

    CoordinatorExploration(Protocol protocol) {
        this.protocol = protocol;
        id = TestIds.born(BIRTH_TERM, 1, protocol);
        a = new Member("a", "http://a", null, List.of(protocol), true, "token", null, null);
        b = new Member("b", "http://b", null, List.of(protocol), false, null, null, null);
        reader = b.withVote(Vote.READ_ONLY);
        selfEnlisted = a.withWork(a.token(), 0);
    }

    // Initial states

    @Override
    protected void start() {
        for (IntentLog intent : intents()) {
            begin(founded(SlotRange.SLOTS - 1), intent, null);
        }
        begin(founded(SlotRange.SLOTS - 1), IntentLog.OFF, KEY);
        begin(founded(SlotRange.slotOf(KEY) - 1), IntentLog.OFF, KEY);
        GroupState taken = founded(SlotRange.SLOTS - 1);
        taken.apply(new LogRecord.Enrolled(TestIds.born(BIRTH_TERM, 0), null, 0, 0, KEY, "digest"), BIRTH_TERM);
        begin(taken, IntentLog.OFF, KEY);
        begin(refusedAndFree(), IntentLog.OFF, KEY);
        for (String key : new String[] {null, KEY}) {
            begin(
                    forgotten(),
                    IntentLog.OFF,
                    key,
                    AcceptorGroup.unknown(id, true).forgets());
        }

        takeOver(decided(a.withVote(Vote.YES), b.withVote(Vote.YES)));
        takeOver(decided(a.withVote(Vote.YES)), new LogRecord.HeuristicReported(id, "a", HeuristicKind.ROLLBACK));
        if (protocol == Protocol.PAXOS_COMMIT) {
            takeOver(
                    new LogRecord.Learned(id, List.of(), Outcome.ABORTED, NOW),
                    new LogRecord.HeuristicReported(id, "a", HeuristicKind.COMMIT));
            recover();
            return;
        }
        takeOver(enrolled(null));
        takeOver(new LogRecord.Enlisted(id, List.of(withoutShortcuts(selfEnlisted)), 0, 0));
        takeOver(enrolled(List.of(a, b)));
        takeOver(enrolled(List.of(a, reader)));
        takeOver(enrolled(List.of(reader)));
        takeOver(enrolled(List.of(a.withVote(Vote.NO))));
        takeOver(new LogRecord.HeuristicReported(id, "a", HeuristicKind.COMMIT));
        if (protocol == Protocol.TWO_PHASE) {
            takeOver(new LogRecord.OnePhase(id, a, 0, 0));
        }
    }

    /** Returns the intent log modes to explore. Paxos Commit needs none, because acceptors persist the votes. */
    private IntentLog[] intents() {
        return protocol == Protocol.PAXOS_COMMIT ? new IntentLog[] {IntentLog.OFF} : IntentLog.values();
    }

    private static GroupState founded(int lastSlot) {
        GroupState state = new GroupState(TestIds.GROUP);
        state.apply(
                new LogRecord.Founded(TestIds.INCARNATION, TestIds.KEY, 0, List.of(new SlotRange(0, lastSlot))),
                BIRTH_TERM);
        state.apply(new LogRecord.Version(ClusterVersion.LATEST), BIRTH_TERM);
        state.apply(new LogRecord.Acceptors(AcceptorGroup.LIST), BIRTH_TERM);
        return state;
    }

    /** Returns a state in which the begin was rejected for a used key, and that key has since expired. */
    private GroupState refusedAndFree() {
        GroupState log = founded(SlotRange.SLOTS - 1);
        TransactionId first = TestIds.born(BIRTH_TERM, 0);
        log.apply(new LogRecord.Enrolled(first, null, 0, 0, KEY, "digest"), BIRTH_TERM);
        log.apply(origin(BIRTH_TERM, IntentLog.OFF, KEY).enrolled(null), BIRTH_TERM);
        log.apply(new LogRecord.Aborted(first), BIRTH_TERM);
        log.apply(new LogRecord.Forgotten(Horizon.of(first), new BirthMark(0, Horizon.of(first))), BIRTH_TERM);
        return log;
    }

    /** Returns a state whose horizon already covers the new transaction. */
    private GroupState forgotten() {
        GroupState log = founded(SlotRange.SLOTS - 1);
        log.apply(new LogRecord.Forgotten(Horizon.of(id), new BirthMark(0, Horizon.of(id))), BIRTH_TERM);
        return log;
    }

    private Origin origin(long term, IntentLog intent, @Nullable String key) {
        return new Origin(id, term, intent, 0, 0, key, key == null ? null : "digest");
    }

    private LogRecord enrolled(@Nullable List<Member> members) {
        return new LogRecord.Enrolled(id, members, 0, 0, null, null);
    }

    private LogRecord decided(Member... members) {
        return protocol == Protocol.PAXOS_COMMIT
                ? new LogRecord.Learned(id, List.of(members), Outcome.COMMITTED, NOW)
                : new LogRecord.Decided(id, List.of(members), NOW);
    }

    private void begin(GroupState log, IntentLog intent, @Nullable String key) {
        begin(log, intent, key, AcceptorGroup.unknown(id, key != null));
    }

    private void begin(GroupState log, IntentLog intent, @Nullable String key, AcceptorGroup acceptors) {
        Origin origin = origin(BIRTH_TERM, intent, key);
        Step first = switch (protocol) {
            case TWO_PHASE -> TwoPhaseCoordinator.begin(origin);
            case THREE_PHASE -> ThreePhaseCoordinator.begin(origin);
            case PAXOS_COMMIT -> PaxosCommitCoordinator.begin(origin, PLACE);
        };
        addTransition(CoordinatorLabels.begun(first));
        reach(CoordinatorWorld.of(log, first, protocol == Protocol.PAXOS_COMMIT ? acceptors : AcceptorGroup.NOT_ASKED));
    }

    private void takeOver(LogRecord... records) {
        GroupState log = founded(SlotRange.SLOTS - 1);
        for (LogRecord record : records) {
            log.apply(record, BIRTH_TERM);
        }
        log.advance(BIRTH_TERM + 1);
        OpenTransaction found = log.open().iterator().next();
        Origin origin = origin(BIRTH_TERM + 1, IntentLog.PREPARE, null);
        Step first = switch (protocol) {
            case TWO_PHASE -> TwoPhaseCoordinator.takeOver(found, origin);
            case THREE_PHASE -> ThreePhaseCoordinator.takeOver(found, origin);
            case PAXOS_COMMIT -> PaxosCommitCoordinator.takeOver(found, origin, PLACE);
        };
        addTransition(CoordinatorLabels.tookOver(found, first));
        CoordinatorWorld world = CoordinatorWorld.of(log, first, AcceptorGroup.NOT_ASKED);
        if (first.next().settled()) {
            // A request can trigger the takeover, so even a settled role has to respond to it.
            requests(world)
                    .forEach(event -> addTransition(CoordinatorLabels.transition(
                            world.role(), event, world.role().on(event, NOW))));
        } else {
            reach(world);
        }
    }

    /** Starts from a later leader that recovers a transaction whose votes may still be in flight. */
    private void recover() {
        GroupState log = founded(SlotRange.SLOTS - 1);
        log.advance(BIRTH_TERM + 1);
        Step first = PaxosCommitCoordinator.recover(origin(BIRTH_TERM + 1, IntentLog.PREPARE, null), PLACE);
        addTransition(CoordinatorLabels.recovers(first));
        for (List<Member> members : List.of(List.of(a), List.of(a, b))) {
            reach(CoordinatorWorld.of(
                    log, first, AcceptorGroup.unknown(id, false).frozen(members)));
        }
        // The leader has already aborted the transaction and stopped sending ABORT, but LEARNED is still in flight.
        LogRecord.OfTransaction learned = new LogRecord.Learned(id, List.of(), Outcome.ABORTED, NOW);
        AcceptorGroup aborted = PossibleAcceptorReplies.aborted(AcceptorGroup.unknown(id, false));
        reach(CoordinatorWorld.of(log, first, aborted).handedOver(learned));
    }

    // Events

    @Override
    protected void expand(CoordinatorWorld world) {
        if (world.role().phase() == Phase.DEPOSED) {
            // A deposed leader receives only the results of its last records.
            world.handedOver().forEach(record -> apply(world, record, world.term() + 1));
            return;
        }
        CoordinatorRole live = world.live();
        Stream.of(requests(world), replies(world), statusReads(world))
                .flatMap(events -> events)
                .forEach(event -> fire(world, live, event));
        fire(world, live, new CoordinatorEvent.InstanceLost("a", "", true));
        if (world.role().timer() != Timer.NONE) {
            fire(world, live, new CoordinatorEvent.TimerFired());
        }
        for (LogRecord.OfTransaction record : world.handedOver()) {
            apply(world, record, world.term());
            apply(world, record, world.term() + 1);
            reach(applied(world, record));
        }
        new PossibleAcceptorReplies(world).all().forEach(answer -> {
            reach(world.with(answer.unheard()));
            fire(world.with(answer.acceptors()), live, answer.event());
        });
        world.acceptors().elsewhere(world.mayVote()).forEach(now -> reach(world.with(now)));
        if (live instanceof PaxosCommitCoordinator role) {
            underSeal(world, role);
        }
    }

    /** Applies a seal, which can occur at any time. Explores further only if it differs from a second ballot. */
    private void underSeal(CoordinatorWorld world, PaxosCommitCoordinator role) {
        Step step = role.underSeal(PossibleAcceptorReplies.OF_SEAL);
        addTransition(CoordinatorLabels.underSeal(role, step));
        boolean tries = !step.next().pendingRequests().equals(role.pendingRequests());
        if (tries && !world.acceptors().simple() && world.term() > BIRTH_TERM) {
            reach(world.with(step));
        }
    }

    private void fire(CoordinatorWorld world, CoordinatorEvent event) {
        fire(world, world.live(), event);
    }

    private void fire(CoordinatorWorld world, CoordinatorRole live, CoordinatorEvent event) {
        Step step = live.on(event, NOW);
        addTransition(CoordinatorLabels.transition(world.role(), event, step));
        boolean stays = step.next().equals(live)
                && step.append().isEmpty()
                && step.send().isEmpty();
        if (stays) {
            reach(world);
        } else if (!step.next().settled() || step.next().phase() == Phase.DEPOSED) {
            reach(world.with(step));
        } else if (live.on(commit(), NOW).rejection() == RequestRefusal.ADOPTING) {
            // The leader replays deferred requests before it removes a settled role.
            addTransition(CoordinatorLabels.transition(
                    step.next(), commit(), step.next().on(commit(), NOW)));
        }
    }

    private Stream<CoordinatorEvent> requests(CoordinatorWorld world) {
        if (protocol == Protocol.PAXOS_COMMIT && !initiatorKnowsId(world)) {
            return Stream.of();
        }
        Member elsewhere = new Member("a", "http://elsewhere", null, List.of(protocol), false, null, null, null);
        Member other = new Member("u", "http://u", null, List.of(otherProtocol()), false, null, null, null);
        Stream<CoordinatorEvent> always = Stream.of(
                new CoordinatorEvent.Enlisted(a),
                new CoordinatorEvent.Enlisted(b),
                new CoordinatorEvent.Enlisted(other),
                new CoordinatorEvent.CommitRequested(null),
                commit(),
                commit(a),
                commit(other),
                commit(a.withVote(Vote.YES)),
                commit(reader),
                commit(a, b),
                commit(a, reader),
                commit(a, b.withVote(Vote.NO)),
                commit(b.withVote(Vote.NO)),
                commit(a.withVote(Vote.YES), b.withVote(Vote.YES)),
                new CoordinatorEvent.AbortRequested(AbortReason.of(AbortReason.Code.INITIATOR)));
        Stream<CoordinatorEvent> told = Stream.concat(always, resolutions(world));
        if (protocol != Protocol.PAXOS_COMMIT && world.role().members().isEmpty()) {
            // Each enlistment of this kind can add a record, so it occurs only once.
            told = Stream.concat(told, Stream.of(new CoordinatorEvent.Enlisted(selfEnlisted)));
        }
        return world.role().member("a").isEmpty()
                ? told
                : Stream.concat(told, Stream.of(new CoordinatorEvent.Enlisted(elsewhere), commit(elsewhere)));
    }

    /** Returns an operator's possible resolutions. A duplicate of one that is in flight would change nothing. */
    private static Stream<CoordinatorEvent> resolutions(CoordinatorWorld world) {
        boolean told = world.handedOver().stream().anyMatch(LogRecord.HeuristicResolved.class::isInstance);
        return told
                ? Stream.of()
                : Stream.of(Outcome.values()).map(outcome -> new CoordinatorEvent.Resolved("a", outcome, "operator"));
    }

    /** Returns whether the initiator can know the ID. With an idempotency key, the key must be bound first (Q3). */
    private boolean initiatorKnowsId(CoordinatorWorld world) {
        String key = world.role().origin().key();
        GroupState.KeyedBegin holder = key == null ? null : world.state().findByKey(key);
        return key == null || (holder != null && holder.transaction().equals(id));
    }

    private Protocol otherProtocol() {
        return protocol == Protocol.PAXOS_COMMIT ? Protocol.TWO_PHASE : Protocol.PAXOS_COMMIT;
    }

    private static CoordinatorEvent commit(Member... members) {
        return new CoordinatorEvent.CommitRequested(
                Stream.of(members).map(CommitMember::of).toList());
    }

    private Stream<CoordinatorEvent> replies(CoordinatorWorld world) {
        Message older = new Message.Abort(id, "a", world.term() - 1);
        Message abort = new Message.Abort(id, "stranger", world.term());
        return Stream.concat(
                world.sent().stream()
                        .flatMap(message -> answers(world, message)
                                .map(reply -> (CoordinatorEvent) new CoordinatorEvent.Replied(message, reply))),
                Stream.of(
                        new CoordinatorEvent.Replied(older, new Reply.Acknowledged(id, "a")),
                        new CoordinatorEvent.Replied(abort, new Reply.Acknowledged(id, "stranger"))));
    }

    /** Returns every possible reply of a participant to the message. */
    private Stream<Reply> answers(CoordinatorWorld world, Message message) {
        String branch = message.branch();
        Reply expired = new Reply.Expired(id, branch);
        Reply acknowledged = new Reply.Acknowledged(id, branch);
        Reply heuristic = new Reply.Heuristic(id, branch, HeuristicKind.HAZARD);
        return switch (message) {
            case Message.Prepare m ->
                Stream.concat(
                        Stream.of(Vote.values())
                                .filter(vote ->
                                        vote != Vote.NO || !world.acceptors().holdsVoteOf(branch))
                                .map(vote -> new Reply.Voted(id, branch, vote, null)),
                        Stream.of(expired));
            case Message.PreCommit m -> Stream.of(acknowledged, expired);
            case Message.Commit m -> Stream.of(acknowledged, heuristic, expired);
            case Message.Abort m -> Stream.of(acknowledged, heuristic, expired);
            case Message.CommitOnePhase m ->
                Stream.concat(
                        Stream.of(Outcome.values()).map(outcome -> new Reply.OutcomeReported(id, branch, outcome)),
                        Stream.of(expired));
            case Message.Inquire m ->
                Stream.concat(
                        Stream.of(BranchState.values())
                                .map(state -> new Reply.StateReported(id, branch, state, List.of())),
                        Stream.of(expired));
        };
    }

    // The log.

    /** Applies a record without notifying the leader, which will submit it again. */
    private static CoordinatorWorld applied(CoordinatorWorld world, LogRecord.OfTransaction record) {
        GroupState log = world.state();
        log.apply(record, world.term());
        return world.with(log);
    }

    /** Applies a record in an entry of the given term, and notifies the leader. */
    private void apply(CoordinatorWorld world, LogRecord.OfTransaction record, long entryTerm) {
        GroupState log = world.state();
        ApplyResult result = log.apply(List.of(record), world.term(), entryTerm).get(0);
        fire(world.without(record, log), new CoordinatorEvent.Applied(record, result, log.open(id)));
    }

    /**
     * Returns every status that the leader can read, including those that a later leader's records produce. Those
     * records are applied to copies, so the world's own log does not change.
     */
    private Stream<CoordinatorEvent> statusReads(CoordinatorWorld world) {
        List<LogRecord> learned =
                protocol == Protocol.PAXOS_COMMIT ? learned(world).toList() : List.of();
        return seen.computeIfAbsent(new Later(world.log(), world.term(), learned), this::statuses).stream()
                .map(CoordinatorEvent.StatusRead::new);
    }

    private Set<TransactionStatus> statuses(Later later) {
        Set<String> logs = new LinkedHashSet<>();
        Set<TransactionStatus> statuses = new LinkedHashSet<>();
        Deque<GroupState> left = new ArrayDeque<>(List.of(Snapshots.read(later.log())));
        while (!left.isEmpty()) {
            GroupState log = left.remove();
            statuses.add(log.read(id));
            later(log, later.learned()).forEach(record -> {
                GroupState next = Snapshots.copy(log);
                next.apply(record, later.term() + 1);
                if (logs.add(Snapshots.of(next))) {
                    left.add(next);
                }
            });
        }
        return statuses;
    }

    /** Returns the records that a later leader can write in the given state. */
    private Stream<LogRecord> later(GroupState log, List<LogRecord> learned) {
        OpenTransaction open = log.open(id);
        if (open == null && protocol == Protocol.PAXOS_COMMIT && log.read(id) instanceof TransactionStatus.Absent) {
            return learned.stream();
        }
        if (open == null) {
            return forgets(log);
        }
        List<Member> members = open.members() == null ? List.of(a) : open.members();
        return switch (open.phase()) {
            case ENROLLED ->
                Stream.of(
                        new LogRecord.Adopted(id),
                        new LogRecord.Aborted(id),
                        new LogRecord.Decided(
                                id,
                                members.stream().map(m -> m.withVote(Vote.YES)).toList(),
                                NOW));
            case ONE_PHASE ->
                Stream.of(Outcome.values()).map(outcome -> new LogRecord.OnePhaseResult(id, outcome, NOW));
            case COMMITTED ->
                Stream.of(new LogRecord.Acknowledged(
                        id, members.stream().map(Member::participant).toList()));
            case ABORTED -> Stream.of();
        };
    }

    private Stream<LogRecord> forgets(GroupState log) {
        Horizon birth = Horizon.of(id);
        return log.marks().isEmpty() ? Stream.of(new LogRecord.Forgotten(birth, new BirthMark(0, birth))) : Stream.of();
    }

    /**
     * Returns the records that a later leader can derive from the acceptors: the chosen outcome, or FORGET if they do
     * not know the transaction.
     */
    private Stream<LogRecord> learned(CoordinatorWorld world) {
        AcceptorGroup acceptors = world.acceptors();
        Outcome decided = world.role().outcome();
        Outcome outcome = decided != null ? decided : acceptors.chosenByRival();
        boolean unheard = decided == null && (acceptors.isUnheard() || acceptors.forgotten());
        List<Member> members =
                world.role().members().isEmpty() ? List.of(a) : world.role().members();
        List<Member> voters = members.stream().map(m -> m.withVote(Vote.YES)).toList();
        Stream<LogRecord> learned = outcome == null
                ? Stream.of()
                : Stream.of(new LogRecord.Learned(id, outcome == Outcome.COMMITTED ? voters : List.of(), outcome, NOW));
        return unheard
                ? Stream.concat(
                        learned, Stream.of(new LogRecord.Forgotten(Horizon.of(id), new BirthMark(0, Horizon.of(id)))))
                : learned;
    }

    private static Member withoutShortcuts(Member member) {
        return new Member(
                member.participant(),
                member.endpoint(),
                member.fallbackEndpoint(),
                member.protocols(),
                false,
                member.token(),
                member.calls(),
                member.vote() == Vote.NO ? Vote.NO : null);
    }
}
