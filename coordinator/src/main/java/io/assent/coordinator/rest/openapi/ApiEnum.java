package io.assent.coordinator.rest.openapi;

import io.assent.coordinator.leader.PeerProbes;
import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ActionReport;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.deadlock.ObservedWait;
import io.swagger.v3.oas.models.media.JsonSchema;
import io.swagger.v3.oas.models.media.Schema;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A set of enum values for string fields of the API. Each set has its own OpenAPI schema.
 *
 * @param schema the name of the schema
 * @param fields where the schema is used: {@code Schema.field}, {@code *.field} for that field in all other schemas, or
 *     {@code ?parameter} for a query parameter
 */
record ApiEnum(String schema, List<String> values, List<String> fields) {

    private static final String PROBLEM_TYPE = "ProblemType";

    private static final List<String> ATTENTION_CODES = List.of(
            "WAITS_FOR_VOTE",
            "WAITS_FOR_ACK",
            "WAITS_FOR_ROLLBACK",
            "NO_QUORUM",
            "WAITS_FOR_ACCEPTORS",
            "HEURISTIC",
            "FORGOTTEN_BY_PARTICIPANT",
            "EXPIRED",
            "SLOW");

    private static final Map<String, ApiEnum> BY_FIELD = byField(
            define(names(Protocol.values()), "Protocol", "*.protocol", "*.protocols", "?protocol"),
            define(names(Outcome.values()), "Outcome", "*.outcome", "?outcome"),
            define(names(Vote.values()), "Vote", "*.vote"),
            define(
                    append(names(Transaction.State.values()), "PENDING"),
                    "TransactionState",
                    "TransactionView.state",
                    "FoundTransactionView.state",
                    "?state"),
            define(names(Transaction.BranchState.values()), "BranchState", "BranchView.state"),
            define(names(AbortReason.Code.values()), "AbortCode", "ReasonView.code"),
            define(ATTENTION_CODES, "AttentionCode", "AttentionView.code"),
            define(append(ATTENTION_CODES, "ANY"), "AttentionFilter", "?attention"),
            define(names(Timeline.Type.values()), "EventType", "EventView.type"),
            define(names(HeuristicKind.values()), "HeuristicKind", "HeuristicView.kind", "?kind"),
            define(names(ObservedWait.Resource.values()), "WaitResource", "*.waitsFor"),
            define(names(ActionReport.Step.values()), "ActionStep", "ActionReportEntry.step", "ActionsAction.step"),
            define(List.of("COMMITTED", "ABORTED", "PENDING", "EXPIRED"), "BranchOutcome", "LookupAnswerItem.outcome"),
            define(List.of("COMPLETION", "DECISION"), "Awaited", "CommitRequest.await"),
            define(List.of("linearizable", "bounded", "local"), "Consistency", "?consistency"),
            define(List.of("accept", "ignore"), "HandedOverVotes", "ClusterView.handedOverVotes"),
            define(List.of("UP", "DOWN", "UNKNOWN"), "NodeState", "ClusterNode.state"),
            define(List.of("ACTIVE", "DRAINING", "DRAINED", "REMOVING"), "MembershipState", "LayoutNode.state"),
            define(List.of("LEADER", "FOLLOWER", "CANDIDATE", "UNKNOWN"), "ReplicaRole", "ClusterReplica.role"),
            define(
                    List.of("POSSIBLE", "BLOCKED", "TOO_FEW_REPLICAS", "UNKNOWN"),
                    "FailoverState",
                    "ClusterFailover.state"),
            define(names(PeerProbes.Cause.values()), "ConnectionFailure", "ClusterFailedConnection.cause"),
            define(List.of("UP", "SLOW", "DOWN", "UNKNOWN"), "EndpointState", "ParticipantsEndpoint.state"),
            define(
                    List.of("HOLDS_LOCKS", "CAUSES_ABORTS", "ENDPOINT_DOWN"),
                    "ServiceProblemCode",
                    "ParticipantsProblem.code"),
            define(List.of("CLOSED", "HALF_OPEN", "OPEN"), "BreakerState", "ParticipantsEndpoint.breaker"),
            define(
                    append(
                            Arrays.stream(ProblemType.values())
                                    .map(ProblemType::urn)
                                    .toList(),
                            "about:blank"),
                    PROBLEM_TYPE,
                    "ProblemView.type"));

    private static ApiEnum define(List<String> values, String schema, String... fields) {
        return new ApiEnum(schema, values, List.of(fields));
    }

    private static Map<String, ApiEnum> byField(ApiEnum... all) {
        Map<String, ApiEnum> byField = new HashMap<>();
        for (ApiEnum set : all) {
            set.fields.forEach(field -> byField.put(field, set));
        }
        return Map.copyOf(byField);
    }

    private static List<String> names(Enum<?>[] constants) {
        return Arrays.stream(constants).map(Enum::name).toList();
    }

    private static List<String> append(List<String> values, String more) {
        return Stream.concat(values.stream(), Stream.of(more)).toList();
    }

    /** Returns the enum values of a field, if it has any. */
    static Optional<ApiEnum> ofField(String schema, String field) {
        return Optional.ofNullable(BY_FIELD.get(schema + "." + field)).or(() -> find("*." + field));
    }

    /** Returns the enum values of a query parameter, if it has any. */
    static Optional<ApiEnum> ofParameter(String name) {
        return find("?" + name);
    }

    private static Optional<ApiEnum> find(String field) {
        return Optional.ofNullable(BY_FIELD.get(field));
    }

    /** Returns a {@code $ref} to this schema. */
    Schema<?> reference() {
        return new Schema<>().$ref("#/components/schemas/" + schema);
    }

    /** Returns the definition of this schema. */
    Schema<?> definition() {
        JsonSchema all = new JsonSchema();
        all.addType("string");
        values.forEach(all::addEnumItemObject);
        if (schema.equals(PROBLEM_TYPE)) {
            // Code generators would otherwise derive unreadable constant names from the URNs.
            all.addExtension("x-enum-varnames", append(names(ProblemType.values()), "BLANK"));
            all.setDescription("The machine-readable problem type, or about:blank if the HTTP status fully"
                    + " describes the problem.");
        }
        return all;
    }
}
