package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaContext;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Names the saga that a response is about, without revealing its URL. The caller sends the tag, and the called service
 * repeats it in {@value SagaCall#EFFECTS_HEADER}.
 *
 * <p>The request header also has the call's ID, which no longer matches if such a service copies the header to a call of its own.
 */
public record SagaTag(String value) {

    /** The request header with the call's ID, a semicolon and the tag. */
    public static final String HEADER = "Assent-Call-Tag";

    private static final String PREFIX = "saga=";
    private static final Pattern VALUE = Pattern.compile("[0-9a-f-]{1,64}");

    /** Returns the tag that this service sends for a saga. */
    public static SagaTag of(SagaContext saga) {
        return new SagaTag(CallIdAllocator.digest(saga.url()));
    }

    /** Returns the tag of a request with these values of {@value #HEADER} and {@value SagaCall#HEADER}, or null. */
    public static @Nullable SagaTag parse(@Nullable String header, @Nullable String call) {
        if (header == null || call == null) {
            return null;
        }
        SagaTag tag = new SagaTag(header.substring(header.indexOf(';') + 1));
        return VALUE.matcher(tag.value).matches() && tag.toHeader(call).equals(header) ? tag : null;
    }

    /** Returns the value of {@value #HEADER} for a request with this value of {@value SagaCall#HEADER}. */
    public String toHeader(String call) {
        return call.split(";", 2)[0] + ";" + value;
    }

    /** Returns the item by which the response repeats the tag in {@value SagaCall#EFFECTS_HEADER}. */
    public String toToken() {
        return PREFIX + value;
    }

    static boolean isToken(String text) {
        return text.startsWith(PREFIX);
    }
}
