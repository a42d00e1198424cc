package io.assent.bank.account;

import io.assent.participant.action.ActionHandler;
import io.assent.participant.action.Actions;
import java.util.UUID;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.stereotype.Component;

/** An action whose handler does nothing, so that a transfer with it shows the cost of the SDK's journal alone. */
@Component("measured")
@ConditionalOnProperty("benchmark.action")
class MeasuredAction implements ActionHandler<String, String>, MeasuredTransfers.ExtraStep {

    private final Actions actions;

    MeasuredAction(Actions actions) {
        this.actions = actions;
    }

    @Override
    public void run(String account) {
        String unused = actions.run(this, account);
    }

    @Override
    public String reserve(UUID id, String account) {
        return id.toString();
    }

    @Override
    public void confirm(UUID id, String account, String hold) {}

    @Override
    public void cancel(UUID id, String account) {}
}
