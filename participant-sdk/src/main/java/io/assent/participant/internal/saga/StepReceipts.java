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
 * The receipts that one {@link SagaWork} has collected. A receipt shows that the result of a step has reached its caller.
 * An HTTP library or a proxy can hide a result, by retrying the request or following its redirect.
 *
 * <ol>
 *   <li>The initiator, which is a saga method or a {@code Sagas.run}, sends its <i>token</i> with each request.
 *   <li>Each attempt of a step joins the saga with that token and two receipts. The receipt for a failure is random.
 *       That for a success is the same for all attempts on all instances, because only one of them can commit.
 *   <li>The step returns the receipt that matches its outcome, and the responses pass it back to the initiator.
 *   <li>The coordinator closes the saga only if the initiator presents a receipt for every join with its token.
 * </ol>
 *
 * <p>A service without the SDK would not return receipts. It does not pass on the token either, so the steps behind it
 * leave none. Tokens and receipts both have eight hexadecimal digits. This class is thread-safe.
 */
final class StepReceipts {

    /**
     * Twice the most steps that a saga can have, which keeps a header below 3 KB. Dropping a receipt at worst cancels the
     * saga.
     */
    private static final int LIMIT = 256;

    private static final Pattern TOKEN = Pattern.compile("[0-9a-f]{8}");

    private final String initiator;
    private final SequencedSet<String> known = new LinkedHashSet<>();

    /** Creates an instance for the initiator with this token. Any other text means that no initiator checks receipts. */
    StepReceipts(String initiator) {
        this.initiator = isToken(initiator) ? initiator : "";
    }

    /** Returns a random value, which serves as the token of an initiator or as the receipt for a failure. */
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

    /** Returns the text that an attempt with these receipts leaves at the coordinator. It is empty without a token. */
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
