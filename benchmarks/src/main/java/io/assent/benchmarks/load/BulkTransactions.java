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
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Committed transactions that are made for their number: many begins share a request, and so do their commits, which
 * wait for the decision only. Participants have voted YES by then, so that nobody is asked.
 */
public final class BulkTransactions {

    private static final int BATCH = 256;

    /** With more, begins would be refused because too much waits for the log. */
    private static final int CALLERS = 4;

    private static final Duration PAUSE = Duration.ofMillis(100);

    private final HttpCalls http;
    private final URI batches;
    private final CommitRequest commit;
    private final JsonMapper json = JsonMapper.builder()
            .changeDefaultPropertyInclusion(inclusion -> inclusion.withValueInclusion(JsonInclude.Include.NON_NULL))
            .build();

    /**
     * None yet.
     *
     * @param leader base URL of the node that leads
     * @param participants who has a branch in each; nobody: the log gets a decision about nothing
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
     * Makes so many, or as many as the time allows.
     *
     * @return the ids of those that were told committed
     */
    public Collection<String> make(long count, Duration most) {
        long end = System.nanoTime() + most.toNanos();
        Queue<String> committed = new ConcurrentLinkedQueue<>();
        long made = 0;
        while (made < count && System.nanoTime() - end < 0) {
            long missing = count - made;
            Callers.each((missing + BATCH - 1) / BATCH, CALLERS, number -> {
                if (System.nanoTime() - end < 0) {
                    committed.addAll(batch((int) Math.min(BATCH, missing - number * BATCH)));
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

    private List<String> batch(int size) throws IOException {
        BeginRequest begin = new BeginRequest(null, null, null, null, null);
        List<BatchRequest.@Nullable Item> begins = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            begins.add(new BatchRequest.Item(null, null, begin, null, null));
        }
        List<BatchRequest.@Nullable Item> commits = new ArrayList<>();
        for (String id : send(begins, "")) {
            commits.add(new BatchRequest.Item(id, null, null, commit, null));
        }
        return commits.isEmpty() ? List.of() : send(commits, "COMMITTED");
    }

    /** The ids of those that now have this outcome; an empty one is none yet. */
    private List<String> send(List<BatchRequest.@Nullable Item> items, String outcome) throws IOException {
        HttpCalls.Answer answer = http.post(batches, json.writeValueAsBytes(new BatchRequest(items)));
        List<String> ids = new ArrayList<>();
        if (answer.status() != 200) {
            return ids;
        }
        try {
            for (String line : answer.body().lines().toList()) {
                JsonNode transaction = json.readTree(line).path("transaction");
                if (transaction.has("id")
                        && transaction.path("outcome").asString("").equals(outcome)) {
                    ids.add(transaction.path("id").asString());
                }
            }
        } catch (JacksonException e) {
            throw new IOException("The answer to a batch cannot be read: " + e.getOriginalMessage(), e);
        }
        return ids;
    }
}
