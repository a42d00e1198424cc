package io.assent.participant.internal.http;

import io.assent.participant.AnswerPath;
import io.assent.participant.BranchMember;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.ReceivedCall;
import io.assent.participant.TransactionContext;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a transaction from committing without the branches of an answer that may reach its initiator without their
 * names, or not at all: enlists them before the answer leaves, or has the transaction aborted when one of them has rolled
 * back. Not safe for use by several threads.
 */
final class Enlistment {

    /** An election and the start of a coordinator's answer fit in; a caller's patience is not used up. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(Enlistment.class);

    private final CoordinatorClient coordinators;
    private final TransactionContext context;
    private final TransactionId transaction;
    private final ReceivedCall call;
    private final Set<String> enlisted = new HashSet<>();
    private boolean aborted;

    /** For the answer to the request that this context came with. */
    Enlistment(CoordinatorClient coordinators, TransactionContext context) {
        this.coordinators = coordinators;
        this.context = context;
        this.transaction = context.id();
        this.call = context.receivedCall()
                .orElseThrow(() -> new IllegalArgumentException("Only a received call is answered"));
    }

    /**
     * Does what is needed before an answer of this status may name these members.
     *
     * @return why the answer must not look like a success: nobody can promise that the transaction commits with what was
     *     done for it
     */
    Optional<ProblemAnswer> secure(int status, List<BranchMember> members) {
        boolean success = status >= 200 && status < 300;
        boolean arrives = success && call.path() == AnswerPath.PROVEN;
        if (arrives && !(context.isRollbackOnly() && members.isEmpty())) {
            return Optional.empty();
        }
        boolean refused = members.stream().anyMatch(member -> member.member().vote() == Vote.NO);
        if (refused || context.isRollbackOnly()) {
            return abort();
        }
        return members.stream()
                .filter(member -> !isCounted(member) && !enlisted.contains(member.participant()))
                .flatMap(member -> enlist(member).stream())
                .findFirst();
    }

    /** The initiator counts the answers of a branch that it knows, and the branch its calls: they must agree (L8). */
    private boolean isCounted(BranchMember member) {
        return call.live(member.participant())
                .filter(known -> known.token().equals(member.member().token()))
                .isPresent();
    }

    /**
     * Enlists a branch. As far as is known here, the initiator has seen no answer of it: the calls that count are those of
     * its commit request, and a commit that names none is refused by the branch (L8).
     */
    private Optional<ProblemAnswer> enlist(BranchMember branch) {
        Member member = branch.member();
        try {
            coordinators.enlist(transaction, member.withWork(member.token(), 0).withVote(null), patience());
            enlisted.add(branch.participant());
            return Optional.empty();
        } catch (RuntimeException e) {
            LOG.warn(
                    "A branch could not be enlisted and is rolled back: transaction={} branch={}: {}",
                    transaction,
                    member.participant(),
                    e.getMessage());
            return Optional.of(refusal(member.participant(), e));
        }
    }

    private ProblemAnswer refusal(String participant, RuntimeException failure) {
        ProblemType type = failure instanceof CoordinatorRefusedException refused
                ? refused.type().orElse(ProblemType.NOT_READY)
                : ProblemType.NOT_READY;
        String why = "The branch of " + participant + " could not be enlisted: " + failure.getMessage();
        return switch (type) {
            case NOT_ACTIVE, TRANSACTION_ABORTED, NOT_FOUND, EXPIRED -> over(failure.getMessage());
            case UNSUPPORTED_PROTOCOL -> rolledBack(type, why);
            default -> rolledBack(ProblemType.NOT_READY, why);
        };
    }

    private ProblemAnswer over(@Nullable String why) {
        return rolledBack(ProblemType.TRANSACTION_OVER, "The transaction ended before this call was answered: " + why);
    }

    private ProblemAnswer rolledBack(ProblemType type, String why) {
        String remedy = ". The work of the call was rolled back: abort the transaction and begin a new one";
        return new ProblemAnswer(type, why + remedy, transaction);
    }

    /** Asks for abort, once; without it an initiator that never sees the vote NO could commit the other branches. */
    Optional<ProblemAnswer> abort() {
        if (aborted) {
            return Optional.empty();
        }
        aborted = true;
        try {
            Outcome outcome = coordinators.abort(
                    transaction,
                    context.rollbackOnlyReason().map(Enlistment::words).orElse("A branch was rolled back"),
                    context.answerMembers().stream().map(BranchMember::member).toList(),
                    patience());
            return outcome == Outcome.ABORTED ? Optional.empty() : Optional.of(over("it committed"));
        } catch (RuntimeException e) {
            LOG.warn(
                    "A transaction that must not commit could not be aborted: transaction={}: {}",
                    transaction,
                    e.getMessage());
            String why = "The transaction can only abort, and no coordinator could be told: " + e.getMessage();
            return Optional.of(rolledBack(ProblemType.NOT_READY, why));
        }
    }

    private static String words(AbortReason reason) {
        String message = reason.message() == null ? reason.code().name() : reason.message();
        return reason.branch() == null ? message : reason.branch() + ": " + message;
    }

    private Deadline patience() {
        Duration left = context.timeLeft();
        return Deadline.in(left.compareTo(PATIENCE) < 0 ? left : PATIENCE);
    }
}
