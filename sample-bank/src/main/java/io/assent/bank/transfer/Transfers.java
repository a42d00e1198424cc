package io.assent.bank.transfer;

import io.assent.participant.TransactionAlreadyCommittedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.initiator.LastCall;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import java.math.BigDecimal;
import java.net.URI;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.stereotype.Service;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;

/**
 * Initiates transfers. Each transfer is one distributed transaction with a debit request and a credit request. This
 * bank does not have to hold either account.
 */
@Service
class Transfers {

    private static final String CALL_ID = "Call-Id";

    private final DistributedTransactionTemplate template;
    private final RestClient banks;
    private final boolean prepareEarly;

    Transfers(DistributedTransactionTemplate template, RestClient.Builder banks, TransferProperties properties) {
        this.template = template.withName("transfer");
        this.banks = banks.build();
        this.prepareEarly = properties.prepareEarly();
    }

    /** The debit or credit request of a transfer. */
    private record Step(URI bank, String account, String operation, BigDecimal amount) {}

    /**
     * Executes a transfer and returns its receipt.
     *
     * @param key an idempotency key, or null. A retry with the same key returns the receipt of the first commit
     * @throws TransferFailedException if a bank rejected its request or was unreachable; no money was moved
     * @throws org.springframework.transaction.TransactionException if the transaction did not commit or its outcome is
     *     unknown
     */
    Receipt execute(Transfer transfer, @Nullable String key) {
        Protocol protocol = Objects.requireNonNullElse(transfer.protocol(), Protocol.TWO_PHASE);
        try {
            return template.withProtocol(protocol)
                    .withLabel("reference", transfer.reference())
                    .withIdempotencyKey(key, key == null ? null : fingerprint(transfer))
                    .executeAndStore(Receipt.class, context -> receiptOf(run(orderedSteps(transfer), context)));
        } catch (TransactionAlreadyCommittedException earlier) {
            return receiptOf(earlier.transaction()); // An instance of an earlier release has stored no result.
        }
    }

    private static Receipt receiptOf(TransactionId transaction) {
        return new Receipt(transaction.toString(), Outcome.COMMITTED);
    }

    /** Describes the transfer, so that a key cannot be reused for another one. */
    private static String fingerprint(Transfer transfer) {
        return String.join(
                " ",
                transfer.from().bank().toString(),
                transfer.from().account(),
                transfer.to().bank().toString(),
                transfer.to().account(),
                transfer.amount().stripTrailingZeros().toPlainString()
                        + (transfer.times() == 1 ? "" : " x" + transfer.times()));
    }

    /** Sorts the steps by bank and account, so that transfers in opposite directions cannot deadlock. */
    private static List<Step> orderedSteps(Transfer transfer) {
        return Stream.of(step(transfer.from(), "debit", transfer), step(transfer.to(), "credit", transfer))
                .sorted(Comparator.comparing(Step::bank).thenComparing(Step::account))
                .flatMap(step -> Collections.nCopies(transfer.times(), step).stream())
                .toList();
    }

    private static Step step(Transfer.BankAccount account, String operation, Transfer transfer) {
        return new Step(account.bank(), account.account(), operation, transfer.amount());
    }

    private TransactionId run(List<Step> steps, TransactionContext context) {
        try {
            for (int i = 0; i < steps.size(); i++) {
                URI bank = steps.get(i).bank();
                boolean last = steps.subList(i + 1, steps.size()).stream()
                        .noneMatch(later -> later.bank().equals(bank));
                call(steps.get(i), last && prepareEarly);
            }
            return context.id();
        } catch (RestClientException e) {
            throw new TransferFailedException(context.idIfBegun().orElse(null), e);
        }
    }

    private void call(Step step, boolean prepareNow) {
        banks.post()
                .uri(step.bank() + "/accounts/{account}/{operation}", step.account(), step.operation())
                .contentType(MediaType.APPLICATION_JSON)
                .headers(headers -> {
                    headers.set(CALL_ID, UUID.randomUUID().toString());
                    if (prepareNow) {
                        LastCall.mark(headers);
                    }
                })
                .body(Map.of("amount", step.amount()))
                .retrieve()
                .toBodilessEntity();
    }
}
