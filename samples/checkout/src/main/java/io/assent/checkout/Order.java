package io.assent.checkout;

import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Pattern;
import jakarta.validation.constraints.Positive;

/**
 * An order for one item. It is paid partly from the customer's account and partly by card.
 *
 * @param id chosen by the client, so that it can retry the request
 * @param card the token of the customer's card
 */
record Order(
        @NotNull @Pattern(regexp = NAME) String id,
        @NotNull @Pattern(regexp = NAME) String customer,
        @NotNull @Pattern(regexp = NAME) String item,
        @Positive @Max(MAX_CENTS) long accountCents,
        @NotNull @Pattern(regexp = NAME) String card,
        @Positive @Max(MAX_CENTS) long cardCents) {

    static final String NAME = "[A-Za-z0-9_-]{1,64}";
    static final long MAX_CENTS = 100_000_000;

    long totalCents() {
        return accountCents + cardCents;
    }
}
