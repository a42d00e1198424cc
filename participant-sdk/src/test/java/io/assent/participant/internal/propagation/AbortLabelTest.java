package io.assent.participant.internal.propagation;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.tomakehurst.wiremock.http.Fault;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.internal.http.StubService;
import io.assent.participant.internal.http.coordinator.InitiatorFixture;
import io.assent.protocol.SystemTest;
import java.net.URI;
import org.junit.jupiter.api.Test;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.HttpServerErrorException;
import org.springframework.web.client.ResourceAccessException;

/** Tests how the abort request of the initiator "shop" labels the first failure of its transaction. */
@SystemTest
class AbortLabelTest extends InitiatorFixture {

    private String abortMessage() {
        return coordinator.abortBody().path("message").asString();
    }

    private static String label(StubService service, String failure) {
        return "[" + URI.create(service.url()).getAuthority() + ": " + failure + "] ";
    }

    @Test
    void retryOfARefusedCallStillReportsTheRefusal() {
        bankA.respond(
                aResponse().withStatus(404).withHeader("Assent-Branch", A + ";vote=no;reason=\"no such voucher\""),
                aResponse().withStatus(409));

        assertThatThrownBy(() -> template().execute(transaction -> {
                    assertThatThrownBy(() -> call(bankA)).isInstanceOf(HttpClientErrorException.NotFound.class);
                    return call(bankA);
                }))
                .isInstanceOfSatisfying(
                        HttpClientErrorException.Conflict.class,
                        retry -> assertThat(retry.getSuppressed()[0]).hasMessageContaining("no such voucher"));

        assertThat(abortMessage()).startsWith("[bank-a: 404] no such voucher");
    }

    @Test
    void wrappedErrorResponseWithoutABranchNamesTheHost() {
        bankA.respond(aResponse().withStatus(400));

        assertThatThrownBy(() -> template().execute(transaction -> {
                    try {
                        return call(bankA);
                    } catch (HttpClientErrorException e) {
                        throw new IllegalStateException("The debit failed", e);
                    }
                }))
                .hasMessage("The debit failed")
                .hasNoSuppressedExceptions();

        assertThat(abortMessage()).startsWith(label(bankA, "400")).contains("The debit failed");
    }

    @Test
    void exceptionAfterAHandledErrorResponseNamesTheInitiator() {
        bankA.respond(aResponse().withStatus(404));

        assertThatThrownBy(() -> template().execute(transaction -> {
                    assertThatThrownBy(() -> call(bankA)).isInstanceOf(HttpClientErrorException.class);
                    throw new ArithmeticException("order 17");
                }))
                .isInstanceOf(ArithmeticException.class);

        assertThat(abortMessage()).isEqualTo("[shop: ArithmeticException] java.lang.ArithmeticException: order 17");
    }

    @Test
    void refusedConnectionNamesTheHost() {
        String expected = label(bankA, "no response");
        String url = bankA.url();
        bankA.close();

        assertThatThrownBy(() -> template()
                        .execute(transaction -> http.post().uri(url).retrieve().toBodilessEntity()))
                .isInstanceOf(ResourceAccessException.class);

        assertThat(abortMessage()).startsWith(expected);
    }

    @Test
    void lostResponseNamesTheHostEvenIfTheApplicationCatchesTheError() {
        bankA.respond(aResponse().withFault(Fault.EMPTY_RESPONSE));

        assertThatThrownBy(() -> template().execute(transaction -> {
                    assertThatThrownBy(() -> call(bankA)).isInstanceOf(ResourceAccessException.class);
                    return "swallowed";
                }))
                .isInstanceOf(TransactionAbortedException.class);

        assertThat(abortMessage()).startsWith(label(bankA, "no response"));
    }

    @Test
    void rejectedWorkOfACalledServiceExplainsItsBareError() {
        bankA.respond(aResponse().withStatus(500).withHeader("Assent-Branch", "end;reason=\"Add @Branch\""));

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOfSatisfying(
                        HttpServerErrorException.class,
                        error -> assertThat(error.getSuppressed()[0]).hasMessageContaining("Add @Branch"));

        assertThat(abortMessage()).isEqualTo(label(bankA, "500") + "Add @Branch");
    }
}
