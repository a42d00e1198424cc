package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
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
record ApiWords(String schema, List<String> words, List<String> fields) {

    private static final String PROBLEM_TYPE = "ProblemType";

    private static final List<String> ATTENTION_CODES = List.of(
            "WAITS_FOR_VOTE",
            "WAITS_FOR_ACK",
            "NO_QUORUM",
            "WAITS_FOR_ACCEPTORS",
            "HEURISTIC",
            "FORGOTTEN_BY_PARTICIPANT",
            "EXPIRED",
            "SLOW");

    private static final Map<String, ApiWords> BY_FIELD = byField(
            at(names(Protocol.values()), "Protocol", "*.protocol", "*.protocols", "?protocol"),
            at(names(Outcome.values()), "Outcome", "*.outcome", "?outcome"),
            at(names(Vote.values()), "Vote", "*.vote"),
            at(
                    and(names(Transaction.State.values()), "PENDING"),
                    "TransactionState",
                    "TransactionView.state",
                    "FoundTransactionView.state",
                    "?state"),
            at(names(Transaction.BranchState.values()), "BranchState", "BranchView.state"),
            at(names(AbortReason.Code.values()), "AbortCode", "ReasonView.code"),
            at(ATTENTION_CODES, "AttentionCode", "AttentionView.code"),
            at(and(ATTENTION_CODES, "ANY"), "AttentionFilter", "?attention"),
            at(names(Timeline.Type.values()), "EventType", "EventView.type"),
            at(names(HeuristicKind.values()), "HeuristicKind", "HeuristicView.kind"),
            at(List.of("COMMITTED", "ABORTED", "PENDING", "EXPIRED"), "BranchOutcome", "LookupAnswerItem.outcome"),
            at(List.of("COMPLETION", "DECISION"), "Awaited", "CommitRequest.await"),
            at(List.of("linearizable", "bounded", "local"), "Consistency", "?consistency"),
            at(List.of("accept", "ignore"), "HandedOverVotes", "ClusterView.handedOverVotes"),
            at(List.of("UP", "DOWN", "UNKNOWN"), "NodeState", "ClusterNode.state"),
            at(List.of("LEADER", "FOLLOWER", "CANDIDATE", "UNKNOWN"), "ReplicaRole", "ClusterReplica.role"),
            at(List.of("UP", "SLOW", "DOWN", "UNKNOWN"), "EndpointState", "ParticipantsEndpoint.state"),
            at(List.of("CLOSED", "HALF_OPEN", "OPEN"), "BreakerState", "ParticipantsEndpoint.breaker"),
            at(
                    and(
                            Arrays.stream(ProblemType.values())
                                    .map(ProblemType::urn)
                                    .toList(),
                            "about:blank"),
                    PROBLEM_TYPE,
                    "ProblemView.type"));

    private static ApiWords at(List<String> words, String schema, String... fields) {
        return new ApiWords(schema, words, List.of(fields));
    }

    private static Map<String, ApiWords> byField(ApiWords... all) {
        Map<String, ApiWords> byField = new HashMap<>();
        for (ApiWords set : all) {
            set.fields.forEach(field -> byField.put(field, set));
        }
        return Map.copyOf(byField);
    }

    private static List<String> names(Enum<?>[] constants) {
        return Arrays.stream(constants).map(Enum::name).toList();
    }

    private static List<String> and(List<String> words, String more) {
        return Stream.concat(words.stream(), Stream.of(more)).toList();
    }

    /** Returns the enum values of a field, if it has any. */
    static Optional<ApiWords> ofField(String schema, String field) {
        return Optional.ofNullable(BY_FIELD.get(schema + "." + field)).or(() -> find("*." + field));
    }

    /** Returns the enum values of a query parameter, if it has any. */
    static Optional<ApiWords> ofParameter(String name) {
        return find("?" + name);
    }

    private static Optional<ApiWords> find(String field) {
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
        words.forEach(all::addEnumItemObject);
        if (schema.equals(PROBLEM_TYPE)) {
            // Code generators would otherwise derive unreadable constant names from the URNs.
            all.addExtension("x-enum-varnames", and(names(ProblemType.values()), "BLANK"));
            all.setDescription(
                    "The machine-readable problem type, or about:blank if the HTTP status fully describes the problem.");
        }
        return all;
    }
}
