package io.assent.participant.internal.context;

import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The request that this service is serving in a transaction. An instance records two things, from which the SDK decides
 * which branches to enlist with the coordinators before it responds:
 *
 * <ul>
 *   <li>whether the transaction's filter has marked the request as a {@linkplain #markQuery query}, as
 *       {@linkplain #markOptional optional} or as {@linkplain #markRequired required}
 *   <li>which of this service's branches the request has {@linkplain #used used}
 * </ul>
 *
 * <p>An initiator serves no such request, so its instance has none of these marks.
 *
 * <p>This class is thread-safe.
 */
public final class IncomingCall {

    /** The context of a transaction, as this package knows it. */
    public interface Owner {
        IncomingCall incoming();
    }

    private final RollbackMark rollback;
    private final OutgoingCalls outgoing;
    private final Supplier<Optional<String>> firstParticipant;
    private volatile boolean query;
    private volatile @Nullable OptionalWork optionalWork;

    /** Null unless the request is {@linkplain #markRequired required}. */
    private volatile @Nullable Consumer<Member> changesListener;

    private volatile @Nullable String rejection;

    /** The IDs of the participants in whose branches the request has worked or read. */
    private final Set<String> usedParticipants = new HashSet<>();

    /** Those of the used branches that had changes at their last use, by participant ID. */
    private final Map<String, Member> usedWithChanges = new TreeMap<>();

    /**
     * Creates the record of a new context.
     *
     * @param firstParticipant supplies the ID of one of the transaction's participants. If the transaction aborts
     *     because an optional call cannot be undone, the reason names that participant
     */
    public IncomingCall(RollbackMark rollback, OutgoingCalls outgoing, Supplier<Optional<String>> firstParticipant) {
        this.rollback = rollback;
        this.outgoing = outgoing;
        this.firstParticipant = firstParticipant;
    }

    /**
     * Records that the request has a safe HTTP method, such as GET. Its caller may abandon the call and still commit.
     */
    public void markQuery() {
        query = true;
    }

    /** Returns whether the request is a {@linkplain #markQuery query}. */
    public boolean isQuery() {
        return query;
    }

    /** Records, before the request does any work, that its caller can commit without it. */
    public void markOptional() {
        OptionalWork work = new OptionalWork(rollback, firstParticipant);
        outgoing.onWrite(work::addWritingCall);
        optionalWork = work;
    }

    /** Returns the request's work, if the request is {@linkplain #markOptional optional}. */
    public Optional<OptionalWork> optionalWork() {
        return Optional.ofNullable(optionalWork);
    }

    /** Postpones the abort until the response if the request is optional and can do so, and returns whether it has. */
    public boolean deferAbort(AbortReason reason) {
        OptionalWork work = optionalWork;
        return work != null && work.deferAbort(reason);
    }

    /**
     * Records that the transaction cannot commit without the response to the current request.
     *
     * @param listener called for each {@linkplain #used use} of a branch that has changes, so that the branch can
     *     enlist while the request is still working
     */
    public void markRequired(Consumer<Member> listener) {
        changesListener = listener;
    }

    /** Returns whether the request is {@linkplain #markRequired required}. */
    public boolean isRequired() {
        return changesListener != null;
    }

    /** Records that the SDK has rejected work of the request with an exception, such as a write outside a branch. */
    public void recordRejection(String message) {
        rejection = message;
    }

    /** Returns the message of the latest rejection, even if the application has caught it. */
    public Optional<String> rejection() {
        return Optional.ofNullable(rejection);
    }

    /** Records that the request works or reads in one of this service's own branches. */
    public void used(Member branch, boolean hasChanges) {
        synchronized (this) {
            usedParticipants.add(branch.participant());
            if (hasChanges) {
                usedWithChanges.put(branch.participant(), branch);
            } else {
                // Work that was recorded as a possible write has turned out to be a read.
                usedWithChanges.remove(branch.participant());
            }
        }
        Consumer<Member> listener = changesListener;
        if (hasChanges && listener != null) {
            listener.accept(branch);
        }
    }

    /** Returns whether the request has used one of this service's own branches that has changes. */
    public synchronized boolean hasUsedChanges() {
        return !usedWithChanges.isEmpty();
    }

    /**
     * Returns the branches whose changes the response may depend on. They must be enlisted, because the initiator could
     * otherwise commit without them if the response, or its list of branches, is lost (rule L9). They are:
     *
     * <ul>
     *   <li>This service's branches that had changes when the request last {@linkplain #used used} them.
     *   <li>The branches in {@code own} that have no recorded use, because nothing shows that they are unchanged.
     *   <li>All branches of other services, unless every outgoing call of this request is confirmed as unchanged.
     * </ul>
     *
     * @param own this service's branches that the response lists
     * @param reported the branches that other services have reported to this request
     * @param reports the total number of times that responses have named the branches in {@code reported}. It reveals
     *     calls that {@link OutgoingCalls} has not seen
     */
    public synchronized List<Member> branchesWithChanges(List<Member> own, List<Member> reported, int reports) {
        Map<String, Member> branches = new TreeMap<>(usedWithChanges);
        for (Member branch : own) {
            boolean mayHaveUnrecordedChanges = !usedParticipants.contains(branch.participant());
            if (mayHaveUnrecordedChanges) {
                branches.putIfAbsent(branch.participant(), branch);
            }
        }
        if (!outgoing.areAllConfirmedUnchanged(reports)) {
            reported.forEach(branch -> branches.putIfAbsent(branch.participant(), branch));
        }
        return List.copyOf(branches.values());
    }
}
