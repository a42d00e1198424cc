package io.assent.benchmarks.load;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.BranchRequest;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import tools.jackson.databind.json.JsonMapper;

/** Begins transactions, enlists their branches and keeps them open until {@link #abortAll} is called. */
public final class OpenTransactions {

    private static final byte[] NOTHING = "{}".getBytes(StandardCharsets.UTF_8);

    private final HttpCalls http;
    private final URI leader;
    private final byte[] begin;
    private final List<byte[]> branches;
    private final Queue<String> locations = new ConcurrentLinkedQueue<>();

    /**
     * Creates an empty set of transactions.
     *
     * @param leader the base URL of the leader
     * @param participants the participants with a branch in each transaction
     */
    public OpenTransactions(HttpCalls http, URI leader, List<Participant> participants) {
        this.http = http;
        this.leader = leader;
        JsonMapper json = JsonMapper.builder()
                .changeDefaultPropertyInclusion(inclusion -> inclusion.withValueInclusion(JsonInclude.Include.NON_NULL))
                .build();
        this.begin = json.writeValueAsBytes(new BeginRequest("TWO_PHASE", "PT30M", null, null, null));
        this.branches = participants.stream()
                .map(p -> json.writeValueAsBytes(
                        new BranchRequest(p.id(), p.endpoint().toString(), null, null, null, null, null, null)))
                .toList();
    }

    /**
     * Begins the given number of transactions.
     *
     * @return the total number of open transactions
     */
    public long begin(long count, int callers) {
        Callers.each(count, callers, number -> {
            HttpCalls.Response begun = http.post(leader.resolve("/v1/transactions"), begin);
            String location = begun.location();
            if (location == null) {
                return;
            }
            locations.add(location);
            for (byte[] branch : branches) {
                http.post(leader.resolve(location + "/branches"), branch);
            }
        });
        return locations.size();
    }

    /**
     * Aborts all open transactions.
     *
     * @return the number of confirmed aborts
     */
    public long abortAll(int callers) {
        AtomicLong aborted = new AtomicLong();
        Callers.each(locations.size(), callers, number -> {
            String location = locations.poll();
            if (location != null
                    && http.post(leader.resolve(location + "/abort"), NOTHING).status() == 200) {
                aborted.incrementAndGet();
            }
        });
        return aborted.get();
    }
}
