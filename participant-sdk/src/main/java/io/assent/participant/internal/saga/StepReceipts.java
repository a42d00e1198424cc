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
 * The receipts that one {@link SagaWork} has collected. A receipt shows that the result of a step has reached its
 * caller. An HTTP library or a proxy can hide a result, by retrying the request or following its redirect.
 *
 * <ol>
 *   <li>The initiator, which is a saga method or a {@code Sagas.run}, sends its <i>token</i> with each request.
 *   <li>Each attempt of a step joins the saga with that token and two receipts. The receipt for a failure is random.
 *       That for a success is the same for all attempts on all instances, because only one of them can commit.
 *   <li>The step returns the receipt that matches its outcome, and the responses pass it back to the initiator.
 *   <li>The coordinator closes the saga only if the initiator presents a receipt for every join with its token.
 * </ol>
 *
 * <p>A service without the SDK does not return receipts. It does not pass on the token either, so the steps that it
 * calls join without a token and without receipts. Tokens and receipts have the same format, eight hexadecimal digits,
 * so {@link #isToken} accepts both. This class is thread-safe.
 */
final class StepReceipts {

    /**
     * The most receipts that are kept, which is twice the most steps that a saga can have. The limit keeps a header
     * below 3 KB. Dropping a receipt at worst cancels the saga.
     */
    private static final int LIMIT = 256;

    private static final Pattern TOKEN = Pattern.compile("[0-9a-f]{8}");

    private final String initiatorToken;
    private final SequencedSet<String> known = new LinkedHashSet<>();

    /**
     * Creates an empty collection of receipts.
     *
     * @param initiator the initiator's token. A text that is not a token means that no initiator checks receipts
     */
    StepReceipts(String initiator) {
        this.initiatorToken = isToken(initiator) ? initiator : "";
    }

    /** Returns a random value, which serves as the token of an initiator or as the receipt for a failure. */
    static String newToken() {
        return HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt());
    }

    /**
     * Returns the token of all executions of a saga with an idempotency key (rule S19). Every release must agree on it.
     */
    static String sharedToken(SagaContext saga) {
        return CallIdAllocator.digest(saga.id()).substring(0, 8);
    }

    static boolean isToken(String text) {
        return TOKEN.matcher(text).matches();
    }

    /** Returns the initiator's token, or the empty string. */
    String initiator() {
        return initiatorToken;
    }

    /**
     * Returns the participant data with which an attempt of a step joins the saga: the initiator's token and these two
     * receipts. Returns the empty string if there is no token.
     */
    String dataOf(String success, String failure) {
        return initiatorToken.isEmpty() ? "" : String.join(" ", initiatorToken, success, failure);
    }

    /** Returns the receipt for the success of a step. */
    static String ofSuccess(StepTable table, StepRecord step) {
        return CallIdAllocator.digest(table.participant() + " " + step.id()).substring(0, 8);
    }

    /** Adds each word that has the format of a receipt, and drops the oldest receipts beyond the limit. */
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
     * Returns the header that presents the receipts to a coordinator. Call this method before checking for {@linkplain
     * Doubt doubts}. A call on another thread adds its doubt before its receipt, so the opposite order could present
     * the receipt and miss the doubt.
     */
    Map<String, String> asHeader() {
        return Map.of(LraHeaders.RECEIPTS, (initiatorToken + " " + String.join(" ", all())).strip());
    }
}
