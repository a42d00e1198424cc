package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.coordinator.security.Caller;
import io.assent.coordinator.security.Role;
import io.assent.protocol.MalformedTransactionIdException;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.OutcomeReader.Status;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Handles {@code POST /v1/outcomes/lookup}, with which recovering participants query the outcomes of many branches.
 *
 * <p>This node reports the outcomes that it can prove (rules U1 to U5) and queries the leaders once for the rest. An
 * outcome that no node proves is reported as {@code PENDING}. A follower also queries the leader about a commit that
 * the branch has not acknowledged, because it may lack an operator's resolution (L17).
 */
@RestController
final class LookupController {

    private static final Logger LOG = LoggerFactory.getLogger(LookupController.class);
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(2);
    private static final Set<String> VALID_OUTCOMES = Set.of("COMMITTED", "ABORTED", "PENDING", "EXPIRED");

    private final TransactionIds ids;
    private final HostedGroups groups;
    private final LeaderRouting routing;
    private final LimitProperties limits;
    private final ExpiredLookups expired;

    LookupController(
            TransactionIds ids,
            HostedGroups groups,
            LeaderRouting routing,
            LimitProperties limits,
            ExpiredLookups expired) {
        this.ids = ids;
        this.groups = groups;
        this.routing = routing;
        this.limits = limits;
        this.expired = expired;
    }

    /** A queried branch, with both values exactly as the participant sent them. */
    private record BranchQuery(String transaction, String branch) {
        LookupAnswer.Item withOutcome(Status outcome) {
            return new LookupAnswer.Item(transaction, branch, outcome.name());
        }
    }

    @PostMapping(ApiPaths.OUTCOMES_LOOKUP)
    LookupAnswer lookup(@RequestBody(required = false) @Nullable LookupRequest body, HttpServletRequest request) {
        List<BranchQuery> queries = readQueries(body, Caller.of(request));
        Map<BranchQuery, LookupAnswer.Item> outcomes = new HashMap<>();
        SortedMap<Integer, List<BranchQuery>> open = new TreeMap<>();
        for (BranchQuery query : queries) {
            Optional<TransactionId> id = parse(query.transaction());
            Status known = id.isPresent() ? provenLocally(id.get(), query.branch()) : Status.PENDING;
            outcomes.put(
                    query, known == Status.COMMITTED ? ofCommitted(id.orElseThrow(), query) : query.withOutcome(known));
            if (id.isPresent() && (known == Status.PENDING || mayLackResolution(id.get(), query.branch()))) {
                open.computeIfAbsent(id.get().group(), any -> new ArrayList<>()).add(query);
            }
        }
        SortedSet<String> horizons = new TreeSet<>(groups.horizons());
        Set<String> silent = new HashSet<>();
        open.forEach((group, pending) -> {
            for (String url : routing.possibleLeaders(group)) {
                if (!pending.isEmpty() && !silent.contains(url)) {
                    queryNode(group, url, pending, IncomingRequest.of(request))
                            .ifPresentOrElse(
                                    response -> {
                                        Map<BranchQuery, LookupAnswer.Item> proven = provenIn(response);
                                        outcomes.putAll(proven);
                                        pending.removeIf(proven::containsKey);
                                        horizons.addAll(response.horizons());
                                    },
                                    () -> silent.add(url));
                }
            }
        });
        LookupAnswer answer =
                new LookupAnswer(queries.stream().map(outcomes::get).toList(), highest(horizons));
        if (!IncomingRequest.of(request).forwarded()) {
            expired.record(Caller.of(request), answer.outcomes());
        }
        return answer;
    }

    private List<BranchQuery> readQueries(@Nullable LookupRequest body, Caller caller) {
        FieldErrors errors = new FieldErrors();
        List<LookupRequest.@Nullable Item> items = body == null ? null : body.branches();
        if (items == null) {
            throw RejectedRequestException.ofField("branches", "is missing");
        }
        if (items.size() > limits.lookups()) {
            throw RejectedRequestException.of(
                    ProblemType.TOO_LARGE,
                    "The request lists " + items.size() + " branches, but the maximum per lookup is " + limits.lookups()
                            + ". Split it into several requests.");
        }
        List<BranchQuery> queries = new ArrayList<>(items.size());
        for (int i = 0; i < items.size(); i++) {
            LookupRequest.Item item = items.get(i);
            String transaction = item == null ? null : item.transaction();
            String branch = item == null ? null : item.branch();
            if (transaction == null || branch == null) {
                String field = transaction == null ? "transaction" : "branch";
                errors.add("branches[" + i + "]." + field, "is missing");
            } else {
                queries.add(new BranchQuery(transaction, branch));
            }
        }
        errors.throwIfAny();
        if (!caller.is(Role.VIEWER) && !caller.is(Role.OPERATOR)) { // These roles may read every transaction.
            queries.forEach(query -> caller.requireToSpeakFor(query.branch()));
        }
        return queries;
    }

    private static Optional<TransactionId> parse(String text) {
        try {
            return Optional.of(TransactionId.parse(text));
        } catch (MalformedTransactionIdException e) {
            return Optional.empty();
        }
    }

    private Status provenLocally(TransactionId id, String branch) {
        if (!ids.isOfThisCluster(id)) {
            return ids.knowsAllGroups() ? Status.EXPIRED : Status.PENDING;
        }
        Optional<Group> group = groups.founded(id.group());
        if (group.isEmpty()) {
            return Status.PENDING;
        }
        if (ids.isForged(id)) {
            return Status.ABORTED; // The ID was never issued, so it can never commit.
        }
        Status status = group.get().outcome(id).forBranch(branch);
        if (status == Status.PENDING && id.protocol().asksAcceptors()) {
            group.get().settle(id);
        }
        return status;
    }

    /** Keeps a resolved branch waiting, because the operator may already have applied its work manually (rule L17). */
    private LookupAnswer.Item ofCommitted(TransactionId id, BranchQuery query) {
        return groups.founded(id.group())
                .flatMap(group -> group.resolutionOf(id, query.branch()))
                .map(resolution -> new LookupAnswer.Item(
                        query.transaction(), query.branch(), Status.EXPIRED.name(), Views.of(resolution)))
                .orElseGet(() -> query.withOutcome(Status.COMMITTED));
    }

    private boolean mayLackResolution(TransactionId id, String branch) {
        return groups.founded(id.group())
                .filter(group ->
                        !group.isLedHere() && group.resolutionOf(id, branch).isEmpty())
                .map(group -> group.state().open(id))
                .filter(open -> open.phase() == OpenTransaction.Phase.COMMITTED && open.waitsFor(branch))
                .isPresent();
    }

    private Map<BranchQuery, LookupAnswer.Item> provenIn(LookupAnswer response) {
        return response.outcomes().stream()
                .filter(item -> !item.outcome().equals(Status.PENDING.name()))
                .collect(Collectors.toMap(this::queryOf, item -> item, (first, _) -> first));
    }

    /** Returns empty unless another node responds, with exactly the queried branches. */
    private Optional<LookupAnswer> queryNode(
            int group, String url, List<BranchQuery> queries, IncomingRequest request) {
        List<LookupRequest.@Nullable Item> items = new ArrayList<>();
        queries.forEach(query -> items.add(new LookupRequest.Item(query.transaction(), query.branch())));
        IncomingRequest rest = request.part(
                ApiPaths.OUTCOMES_LOOKUP, null, () -> RestJson.STRICT.writeValueAsBytes(new LookupRequest(items)));
        return routing.ask(group, url, rest, LEADER_TIMEOUT)
                .filter(reply -> reply.getStatusCode().isSameCodeAs(HttpStatus.OK))
                .flatMap(this::parse)
                .filter(response ->
                        response.outcomes().stream().map(this::queryOf).toList().equals(queries))
                .filter(response ->
                        response.outcomes().stream().allMatch(item -> VALID_OUTCOMES.contains(item.outcome())));
    }

    private BranchQuery queryOf(LookupAnswer.Item reply) {
        return new BranchQuery(reply.transaction(), reply.branch());
    }

    /** Avoids the strict mapper, because a node of a later release may return additional fields. */
    private Optional<LookupAnswer> parse(ResponseEntity<byte[]> reply) {
        try {
            return Optional.ofNullable(reply.getBody())
                    .map(body -> JsonMapper.shared().readValue(body, LookupAnswer.class));
        } catch (JacksonException e) {
            LOG.warn("Failed to parse another node's response to an outcome lookup: {}", e.getMessage());
            return Optional.empty();
        }
    }

    /** Returns the highest horizon of each incarnation. The strings sort in the same order as the IDs. */
    private static List<String> highest(SortedSet<String> horizons) {
        SortedMap<String, String> byIncarnation = new TreeMap<>();
        for (String horizon : horizons) {
            byIncarnation.put(horizon.substring(0, TransactionId.INCARNATION_TEXT_LENGTH), horizon);
        }
        return List.copyOf(byIncarnation.values());
    }
}
