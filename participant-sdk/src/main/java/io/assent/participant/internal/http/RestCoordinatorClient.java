package io.assent.participant.internal.http;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.Deadline;
import io.assent.participant.OutcomeUnknownException;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.internal.http.CoordinatorHttp.Response;
import io.assent.participant.internal.http.CoordinatorRetry.Patience;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.AbortRequest;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.BranchRequest;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.CommitBranch;
import io.assent.protocol.api.CommitRequest;
import io.assent.protocol.api.KeysView;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ReasonView;
import io.assent.protocol.api.TransactionView;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpMethod;

/** A {@link CoordinatorClient} that uses the coordinators' REST API. */
public final class RestCoordinatorClient implements CoordinatorClient {

    /** The longest that one commit request waits at a coordinator. It is retried while the outcome is unknown. */
    private static final Duration COMMIT_WAIT = Duration.ofSeconds(5);

    /**
     * How long all coordinators may be unreachable before a begin or an enlistment fails. During an election or a
     * rolling restart, some node still accepts connections.
     */
    private static final Duration ABSENCE = Duration.ofSeconds(3);

    /** The timeout per coordinator for enlisting a branch. It is short, because a caller is waiting for a response. */
    private static final Duration HURRY = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(RestCoordinatorClient.class);

    private final Coordinators coordinators;
    private final CoordinatorHttp http;
    private final CoordinatorHttp hurried;
    private final Batches batches;
    private volatile boolean votesAreTaken = true;

    /**
     * Creates a client with a fixed secret.
     *
     * @param coordinators the base URLs of the coordinators, at least one
     * @param secret the cluster's secret, or null if it has none
     * @param connectTimeout the timeout for establishing a connection
     * @param requestTimeout the timeout for receiving the response headers; must exceed the 5 s for which a coordinator
     *     may hold a commit request
     */
    public RestCoordinatorClient(
            List<URI> coordinators, @Nullable String secret, Duration connectTimeout, Duration requestTimeout) {
        this(ClientSecurity.of(secret), coordinators, connectTimeout, requestTimeout);
    }

    /** Creates a client whose secret and certificates may change while it runs. */
    public RestCoordinatorClient(
            ClientSecurity security, List<URI> coordinators, Duration connectTimeout, Duration requestTimeout) {
        if (coordinators.isEmpty()) {
            throw new IllegalArgumentException("At least one coordinator URL is required");
        }
        this.coordinators = new Coordinators(coordinators);
        this.http = new CoordinatorHttp(security, connectTimeout, requestTimeout);
        this.hurried = http.within(HURRY);
        this.batches = new Batches(http);
    }

    @Override
    public List<URI> coordinators() {
        return coordinators.configured();
    }

    @Override
    public List<URI> nodes() {
        return coordinators.known();
    }

    @Override
    public TransactionId begin(BeginRequest request, Deadline until) {
        TransactionView begun = available(
                "begin a transaction",
                Coordinators.ANY_GROUP,
                new Patience(until, ABSENCE),
                at -> batches.send(at, new BatchRequest.Item(null, null, request, null, null)));
        return TransactionId.parse(begun.id());
    }

    @Override
    public KeyedBegin begin(BeginRequest request, String key, Deadline until) {
        AtomicBoolean responseLost = new AtomicBoolean();
        KeyedBegin begun = available("begin a transaction", Coordinators.KEYED, new Patience(until, ABSENCE), at -> {
            try {
                return http.begin(URI.create(at + "/v1/transactions"), request, key);
            } catch (NoAnswerException e) {
                responseLost.compareAndSet(false, !e.isNobodyThere() && !e.isOverloaded());
                throw e;
            }
        });
        if (!responseLost.get() || begun.created() || begun.transaction().outcome() != null) {
            return begun;
        }
        // The lost request probably began it, so nobody would complete it. Aborting a real duplicate is safe too.
        TransactionId orphan = TransactionId.parse(begun.transaction().id());
        abort(orphan, "The response to its begin request was lost", until);
        return new KeyedBegin(get(orphan, until), false);
    }

    @Override
    public BranchView enlist(TransactionId transaction, Member branch, Deadline until) {
        BranchRequest request = new BranchRequest(
                branch.participant(),
                branch.endpoint(),
                branch.fallbackEndpoint(),
                names(branch.protocols()),
                branch.onePhase(),
                branch.token(),
                branch.calls(),
                name(branch.vote()));
        return available(
                "enlist a branch",
                transaction.group(),
                new Patience(until, ABSENCE),
                at -> hurried.send(
                        HttpMethod.POST, URI.create(at + path(transaction) + "/branches"), request, BranchView.class));
    }

    @Override
    public TransactionView commit(TransactionId transaction, List<Member> branches, Deadline until) {
        List<@Nullable CommitBranch> set = commitBranches(branches);
        return outcome(transaction, until, at -> {
            CommitRequest request =
                    new CommitRequest(set, null, commitWait(until).toString());
            try {
                return decided(
                        batches.send(at, new BatchRequest.Item(transaction.toString(), null, null, request, null)));

            } catch (CoordinatorRefusedException e) {
                throw meaningOfCommit(transaction, e);
            }
        });
    }

    private static String path(TransactionId transaction) {
        return "/v1/transactions/" + transaction;
    }

    private static Duration commitWait(Deadline until) {
        Duration left = until.left();
        return Duration.ofMillis(Math.max(1, (left.compareTo(COMMIT_WAIT) < 0 ? left : COMMIT_WAIT).toMillis()));
    }

    private static List<@Nullable CommitBranch> commitBranches(List<Member> members) {
        return members.stream()
                .<@Nullable CommitBranch>map(RestCoordinatorClient::commitBranch)
                .toList();
    }

    private static CommitBranch commitBranch(Member member) {
        return new CommitBranch(
                member.participant(),
                member.endpoint(),
                member.fallbackEndpoint(),
                names(member.protocols()),
                member.onePhase(),
                member.token(),
                member.calls(),
                name(member.vote()));
    }

    private static List<@Nullable String> names(List<Protocol> protocols) {
        return protocols.stream().<@Nullable String>map(Protocol::name).toList();
    }

    private static @Nullable String name(@Nullable Vote vote) {
        return vote == null ? null : vote.name();
    }

    /** Returns the response if it has an outcome. A coordinator whose wait expired responds with 202 and none. */
    private static Response<TransactionView> decided(Response<TransactionView> answer) {
        if (answer.body().outcome() == null) {
            throw NoAnswerException.notYet("the transaction is not decided yet");
        }
        return answer;
    }

    private RuntimeException meaningOfCommit(TransactionId transaction, CoordinatorRefusedException refusal) {
        ProblemType type = refusal.type().orElse(null);
        if (type == ProblemType.TRANSACTION_ABORTED) {
            return new TransactionAbortedException(
                    transaction, reason(refusal.problem().reason()));
        }
        TransactionView current = refusal.problem().current();
        if (type == ProblemType.BRANCH_MISMATCH
                && current != null
                && Outcome.ABORTED.name().equals(current.outcome())) {
            return new TransactionAbortedException(transaction, reason(current.reason()));
        }
        return type == ProblemType.EXPIRED ? expired(transaction, refusal) : refusal;
    }

    private static AbortReason reason(@Nullable ReasonView reason) {
        if (reason == null) {
            return new AbortReason(AbortReason.Code.PRESUMED, null, "the reason is no longer known");
        }
        for (AbortReason.Code code : AbortReason.Code.values()) {
            if (code.name().equals(reason.code())) {
                return new AbortReason(code, reason.branch(), reason.message());
            }
        }
        // A newer coordinator may report a reason code that this version does not know.
        return new AbortReason(AbortReason.Code.PRESUMED, reason.branch(), reason.code());
    }

    private OutcomeUnknownException expired(TransactionId transaction, CoordinatorRefusedException refusal) {
        return new OutcomeUnknownException(
                transaction,
                coordinators(),
                "its record has expired on the coordinators, so an operator must check the participants'" + " data",
                refusal);
    }

    @Override
    public Outcome abort(TransactionId transaction, @Nullable String message, Deadline until) {
        return abort(transaction, new AbortRequest(message), until);
    }

    @Override
    public Outcome abort(TransactionId transaction, @Nullable String message, List<Member> branches, Deadline until) {
        try {
            return abort(transaction, new AbortRequest(message, commitBranches(branches)), until);
        } catch (CoordinatorRefusedException e) {
            // An older coordinator does not accept branches here, or one of them may be invalid. Abort without them.
            return abort(transaction, message, until);
        }
    }

    private Outcome abort(TransactionId transaction, AbortRequest request, Deadline until) {
        return outcome(transaction, until, at -> {
            try {
                return decided(batches.send(
                                at, new BatchRequest.Item(transaction.toString(), null, null, null, request)))
                        .as(Outcome.ABORTED);
            } catch (CoordinatorRefusedException e) {
                ProblemType type = e.type().orElse(null);
                if (type == ProblemType.ALREADY_COMMITTED) {
                    return Response.of(Outcome.COMMITTED);
                }
                throw type == ProblemType.EXPIRED ? expired(transaction, e) : e;
            }
        });
    }

    @Override
    public TransactionView get(TransactionId transaction, Deadline until) {
        return available(
                "read the transaction " + transaction,
                transaction.group(),
                Patience.until(until),
                at -> get(at, path(transaction), TransactionView.class));
    }

    @Override
    public LookupAnswer lookup(List<LookupRequest.Item> branches, Deadline until) {
        LookupRequest request = new LookupRequest(List.copyOf(branches));
        return available(
                "look up outcomes",
                Coordinators.ANY_GROUP,
                Patience.until(until),
                at -> http.send(HttpMethod.POST, URI.create(at + "/v1/outcomes/lookup"), request, LookupAnswer.class));
    }

    @Override
    public ClusterView cluster(Deadline until) {
        return available("read the cluster status", Coordinators.ANY_GROUP, Patience.until(until), this::clusterAt);
    }

    @Override
    public KeysView keys(Deadline until) {
        return available(
                "provide the signing keys",
                Coordinators.ANY_GROUP,
                Patience.until(until),
                at -> get(at, "/v1/keys", KeysView.class));
    }

    /** Returns the last observed availability of the coordinators, without contacting them. */
    public Contact contact() {
        return coordinators.contact();
    }

    /**
     * Checks that every group has a leader, and updates {@link #contact} with the result.
     *
     * @throws CoordinatorUnavailableException if no coordinator confirmed this in time
     */
    public void requireLeaders(Deadline until) {
        available("report a leader for every group", Coordinators.ANY_GROUP, new Patience(until, Duration.ZERO), at -> {
            Response<ClusterView> answer = clusterAt(at);
            if (answer.body().groups().stream().anyMatch(group -> group.leader() == null)) {
                throw new NoAnswerException(at + ": a group has no leader", Duration.ZERO, null);
            }
            return answer;
        });
    }

    /** Returns whether the coordinators accept early votes, as last reported by {@link #cluster}. Initially true. */
    public boolean votesAreTaken() {
        return votesAreTaken;
    }

    private Response<ClusterView> clusterAt(URI coordinator) {
        Response<ClusterView> answer = get(coordinator, "/v1/cluster", ClusterView.class);
        votesAreTaken = !"ignore".equals(answer.body().handedOverVotes());
        coordinators.published(answer.body().nodes().stream()
                .map(node -> URI.create(node.url()))
                .toList());
        return answer;
    }

    private <T> Response<T> get(URI at, String path, Class<T> type) {
        return http.send(HttpMethod.GET, URI.create(at + path), null, type);
    }

    private <T> T available(String what, int group, Patience patience, Function<URI, Response<T>> request) {
        try {
            return persistently(group, patience, request);
        } catch (NoAnswerException e) {
            String all = coordinators.known().stream().map(URI::toString).collect(Collectors.joining(", "));
            throw new CoordinatorUnavailableException(
                    "No coordinator could " + what + " in time (tried " + all + "). Last error: " + e.getMessage(), e);
        }
    }

    private <T> T outcome(TransactionId transaction, Deadline until, Function<URI, Response<T>> request) {
        try {
            return persistently(transaction.group(), Patience.until(until), request);
        } catch (NoAnswerException e) {
            throw new OutcomeUnknownException(
                    transaction,
                    coordinators(),
                    "no coordinator reported it in time (last error: " + e.getMessage() + ")",
                    e);
        }
    }

    private <T> T persistently(int group, Patience patience, Function<URI, Response<T>> request) {
        return CoordinatorRetry.ask(coordinators, group, patience, at -> {
            Response<T> answer = request.apply(at);
            answer.leader().ifPresent(leader -> noteLeader(group, at, leader));
            return answer.body();
        });
    }

    private void noteLeader(int group, URI answered, URI leader) {
        if (!coordinators.leads(group, leader) && coordinators.mayRefresh()) {
            try {
                clusterAt(answered);
                coordinators.leads(group, leader);
            } catch (NoAnswerException | CoordinatorRefusedException e) {
                LOG.debug("Failed to read the list of nodes from {}", answered, e);
            }
        }
    }
}
