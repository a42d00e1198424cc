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
 * Supports calling services that run release 0.0.6 of the SDK. Without this class, they could abort transactions while
 * this instance replaces one of that release.
 *
 * <p>In that release, a caller could send {@code Assent-Path: proven} as a <em>proof</em> that the headers of the
 * service's responses reach the caller. The service could then skip the enlistment of its branch. Such a caller expects
 * the response to name the same service and route as before, and otherwise suspects work that it has not learned of. It
 * then <em>revokes</em> the proof at the instances that it knows, with a PREPARE message whose token begins with {@code
 * revoke:}.
 *
 * <p>This instance never skips an enlistment, so it does not rely on the proof. It only names itself in the response,
 * and confirms every revocation.
 *
 * @param endpoint supplies the participant's endpoint once it is known
 */
public record LegacyCallers(String participant, Supplier<Optional<String>> endpoint) {

    /**
     * Returns the parameters that name this instance in {@code Assent-Branch}. Returns the empty string if the request
     * has no proof, or the endpoint is not known yet.
     */
    String parametersFor(HttpServletRequest request) {
        String path = request.getHeader(Headers.PATH);
        if (path == null || !path.startsWith("proven;")) {
            return "";
        }
        // The caller compares this value with the one from an instance of release 0.0.6, which used the same hash.
        String route = Integer.toHexString(Routes.of(request).hashCode());
        return endpoint.get()
                .map(url -> ";by=\"" + participant + "\";route=\"" + route + "\";instance=\"0\";at=\"" + url + "\"")
                .orElse("");
    }

    /**
     * Confirms each revocation among a coordinator's messages with a READ_ONLY vote.
     *
     * @param branches handles all other messages, and returns their replies
     */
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
