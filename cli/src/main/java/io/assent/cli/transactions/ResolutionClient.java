package io.assent.cli.transactions;

import io.assent.cli.client.ApiClient;
import io.assent.cli.client.Response;
import io.assent.cli.options.OperatorOptions;
import io.assent.protocol.api.ResolutionRequest;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;

/** Sends an operator's resolutions of one participant's branches. */
public record ResolutionClient(ApiClient client, OperatorOptions operator, String participant, String reason) {

    private static final int AWAITS_CONFIRMATION = 202;

    public Response resolve(String transaction, String outcome) {
        return operator.post(
                client,
                Urls.expand(ApiPaths.TRANSACTION_RESOLUTION, transaction),
                by -> new ResolutionRequest(participant, outcome, by, reason));
    }

    /** Returns whether a second operator must submit the resolution too. */
    public static boolean awaitsConfirmation(Response response) {
        return response.status() == AWAITS_CONFIRMATION;
    }
}
