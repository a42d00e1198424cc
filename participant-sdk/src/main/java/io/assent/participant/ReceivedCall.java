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
 * What the propagation headers of a request say.
 *
 * @param transaction the transaction in which the caller works
 * @param protocol the protocol it runs
 * @param timeLeft time that was left for it when the call was sent
 * @param prepareNow whether this is the last call to this service in the transaction, so that its branch is to be
 *     prepared before the answer
 * @param live the live branches that the caller knows at this service
 * @param waiting the participants whose branch is at work and waits, directly or not, for this call
 * @param path what the caller knows of the path that the answer will take
 */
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
     * Creates a call that carries only the tokens of its live branches.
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

    /** The live branch of this participant that the caller knows. */
    public Optional<LiveMember> live(String participant) {
        return live.stream()
                .filter(branch -> branch.participant().equals(participant))
                .findFirst();
    }
}
