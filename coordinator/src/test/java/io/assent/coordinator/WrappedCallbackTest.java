package io.assent.coordinator;

import io.assent.protocol.SystemTest;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.web.server.LocalServerPort;

/** Tests which responses confirm the compensation of an SDK's step if a filter of the application rewrites or replaces them. */
@SystemTest
class WrappedCallbackTest extends SagaNodeFixture {

    private static final String STEP = "assent/v1/sagas/shop/book/" + "a".repeat(64);
    private static final String PATH = "/" + STEP + "/compensate";

    WrappedCallbackTest(@LocalServerPort int port, MeterRegistry meters) {
        super(port, meters);
    }

    private String cancelSaga() {
        String saga = lra.start("");
        lra.join(saga, shop.links(STEP, "compensate")).expect(200);
        lra.put(saga, "cancel");
        return saga;
    }

    @Test
    void errorOfAFilterDoesNotConfirm() {
        shop.respond(PATH, 200, "{\"code\":401}");

        assertRetried(200, ": {\"code\":401}");
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 201, 204, 410})
    void emptyResponseOfAFilterDoesNotConfirm(int status) {
        shop.respond(PATH, status, "");

        assertRetried(status, "");
    }

    private void assertRetried(int status, String detail) {
        String saga = cancelSaga();

        lra.awaitView(
                saga,
                "/steps/0/lastError",
                "The compensate link returned HTTP " + status + " without Assent-Callback: done, which is no"
                        + " confirmation; check for a proxy or a filter" + detail);
        shop.respond(PATH, 200, "", LraParticipant.CONFIRMED);
        TIME.advance(Duration.ofMinutes(2));
        lra.awaitFinished(saga, "Cancelled");
    }

    @Test
    void headerOfTheEndpointConfirmsDespiteAnUnknownBody() {
        shop.respond(PATH, 200, "{\"message\":\"ok\"}", LraParticipant.CONFIRMED);

        lra.awaitFinished(cancelSaga(), "Cancelled");
    }
}
