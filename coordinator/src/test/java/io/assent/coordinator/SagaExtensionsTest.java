package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.web.server.LocalServerPort;

/** Tests Assent's extensions of the LRA protocol on one real node with an adjustable clock. */
@SystemTest
class SagaExtensionsTest extends SagaNodeFixture {

    /** The initiator's token, which precedes the receipts in a step's data and in a request. */
    private static final String TOKEN = "initiator";

    private static final String RECEIPT = "room-call";
    private static final String OTHER_RECEIPT = "other-call";
    private static final String ROW = "0f".repeat(32);
    private static final String SDK_STEP = "assent/v1/sagas/shop/room/" + ROW;

    SagaExtensionsTest(@LocalServerPort int port, MeterRegistry meters) {
        super(port, meters);
    }

    private String startWithStep(String receipt) {
        String saga = lra.start("");
        api.put(
                        Lra.pathOf(saga),
                        "",
                        "Link",
                        shop.links("room", "compensate"),
                        "Narayana-LRA-Participant-Data",
                        TOKEN + " " + receipt)
                .expect(200);
        return saga;
    }

    private Api.Reply putWithReceipts(String saga, String action, String... receipts) {
        String header = (TOKEN + " " + String.join(" ", receipts)).strip();
        return api.put(Lra.pathOf(saga) + "/" + action, "", "Assent-Receipts", header);
    }

    @Test
    void closeWithoutTheReceiptOfAStepIsRejectedAndLeavesTheSagaActive() {
        String saga = startWithStep(RECEIPT);

        putWithReceipts(saga, "close", OTHER_RECEIPT).expect(409);
        assertThat(lra.status(saga).response().body()).isEqualTo("Active");
        putWithReceipts(saga, "close", OTHER_RECEIPT, RECEIPT).expect(200);
    }

    @Test
    void strictCloseNamesAParticipantWithoutTheTokenAndLeavesTheSagaActive() {
        String saga = startWithStep(RECEIPT);
        lra.join(saga, shop.links("car", "compensate")).expect(200);

        assertThat(putWithReceipts(saga, "strict-close", RECEIPT)
                        .expect(409)
                        .response()
                        .body())
                .isEqualTo(shop.url("/car/compensate"));
        assertThat(lra.status(saga).response().body()).isEqualTo("Active");
        lra.put(saga, "cancel").expect(200);
        assertThat(putWithReceipts(saga, "strict-close", RECEIPT)
                        .expect(404)
                        .response()
                        .body())
                .startsWith("Cancel");
    }

    @ParameterizedTest
    @ValueSource(ints = {409, 500})
    void settledSdkStepIsAskedToForget(int status) {
        shop.respond("/" + SDK_STEP + "/compensate", status, "");
        String saga = cancelAndSettleSdkStep();

        lra.awaitFinished(saga, "Cancelled");
        assertThat(shop.lines()).contains("DELETE /" + SDK_STEP + "/forget");
    }

    @Test
    void errorOfALoginFilterWithStatus200DoesNotConfirmTheCompensationOfAnSdkStep() {
        shop.respond("/" + SDK_STEP + "/compensate", 200, "{\"code\":401}");
        String saga = lra.start("");
        lra.join(saga, shop.links(SDK_STEP, "compensate")).expect(200);

        lra.put(saga, "cancel");

        lra.awaitView(
                saga,
                "/steps/0/lastError",
                "The compensate link returned HTTP 200 without Assent-Callback: done, which is no confirmation; check"
                        + " for a proxy or a filter: {\"code\":401}");
        shop.respond("/" + SDK_STEP + "/compensate", 200, "", LraParticipant.CONFIRMED);
        TIME.advance(Duration.ofMinutes(2));
        lra.awaitFinished(saga, "Cancelled");
    }

    @Test
    void settledSdkStepThatNeverForgetsLetsItsSagaFinish() {
        shop.respond("/" + SDK_STEP + "/compensate", 503, "");
        shop.respond("/" + SDK_STEP + "/forget", 503, "");
        String saga = cancelAndSettleSdkStep();
        lra.awaitView(saga, "/steps/0/callback", "FORGET");

        TIME.advance(Duration.ofMinutes(2));

        lra.awaitFinished(saga, "Cancelled");
        assertThat(lra.view(saga).text("/steps/0/lastError")).contains("forget link returned HTTP 503");
    }

    @Test
    void sagaIsFoundByItsKeyAndShowsTheRowsOfItsSdkSteps() {
        String saga = lra.start("Key=ORDER+1%26%C3%A9");
        lra.start("Key=ORDER+2");
        lra.join(saga, shop.links(SDK_STEP, "compensate")).expect(200);
        lra.join(saga, shop.links(ROW, "compensate")).expect(200);
        lra.put(saga, "close").expect(200);
        lra.awaitFinished(saga, "Closed");

        assertThat(api.get("/v1/sagas?key=ORDER+1%26%C3%A9").expect(200).body().findValuesAsString("key"))
                .containsExactly("ORDER 1&é");
        assertThat(lra.view(saga).text("/steps/0/rowId")).isEqualTo(ROW);
        assertThat(lra.view(saga).body().at("/steps/1/rowId").isString()).isFalse();
        assertThat(lra.view(saga).body().at("/saga/cancelCause").isString()).isFalse();
        api.post(Lra.BASE + "/start?Key=" + "x".repeat(129), "").expect(400);
    }

    @ParameterizedTest
    @CsvSource({
        "exception Sold%20out%3A%20%C3%A9, EXCEPTION, 'Sold out: é'",
        "error-response HTTP+500, ERROR_RESPONSE, HTTP 500",
        "hidden-step 100% sure, HIDDEN_STEP, 100% sure",
        "timeout mine, REQUESTED, mine"
    })
    void firstReasonOfACancellationIsShownAndCounted(String header, String cause, String text) {
        String saga = lra.start("");
        double before = cancellations(cause);
        cancel(lra.nest(saga), "exception nested");

        cancel(saga, header);
        cancel(saga, "exception second");

        assertThat(lra.view(saga).text("/saga/cancelCause")).isEqualTo(cause);
        assertThat(lra.view(saga).text("/saga/cancelReason")).isEqualTo(text);
        assertThat(cancellations(cause)).isEqualTo(before + 1);
    }

    @Test
    void longReasonIsCutBetweenCharacters() {
        String saga = lra.start("");

        cancel(saga, "exception x" + "%f0%9F%98%80".repeat(300));

        assertThat(lra.view(saga).text("/saga/cancelReason")).isEqualTo("x" + "\uD83D\uDE00".repeat(255));
    }

    @Test
    void coordinatorSuppliesTheCauseOfACancellationWithoutAReason() {
        String plain = lra.start("");
        String stopped = lra.start("");
        String overdue = lra.start("TimeLimit=60000");

        lra.put(plain, "cancel").expect(200);
        api.post(Lra.viewPathOf(stopped) + "/cancel", "{'by':'anna','reason':'Lost'}")
                .expect(200);
        TIME.advance(Duration.ofMinutes(1));
        cancel(overdue, "exception late");

        assertThat(lra.view(plain).text("/saga/cancelCause")).isEqualTo("REQUESTED");
        assertThat(lra.view(stopped).text("/saga/cancelCause")).isEqualTo("OPERATOR");
        assertThat(lra.view(stopped).text("/saga/cancelReason")).isEqualTo("Lost");
        assertThat(lra.view(overdue).text("/saga/cancelCause")).isEqualTo("TIMEOUT");
        assertThat(cancellations("TIMEOUT")).isOne();
    }

    @Test
    void statusHasAReasonOnlyForATopLevelSagaThatAnOperatorHasCancelled() {
        String stopped = lra.start("");
        String nested = lra.nest(stopped);
        String claimed = lra.start("");
        assertThat(lra.status(stopped).expect(200).header("Assent-Reason")).isEmpty();

        api.post(Lra.viewPathOf(stopped) + "/cancel", "{'by':'anna','reason':'Lost'}")
                .expect(200);
        cancel(claimed, "operator");

        assertThat(lra.status(stopped).expect(200).header("Assent-Reason")).hasValue("operator");
        assertThat(lra.status(nested).expect(200).header("Assent-Reason")).isEmpty();
        assertThat(lra.status(claimed).expect(200).header("Assent-Reason")).isEmpty();
    }

    @Test
    void anOperatorsCancellationOfACancelledSagaIsRecordedAndKeepsItsCause() {
        String waiting = lra.start("");
        cancel(waiting, "exception No flight");
        double finished = finishedSagas();

        for (String operator : List.of("anna", "berta")) {
            api.post(Lra.viewPathOf(waiting) + "/cancel", "{'by':'" + operator + "','reason':'Give up'}")
                    .expect(200);
        }

        assertThat(lra.status(waiting).expect(200).header("Assent-Reason")).hasValue("operator");
        assertThat(lra.view(waiting).text("/saga/cancelCause")).isEqualTo("EXCEPTION");
        assertThat(lra.view(waiting).text("/intervention/by")).isEqualTo("anna");
        assertThat(finishedSagas()).isPositive().isEqualTo(finished);
    }

    private void cancel(String saga, String reason) {
        api.put(Lra.pathOf(saga) + "/cancel", "", "Assent-Reason", reason).expect(200);
    }

    private double finishedSagas() {
        return meters.get("assent.sagas.finished")
                .tag("outcome", "cancelled")
                .counter()
                .count();
    }

    private double cancellations(String cause) {
        return meters.get("assent.sagas.cancellations")
                .tag("cause", cause.toLowerCase(Locale.ROOT))
                .counter()
                .count();
    }

    private String cancelAndSettleSdkStep() {
        String saga = lra.start("");
        lra.join(saga, shop.links(SDK_STEP, "compensate", "complete", "forget")).expect(200);
        lra.put(saga, "cancel").expect(200);
        api.post(Lra.viewPathOf(saga) + "/settle", "{'step':1,'by':'anna','reason':'Refunded'}")
                .expect(200);
        return saga;
    }

    @Test
    void strictCloseRequiresReceiptsAndCanBeRepeated() {
        String saga = startWithStep(RECEIPT);

        lra.put(saga, "strict-close").expect(400);
        putWithReceipts(saga, "strict-close").expect(409);
        putWithReceipts(saga, "strict-close", RECEIPT).expect(200);

        assertThat(putWithReceipts(saga, "strict-close", RECEIPT)
                        .expect(200)
                        .response()
                        .body())
                .isEqualTo("Closed");
    }
}
