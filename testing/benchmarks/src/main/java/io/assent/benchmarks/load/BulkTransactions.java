package io.assent.benchmarks.load;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.CommitRequest;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Commits many transactions without branches quickly, by batching their begin and commit requests. */
public final class BulkTransactions {

    private final HttpCalls http;
    private final URI batches;
    private final CommitRequest commit = new CommitRequest(List.of(), "DECISION", null);
    private final JsonMapper json = JsonMapper.builder()
            .changeDefaultPropertyInclusion(inclusion -> inclusion.withValueInclusion(JsonInclude.Include.NON_NULL))
            .build();

    /**
     * Creates a generator.
     *
     * @param leader the base URL of the leader
     */
    public BulkTransactions(HttpCalls http, URI leader) {
        this.http = http;
        this.batches = leader.resolve("/v1/batch");
    }

    /** Returns a workload that commits the given number of transactions per attempt, each with a new idempotency key. */
    public Workload keyedBatches(int size) {
        return number -> {
            try {
                return new Attempt(batch(size).size() == size ? Attempt.COMMITTED : "incomplete batch", null, 0);
            } catch (IOException e) {
                return new Attempt(FailureLabels.of(e), null, 0);
            }
        };
    }

    private List<String> batch(int size) throws IOException {
        BeginRequest begin = new BeginRequest(null, null, null, null, null);
        List<BatchRequest.@Nullable Item> begins = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            begins.add(new BatchRequest.Item(null, UUID.randomUUID().toString(), begin, null, null));
        }
        List<BatchRequest.@Nullable Item> commits = new ArrayList<>();
        for (String id : send(begins, "")) {
            commits.add(new BatchRequest.Item(id, null, null, commit, null));
        }
        return commits.isEmpty() ? List.of() : send(commits, "COMMITTED");
    }

    /** Sends a batch and returns the IDs that have the given outcome. An empty outcome means undecided. */
    private List<String> send(List<BatchRequest.@Nullable Item> items, String outcome) throws IOException {
        HttpCalls.Response response = http.post(batches, json.writeValueAsBytes(new BatchRequest(items)));
        List<String> ids = new ArrayList<>();
        if (response.status() != 200) {
            return ids;
        }
        try {
            for (String line : response.body().lines().toList()) {
                JsonNode transaction = json.readTree(line).path("transaction");
                if (transaction.has("id")
                        && transaction.path("outcome").asString("").equals(outcome)) {
                    ids.add(transaction.path("id").asString());
                }
            }
        } catch (JacksonException e) {
            throw new IOException("Failed to parse the batch response: " + e.getOriginalMessage(), e);
        }
        return ids;
    }
}
