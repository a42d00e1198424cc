package io.assent.coordinator.delivery;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.assent.protocol.Member;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.MessageForm;
import io.assent.protocol.message.Reply;
import io.assent.protocol.message.ReplyBatch;
import io.assent.protocol.message.ReplyForm;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Encodes requests to participants as JSON and decodes their responses. */
final class BatchCodec {

    /** The maximum size in bytes of a request's envelope, including its horizons. */
    static final int ENVELOPE_BYTES = 16 * 1024;

    private static final int MAX_HORIZONS = 256;

    /** An upper bound in bytes for the field names, punctuation, ID, enum values and numbers of a message. */
    private static final int MESSAGE_BYTES = 384;

    /** An upper bound in bytes for the field names and punctuation of a member. */
    private static final int MEMBER_BYTES = 40;

    /** An upper bound in bytes for the field names, punctuation and incarnation of an acceptor. */
    private static final int ACCEPTOR_BYTES = 64;

    private final JsonMapper json = JsonMapper.builder()
            .changeDefaultPropertyInclusion(inclusion -> inclusion.withValueInclusion(JsonInclude.Include.NON_NULL))
            .build();

    BatchCodec() {
        // Jackson introspects a type at its first use, which on a follower would prolong a failover.
        json.writerFor(MessageBatch.class);
        json.writerFor(MessageForm.class);
        json.readerFor(ReplyBatch.class);
    }

    /**
     * Encodes the body of a request.
     *
     * @param horizons the horizons to include, possibly none; those beyond the limit are omitted
     * @param now the current time in milliseconds, by the clock that set the deadlines
     */
    byte[] encode(List<Message> messages, List<String> horizons, long now) {
        List<MessageForm> forms =
                messages.stream().map(message -> MessageForm.of(message, now)).toList();
        List<String> limitedHorizons = horizons;
        if (horizons.size() > MAX_HORIZONS) {
            // A different sample each time, so that the participant eventually learns the horizon of every group.
            List<String> shuffled = new ArrayList<>(horizons);
            Collections.shuffle(shuffled);
            limitedHorizons = shuffled.subList(0, MAX_HORIZONS);
        }
        return json.writeValueAsBytes(new MessageBatch(forms, limitedHorizons.isEmpty() ? null : limitedHorizons));
    }

    /**
     * Decodes the replies in a response. A reply that is malformed or of an unknown type is skipped (rule P5).
     *
     * @throws JacksonException if the response as a whole is malformed
     */
    DeliveryResult decode(byte[] body) {
        ReplyBatch batch;
        try {
            batch = json.readValue(body, ReplyBatch.class);
        } catch (JacksonException e) {
            batch = new ReplyBatch(readIndividually(body));
        }
        List<ReplyForm> forms = Objects.requireNonNullElse(batch.replies(), List.of());
        List<Reply> replies =
                forms.stream().map(ReplyForm::toReply).flatMap(Optional::stream).toList();
        return DeliveryResult.of(replies, Objects.requireNonNullElse(batch.problems(), List.of()));
    }

    /** Parses each reply separately, so that one in the format of a later version does not invalidate the others. */
    private List<ReplyForm> readIndividually(byte[] body) {
        JsonNode replies = json.readTree(body).required("replies");
        return replies.valueStream()
                .map(this::readOne)
                .flatMap(Optional::stream)
                .toList();
    }

    private Optional<ReplyForm> readOne(JsonNode reply) {
        try {
            return Optional.ofNullable(json.treeToValue(reply, ReplyForm.class));
        } catch (JacksonException e) {
            return Optional.empty();
        }
    }

    /** Returns an upper bound for the size of a message in JSON, in bytes. */
    static int lengthOf(Message message) {
        return switch (message) {
            case Message.Prepare m ->
                lengthOf(m.branch(), m.token(), m.members())
                        + lengthOf(m.proof())
                        + m.acceptors().stream()
                                .mapToInt(acceptor ->
                                        ACCEPTOR_BYTES + lengthOf(acceptor.id().replica()) + lengthOf(acceptor.url()))
                                .sum();
            case Message.PreCommit m -> lengthOf(m.branch(), null, m.members());
            case Message.Commit m -> lengthOf(m.branch(), null, m.members());
            case Message.CommitOnePhase m -> lengthOf(m.branch(), m.token(), List.of());
            case Message.Abort m -> lengthOf(m.branch(), null, List.of());
            case Message.Inquire m -> lengthOf(m.branch(), m.from(), List.of());
        };
    }

    private static int lengthOf(String branch, @Nullable String extra, List<Member> members) {
        int length = MESSAGE_BYTES + lengthOf(branch) + lengthOf(extra);
        for (Member member : members) {
            length += MEMBER_BYTES + lengthOf(member.participant()) + lengthOf(member.endpoint());
        }
        return length;
    }

    private static int lengthOf(@Nullable String text) {
        int length = 0;
        for (int i = 0; text != null && i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ') {
                length += 6;
            } else if (c < 0x80) {
                length += c == '"' || c == '\\' ? 2 : 1;
            } else {
                length += 3;
            }
        }
        return length;
    }
}
