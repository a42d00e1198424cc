package io.assent.benchmarks.load;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.launcher.Polling;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.CommitBranch;
import io.assent.protocol.api.CommitRequest;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Creates many committed transactions quickly. Begin and commit requests are batched, and a commit waits only for the
 * decision. The YES votes are supplied in advance, so no PREPARE is sent.
 */
public final class BulkTransactions {

    private static final int BATCH = 256;

    /** More callers would fill the log's queue, and the coordinator would reject begin requests. */
    private static final int CALLERS = 4;

    private static final Duration PAUSE = Duration.ofMillis(100);

    private final HttpCalls http;
    private final URI batches;
    private final CommitRequest commit;
    private final JsonMapper json = JsonMapper.builder()
            .changeDefaultPropertyInclusion(inclusion -> inclusion.withValueInclusion(JsonInclude.Include.NON_NULL))
            .build();

    /**
     * Creates a generator.
     *
     * @param leader the base URL of the leader
     * @param participants the participants with a branch in each transaction; may be empty
     */
    public BulkTransactions(HttpCalls http, URI leader, List<Participant> participants) {
        this.http = http;
        this.batches = leader.resolve("/v1/batch");
        List<@Nullable CommitBranch> branches = new ArrayList<>();
        for (Participant participant : participants) {
            String endpoint = participant.endpoint().toString();
            branches.add(new CommitBranch(participant.id(), endpoint, null, null, null, null, null, "YES"));
        }
        this.commit = new CommitRequest(branches, "DECISION", null);
    }

    /**
     * Commits the given number of transactions, or as many as the time limit allows.
     *
     * @return the IDs of the transactions reported as committed
     */
    public Collection<String> make(long count, Duration most) {
        long end = System.nanoTime() + most.toNanos();
        Queue<String> committed = new ConcurrentLinkedQueue<>();
        long made = 0;
        while (made < count && System.nanoTime() - end < 0) {
            long missing = count - made;
            Callers.each((missing + BATCH - 1) / BATCH, CALLERS, number -> {
                if (System.nanoTime() - end < 0) {
                    committed.addAll(batch((int) Math.min(BATCH, missing - number * BATCH), false));
                }
            });
            long before = made;
            made = committed.size();
            if (made == before) {
                Polling.pause(PAUSE);
            }
        }
        return committed;
    }

    /** Returns a workload that commits the given number of transactions per attempt, each with a new idempotency key. */
    public Workload keyedBatches(int size) {
        return number -> {
            try {
                return new Attempt(batch(size, true).size() == size ? Attempt.COMMITTED : "incomplete batch", null, 0);
            } catch (IOException e) {
                return new Attempt(FailureLabels.of(e), null, 0);
            }
        };
    }

    private List<String> batch(int size, boolean keyed) throws IOException {
        BeginRequest begin = new BeginRequest(null, null, null, null, null);
        List<BatchRequest.@Nullable Item> begins = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            begins.add(new BatchRequest.Item(null, keyed ? UUID.randomUUID().toString() : null, begin, null, null));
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
