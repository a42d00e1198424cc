package io.assent.participant.internal.xa.branch;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.Reply;
import io.assent.protocol.message.ReplyBatch;
import io.assent.protocol.message.ReplyForm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the messages of coordinators and peers to their branches. Each message runs on its own virtual thread.
 *
 * <p>A request carries a batch of messages. The response is sent shortly after the first message has its result, and
 * contains the replies that are ready by then, so that a slow branch does not delay the others. The sender retries the
 * remaining messages.
 *
 * <p>Concurrency is limited according to the number of available connections. If a duplicate arrives while a message is
 * still being processed, both receive the same result.
 */
public final class MessageHandler implements ParticipantMessages, AutoCloseable {

    /** How long to wait for further results after the first one. */
    private static final Duration LINGER = Duration.ofMillis(20);

    /** How long a request waits for its first result. */
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(9);

    private static final Logger LOG = LoggerFactory.getLogger(MessageHandler.class);

    private final BranchRegistry branches;
    private final IncarnationTracker incarnations;
    private final HorizonTracker horizons;
    private final DirectVotes directVotes;
    private final CommitGate commitGate;
    private final Semaphore permits;
    private final Map<Message, CompletableFuture<Optional<Reply>>> inProgress = new ConcurrentHashMap<>();
    private final ExecutorService threads =
            Executors.newThreadPerTaskExecutor(BackgroundThreads.virtual("assent-message-"));

    /**
     * Creates a handler for the branches of one participant.
     *
     * @param directVotes sends votes to the acceptors of Paxos Commit
     * @param commitGate delays the acknowledgement of COMMIT until the work that follows the commit is done
     */
    public MessageHandler(
            BranchRegistry branches,
            IncarnationTracker incarnations,
            HorizonTracker horizons,
            DirectVotes directVotes,
            CommitGate commitGate) {
        this.branches = branches;
        this.incarnations = incarnations;
        this.horizons = horizons;
        this.directVotes = directVotes;
        this.commitGate = commitGate;
        this.permits = new Semaphore(branches.maxConcurrency());
    }

    /**
     * Returns a key that is equal for duplicates of a message. Of a PREPARE, it keeps only the fields that affect the
     * reply, because the deadline can differ between retries.
     */
    private static Message keyOf(Message message) {
        return message instanceof Message.Prepare p
                ? new Message.Prepare(p.transaction(), p.branch(), p.term(), List.of(), 0, p.token(), p.calls())
                : message;
    }

    @Override
    public ReplyBatch answer(MessageBatch batch) {
        horizons.verifyInBackground(batch.horizons());
        List<Message> messages = ownMessagesIn(batch);
        List<CompletableFuture<Optional<Reply>>> results =
                messages.stream().map(this::submit).toList();
        awaitFirstAndLinger(results);

        List<ReplyForm> replies = new ArrayList<>();
        List<ReplyBatch.Problem> problems = new ArrayList<>();
        for (int i = 0; i < messages.size(); i++) {
            Message message = messages.get(i);
            Optional<Reply> reply = results.get(i).getNow(Optional.empty());
            if (reply.isPresent()) {
                replies.add(ReplyForm.of(reply.get()));
            } else {
                problemOf(message).ifPresent(problems::add);
            }
        }
        return new ReplyBatch(replies, problems.isEmpty() ? null : problems);
    }

    /** Decodes the batch's messages for this participant. */
    private List<Message> ownMessagesIn(MessageBatch batch) {
        long now = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        return Optional.ofNullable(batch.messages()).orElse(List.of()).stream()
                .flatMap(form -> form.toMessage(now).stream())
                .filter(message -> message.branch().equals(branches.participant()))
                .toList();
    }

    private Optional<ReplyBatch.Problem> problemOf(Message unanswered) {
        return branches.lastError(unanswered.transaction())
                .map(error -> new ReplyBatch.Problem(
                        unanswered.transaction().toString(),
                        unanswered.branch(),
                        "its last database error was: " + error));
    }

    private CompletableFuture<Optional<Reply>> submit(Message message) {
        Message key = keyOf(message);
        CompletableFuture<Optional<Reply>> created = new CompletableFuture<>();
        CompletableFuture<Optional<Reply>> running = inProgress.putIfAbsent(key, created);
        if (running != null) {
            return running;
        }
        threads.execute(() -> handle(key, message, created));
        return created;
    }

    private void handle(Message key, Message message, CompletableFuture<Optional<Reply>> result) {
        // The branch may defer its reply until a running unit of work has ended. A callback handles the reply, so that
        // this thread does not wait for it.
        CompletableFuture<Void> _ = deliver(message).thenAccept(reply -> {
            Optional<Reply> finalReply = reply.flatMap(ofBranch -> followUp(message, ofBranch));
            inProgress.remove(key);
            result.complete(finalReply);
        });
    }

    /** Passes the message to its branch. If that is not possible, the reply is empty, so that the sender retries. */
    private CompletableFuture<Optional<Reply>> deliver(Message message) {
        permits.acquireUninterruptibly();
        try {
            if (message instanceof Message.Commit && !hasWorkedHere(message.transaction())) {
                commitGate.beforeForeignCommit();
            }
            // The ledger must first record that one of this participant's own coordinators began the transaction.
            // Recovery could otherwise attribute the prepared branch to another cluster, and never complete it.
            boolean mayPrepareOrCommit =
                    message instanceof Message.Prepare || message instanceof Message.CommitOnePhase;
            if (mayPrepareOrCommit && !incarnations.register(message.transaction())) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            return branches.receive(message);
        } catch (RuntimeException e) {
            logFailure(message, e);
            return CompletableFuture.completedFuture(Optional.empty());
        } finally {
            permits.release();
        }
    }

    /**
     * Returns whether this process is known to have run a unit of work in the branch. If not, the work may have been
     * done by another instance, or before a restart.
     */
    private boolean hasWorkedHere(TransactionId transaction) {
        return branches.find(transaction)
                .filter(branch -> branch.endedUnits().hasEndedUnit())
                .isPresent();
    }

    /** Does the work that follows a YES vote or a commit, and returns the reply for the sender, if it gets one. */
    private Optional<Reply> followUp(Message message, Reply reply) {
        if (message instanceof Message.Prepare prepare && allowsDirectVote(prepare, reply)) {
            return Optional.of(voteDirectly(prepare, reply));
        }
        if (message instanceof Message.Commit && reply instanceof Reply.Acknowledged acknowledgement) {
            return passGate(message, acknowledgement);
        }
        return Optional.of(reply);
    }

    /**
     * Lets the {@link CommitGate} delay or withhold the acknowledgement of a COMMIT. The reply to a COMMIT never waits
     * for a unit of work, so this method runs on the message's own thread, which the gate may safely block.
     */
    private Optional<Reply> passGate(Message message, Reply.Acknowledged acknowledgement) {
        try {
            return commitGate.review(acknowledgement);
        } catch (RuntimeException e) {
            logFailure(message, e);
            return Optional.empty();
        }
    }

    /** Omits the message's fields, which in a PREPARE include the proof that authorizes a vote. */
    private static void logFailure(Message message, RuntimeException failure) {
        LOG.error(
                "Failed to process a message. The sender will retry it: type={} transaction={}",
                message.getClass().getSimpleName(),
                message.transaction(),
                failure);
    }

    /**
     * Returns whether the reply is a vote that may also go directly to the acceptors of Paxos Commit.
     *
     * <p>The vote must be YES, because the acceptors take a direct vote as proof that the branch is durably prepared
     * (rule Q5).
     *
     * <p>The PREPARE must come from the leader of the term in which the transaction began (rule Q8). A direct vote
     * proposes the PREPARE's list of members in ballot 0, and Paxos allows only one proposal for each ballot.
     */
    private static boolean allowsDirectVote(Message.Prepare prepare, Reply reply) {
        return reply instanceof Reply.Voted voted
                && voted.vote() == Vote.YES
                && prepare.protocol().asksAcceptors()
                && prepare.term() == prepare.transaction().birthTerm()
                && !prepare.acceptors().isEmpty();
    }

    /**
     * Sends a YES vote to the acceptors. Returns a reply that is marked as direct, or the given reply if the vote was
     * not sent.
     */
    private Reply voteDirectly(Message.Prepare prepare, Reply reply) {
        boolean sent;
        try {
            sent = directVotes.cast(prepare);
        } catch (RuntimeException e) {
            LOG.error(
                    "Failed to send a vote to the acceptors. The leader will forward it: transaction={}",
                    prepare.transaction(),
                    e);
            return reply;
        }
        return sent ? new Reply.Voted(reply.transaction(), reply.branch(), Vote.YES, null, /* direct= */ true) : reply;
    }

    /** Waits for the first result, and then briefly for the others. */
    private static void awaitFirstAndLinger(List<CompletableFuture<Optional<Reply>>> results) {
        if (results.isEmpty()) {
            return;
        }
        CompletableFuture<?>[] all = results.toArray(CompletableFuture[]::new);
        if (await(CompletableFuture.anyOf(all), REPLY_TIMEOUT)) {
            await(CompletableFuture.allOf(all), LINGER);
        }
    }

    private static boolean await(CompletableFuture<?> future, Duration timeout) {
        try {
            future.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (ExecutionException e) {
            throw new IllegalStateException("A message result completed exceptionally", e);
        }
    }

    /** Stops accepting messages and waits for those in progress. */
    @Override
    public void close() {
        threads.close();
    }
}
