package io.assent.protocol.saga;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The steps whose results have reached an initiator. Each attempt of a step joins with the initiator's token and its
 * possible receipts as its data, and one of them returns to the initiator with the response. A join without a known
 * receipt therefore belongs to a request that the initiator has not seen, such as one that a proxy has retried.
 */
public record KnownReceipts(String initiator, Set<String> receipts) {

    /** Parses the initiator's token and its receipts, which are separated by spaces. */
    public static KnownReceipts parse(String text) {
        List<String> words = List.of(text.strip().split(" +", -1));
        return new KnownReceipts(words.getFirst(), Set.copyOf(words.subList(1, words.size())));
    }

    /**
     * Returns a participant that closing the active scope would keep without a known receipt.
     *
     * @param strict whether every join that can be compensated needs a receipt (S15), and not only the last join of
     *     each of this initiator's steps (S14)
     */
    Optional<Participant> firstUnknown(Saga saga, int scope, boolean strict) {
        if (!saga.scope(scope).isActive()) {
            return Optional.empty();
        }
        return saga.participants().stream()
                .filter(step -> saga.isWithin(step.scope(), scope)
                        && !saga.scope(step.scope()).isCancelled())
                .filter(step -> lacks(parse(step.data())) || (strict && !coversAllJoins(step)))
                .findFirst();
    }

    private boolean lacks(KnownReceipts joined) {
        return joined.initiator.equals(initiator) && !covers(joined);
    }

    private boolean coversAllJoins(Participant step) {
        return !step.links().has(Relation.COMPENSATE)
                || JoinData.all(step.data()).map(KnownReceipts::parse).allMatch(this::covers);
    }

    private boolean covers(KnownReceipts joined) {
        return joined.initiator.equals(initiator) && !Collections.disjoint(joined.receipts, receipts);
    }
}
