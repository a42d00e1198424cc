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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records what the caller of a request has declared about it, and which of the service's branches the request has used.
 * An initiator's context has an instance too, which is neither optional nor required. This class is thread-safe.
 */
public final class IncomingCall {

    private final RollbackMark rollback;
    private final OutgoingCalls outgoing;
    private final Supplier<Optional<String>> firstParticipant;
    private volatile boolean query;
    private volatile @Nullable OptionalWork optionalWork;
    private volatile @Nullable Consumer<Member> changesListener;
    private volatile @Nullable String rejection;

    /** The participants in whose branches the request has worked or read. */
    private final Set<String> used = new HashSet<>();

    /** The used branches that had changes at the time, by participant. */
    private final Map<String, Member> changed = new TreeMap<>();

    /** Creates the record. The reason names the first participant if an optional call cannot be undone. */
    public IncomingCall(RollbackMark rollback, OutgoingCalls outgoing, Supplier<Optional<String>> firstParticipant) {
        this.rollback = rollback;
        this.outgoing = outgoing;
        this.firstParticipant = firstParticipant;
    }

    /** Records that the request has a safe method, such as GET. Its caller may give it up and still commit. */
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

    /** Returns whether the request is optional and has postponed this abort until its response. */
    public boolean deferAbort(AbortReason reason) {
        OptionalWork work = optionalWork;
        return work != null && work.deferAbort(reason);
    }

    /**
     * Records that the transaction cannot commit without the response to the current request.
     *
     * @param listener called for each {@linkplain #used use} of a branch that has changes
     */
    public void markRequired(Consumer<Member> listener) {
        changesListener = listener;
    }

    /** Returns whether the request is {@linkplain #markRequired required}. */
    public boolean isRequired() {
        return changesListener != null;
    }

    /** Records that the SDK has rejected work of the request. */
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
            used.add(branch.participant());
            if (hasChanges) {
                changed.put(branch.participant(), branch);
            } else {
                changed.remove(branch.participant()); // A unit that might have written has only read.
            }
        }
        Consumer<Member> listener = changesListener;
        if (hasChanges && listener != null) {
            listener.accept(branch);
        }
    }

    /** Returns whether the request has used one of this service's own branches that has changes. */
    public synchronized boolean hasUsedChanges() {
        return !changed.isEmpty();
    }

    /**
     * Returns the branches whose changes the response may depend on (rule L9). An own branch that was used without
     * changes is left out, and so are the reported ones if every call has confirmed that it used no changes.
     *
     * @param own this service's branches that the response lists
     * @param reported the branches that other services have reported to this request
     * @param reports how often those branches have been reported in all
     */
    public synchronized List<Member> branchesWithChanges(List<Member> own, List<Member> reported, int reports) {
        Stream<Member> others = outgoing.areUnchanged(reports) ? Stream.empty() : reported.stream();
        Map<String, Member> all = new TreeMap<>(changed);
        Stream.concat(own.stream().filter(branch -> !used.contains(branch.participant())), others)
                .forEach(branch -> all.putIfAbsent(branch.participant(), branch));
        return List.copyOf(all.values());
    }
}
