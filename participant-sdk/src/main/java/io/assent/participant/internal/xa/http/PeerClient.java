package io.assent.participant.internal.xa.http;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.http.endpoint.PeerSecret;
import io.assent.participant.internal.xa.branch.PeerInquirer;
import io.assent.protocol.Member;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.MessageForm;
import io.assent.protocol.message.Reply;
import io.assent.protocol.message.ReplyBatch;
import io.assent.protocol.message.ReplyForm;
import io.assent.transport.Tls;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks a branch's <em>peers</em>, the other members of its transaction, for their state over HTTP. Each inquiry runs on
 * a virtual thread. This client drops an inquiry that exceeds the concurrency limit, because the branch asks again
 * later.
 */
public final class PeerClient implements PeerInquirer, AutoCloseable {

    private static final int MAX_CONCURRENT_INQUIRIES = 16;
    private static final Logger LOG = LoggerFactory.getLogger(PeerClient.class);

    private final @Nullable PeerSecret secret;
    private final JsonPoster poster;
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT_INQUIRIES);
    private final ExecutorService threads =
            Executors.newThreadPerTaskExecutor(BackgroundThreads.virtual("assent-peer-"));

    /**
     * Creates a client with its own connections.
     *
     * @param secret the peers' secret, or null if they require none
     * @param connectTimeout the timeout for establishing a connection
     * @param requestTimeout the timeout for receiving the complete response
     */
    public PeerClient(@Nullable PeerSecret secret, Tls tls, Duration connectTimeout, Duration requestTimeout) {
        this.secret = secret;
        this.poster = new JsonPoster(tls, connectTimeout, requestTimeout);
    }

    @Override
    public void inquire(Member peer, Message.Inquire inquiry, Consumer<Reply.StateReported> onReply) {
        if (!permits.tryAcquire()) {
            return;
        }
        threads.execute(() -> {
            try {
                send(peer, inquiry, onReply);
            } finally {
                permits.release();
            }
        });
    }

    private void send(Member peer, Message.Inquire inquiry, Consumer<Reply.StateReported> onReply) {
        try {
            // The second argument, the current time, matters only for a PREPARE.
            MessageBatch request = new MessageBatch(List.of(MessageForm.of(inquiry, 0)), List.of());
            Map<String, String> headers = secret == null ? Map.of() : secret.headersFor(peer.endpoint());
            ReplyBatch response = poster.send(URI.create(peer.endpoint()), headers, request, ReplyBatch.class);
            for (ReplyForm form : Objects.requireNonNullElse(response.replies(), List.<ReplyForm>of())) {
                form.toReply().ifPresent(reply -> {
                    boolean matches = reply.transaction().equals(inquiry.transaction())
                            && reply.branch().equals(peer.participant());
                    if (matches && reply instanceof Reply.StateReported state) {
                        LOG.info(
                                "A peer reported its state: transaction={} peer={} state={}",
                                state.transaction(),
                                state.branch(),
                                state.state());
                        onReply.accept(state);
                    }
                });
            }
        } catch (IOException | IllegalArgumentException e) {
            LOG.info(
                    "An inquiry to a peer failed and will be retried: transaction={} peer={} endpoint={}: {}",
                    inquiry.transaction(),
                    peer.participant(),
                    peer.endpoint(),
                    e.getMessage());
        }
    }

    /** Stops accepting inquiries and waits for those in flight. */
    @Override
    public void close() {
        threads.close();
        poster.close();
    }
}
