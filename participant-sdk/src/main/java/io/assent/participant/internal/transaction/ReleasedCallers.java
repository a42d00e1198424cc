package io.assent.participant.internal.transaction;

import io.assent.participant.internal.http.Routes;
import io.assent.protocol.Vote;
import io.assent.protocol.api.Headers;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.MessageForm;
import io.assent.protocol.message.Reply;
import io.assent.protocol.message.ReplyBatch;
import io.assent.protocol.message.ReplyForm;
import jakarta.servlet.http.HttpServletRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Keeps callers of release 0.0.6 from aborting while this service replaces an instance of that release.
 *
 * <p>In that release, a service could skip the enlistment of its branch if the caller sent a <em>proof</em>, {@code
 * Assent-Path: proven}, that the response's headers reach it. If the response does not name the same service and
 * route, the caller suspects work that it has not learned of. It then <em>revokes</em> the proof at the instances that it
 * knows, with a PREPARE message whose token begins with {@code revoke:}.
 *
 * <p>This instance never skips an enlistment. It therefore ignores the proof, names itself in the response, and confirms
 * every revocation.
 *
 * @param endpoint supplies the participant's endpoint once it is known
 */
public record ReleasedCallers(String participant, Supplier<Optional<String>> endpoint) {

    /** Returns the parameters that name this instance in {@code Assent-Branch}, or none unless the request has a proof. */
    String parametersFor(HttpServletRequest request) {
        String path = request.getHeader(Headers.PATH);
        if (path == null || !path.startsWith("proven;")) {
            return "";
        }
        // The caller compares the route with the one that the earlier instance has derived in this way.
        String route = Integer.toHexString(Routes.of(request).hashCode());
        return endpoint.get()
                .map(url -> ";by=\"" + participant + "\";route=\"" + route + "\";instance=\"0\";at=\"" + url + "\"")
                .orElse("");
    }

    /** Confirms each revocation among a coordinator's messages with a READ_ONLY vote, and passes the others on. */
    public static ReplyBatch answer(MessageBatch batch, Function<MessageBatch, ReplyBatch> branches) {
        List<MessageForm> others = new ArrayList<>();
        List<ReplyForm> replies = new ArrayList<>();
        for (MessageForm form : Optional.ofNullable(batch.messages()).orElse(List.of())) {
            boolean revokes = form.token() != null && form.token().startsWith("revoke:");
            if (revokes && form.toMessage(0).orElse(null) instanceof Message.Prepare prepare) {
                replies.add(
                        ReplyForm.of(new Reply.Voted(prepare.transaction(), prepare.branch(), Vote.READ_ONLY, null)));
            } else {
                others.add(form);
            }
        }
        ReplyBatch ofBranches = branches.apply(new MessageBatch(others, batch.horizons()));
        Optional.ofNullable(ofBranches.replies()).ifPresent(replies::addAll);
        return new ReplyBatch(replies, ofBranches.problems());
    }
}
