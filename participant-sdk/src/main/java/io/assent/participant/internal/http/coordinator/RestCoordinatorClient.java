package io.assent.participant.internal.http.coordinator;

import static io.assent.participant.internal.http.coordinator.CoordinatorDirectory.ANY_GROUP;

import io.assent.participant.CommitPause;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.ClientSecurity;
import io.assent.participant.internal.http.coordinator.CoordinatorHttp.Response;
import io.assent.participant.internal.http.coordinator.CoordinatorRetry.Limits;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ActionReceiptView;
import io.assent.protocol.api.ActionReport;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.KeysView;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.api.ResumptionReport;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.api.VictimsView;
import io.assent.protocol.api.WaitReport;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;

/**
 * A {@link CoordinatorClient} that uses the coordinators' REST API. Most operations give {@link RequestRouter} a
 * function that sends their request to one node, and the router chooses the nodes and retries. Commits and aborts are
 * in {@link OutcomeRequests}. The package comment gives an overview. This class is thread-safe.
 */
public final class RestCoordinatorClient implements CoordinatorClient {

    /**
     * The timeout per coordinator for a report, a probe and an enlistment. It is short because the caller of this service
     * waits while a branch is enlisted.
     */
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

    /** The timeout per coordinator for {@link #refreshNodes}. A coordinator waits up to 1 s for the other nodes. */
    private static final Duration REFRESH_TIMEOUT = Duration.ofSeconds(5);

    /** The timeout per coordinator for a commit pause, which waits for its turn in each group. */
    private static final Duration PAUSE_TIMEOUT = Duration.ofSeconds(30);

    private final CoordinatorDirectory coordinators;
    private final CoordinatorHttp http;
    private final CoordinatorHttp shortTimeoutHttp;
    private final BatchSender batches;
    private final NodeDiscovery discovery;
    private final RequestRouter router;
    private final OutcomeRequests outcomes;
    private final IdLeases leases;
    private volatile LocalParticipants localParticipants = new LocalParticipants();
    private volatile boolean leasesIds = true;

    /**
     * Creates a client with a fixed secret.
     *
     * @param coordinators the base URLs of the coordinators, at least one
     * @param secret the cluster's secret, or null if it has none
     * @param connectTimeout the timeout for establishing a connection
     * @param requestTimeout the timeout for receiving the response headers. It must exceed the 5 s for which a
     *     coordinator may hold a commit request
     */
    public RestCoordinatorClient(
            List<URI> coordinators, @Nullable String secret, Duration connectTimeout, Duration requestTimeout) {
        this(ClientSecurity.of(secret), coordinators, connectTimeout, requestTimeout);
    }

    /** Creates a client whose secret and certificates may change while it runs. */
    public RestCoordinatorClient(
            ClientSecurity security, List<URI> coordinators, Duration connectTimeout, Duration requestTimeout) {
        this(
                new CoordinatorHttp(security, connectTimeout, requestTimeout),
                coordinators,
                SHORT_TIMEOUT,
                REFRESH_TIMEOUT,
                NodeWatches.INTERVAL);
    }

    /**
     * Creates a client with the given timeouts for enlistments, reports and probes and for refreshing the list of nodes, and
     * with the interval at which it probes a silent node.
     */
    RestCoordinatorClient(
            CoordinatorHttp unwatched,
            List<URI> coordinators,
            Duration shortTimeout,
            Duration refreshTimeout,
            Duration probeInterval) {
        if (coordinators.isEmpty()) {
            throw new IllegalArgumentException("At least one coordinator URL is required");
        }
        this.coordinators = new CoordinatorDirectory(coordinators);
        this.http = unwatched.observedBy(
                new NodeWatches(this.coordinators, unwatched.withTimeout(shortTimeout), probeInterval));
        this.shortTimeoutHttp = http.withTimeout(shortTimeout);
        this.batches = new BatchSender(http, System::nanoTime);
        this.discovery = new NodeDiscovery(this.coordinators, http.withTimeout(refreshTimeout));
        this.router = new RequestRouter(this.coordinators, http, this::suspendLeases);
        this.outcomes = new OutcomeRequests(router, batches, this.coordinators.configured());
        this.leases = new IdLeases(new LeaseRequests(router, http), System::nanoTime);
    }

    /**
     * Stops using leased IDs for a while when the router cannot connect to a node, because their leader may have
     * crashed. This is a separate method because the router is created before {@link #leases} is assigned.
     */
    private void suspendLeases() {
        leases.suspend();
    }

    @Override
    public List<URI> coordinators() {
        return coordinators.configured();
    }

    @Override
    public List<URI> nodes() {
        return coordinators.known();
    }

    /** Returns a client for sagas that shares the connections and the known nodes, and retries for the given time. */
    public TextRequests textRequests(Duration timeout) {
        return new TextRequests(router, http, timeout);
    }

    /**
     * Returns a client for commit pauses that shares the known nodes. It does not abandon a silent node, which could
     * still begin a pause that nobody ends.
     */
    public CommitPause commitPause() {
        return new RestCommitPause(coordinators, http.unobserved().withTimeout(PAUSE_TIMEOUT));
    }

    /**
     * Sets whether transaction IDs are leased under load, which means that transactions are begun in advance. They are
     * by default. See {@link IdLeases}.
     */
    public void setLeasesIds(boolean enabled) {
        leasesIds = enabled;
    }

    /** Sets this service's participants, whose branches can commit inline, on the response to a commit request. */
    public void setLocalParticipants(LocalParticipants participants) {
        localParticipants = participants;
    }

    /**
     * Sends the pending acknowledgements of inline commits. Also releases the unused leased IDs, which would otherwise
     * time out and count as aborts. Spring calls this method.
     */
    public void close() {
        batches.sendAcknowledgements();
        leases.close();
    }

    @Override
    public TransactionId begin(BeginRequest request, Deadline until) {
        Optional<TransactionId> leased = leasesIds ? leases.take(request) : Optional.empty();
        if (leased.isPresent()) {
            return leased.get();
        }
        TransactionView begun = router.callOrThrowUnavailable(
                "begin a transaction",
                ANY_GROUP,
                Limits.whileReachable(until),
                node -> batches.send(node, BatchItems.begin(request)));
        return TransactionId.parse(begun.id());
    }

    @Override
    public KeyedBegin begin(BeginRequest request, String key, Deadline until) {
        AtomicBoolean responseLost = new AtomicBoolean();
        KeyedBegin begun = router.callOrThrowUnavailable(
                "begin a transaction", CoordinatorDirectory.KEYED, Limits.whileReachable(until), node -> {
                    try {
                        return batches.begin(node, request, key);
                    } catch (NoResponseException e) {
                        boolean mayHaveBeenExecuted = !e.isUnreachable() && !e.isOverloaded();
                        if (mayHaveBeenExecuted) {
                            responseLost.set(true);
                        }
                        throw e;
                    }
                });
        boolean alreadyOpen = !begun.created() && begun.transaction().outcome() == null;
        return responseLost.get() && alreadyOpen ? abortOrphan(begun, until) : begun;
    }

    /**
     * Aborts the open transaction that a retry has found under its idempotency key. The attempt whose response was lost
     * has probably begun it, and nobody would end it. If another caller with the same key has begun it, the abort is
     * safe too.
     */
    private KeyedBegin abortOrphan(KeyedBegin begun, Deadline until) {
        TransactionId orphan = TransactionId.parse(begun.transaction().id());
        abort(orphan, "The response to its begin request was lost", until);
        return new KeyedBegin(get(orphan, until), false);
    }

    @Override
    public BranchView enlist(TransactionId transaction, Member branch, Deadline until) {
        BatchRequest.Item item = BatchRequest.Item.enlist(transaction.toString(), MemberConverter.enlistment(branch));
        return router.callOrThrowUnavailable(
                "enlist a branch",
                transaction.group(),
                Limits.whileReachable(until),
                node -> batches.enlist(node, item, shortTimeoutHttp.requestTimeout()));
    }

    @Override
    public TransactionView commit(TransactionId transaction, List<Member> branches, Deadline until) {
        return outcomes.commit(
                transaction,
                branches,
                localParticipants.find(transaction, branches).orElse(null),
                until);
    }

    @Override
    public Outcome abort(TransactionId transaction, @Nullable String message, Deadline until) {
        return outcomes.abort(transaction, message, until);
    }

    @Override
    public Outcome abort(TransactionId transaction, @Nullable String message, List<Member> branches, Deadline until) {
        return outcomes.abort(transaction, message, branches, until);
    }

    @Override
    public Outcome abortAsVictim(
            TransactionId transaction, @Nullable String message, List<Member> branches, Deadline until) {
        return outcomes.abortAsVictim(transaction, message, branches, until);
    }

    @Override
    public VictimsView reportWaits(WaitReport report, Deadline until) {
        return sendReport(ApiPaths.WAITS, report, VictimsView.class, until);
    }

    @Override
    public void reportActions(ActionReport report, Deadline until) {
        sendReport(ApiPaths.ACTIONS, report, ActionReceiptView.class, until);
    }

    /** Reports the sagas that wait to be resumed, so that the console shows them. */
    public void reportResumptions(ResumptionReport report, Deadline until) {
        sendReport(ApiPaths.RESUMPTIONS, report, ActionReceiptView.class, until);
    }

    /** Tries each node once, because the next report replaces this one. A failure does not affect {@link #contact}. */
    private <T> T sendReport(String path, Object report, Class<T> responseType, Deadline until) {
        NoResponseException last = null;
        for (URI node : coordinators.inOrder(CoordinatorDirectory.FIRST_GROUP)) {
            try {
                return shortTimeoutHttp
                        .send(HttpMethod.POST, node, path, report, responseType)
                        .body();
            } catch (NoResponseException e) {
                last = e;
            }
            if (until.isOver()) {
                break;
            }
        }
        throw new CoordinatorUnavailableException("No coordinator accepted the report. Last error: " + last, last);
    }

    @Override
    public TransactionView get(TransactionId transaction, Deadline until) {
        return router.callOrThrowUnavailable(
                "read the transaction " + transaction,
                transaction.group(),
                Limits.until(until),
                node -> http.get(node, Urls.expand(ApiPaths.TRANSACTION, transaction), TransactionView.class));
    }

    @Override
    public LookupAnswer lookup(List<LookupRequest.Item> branches, Deadline until) {
        LookupRequest request = new LookupRequest(List.copyOf(branches));
        return router.callOrThrowUnavailable(
                "look up outcomes",
                ANY_GROUP,
                Limits.until(until),
                node -> http.send(HttpMethod.POST, node, ApiPaths.OUTCOMES_LOOKUP, request, LookupAnswer.class));
    }

    @Override
    public ClusterView cluster(Deadline until) {
        return router.callOrThrowUnavailable(
                "read the cluster status", ANY_GROUP, Limits.until(until), router::readCluster);
    }

    @Override
    public KeysView keys(Deadline until) {
        return router.callOrThrowUnavailable(
                "provide the signing keys",
                ANY_GROUP,
                Limits.until(until),
                node -> http.get(node, ApiPaths.SIGNING_KEYS, KeysView.class));
    }

    /** Returns the last observed availability of the coordinators, without contacting them. */
    public ContactStatus contact() {
        return coordinators.contact();
    }

    /**
     * Updates the list of nodes, and warns if discovered nodes respond but no configured one does. This does not affect
     * {@link #contact}, because a node can respond although the cluster has no leader.
     */
    public void refreshNodes() {
        discovery.refresh().ifPresent(router::onClusterView);
    }

    /** Returns a warning if only discovered nodes responded to the last {@linkplain #refreshNodes refresh}. */
    public Optional<String> configurationWarning() {
        return discovery.warning();
    }

    /**
     * Checks that every group has a leader, and updates {@link #contact} with the result.
     *
     * @throws CoordinatorUnavailableException if no coordinator confirmed this in time
     */
    public void requireLeaders(Deadline until) {
        Limits giveUpIfAllUnreachable = new Limits(until, /* unreachableTimeout= */ Duration.ZERO);
        router.callOrThrowUnavailable("report a leader for every group", ANY_GROUP, giveUpIfAllUnreachable, node -> {
            Response<ClusterView> response = router.readCluster(node);
            if (response.body().groups().stream().anyMatch(group -> group.leader() == null)) {
                throw new NoResponseException(node + ": a group has no leader", Duration.ZERO, null);
            }
            return response;
        });
    }

    /**
     * Returns whether the coordinators accept early votes. A branch gives such a vote in its response to a call, and
     * the initiator passes it on in the commit request. This is true until the cluster's status says otherwise.
     */
    public boolean acceptsVotes() {
        return router.acceptsVotes();
    }
}
