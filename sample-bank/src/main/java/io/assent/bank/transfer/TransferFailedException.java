package io.assent.bank.transfer;

import io.assent.protocol.TransactionId;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.web.client.RestClientException;
import org.springframework.web.client.RestClientResponseException;

/** Thrown when a bank rejects its debit or credit, or is unreachable. The transaction aborts and no money moves. */
final class TransferFailedException extends RuntimeException {

    private final @Nullable TransactionId transaction;

    /**
     * Creates an exception for a failed request to a bank.
     *
     * @param transaction the transaction ID, or null if the transaction had not begun
     * @param cause the failure of the request
     */
    TransferFailedException(@Nullable TransactionId transaction, RestClientException cause) {
        super("A request to a bank failed:" + cause.getMessage(), cause);
        this.transaction = transaction;
    }

    Optional<TransactionId> transaction() {
        return Optional.ofNullable(transaction);
    }

    /** Returns the bank's error response, or empty if there was none. */
    Optional<RestClientResponseException> response() {
        return getCause() instanceof RestClientResponseException response ? Optional.of(response) : Optional.empty();
    }
}
