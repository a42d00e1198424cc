package io.assent.participant.internal.saga;

import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One fact about the work of a request in a saga. The response lists these in {@value SagaCall#EFFECTS_HEADER}. */
enum CallEffect {

    /**
     * A step is in effect, in this service or in one that it called. If the header has no
     * {@linkplain StepReceipts receipt}, this effect may only mean that a call has succeeded, such as one to a service
     * without the SDK.
     */
    APPLIED,

    /** A nested saga has closed. Unlike a step, it would run again if the request were repeated. */
    NESTED,

    /** The last step has failed, or an exception handler has responded with a successful status. */
    FAILED,

    /**
     * A step may be in effect although its caller has seen no success. The saga must then be cancelled, unless a retry
     * resolves the {@link Doubt}.
     */
    UNCERTAIN,

    /**
     * A call may have had an effect that its caller has not seen. Unlike with {@link #UNCERTAIN}, the call is not known
     * to have reached a step.
     */
    UNCONFIRMED;

    /** Returns the value of the header, which also lists the {@link StepReceipts}. */
    static String format(Set<CallEffect> effects, List<String> receipts) {
        String value = Stream.concat(
                        effects.stream().map(effect -> effect.name().toLowerCase(Locale.ROOT)), receipts.stream())
                .collect(Collectors.joining(", "));
        return value.isEmpty() ? SagaCall.NO_EFFECTS : value;
    }

    /** Splits the values of the header into tokens. */
    static List<String> tokensOf(Collection<String> values) {
        return values.stream()
                .flatMap(value -> Arrays.stream(value.split(",", -1)))
                .map(String::strip)
                .toList();
    }

    /** Returns the effects among the tokens. An unknown token counts as {@link #UNCERTAIN}. */
    static Set<CallEffect> parse(List<String> tokens) {
        return tokens.stream()
                .filter(token -> !token.equalsIgnoreCase(SagaCall.NO_EFFECTS)
                        && !StepReceipts.isToken(token)
                        && !SagaTag.isToken(token))
                .map(token -> Arrays.stream(values())
                        .filter(effect -> effect.name().equalsIgnoreCase(token))
                        .findFirst()
                        .orElse(UNCERTAIN))
                .collect(Collectors.toCollection(() -> EnumSet.noneOf(CallEffect.class)));
    }
}
