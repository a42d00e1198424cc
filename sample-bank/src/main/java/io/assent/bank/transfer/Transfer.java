package io.assent.bank.transfer;

import io.assent.protocol.Protocol;
import jakarta.validation.Valid;
import jakarta.validation.constraints.DecimalMin;
import jakarta.validation.constraints.Digits;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Pattern;
import jakarta.validation.constraints.Size;
import java.math.BigDecimal;
import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * The body of a transfer request.
 *
 * @param from the account to debit
 * @param to the account to credit
 * @param amount a positive amount with at most two decimal places
 * @param protocol the commit protocol, or null for {@code TWO_PHASE}
 * @param repeat how many times the transaction moves the amount, each time with requests of its own, or null for once
 * @param reference the client's name for the transfer, which becomes a label of its transaction, or null
 */
record Transfer(
        @NotNull @Valid BankAccount from,
        @NotNull @Valid BankAccount to,

        @NotNull @DecimalMin("0.01") @Digits(integer = 13, fraction = 2)
        BigDecimal amount,

        @Nullable Protocol protocol,
        @Min(1) @Max(100) @Nullable Integer repeat,
        @Size(max = 256) @Nullable String reference) {

    int times() {
        return repeat == null ? 1 : repeat;
    }

    /**
     * An account at a bank.
     *
     * @param bank the base URL of the bank
     * @param account the account ID
     */
    record BankAccount(
            @NotNull URI bank,

            @NotNull @Pattern(regexp = "[A-Za-z0-9._-]{1,64}")
            String account) {}
}
