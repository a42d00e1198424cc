package io.assent.participant.internal.state;

import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The propagation headers of an incoming request.
 *
 * @param transaction the caller's transaction
 * @param protocol the transaction's commit protocol
 * @param timeLeft the transaction's remaining time when the call was sent
 * @param prepareNow whether this is the transaction's last call to this service, so that the branch must be prepared
 *     before the response is sent
 * @param live the branches that the caller knows to be open in an instance of their service
 * @param waiting the participants whose active branch is waiting, directly or indirectly, for this call
 */
public record ReceivedCall(
        TransactionId transaction,
        Protocol protocol,
        Duration timeLeft,
        boolean prepareNow,
        List<LiveMember> live,
        Set<String> waiting) {

    public ReceivedCall {
        live = List.copyOf(live);
        waiting = Set.copyOf(waiting);
    }

    /** Returns the given participant's live branch, if the caller knows one. */
    public Optional<LiveMember> live(String participant) {
        return live.stream()
                .filter(branch -> branch.participant().equals(participant))
                .findFirst();
    }
}
