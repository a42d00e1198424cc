package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.LeaderResponse;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
import io.swagger.v3.core.util.Yaml31;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests that the OpenAPI document at {@code /v3/api-docs} is suitable for generating clients. */
@ApiTest
@SystemTest
class ApiDescriptionTest {

    private static final String SCHEMAS = "#/components/schemas/";

    private static final Path CHECKED_IN = ResponseValidator.FILE;

    private final FakeGroup group;
    private final Api api;
    private JsonNode document;

    ApiDescriptionTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    @BeforeEach
    void read() {
        document = api.get("/v3/api-docs").expect(200).body();
    }

    private Map<String, JsonNode> operations() {
        Map<String, JsonNode> operations = new TreeMap<>();
        document.path("paths")
                .forEachEntry((path, methods) -> methods.forEachEntry((method, operation) ->
                        operations.put(operation.path("operationId").asString(), operation)));
        return operations;
    }

    private JsonNode schema(String name) {
        return document.path("components").path("schemas").path(name);
    }

    private List<String> enumValues(String schema, String field) {
        String type =
                schema(schema).path("properties").path(field).findPath("$ref").asString();
        assertThat(type).as(schema + "." + field).startsWith(SCHEMAS);
        return texts(schema(type.substring(SCHEMAS.length())).path("enum"));
    }

    private static List<String> texts(JsonNode array) {
        return array.valueStream().map(JsonNode::asString).toList();
    }

    private static List<String> names(Enum<?>... constants) {
        return Arrays.stream(constants).map(Enum::name).toList();
    }

    /** Returns the constant names of a package-private enum. */
    private static List<String> namesIn(String type) {
        try {
            return names(
                    (Enum<?>[]) Class.forName("io.assent.coordinator." + type).getEnumConstants());
        } catch (ClassNotFoundException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void everyOperationHasItsExpectedOperationId() {
        assertThat(operations())
                .containsOnlyKeys(
                        "beginTransaction",
                        "enlistBranch",
                        "commitTransaction",
                        "abortTransaction",
                        "getTransaction",
                        "getEvents",
                        "watchEvents",
                        "findTransactions",
                        "resolveBranch",
                        "listPendingResolutions",
                        "findSagas",
                        "getSaga",
                        "cancelSaga",
                        "closeSaga",
                        "releaseSaga",
                        "retrySaga",
                        "settleSaga",
                        "leaseTransactions",
                        "releaseTransactions",
                        "sendBatch",
                        "beginPause",
                        "endPause",
                        "lookUpOutcomes",
                        "reportWaits",
                        "getWaits",
                        "reportActions",
                        "getActions",
                        "reportResumptions",
                        "getResumptions",
                        "reportHeuristic",
                        "reportLateCommit",
                        "getContradictions",
                        "getParticipants",
                        "getActivity",
                        "getCaller",
                        "getCluster",
                        "changeCluster",
                        "getLayout",
                        "getMeasurements",
                        "planChange",
                        "registerNode",
                        "drainNode",
                        "cancelDrain",
                        "removeNode",
                        "getSlots",
                        "getKeys",
                        "backUpGroup",
                        "chooseLeader",
                        "listCommits",
                        "bringVotes");
    }

    @Test
    void fieldsWithFixedValuesAreDescribedAsEnums() {
        assertThat(enumValues("TransactionView", "protocol")).isEqualTo(names(Protocol.values()));
        assertThat(enumValues("TransactionView", "outcome")).isEqualTo(names(Outcome.values()));
        assertThat(enumValues("TransactionView", "state")).contains("ACTIVE", "COMMITTED", "PENDING");
        assertThat(enumValues("BranchView", "vote")).isEqualTo(names(Vote.values()));
        assertThat(enumValues("BranchView", "state")).contains("PREPARED");
        assertThat(enumValues("ReasonView", "code")).contains("VOTE_NO");
        assertThat(enumValues("EventView", "type")).contains("BEGUN", "RESOLVED");
        assertThat(enumValues("AttentionView", "code")).isEqualTo(namesIn("search.Attention$Code"));
        assertThat(enumValues("ParticipantsEndpoint", "state")).hasSameElementsAs(namesIn("search.EndpointState"));
        assertThat(enumValues("LookupAnswerItem", "outcome"))
                .containsExactly("COMMITTED", "ABORTED", "PENDING", "EXPIRED");
        assertThat(enumValues("LayoutNode", "state")).containsExactly("ACTIVE", "DRAINING", "DRAINED", "REMOVING");
        assertThat(enumValues("ProblemView", "type"))
                .contains("about:blank")
                .containsAll(Arrays.stream(ProblemType.values())
                        .map(ProblemType::urn)
                        .toList());
        assertThat(schema("BranchRequest")
                        .at("/properties/protocols/items/$ref")
                        .asString())
                .isEqualTo(SCHEMAS + "Protocol");
    }

    @Test
    void marksMandatoryFieldsAndRequestBodiesAsRequired() {
        assertThat(texts(schema("TransactionView").path("required")))
                .containsExactlyInAnyOrder("id", "protocol", "state", "heuristics", "branches", "group", "term");
        assertThat(texts(schema("BranchRequest").path("required")))
                .containsExactlyInAnyOrder("participant", "endpoint");
        assertThat(texts(schema("BeginRequest").path("required"))).isEmpty();
        assertThat(operations().get("enlistBranch").at("/requestBody/required").asBoolean())
                .isTrue();
        assertThat(operations()
                        .get("beginTransaction")
                        .at("/requestBody/required")
                        .asBoolean())
                .isFalse();
    }

    @Test
    void idParameterDescriptionSaysWhetherItIdentifiesANodeOrATransaction() {
        assertThat(operations().get("drainNode").at("/parameters/0/description").asString())
                .contains("node");
        assertThat(operations().get("getEvents").at("/parameters/0/description").asString())
                .contains("transaction");
    }

    /** Several records have a nested type named Item. A shared schema would mix their fields. */
    @Test
    void nestedTypesWithTheSameNameHaveSeparateSchemas() {
        assertThat(schema("LookupRequestItem").path("properties").propertyNames())
                .containsExactlyInAnyOrder("transaction", "branch");
        assertThat(schema("BatchRequestItem").path("properties").propertyNames())
                .containsExactlyInAnyOrder("transaction", "key", "begin", "enlist", "commit", "abort", "local");
        assertThat(schema("Item").isMissingNode()).isTrue();
    }

    /** Users copy the examples. An example may refer to an unknown transaction, but must be a valid request. */
    @Test
    void everyExampleRequestBodyPassesValidation() {
        // Without a response from the leader, each valid request would wait until it times out.
        group.respondWith(LeaderResponse.Plain.LEADER_CHANGED);
        document.path("paths").forEachEntry((path, methods) -> {
            JsonNode body = methods.path("post").path("requestBody");
            if (!body.isMissingNode()) {
                JsonNode example = body.at("/content/application~1json/example");
                assertThat(example.isObject()).as(path).isTrue();
                String id = methods.at("/post/parameters/0/example").asString("");
                Api.Reply reply = api.post(path.replace("{id}", id).replace("{group}", "0"), example.toString());
                if (path.startsWith("/v1/sagas")) {
                    reply.expect(ProblemType.SAGA_NOT_FOUND);
                } else {
                    assertThat(reply.status())
                            .as(path + ": " + reply.response().body())
                            .isNotIn(400, 404, 405, 413, 500);
                }
            }
        });
    }

    @Test
    void everySchemaReferenceResolvesAndInternalTypesAreOmitted() {
        Set<String> names =
                Set.copyOf(document.path("components").path("schemas").propertyNames());
        assertThat(document.findValuesAsString("$ref"))
                .isNotEmpty()
                .allSatisfy(reference -> assertThat(names).contains(reference.replace(SCHEMAS, "")));
        assertThat(Stream.of("Calls", "Replies", "MembersForm", "NodeIdentity")).noneMatch(names::contains);
    }

    /** Compares parsed documents, because the order of keys depends on reflection. */
    @Test
    void theCheckedInDocumentMatchesTheServer() throws IOException {
        String served = api.get("/v3/api-docs.yaml").expect(200).response().body();
        if ("write".equals(System.getProperty("assent.docs"))) {
            Files.writeString(
                    CHECKED_IN, "# Generated by ApiDescriptionTest with -Dassent.docs=write. Do not edit.\n" + served);
        }

        assertThat(served).doesNotContain(api.url());
        assertThat(Yaml31.mapper().readValue(Files.readString(CHECKED_IN), Object.class))
                .as("%s; regenerate it with -Dassent.docs=write", CHECKED_IN)
                .isEqualTo(Yaml31.mapper().readValue(served, Object.class));
    }
}
