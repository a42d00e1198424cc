package io.assent.coordinator.leader;

import static io.assent.protocol.api.BeginRequest.FINGERPRINT_LABEL;

import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.state.HeuristicOutcome;
import io.assent.protocol.state.MemberVote;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.OutcomeReader;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An immutable view of a transaction, used for responses, searches and the history. Times are in epoch milliseconds, or
 * 0 if unknown.
 *
 * @param outcome the outcome, or null if it is not known yet
 * @param reason the abort reason, or null
 * @param description {@link Description#NONE} if it is unknown
 * @param term the term that owns the transaction
 * @param resolutions the known resolutions, at most one for each branch
 */
public record Transaction(
        TransactionId id,
        State state,
        @Nullable Outcome outcome,
        @Nullable AbortReason reason,
        List<HeuristicOutcome> heuristics,
        List<Branch> branches,
        Description description,
        long term,
        long createdAt,
        long deadline,
        long decidedAt,
        long completedAt,
        List<Resolution> resolutions) {

    static final String FORGOTTEN_ERROR =
            "The participant replied EXPIRED: it has forgotten an unfinished transaction.";

    /** Corrects the states of the branches. The protocols count any heuristic outcome as an acknowledgement. */
    public Transaction {
        if (!heuristics.isEmpty() || !resolutions.isEmpty()) {
            branches = branches.stream()
                    .map(branch -> branch.withState(actualState(branch, heuristics, resolutions)))
                    .toList();
        }
    }

    /** Creates a view without resolutions. */
    // Justification for ParameterNumber: these are the components of the record.
    public Transaction(
            TransactionId id,
            State state,
            @Nullable Outcome outcome,
            @Nullable AbortReason reason,
            List<HeuristicOutcome> heuristics,
            List<Branch> branches,
            Description description,
            long term,
            long createdAt,
            long deadline,
            long decidedAt,
            long completedAt) {
        this(
                id,
                state,
                outcome,
                reason,
                heuristics,
                branches,
                description,
                term,
                createdAt,
                deadline,
                decidedAt,
                completedAt,
                List.of());
    }

    private static BranchState actualState(
            Branch branch, List<HeuristicOutcome> heuristics, List<Resolution> resolutions) {
        Optional<BranchState> reported = heuristics.stream()
                .filter(each -> !each.resolved() && each.participant().equals(branch.participant()))
                .findFirst()
                .map(each -> switch (each.kind()) {
                    case COMMIT -> BranchState.COMMITTED;
                    case ROLLBACK -> BranchState.ABORTED;
                    case MIXED, HAZARD -> BranchState.UNKNOWN;
                });
        return reported.or(() -> resolutionOf(branch.participant(), resolutions)
                        .map(each -> each.outcome() == Outcome.COMMITTED ? BranchState.COMMITTED : BranchState.ABORTED))
                .orElse(branch.state());
    }

    /** Returns the resolution of a branch, if it is known to have one. */
    public Optional<Resolution> resolutionOf(String participant) {
        return resolutionOf(participant, resolutions);
    }

    static Optional<Resolution> resolutionOf(String participant, List<Resolution> resolutions) {
        return resolutions.stream()
                .filter(each -> each.participant().equals(participant))
                .findFirst();
    }

    /** Returns whether the transaction has aborted, and this node does not know why. */
    public boolean hasUnknownCause() {
        return outcome == Outcome.ABORTED && (reason == null || reason.code() == AbortReason.Code.PRESUMED);
    }

    /** The state of a transaction. The constant names are part of the API. */
    public enum State {
        ACTIVE,
        PREPARING,
        PRE_COMMITTING,
        COMMITTING,
        ABORTING,
        COMMITTED,
        ABORTED
    }

    /** The state of a branch as seen by the coordinator. The constant names are part of the API. */
    public enum BranchState {
        WORKING,
        PREPARED,
        PRE_COMMITTED,
        COMMITTED,
        ABORTED,
        UNKNOWN
    }

    /**
     * An operator's record of how a branch has ended.
     *
     * @param requestedBy the first operator under the two-person rule, or null
     */
    public record Resolution(
            String participant,
            Outcome outcome,
            String operator,
            @Nullable String requestedBy,
            String reason,
            long at) {

        /** Returns the names of the operators. */
        public String authors() {
            return requestedBy == null ? operator : requestedBy + " and " + operator;
        }

        /** Returns the response to a later resolution of the same branch, which changes nothing. */
        public LeaderResponse respondTo(Group.Resolution request, Transaction transaction) {
            return isRepeatedBy(request)
                    ? new LeaderResponse.Shown(transaction, false)
                    : new LeaderResponse.AlreadyResolved(this, transaction);
        }

        /** Returns whether a request repeats this resolution, as the retry of one of its operators does. */
        boolean isRepeatedBy(Group.Resolution request) {
            return outcome == request.outcome()
                    && (operator.equals(request.operator())
                            || request.operator().equals(requestedBy));
        }
    }

    /**
     * The metadata that the initiator supplied at begin. It is replicated only in a {@link TransactionNote}.
     *
     * @param labels the labels, or null if unknown
     */
    public record Description(
            @Nullable String name,
            @Nullable String initiator,
            @Nullable Map<String, String> labels) {

        /** The description used when no metadata is known. */
        public static final Description NONE = new Description(null, null, null);

        /** Returns whether the application has given labels. The SDK's own fingerprint identifies nothing to operators. */
        boolean hasLabels() {
            return labels != null && labels.size() > (labels.containsKey(FINGERPRINT_LABEL) ? 1 : 0);
        }
    }

    /**
     * A view of one branch.
     *
     * @param endpoint the participant's URL, or null if it is no longer known
     * @param vote the vote, or null if there is none yet
     * @param attempts the number of delivery attempts, or 0 if unknown
     * @param lastError a description of the last failure for operators, or null
     */
    public record Branch(
            String participant,
            @Nullable String endpoint,
            @Nullable String fallbackEndpoint,
            BranchState state,
            @Nullable Vote vote,
            int attempts,
            @Nullable String lastError) {

        /** Returns whether the participant has replied that it no longer knows the transaction. */
        public boolean isForgotten() {
            return FORGOTTEN_ERROR.equals(lastError);
        }

        /** Returns whether the branch has voted to commit and not yet acknowledged the outcome. */
        public boolean isInDoubt() {
            return state == BranchState.PREPARED || state == BranchState.PRE_COMMITTED;
        }

        /** Returns whether this branch of an aborted transaction has yet to confirm its rollback. */
        public boolean awaitsRollback() {
            return endpoint != null && (state == BranchState.WORKING || isInDoubt());
        }

        public Branch withState(BranchState next) {
            return new Branch(participant, endpoint, fallbackEndpoint, next, vote, attempts, lastError);
        }
    }

    /**
     * The number of delivery attempts and the last error for one branch.
     *
     * @param rolledBack whether the rollback was confirmed after the transaction had left the leader's table
     */
    record DeliveryStatus(int attempts, @Nullable String lastError, boolean rolledBack) {
        static final DeliveryStatus NONE = new DeliveryStatus(0, null, false);
    }

    public Transaction withReason(AbortReason other) {
        return new Transaction(
                id,
                state,
                outcome,
                other,
                heuristics,
                branches,
                description,
                term,
                createdAt,
                deadline,
                decidedAt,
                completedAt,
                resolutions);
    }

    public Transaction withBranches(List<Branch> others) {
        return new Transaction(
                id,
                state,
                outcome,
                reason,
                heuristics,
                others,
                description,
                term,
                createdAt,
                deadline,
                decidedAt,
                completedAt,
                resolutions);
    }

    /** Returns this view without its branches and without any text that an application has supplied. */
    public Transaction withoutDetails() {
        return new Transaction(
                id,
                state,
                outcome,
                reason == null ? null : new AbortReason(reason.code(), null, null),
                List.of(),
                List.of(),
                Description.NONE,
                term,
                createdAt,
                deadline,
                decidedAt,
                completedAt);
    }

    /** Creates a view from the leader's in-memory state. */
    static Transaction of(
            CoordinatorRole role,
            Description description,
            Map<String, DeliveryStatus> deliveryStatuses,
            long decidedAt,
            long completedAt,
            List<Resolution> resolutions) {
        State state = stateOf(role.phase(), role.outcome());
        List<Branch> branches = role.members().stream()
                .map(m -> branch(m, stateOf(m, role), deliveryStatuses.get(m.participant())))
                .toList();
        return new Transaction(
                role.id(),
                state,
                role.outcome(),
                role.outcome() == Outcome.ABORTED ? role.reason() : null,
                role.progress().heuristics(),
                branches,
                description,
                role.origin().term(),
                role.origin().createdAt(),
                role.origin().deadline(),
                decidedAt,
                completedAt,
                resolutions);
    }

    private static State stateOf(Phase phase, @Nullable Outcome outcome) {
        return switch (phase) {
            case ADOPTING, PREPARING, DECIDING, DELEGATING, DELEGATED -> State.PREPARING;
            case ACTIVE -> State.ACTIVE;
            case RECORDING -> outcome == Outcome.COMMITTED ? State.COMMITTED : State.ABORTED;
            case PRE_COMMITTING -> State.PRE_COMMITTING;
            case COMMITTING -> State.COMMITTING;
            case COMMITTED -> State.COMMITTED;
            case ABORT_DISPATCHED, ABORTING -> State.ABORTING;
            case ABORTED, DROPPED -> State.ABORTED;
            case EXPIRED, DEPOSED -> State.PREPARING; // Another leader may have committed the transaction.
        };
    }

    private static Branch branch(Member member, BranchState state, @Nullable DeliveryStatus deliveryStatus) {
        DeliveryStatus status = deliveryStatus == null ? DeliveryStatus.NONE : deliveryStatus;
        return new Branch(
                member.participant(),
                member.endpoint().isEmpty() ? null : member.endpoint(),
                member.fallbackEndpoint(),
                status.rolledBack() ? BranchState.ABORTED : state,
                member.vote(),
                status.attempts(),
                status.lastError());
    }

    private static BranchState stateOf(Member member, CoordinatorRole role) {
        boolean acknowledged = role.progress().acknowledged().contains(member.participant());
        return !acknowledged && role.hasPreCommitted(member.participant())
                ? BranchState.PRE_COMMITTED
                : branchState(member.vote(), role.outcome(), acknowledged);
    }

    private static BranchState branchState(@Nullable Vote vote, @Nullable Outcome outcome, boolean acknowledged) {
        if (vote == Vote.NO) {
            return BranchState.ABORTED;
        }
        if (vote == Vote.READ_ONLY) {
            return outcome == Outcome.ABORTED ? BranchState.ABORTED : BranchState.COMMITTED;
        }
        if (acknowledged) {
            return outcome == Outcome.COMMITTED ? BranchState.COMMITTED : BranchState.ABORTED;
        }
        return vote == Vote.YES ? BranchState.PREPARED : BranchState.WORKING;
    }

    /** Creates a view from the replicated state. */
    public static Transaction of(OpenTransaction open) {
        Outcome outcome = switch (open.phase()) {
            case COMMITTED -> Outcome.COMMITTED;
            case ABORTED -> Outcome.ABORTED;
            case ENROLLED, ONE_PHASE -> null;
        };
        State state = switch (open.phase()) {
            case ENROLLED -> open.members() == null ? State.ACTIVE : State.PREPARING;
            case ONE_PHASE -> State.PREPARING;
            case COMMITTED -> open.unacknowledgedMembers().isEmpty() ? State.COMMITTED : State.COMMITTING;
            case ABORTED -> State.ABORTED;
        };
        List<Member> members = open.members() == null ? open.enlisted() : open.members();
        return new Transaction(
                open.id(),
                state,
                outcome,
                null,
                open.heuristics(),
                members.stream()
                        .map(m -> branch(
                                m,
                                branchState(
                                        m.vote(), outcome, open.acknowledged().contains(m.participant())),
                                null))
                        .toList(),
                Description.NONE,
                open.owner(),
                open.createdAt(),
                open.deadline(),
                open.decidedAt(),
                0);
    }

    /** Creates a view of a finished transaction from its retained outcome alone. */
    public static Transaction finished(TransactionId id, OutcomeReader.Result outcome) {
        boolean committed = outcome.status() == OutcomeReader.Status.COMMITTED;
        return new Transaction(
                id,
                committed ? State.COMMITTED : State.ABORTED,
                committed ? Outcome.COMMITTED : Outcome.ABORTED,
                outcome.reason(),
                List.of(),
                outcome.members().stream().map(Transaction::finishedBranch).toList(),
                Description.NONE,
                id.birthTerm(),
                0,
                0,
                0,
                0);
    }

    private static Branch finishedBranch(MemberVote member) {
        return new Branch(member.participant(), null, null, BranchState.COMMITTED, member.vote(), 0, null);
    }
}
