package io.assent.benchmarks.load;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.CommitBranch;
import io.assent.protocol.api.CommitRequest;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs a transaction through the REST API: a begin request, then a commit request that returns when all branches have
 * acknowledged. Requests go to the leader named in responses, or to the next node after a failure.
 */
public final class RestTransaction implements Workload {

    private static final long PAUSE_NANOS = 20_000_000;

    private final HttpCalls http;
    private final List<URI> nodes;
    private final Duration retryTimeout;
    private final byte[] begin;
    private final List<byte[]> commits = new ArrayList<>();
    private final AtomicInteger node = new AtomicInteger();

    /**
     * The options of a transaction.
     *
     * @param variant the protocol variant
     * @param branches the number of branches
     * @param retryTimeout how long to retry a begin or commit request that finds no leader; zero disables retries
     */
    public record TransactionOptions(ProtocolVariant variant, int branches, Duration retryTimeout) {

        /** Returns the options for two branches and two-phase commit. */
        public static TransactionOptions twoPhase(Duration retryTimeout) {
            return new TransactionOptions(ProtocolVariant.TWO_PHASE, 2, retryTimeout);
        }
    }

    /**
     * Creates a workload whose transactions use adjacent participants in the list.
     *
     * @param nodes the base URLs of the coordinators
     * @param participants at least one participant for each branch
     */
    public RestTransaction(
            HttpCalls http, List<URI> nodes, List<Participant> participants, TransactionOptions options) {
        this.http = http;
        this.nodes = List.copyOf(nodes);
        this.retryTimeout = options.retryTimeout();
        JsonMapper json = JsonMapper.builder()
                .changeDefaultPropertyInclusion(inclusion -> inclusion.withValueInclusion(JsonInclude.Include.NON_NULL))
                .build();
        this.begin = json.writeValueAsBytes(new BeginRequest(options.variant().protocol(), "PT30S", null, null, null));
        for (int i = 0; i < participants.size(); i++) {
            List<@Nullable CommitBranch> branches = new ArrayList<>();
            for (int next = i; next < i + options.branches(); next++) {
                branches.add(branch(participants.get(next % participants.size()), options.variant()));
            }
            commits.add(json.writeValueAsBytes(new CommitRequest(branches, null, null)));
        }
    }

    private static CommitBranch branch(Participant participant, ProtocolVariant variant) {
        return new CommitBranch(
                participant.id(),
                participant.endpoint().toString(),
                null,
                // Two-phase commit is the default. Omit it so that the request has its usual size.
                variant.protocol().equals("TWO_PHASE") ? null : List.of(variant.protocol()),
                null,
                null,
                null,
                variant.handsVotesOver() ? "YES" : null);
    }

    @Override
    public Attempt attempt(long number) {
        return attempt(number, null);
    }

    /** Returns a workload that begins each transaction with a new idempotency key. */
    public Workload withKeys() {
        return number -> attempt(number, UUID.randomUUID().toString());
    }

    private Attempt attempt(long number, @Nullable String key) {
        long patientUntil = System.nanoTime() + retryTimeout.toNanos();
        Step begun = step("/v1/transactions", begin, key, patientUntil);
        String location = begun.response() == null ? null : begun.response().location();
        if (location == null) {
            return new Attempt(begun.failure(), null, 0);
        }
        long since = System.nanoTime();
        byte[] commit = commits.get((int) (number % commits.size()));
        Step committed = step(location + "/commit", commit, null, patientUntil);
        String id = location.substring(location.lastIndexOf('/') + 1);
        return new Attempt(committed.failure(), id, System.nanoTime() - since);
    }

    /** A response, if any, and its failure label, which is {@link Attempt#COMMITTED} on success. */
    private record Step(HttpCalls.@Nullable Response response, String failure) {}

    private Step step(String path, byte[] body, @Nullable String key, long patientUntil) {
        Step last = once(path, body, key);
        while (!isSettled(last) && System.nanoTime() - patientUntil < 0) {
            LockSupport.parkNanos(PAUSE_NANOS);
            last = once(path, body, key);
        }
        return last;
    }

    private static boolean isSettled(Step step) {
        return step.response() != null
                && step.response().status() / 100 != 5
                && step.response().status() != 202;
    }

    private Step once(String path, byte[] body, @Nullable String key) {
        int target = node.get();
        try {
            HttpCalls.Response response = http.post(nodes.get(target).resolve(path), body, key);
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
