package io.assent.participant;

import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ActionReport;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.KeysView;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.api.VictimsView;
import io.assent.protocol.api.WaitReport;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client for the coordinators that this service is configured to use.
 *
 * <p>Each call tries the coordinators in turn, starting with the known leader, and retries with backoff until one
 * responds or the deadline expires. A transient error (no quorum, overloaded, not ready) does not count as a response.
 * Calls block and may be made from any thread.
 *
 * <p>Every request throws {@link CoordinatorRefusedException} if a coordinator rejects it permanently.
 */
public interface CoordinatorClient {

    /** Returns the base URLs of the configured coordinators, without a trailing slash. Never empty. */
    List<URI> coordinators();

    /**
     * Returns the base URLs of all coordinators that may be contacted, without a trailing slash. These are the
     * configured coordinators and the nodes that they have reported.
     */
    List<URI> nodes();

    /**
     * Begins a transaction without an idempotency key. A retry may begin a second transaction, which remains unused and
     * times out.
     *
     * @throws CoordinatorUnavailableException if no coordinator responded in time
     */
    TransactionId begin(BeginRequest request, Deadline until);

    /**
     * The result of a begin with an idempotency key.
     *
     * @param transaction the transaction that has the key
     * @param created whether this request began it
     */
    record KeyedBegin(TransactionView transaction, boolean created) {}

    /**
     * Begins a transaction, unless one has been begun with this key before.
     *
     * @param key 1 to 128 visible ASCII characters
     * @throws CoordinatorUnavailableException if no coordinator responded in time
     */
    KeyedBegin begin(BeginRequest request, String key, Deadline until);

    /**
     * Enlists a branch, so that the coordinators know of it even if the initiator never sees a response that names it.
     *
     * @throws CoordinatorUnavailableException if no coordinator responded in time
     */
    BranchView enlist(TransactionId transaction, Member branch, Deadline until);

    /**
     * Requests commit. The coordinator waits only a limited time for the branches to acknowledge, so some of them may
     * still be committing when this method returns.
     *
     * @param branches all branches that the initiator has seen. For each, {@code calls} is the number of responses that
     *     named the branch, and {@code vote} is any vote that it has cast before being asked to prepare.
     * @return the transaction, whose outcome is COMMITTED
     * @throws TransactionAbortedException if the transaction aborted
     * @throws OutcomeUnknownException if no coordinator reported the outcome in time, or it has been forgotten
     */
    TransactionView commit(TransactionId transaction, List<Member> branches, Deadline until);

    /**
     * Requests abort.
     *
     * @param message a human-readable reason, or null
     * @return ABORTED, or COMMITTED if commit had already been decided
     * @throws OutcomeUnknownException if no coordinator reported the outcome in time, or it has been forgotten
     */
    Outcome abort(TransactionId transaction, @Nullable String message, Deadline until);

    /**
     * Requests abort and lists the known branches, so that they are notified immediately and release their locks.
     *
     * @param message a human-readable reason, or null
     * @param branches the branches reported in responses; they need not be enlisted
     * @return ABORTED, or COMMITTED if commit had already been decided
     * @throws OutcomeUnknownException if no coordinator reported the outcome in time, or it has been forgotten
     */
    Outcome abort(TransactionId transaction, @Nullable String message, List<Member> branches, Deadline until);

    /** Requests abort, with a deadlock as the reason. */
    Outcome abortAsVictim(TransactionId transaction, @Nullable String message, List<Member> branches, Deadline until);

    /**
     * Reports which branches wait for which, and returns the victims of deadlocks among them.
     *
     * @throws CoordinatorUnavailableException if no coordinator responded in time
     */
    VictimsView reportWaits(WaitReport report, Deadline until);

    /**
     * Reports the actions that a participant has been unable to confirm or cancel, so that the console shows them.
     *
     * @throws CoordinatorUnavailableException if no coordinator responded in time
     */
    void reportActions(ActionReport report, Deadline until);

    /**
     * Returns the state of a transaction. The read is linearizable.
     *
     * @throws CoordinatorUnavailableException if no coordinator responded in time
     */
    TransactionView get(TransactionId transaction, Deadline until);

    /**
     * Looks up the outcomes of branches for a recovering participant.
     *
     * @param branches at most 1,000 branches
     * @throws CoordinatorUnavailableException if no coordinator responded in time
     */
    LookupAnswer lookup(List<LookupRequest.Item> branches, Deadline until);

    /**
     * Returns the nodes and groups of the cluster, as seen by one coordinator.
     *
     * @throws CoordinatorUnavailableException if no coordinator responded in time
     */
    ClusterView cluster(Deadline until);

    /**
     * Returns the public keys that verify the signatures on the coordinators' requests to participants.
     *
     * @throws CoordinatorUnavailableException if no coordinator responded in time
     */
    KeysView keys(Deadline until);
}
