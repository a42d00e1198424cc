package io.assent.checkout;

import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.OutcomeUnknownException;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.protocol.Protocol;
import jakarta.validation.Valid;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Pattern;
import jakarta.validation.constraints.PositiveOrZero;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClientException;

/** The shop's REST endpoints. */
@RestController
class CheckoutController {

    private final DistributedTransactionTemplate template;
    private final Checkout checkout;
    private final Customers customers;

    CheckoutController(DistributedTransactionTemplate template, Checkout checkout, Customers customers) {
        this.template = template.withName("checkout");
        this.checkout = checkout;
        this.customers = customers;
    }

    record Balance(@PositiveOrZero @Max(Order.MAX_CENTS) long cents) {}

    @PutMapping("/customers/{id}")
    void open(@PathVariable @Pattern(regexp = Order.NAME) String id, @Valid @RequestBody Balance balance) {
        customers.open(id, balance.cents());
    }

    @GetMapping("/customers/{id}")
    Balance balance(@PathVariable @Pattern(regexp = Order.NAME) String id) {
        return new Balance(customers.balance(id));
    }

    @PostMapping("/orders")
    void place(@Valid @RequestBody Order order, @RequestParam(defaultValue = "TWO_PHASE") Protocol protocol) {
        // The template is needed only because each request chooses its protocol.
        template.withProtocol(protocol).executeWithoutResult(transaction -> checkout.place(order));
    }

    @ExceptionHandler(DuplicateKeyException.class)
    ProblemDetail duplicate() {
        return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, "An order or a customer with this ID exists.");
    }

    @ExceptionHandler(OutcomeUnknownException.class)
    ProblemDetail unknown() {
        return ProblemDetail.forStatusAndDetail(
                HttpStatus.GATEWAY_TIMEOUT, "The order may have been placed. Send it again with the same ID.");
    }

    @ExceptionHandler({
        TransactionAbortedException.class,
        CoordinatorUnavailableException.class,
        RestClientException.class
    })
    ProblemDetail aborted(RuntimeException failure) {
        return ProblemDetail.forStatusAndDetail(
                HttpStatus.SERVICE_UNAVAILABLE, "The order was not placed and can be retried: " + failure.getMessage());
    }
}
