package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaContext;
import io.assent.protocol.api.LraHeaders;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;

/**
 * The receipts of the steps whose results have reached one context. An HTTP library or a proxy can hide a request, by
 * retrying it or following its redirect. Each attempt of a step therefore leaves two receipts at the coordinator, and
 * returns one with the response. That of a failure is random. That of a success is the same for all attempts on all
 * instances, because only one of them can commit. The coordinator closes a saga only with a receipt for every join.
 *
 * <p>A service without the SDK would not return receipts. It does not pass on the initiator's token either, so the steps
 * behind it leave none. This class is thread-safe.
 */
final class StepReceipts {

    /** Twice the steps of a saga, which keeps a header below 3 KB. Losing a receipt can only cancel the saga. */
    private static final int LIMIT = 256;

    private static final Pattern TOKEN = Pattern.compile("[0-9a-f]{8}");

    private final String initiator;
    private final SequencedSet<String> known = new LinkedHashSet<>();

    /** Creates an instance for the initiator with this token. Any other text means that no initiator checks receipts. */
    StepReceipts(String initiator) {
        this.initiator = isToken(initiator) ? initiator : "";
    }

    /** Returns a new receipt, or token of an initiator. */
    static String newToken() {
        return HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt());
    }

    /** Returns the token of all executions of a saga with an idempotency key (rule S19). Every release must agree on it. */
    static String sharedToken(SagaContext saga) {
        return CallIdAllocator.digest(saga.id()).substring(0, 8);
    }

    static boolean isToken(String text) {
        return TOKEN.matcher(text).matches();
    }

    /** Returns the initiator's token, or the empty string. */
    String initiator() {
        return initiator;
    }

    /** Returns the participant data with which an attempt joins, possibly empty. */
    String dataOf(String success, String failure) {
        return initiator.isEmpty() ? "" : String.join(" ", initiator, success, failure);
    }

    /** Returns the receipt for the success of a step. */
    static String ofSuccess(StepTable table, StepRecord step) {
        return CallIdAllocator.digest(table.participant() + " " + step.id()).substring(0, 8);
    }

    /** Adds those of the words that are receipts. */
    synchronized void addAll(Collection<String> words) {
        words.stream().filter(StepReceipts::isToken).forEach(known::addLast);
        while (known.size() > LIMIT) {
            known.removeFirst();
        }
    }

    synchronized List<String> all() {
        return List.copyOf(known);
    }

    /**
     * Returns the header that presents the receipts to a coordinator. Call this before checking for doubts, because a
     * call on another thread adds its doubt before its receipt.
     */
    Map<String, String> asHeader() {
        return Map.of(LraHeaders.RECEIPTS, (initiator + " " + String.join(" ", all())).strip());
    }
}
