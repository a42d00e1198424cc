package io.assent.benchmarks.load;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.CommitBranch;
import io.assent.protocol.api.CommitRequest;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs a transaction through the REST API: a begin request, then a commit request that returns when all branches have
 * acknowledged. Requests go to the leader named in responses, or to the next node after a failure.
 */
public final class RestTransaction implements Workload {

    private final HttpCalls http;
    private final List<URI> nodes;
    private final byte[] begin;
    private final byte[] commit;
    private final AtomicInteger node = new AtomicInteger();

    /**
     * Creates a workload of two-phase commits.
     *
     * @param nodes the base URLs of the coordinators
     * @param participants the participants with a branch in each transaction
     */
    public RestTransaction(HttpCalls http, List<URI> nodes, List<Participant> participants) {
        this.http = http;
        this.nodes = List.copyOf(nodes);
        JsonMapper json = JsonMapper.builder()
                .changeDefaultPropertyInclusion(inclusion -> inclusion.withValueInclusion(JsonInclude.Include.NON_NULL))
                .build();
        this.begin = json.writeValueAsBytes(new BeginRequest("TWO_PHASE", "PT30S", null, null, null));
        List<@Nullable CommitBranch> branches = participants.stream()
                .<@Nullable CommitBranch>map(one ->
                        new CommitBranch(one.id(), one.endpoint().toString(), null, null, null, null, null, null))
                .toList();
        this.commit = json.writeValueAsBytes(new CommitRequest(branches, null, null));
    }

    @Override
    public Attempt attempt(long number) {
        Step begun = send("/v1/transactions", begin);
        String location = begun.response() == null ? null : begun.response().location();
        if (location == null) {
            return new Attempt(begun.failure(), null, 0);
        }
        long since = System.nanoTime();
        Step committed = send(location + "/commit", commit);
        String id = location.substring(location.lastIndexOf('/') + 1);
        return new Attempt(committed.failure(), id, System.nanoTime() - since);
    }

    /** A response, if any, and its failure label, which is {@link Attempt#COMMITTED} on success. */
    private record Step(HttpCalls.@Nullable Response response, String failure) {}

    private Step send(String path, byte[] body) {
        int target = node.get();
        try {
            HttpCalls.Response response = http.post(nodes.get(target).resolve(path), body);
            follow(target, response);
            boolean good = response.status() == 200 || response.status() == 201;
            return new Step(response, good ? Attempt.COMMITTED : FailureLabels.of(response));
        } catch (IOException e) {
            next(target);
            return new Step(null, FailureLabels.of(e));
        }
    }

    private void follow(int target, HttpCalls.Response response) {
        String leader = response.leader();
        int index = leader == null ? -1 : nodes.indexOf(URI.create(leader));
        if (index >= 0 && index != target) {
            node.compareAndSet(target, index);
        } else if (response.status() == 503) {
            next(target);
        }
    }

    private void next(int target) {
        node.compareAndSet(target, (target + 1) % nodes.size());
    }
}
