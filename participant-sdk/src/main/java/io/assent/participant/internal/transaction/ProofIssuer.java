package io.assent.participant.internal.transaction;

import io.assent.participant.PathProof;
import io.assent.participant.internal.http.PathHeader;
import io.assent.participant.internal.http.RevocationToken;
import io.assent.participant.internal.http.Routes;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.MessageForm;
import io.assent.protocol.message.Reply;
import io.assent.protocol.message.ReplyBatch;
import io.assent.protocol.message.ReplyForm;
import jakarta.servlet.http.HttpServletRequest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Issues the proofs of this instance, accepts them in place of an enlistment, and votes on their revocation (rule L9).
 *
 * <p>A proof names the process, because only the process knows for which calls it has skipped the enlistment. This class
 * is thread-safe.
 */
public final class ProofIssuer {

    /** Covers a revocation's timeout at about 5,000 calls per second, in 1 MiB. */
    private static final int REMEMBERED_CALLS = 65_536;

    private final String participant;
    private final Supplier<Optional<String>> endpoint;
    private final String instance = Long.toUnsignedString(new SecureRandom().nextLong(), Character.MAX_RADIX);
    private final ProofUses uses = new ProofUses(REMEMBERED_CALLS);

    /** Creates the issuer of a participant, which issues proofs once its endpoint is known. */
    public ProofIssuer(String participant, Supplier<Optional<String>> endpoint) {
        this.participant = participant;
        this.endpoint = endpoint;
    }

    /** Returns the proof for the response to a request whose handler has been chosen. */
    @Nullable
    PathProof issue(HttpServletRequest request) {
        String route = Integer.toHexString(Routes.of(request).hashCode());
        return endpoint.get()
                .map(url -> new PathProof(participant, route, instance, url))
                .orElse(null);
    }

    /** Returns whether this {@code Assent-Path} lets the route skip the enlistment. If so, it cannot be revoked. */
    boolean accept(String header, String route) {
        PathHeader presented = PathHeader.parse(header);
        return presented != null
                && presented.instances().contains(instance)
                && presented.routes().contains(route)
                && uses.use(presented.call());
    }

    /** Votes on the revocations among a coordinator's messages, and passes the others to the branches. */
    public ReplyBatch answer(MessageBatch batch, Function<MessageBatch, ReplyBatch> branches) {
        List<MessageForm> others = new ArrayList<>();
        List<ReplyForm> replies = new ArrayList<>();
        for (MessageForm form : Optional.ofNullable(batch.messages()).orElse(List.of())) {
            RevocationToken token = RevocationToken.parse(form.token());
            if (token != null && form.toMessage(0).orElse(null) instanceof Message.Prepare prepare) {
                replies.add(ReplyForm.of(vote(prepare, token)));
            } else {
                others.add(form);
            }
        }
        if (replies.isEmpty()) {
            return branches.apply(batch);
        }
        Optional.ofNullable(branches.apply(new MessageBatch(others, batch.horizons()))
                        .replies())
                .ifPresent(replies::addAll);
        return new ReplyBatch(replies);
    }

    private Reply vote(Message.Prepare prepare, RevocationToken token) {
        Optional<String> objection = token.instance().equals(instance)
                ? uses.revoke(token.call(), Duration.ofSeconds(token.seconds()))
                : Optional.of("it has restarted, and no longer knows whether it has executed the call");
        Vote vote = objection.isEmpty() ? Vote.READ_ONLY : Vote.NO;
        return new Reply.Voted(prepare.transaction(), prepare.branch(), vote, objection.orElse(null));
    }
}
