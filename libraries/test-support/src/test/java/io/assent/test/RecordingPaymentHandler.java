package io.assent.test;

import io.assent.participant.action.ActionHandler;
import io.assent.participant.action.PermanentActionException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.stereotype.Component;

/** An action handler that records its calls. For the card "closed", confirm and cancel fail permanently. */
@Component("payment")
class RecordingPaymentHandler implements ActionHandler<String, String> {

    final List<String> calls = new CopyOnWriteArrayList<>();

    @Override
    public String reserve(UUID id, String card) {
        calls.add("reserve");
        return "hold";
    }

    @Override
    public void confirm(UUID id, String card, String hold) {
        complete("confirm", card);
    }

    @Override
    public void cancel(UUID id, String card) {
        complete("cancel", card);
    }

    private void complete(String call, String card) {
        if (card.equals("closed")) {
            throw new PermanentActionException("The card is closed");
        }
        calls.add(call);
    }
}
