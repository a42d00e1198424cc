package io.assent.coordinator;

import io.assent.protocol.SystemTest;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.web.server.LocalServerPort;

/** Tests which responses confirm the compensation of an SDK's step if a filter of the application rewrites or replaces them. */
@SystemTest
class WrappedCallbackTest extends SagaNodeFixture {

    private static final String STEP = "assent/v1/sagas/shop/book/" + "a".repeat(64);
    private static final String PATH = "/" + STEP + "/compensate";
    private static final String REJECTION = "Send PUT with the header Long-Running-Action.";

    WrappedCallbackTest(@LocalServerPort int port, MeterRegistry meters) {
        super(port, meters);
    }

    private String cancelSaga() {
        String saga = lra.start("");
        lra.join(saga, shop.links(STEP, "compensate")).expect(200);
        lra.put(saga, "cancel");
        return saga;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"code":0,"data":""}                          | {"code":0,"data":"TEXT"}
            {"status":200,"data":null,"at":1798761600000} | {"status":400,"data":"TEXT","at":1798761600007}
            ''                                            | TEXT
            <!-- shop -->                                 | TEXT <!-- shop -->
            """)
    void emptyEnvelopeOfAReleasedSdkConfirms(String body, String rejection) {
        shop.respond(PATH, 200, body);
        shop.rejectWithoutSaga(PATH, rejection.replace("TEXT", REJECTION));

        lra.awaitFinished(cancelSaga(), "Cancelled");
    }

    /** The filter lets the second request pass, as one does whose session store fails now and then. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"code":401}           | TEXT
            {"code":401}           | {"code":401}
            {"code":401,"data":""} | {"code":0,"data":"TEXT"}
            {"code":400,"data":""} | {"code":400,"data":"TEXT"}
            """)
    void errorOfAFilterDoesNotConfirm(String body, String rejection) {
        shop.respond(PATH, 200, body);
        shop.rejectWithoutSaga(PATH, rejection.replace("TEXT", REJECTION));

        assertRetried(200, ": " + body);
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 201, 204, 410})
    void emptyResponseOfAFilterDoesNotConfirm(int status) {
        shop.respond(PATH, status, "");

        assertRetried(status, "");
    }

    /** The filter lets the second request pass, as a rate limiter does. */
    @Test
    void emptyResponseDoesNotConfirmIfTheEndpointSendsTheHeader() {
        shop.respond(PATH, 200, "");
        shop.rejectWithoutSaga(PATH, REJECTION, Map.of("Assent-Callback", "failed"));

        assertRetried(200, "");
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
