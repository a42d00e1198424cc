package io.assent.participant;

import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Internal: the propagation headers of an incoming request. The record's components cannot change, because they are
 * part of an earlier release's API. {@code IncomingCall} therefore holds the headers that have been added since.
 *
 * @param transaction the caller's transaction
 * @param protocol the transaction's commit protocol
 * @param timeLeft the transaction's remaining time when the call was sent
 * @param prepareNow whether this is the transaction's last call to this service, so that the branch must be prepared
 *     before the response is sent
 * @param live the branches that the caller knows to be open in an instance of their service
 * @param waiting the participants whose active branch is waiting, directly or indirectly, for this call
 * @param path a component of the earlier API, which the SDK never reads
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag that hides an element.
public record ReceivedCall(
        TransactionId transaction,
        Protocol protocol,
        Duration timeLeft,
        boolean prepareNow,
        List<LiveMember> live,
        Set<String> waiting,
        AnswerPath path) {

    public ReceivedCall {
        live = List.copyOf(live);
        waiting = Set.copyOf(waiting);
    }

    /**
     * Creates a call that contains only the tokens of its live branches.
     *
     * @param tokens the token of each live branch, by participant ID
     */
    public ReceivedCall(
            TransactionId transaction,
            Protocol protocol,
            Duration timeLeft,
            boolean prepareNow,
            Map<String, String> tokens) {
        this(
                transaction,
                protocol,
                timeLeft,
                prepareNow,
                tokens.entrySet().stream()
                        .map(token -> new LiveMember(token.getKey(), token.getValue(), null))
                        .toList(),
                Set.of(),
                AnswerPath.UNTOLD);
    }

    /** Returns the token of each live branch, by participant ID. */
    public Map<String, String> tokens() {
        return live.stream()
                .collect(Collectors.toUnmodifiableMap(
                        LiveMember::participant, LiveMember::token, (first, duplicate) -> first));
    }

    /** Returns the given participant's live branch, if the caller knows one. */
    public Optional<LiveMember> live(String participant) {
        return live.stream()
                .filter(branch -> branch.participant().equals(participant))
                .findFirst();
    }
}
