package io.assent.participant.internal.xa.http;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.concurrent.Throttle;
import io.assent.participant.internal.http.ClientSecurity;
import io.assent.participant.internal.xa.branch.DirectVotes;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.Member;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.ParticipantAddress;
import io.assent.protocol.message.VotesAnswerForm;
import io.assent.protocol.message.VotesForm;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import tools.jackson.core.JacksonException;

/**
 * Under Paxos Commit, sends a branch's YES vote directly to the <i>acceptors</i>, which are the coordinators' stores
 * for votes. That saves the hop through the leader.
 *
 * <p>The PREPARE lists the acceptors. A vote first goes to just enough of them to form a majority, in the order of that
 * list. As soon as one of these fails to accept the vote, it also goes to the remaining acceptors, the
 * <i>fallbacks</i>. Votes queued for the same acceptor share a request. Nothing is retried, because the leader relays
 * any vote that the acceptors do not report. This class is thread-safe.
 */
public final class AcceptorClient implements DirectVotes, AutoCloseable {

    /** The maximum number of votes in flight. Further votes are left for the leader to relay. */
    static final int MAX_PENDING_VOTES = 512;

    static final int MAX_VOTES_PER_REQUEST = 256;

    private static final int MAX_BYTES_PER_REQUEST = 400 * 1024;

    /** The limit of concurrent requests per acceptor, the same as a coordinator's limit per participant. */
    private static final int MAX_CONCURRENT_REQUESTS = 4;

    private static final Logger LOG = LoggerFactory.getLogger(AcceptorClient.class);

    private final AcceptorAccess access;
    private final ClientSecurity security;
    private final JsonPoster post;
    private final ExecutorService threads =
            Executors.newThreadPerTaskExecutor(BackgroundThreads.virtual("assent-vote-"));

    private final Throttle outageLog = new Throttle(Duration.ofSeconds(5));

    // The monitor guards these fields and the mutable state of votes and queues. Nothing blocks while holding it.
    private final Map<AcceptorList.Entry, VoteQueue> queues = new HashMap<>();
    private int pendingVotes;
    private boolean closed;

    /**
     * Creates a client with its own connections.
     *
     * @param coordinators supplies the base URLs of the known coordinators
     * @param timeout how long to wait for an acceptor before a vote goes to the remaining ones
     */
    public AcceptorClient(
            ClientSecurity security, Recipients recipients, Supplier<List<URI>> coordinators, Duration timeout) {
        this(security, new AcceptorAccess(recipients, coordinators), new JsonPoster(security.tls(), timeout, timeout));
    }

    /** Creates a client that sends its requests through the given poster, and closes the poster with itself. */
    AcceptorClient(ClientSecurity security, AcceptorAccess access, JsonPoster post) {
        this.access = access;
        this.security = security;
        this.post = post;
    }

    /**
     * Selects which acceptor URLs in a PREPARE may receive votes. If this service has a secret for the coordinators,
     * each vote carries it, so the sender of a forged PREPARE could otherwise obtain it.
     */
    public enum Recipients {
        /** Any URL, because a secret proves that the PREPARE came from a coordinator. */
        ALL,
        /** Known coordinators and loopback addresses. */
        COORDINATORS_AND_THIS_MACHINE,
        /** Known coordinators only. */
        COORDINATORS
    }

    /** A vote in flight. */
    private static final class PendingVote {

        private final VotesForm.Item form;

        /** The approximate size of the members in JSON, which make up most of a vote. */
        private final int bytes;

        /** The fallback acceptors, which receive the vote only if another one does not accept it. */
        private List<Target> fallbacks;

        /** The number of acceptors whose response is outstanding. */
        private int pendingResponses;

        PendingVote(VotesForm.Item form, List<Target> fallbacks) {
            this.form = form;
            this.fallbacks = fallbacks;
            this.bytes = Objects.requireNonNullElse(form.participants(), List.<ParticipantAddress>of()).stream()
                    .mapToInt(PendingVote::bytesOf)
                    .sum();
        }

        private static int bytesOf(ParticipantAddress address) {
            return String.valueOf(address.participant()).length()
                    + String.valueOf(address.endpoint()).length()
                    + "{'participant':'','endpoint':''},".length();
        }

        /** Returns the fallbacks on the first call only, so that none of them receives the vote twice. */
        List<Target> takeFallbacks() {
            List<Target> taken = fallbacks;
            fallbacks = List.of();
            return taken;
        }

        VoteKey key() {
            return new VoteKey(form.transaction(), form.branch());
        }
    }

    /** Identifies a vote in a response. */
    private record VoteKey(
            @Nullable String transaction, @Nullable String branch) {}

    /** An acceptor and its vote URL. */
    private record Target(AcceptorList.Entry acceptor, URI votes) {}

    /** The votes for one acceptor. The queue exists only while votes are waiting or in flight. */
    private static final class VoteQueue {
        private final Deque<PendingVote> waiting = new ArrayDeque<>();

        /** The number of threads that send this queue's votes, each in one request at a time. */
        private int senders;

        /** Removes as many votes as fit into one request, but at least one if any is waiting. */
        List<PendingVote> takeBatch() {
            List<PendingVote> batch = new ArrayList<>();
            int bytes = 0;
            while (!waiting.isEmpty() && batch.size() < MAX_VOTES_PER_REQUEST) {
                bytes += waiting.element().bytes;
                if (bytes > MAX_BYTES_PER_REQUEST && !batch.isEmpty()) {
                    break;
                }
                batch.add(waiting.remove());
            }
            return batch;
        }
    }

    @Override
    public boolean cast(Message.Prepare prepare) {
        List<Target> targets = targets(prepare.acceptors());
        int majority = prepare.acceptors().size() / 2 + 1;
        if (targets.size() < majority || !hasUsableMembers(prepare)) {
            return false;
        }
        List<Target> fallbacks = targets.subList(majority, targets.size());
        PendingVote vote = new PendingVote(form(prepare), fallbacks);
        synchronized (this) {
            if (closed || pendingVotes >= MAX_PENDING_VOTES) {
                return false;
            }
            pendingVotes++;
            targets.subList(0, majority).forEach(target -> enqueue(vote, target));
            return true;
        }
    }

    /** A vote carries the list of members, which must include this branch and have an endpoint for each member. */
    private static boolean hasUsableMembers(Message.Prepare prepare) {
        return prepare.members().stream().map(Member::participant).anyMatch(prepare.branch()::equals)
                && prepare.members().stream().map(Member::endpoint).noneMatch(String::isEmpty);
    }

    private List<Target> targets(List<AcceptorList.Entry> acceptors) {
        List<Target> targets = new ArrayList<>();
        for (AcceptorList.Entry acceptor : acceptors.stream().distinct().toList()) {
            access.votesUrl(acceptor.url()).ifPresent(votes -> targets.add(new Target(acceptor, votes)));
        }
        return targets;
    }

    /**
     * Builds the vote. The members are copied exactly as the leader sent them, because the PREPARE's proof is a MAC
     * over that list, which the acceptor verifies (rule Q11).
     */
    private static VotesForm.Item form(Message.Prepare prepare) {
        return new VotesForm.Item(
                prepare.transaction().toString(),
                prepare.branch(),
                prepare.members().stream()
                        .map(member -> new ParticipantAddress(member.participant(), member.endpoint()))
                        .toList(),
                prepare.proof());
    }

    /** Queues the vote for one acceptor, and starts another sender if the limit allows. The caller has the monitor. */
    private void enqueue(PendingVote vote, Target target) {
        if (closed) {
            return;
        }
        vote.pendingResponses++;
        VoteQueue queue = queues.computeIfAbsent(target.acceptor(), _ -> new VoteQueue());
        queue.waiting.add(vote);
        if (queue.senders < MAX_CONCURRENT_REQUESTS) {
            queue.senders++;
            threads.execute(() -> drain(target, queue));
        }
    }

    private void drain(Target target, VoteQueue queue) {
        List<PendingVote> batch = nextBatchOrRetire(target, queue);
        while (!batch.isEmpty()) {
            List<VotesForm.Item> votes = batch.stream().map(vote -> vote.form).toList();
            onResponse(queue, batch, send(target, votes));
            batch = nextBatchOrRetire(target, queue);
        }
    }

    /** Sends the votes and returns the acceptor's response, or empty if there is no usable one. */
    private Optional<VotesAnswerForm> send(Target target, List<VotesForm.Item> votes) {
        AcceptorList.Entry acceptor = target.acceptor();
        VotesForm form = new VotesForm(acceptor.id().replica(), acceptor.id().incarnationText(), votes);
        try {
            return Optional.of(post.send(target.votes(), security.headers(), form, VotesAnswerForm.class));
        } catch (IOException | JacksonException e) {
            LOG.atLevel(outageLog.tryAcquire() ? Level.INFO : Level.DEBUG)
                    .log(
                            "An acceptor is unavailable. Its votes are sent to the other acceptors:"
                                    + " acceptor={} url={}: {}",
                            acceptor.id(),
                            acceptor.url(),
                            e.getMessage());
            return Optional.empty();
        } catch (RuntimeException e) {
            LOG.error("Failed to send votes: acceptor={}", acceptor.id(), e);
            return Optional.empty();
        }
    }

    /** Takes the votes for the next request. If none is queued, this sender retires. The last one removes the queue. */
    private synchronized List<PendingVote> nextBatchOrRetire(Target target, VoteQueue queue) {
        List<PendingVote> batch = queue.takeBatch();
        if (batch.isEmpty()) {
            queue.senders--;
            if (queue.senders == 0) {
                queues.remove(target.acceptor(), queue);
            }
        }
        return batch;
    }

    /**
     * Processes the result of a request. If the acceptor did not respond, the votes still queued for it fail over
     * immediately instead of waiting for their own timeout.
     */
    private void onResponse(VoteQueue queue, List<PendingVote> batch, Optional<VotesAnswerForm> response) {
        Set<VoteKey> accepted = response.map(AcceptorClient::accepted).orElse(Set.of());
        synchronized (this) {
            List<PendingVote> finished = new ArrayList<>(batch);
            if (response.isEmpty()) {
                finished.addAll(queue.waiting);
                queue.waiting.clear();
            }
            for (PendingVote vote : finished) {
                if (!accepted.contains(vote.key())) {
                    vote.takeFallbacks().forEach(fallback -> enqueue(vote, fallback));
                }
                // The fallbacks are enqueued first. Otherwise pendingResponses could reach zero twice, and the vote
                // would be subtracted from pendingVotes twice.
                vote.pendingResponses--;
                if (vote.pendingResponses == 0) {
                    pendingVotes--;
                }
            }
        }
    }

    private static Set<VoteKey> accepted(VotesAnswerForm response) {
        return Objects.requireNonNullElse(response.replies(), List.<VotesAnswerForm.Item>of()).stream()
                .filter(item -> Boolean.TRUE.equals(item.accepted()))
                .map(item -> new VoteKey(item.transaction(), item.branch()))
                .collect(Collectors.toSet());
    }

    /** Stops accepting votes. Those already queued are still sent once. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        threads.close();
        post.close();
    }
}
