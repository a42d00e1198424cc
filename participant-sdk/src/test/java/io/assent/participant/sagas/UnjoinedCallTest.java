package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.saga.SagaException;
import io.assent.participant.saga.SagaStatus;
import io.assent.participant.sagas.Hotel.Script;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;

/** Tests that only work which has joined a saga decides its outcome, and the scopes for optional work. */
@SystemTest
class UnjoinedCallTest extends HotelFixture {

    @Override
    String newDatabase() {
        return Hotel.newH2Database();
    }

    private void bookAndIgnoreAFailedMail() throws Exception {
        steps.room(ADA);
        assertFails("500", () -> postToThirdParty("/broken"));
    }

    @Test
    void failedCallOfAThirdPartyDoesNotCancelTheSaga() throws Exception {
        for (Script booking : List.<Script>of(
                this::bookAndIgnoreAFailedMail, () -> remotely(() -> remotely(this::bookAndIgnoreAFailedMail)))) {
            assertClosesWith("ada", booking);
            clear();
        }
    }

    @Test
    void stepThatFailsAfterCallingAThirdPartyCanBeReplaced() throws Exception {
        for (Script room : List.<Script>of(() -> steps.room(ADA), () -> postWithRestClient("/rooms/ada"))) {
            steps.next(() -> {
                postToThirdParty("/echo");
                throw new ResponseStatusException(HttpStatus.PAYMENT_REQUIRED);
            });
            assertClosesWith("bob", () -> {
                assertFails("402", room);
                steps.meal(BOB);
            });
            clear();
        }
    }

    @Test
    void exceptionWithoutAStepThatAHandlerReportsWithStatus200DoesNotCancelTheSaga() throws Exception {
        assertClosesWith("ada", () -> {
            steps.room(ADA);
            remotely(() -> {
                throw new UnsupportedOperationException();
            });
        });
    }

    @Test
    void failedCallCancelsASagaWithAParticipantThatHasNoReceipts() {
        assertCancelled("/echo/compensate, which has no receipts, may have executed it", () -> {
            joinPlainParticipant();
            remotely(this::bookAndIgnoreAFailedMail);
        });
        assertThat(coordinator.last().reason).startsWith("hidden-step its%20request");
    }

    @ParameterizedTest
    @CsvSource({"404, text/plain", "403, text/plain", "302, text/plain", "200, text/html", "412, text/html"})
    void pageOfAProxyInPlaceOfAJoinOrACloseIsRetried(int status, String type) throws Exception {
        assertClosesWith("ada", () -> {
            coordinator.respondOnceAsAProxy(status, type);
            bookAndIgnoreAFailedMail();
            assertThat(coordinator.last().links).hasSize(1);
            coordinator.respondOnceAsAProxy(status, type);
        });
    }

    @Test
    void failedCallCancelsTheSagaIfTheCoordinatorCannotCheckIt() {
        assertCancelled("the coordinator is too old", () -> {
            coordinator.last().strictCloseRejection = 404;
            bookAndIgnoreAFailedMail();
        });
    }

    @Test
    void failedCallCancelsTheSagaAndNamesTheStatusIfTheCheckIsRejected() {
        assertCancelled("responded with status 403 instead of checking", () -> {
            coordinator.last().strictCloseRejection = 403;
            bookAndIgnoreAFailedMail();
        });
    }

    @Test
    void failedCallCancelsASagaThatStaysOpenUnlessItIsAnAttempt() {
        String saga = startSaga().url;
        Runnable mail = () -> postToThirdParty("/broken");

        sagas.run(saga, () -> assertFails("500", () -> sagas.attempt(mail)));
        assertThat(sagas.status(saga)).contains(SagaStatus.ACTIVE);

        assertFails("could still join the open saga", () -> sagas.run(saga, () -> assertFails("500", mail::run)));
        assertThat(sagas.status(saga)).contains(SagaStatus.CANCELLED);
    }

    @Test
    void attemptCompensatesAStepWhoseResponseIsLost() throws Exception {
        assertClosesWith("bob", () -> {
            assertFails("lost", () -> sagas.attempt(() -> postAndLoseTheResponse("/rooms/ada")));
            assertThat(sagas.attempt(() -> "second choice")).isEqualTo("second choice");
            steps.meal(BOB);
        });
    }

    @Test
    void attemptWhoseCompensationFailsCancelsTheSaga() {
        Runnable failing = () -> {
            coordinator.last().status = "FailedToCancel";
            throw new IllegalStateException("sold out");
        };

        assertCancelled("has a compensation that has failed", () -> {
            assertThatThrownBy(() -> sagas.attempt(failing))
                    .isExactlyInstanceOf(SagaException.class)
                    .hasRootCauseMessage("sold out");
            steps.meal(BOB);
        });
    }

    @Test
    void stepMayMakeAnAttempt() throws Exception {
        steps.next(() -> assertFails("500", () -> sagas.attempt(() -> postToThirdParty("/broken"))));

        assertClosesWith("ada", () -> steps.room(ADA));
    }

    @Test
    void scopesRejectAThreadWithoutASaga() throws Exception {
        assertFails("requires an enclosing saga", () -> sagas.attempt(() -> {}));
        assertFails("requires an enclosing saga", () -> work.part("a", () -> {}));

        assertClosesWith("ada", () -> work.part("a", () -> steps.room(ADA)));
    }

    @Test
    void coordinatorReceivesTheKeyAndTheExceptionOfACancelledSaga() throws Exception {
        work.saga(() -> assertFails(
                "no address",
                () -> work.part("order 1&2", () -> {
                    throw new IOException("no address\n" + "x".repeat(10_000));
                })));

        assertThat(coordinator.last().query).contains("&Key=order%201%262&");
        assertThat(coordinator.last().reason)
                .startsWith("exception java.io.IOException%3A%20no%20address%0A")
                .hasSizeLessThan(300);
    }

    @Test
    void sagaDoesNotStartInARequestWhoseCallerHasNotSentItsOwn() {
        onNextRequest(() -> assertFails("assent.propagation.hosts", () -> work.saga(() -> steps.room(ADA))));

        assertThat(coordinator.send("POST", url("/script"), "Assent-Call", "unpropagated"))
                .isEqualTo("200");
        assertThat(guests(hotel)).isEmpty();
    }
}
