package io.assent.checkout;

import io.assent.participant.action.ActionHandler;
import io.assent.participant.action.PermanentActionException;
import java.util.UUID;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.RestClient;
import org.springframework.web.server.ResponseStatusException;

/** Places a hold on a card during the transaction, and captures or voids it afterwards. */
@Component("payment")
class CardPayment implements ActionHandler<CardPayment.Charge, CardPayment.Hold> {

    record Charge(String card, long cents) {}

    record Hold(String authorization) {}

    private final RestClient provider;

    CardPayment(RestClient.Builder http, CheckoutProperties properties) {
        this.provider = http.baseUrl(properties.paymentProvider()).build();
    }

    @Override
    public Hold reserve(UUID id, Charge charge) {
        try {
            return provider.put().uri("/holds/{id}", id).body(charge).retrieve().requiredBody(Hold.class);
        } catch (HttpClientErrorException e) {
            throw new ResponseStatusException(HttpStatus.PAYMENT_REQUIRED, "The card was declined.", e);
        }
    }

    @Override
    public void confirm(UUID id, Charge charge, Hold hold) {
        try {
            provider.post().uri("/holds/{id}/capture", id).body(hold).retrieve().toBodilessEntity();
        } catch (HttpClientErrorException.Gone e) {
            throw new PermanentActionException("The hold " + id + " has expired", e);
        }
    }

    @Override
    public void cancel(UUID id, Charge charge) {
        provider.post().uri("/holds/{id}/void", id).retrieve().toBodilessEntity();
    }
}
