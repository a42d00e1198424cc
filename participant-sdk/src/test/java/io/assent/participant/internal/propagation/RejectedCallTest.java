package io.assent.participant.internal.propagation;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static io.assent.participant.internal.http.StubService.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.tomakehurst.wiremock.client.ResponseDefinitionBuilder;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.participant.internal.http.coordinator.InitiatorFixture;
import io.assent.participant.internal.propagation.http.HttpPropagator;
import io.assent.participant.internal.propagation.http.PropagationInterceptor;
import io.assent.protocol.SystemTest;
import io.assent.transport.HostList;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.HttpStatus;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.RestClient;

/** Tests when an initiator sends a rejected call again, and when the rejection aborts its transaction. */
@Tag("L8")
@SystemTest
class RejectedCallTest extends InitiatorFixture {

    @Test
    void misroutedCallIsRetriedAtTheInstanceThatHoldsTheBranch() {
        bankA.respond(elsewhere(bankB.url() + "/"));
        bankB.respondWithBranches(A + ";token=\"k3\";calls=2");

        template().execute(transaction -> call(bankA));

        assertThat(bankB.calls().getFirst().getUrl()).isEqualTo("/accounts/1/debit?dry=no");
        assertThat(bankB.calls().getFirst().getBodyAsString()).isEqualTo("5.00");
        assertThat(bankB.calls().getFirst().getHeader("Assent-Transaction"))
                .isEqualTo(StubCoordinator.TRANSACTION.toString());
        assertThat(coordinator
                        .commitBody()
                        .path("branches")
                        .path(0)
                        .path("calls")
                        .asInt())
                .isEqualTo(1);
    }

    @Test
    void callThatHasWorkedInAnotherBranchIsNotSentAgain() {
        bankA.respond(elsewhere(bankB.url()).withHeader("Assent-Branch", B + ";token=\"k4\";calls=1"));
        bankB.respondWithoutBranches();

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOf(HttpClientErrorException.Conflict.class);

        assertThat(bankB.calls()).isEmpty();
    }

    @Test
    void callGoesToTheFallbackOfAnInstanceThatKeepsTurningItAway() {
        bankA.respond(problem("not-ready", ",\"instanceUrl\":\"" + bankB.url() + "\"")
                .withStatus(503)
                .withHeader("Assent-Resend", "?1"));
        bankB.respondWithBranches(A + ";token=\"k3\";calls=1");

        template().execute(transaction -> call(bankA));

        assertThat(bankA.calls()).hasSize(3);
        assertThat(bankB.calls()).hasSize(1);
    }

    @Test
    void callGoesToTheFallbackOfAnInstanceThatTurnedItAwayAndThenExited() {
        bankA.respond(problem("not-ready", ",\"instanceUrl\":\"" + bankB.url() + "\"")
                .withStatus(503)
                .withHeader("Assent-Resend", "?1"));
        bankB.respondWithBranches(A + ";token=\"k3\";calls=1");
        RestClient exitsAfterOneCall = http.mutate()
                .requestInterceptor((request, body, execution) -> {
                    if (request.getURI().toString().startsWith(bankA.url() + "/")
                            && !bankA.calls().isEmpty()) {
                        throw new ConnectException("Connection refused");
                    }
                    return execution.execute(request, body);
                })
                .build();

        template()
                .execute(transaction -> exitsAfterOneCall
                        .post()
                        .uri(bankA.url() + "/accounts/1/debit")
                        .retrieve()
                        .toBodilessEntity());

        assertThat(bankA.calls()).hasSize(1);
        assertThat(bankB.calls()).hasSize(1);
        assertThat(coordinator.requests()).containsExactly("begin", "commit");
    }

    @Test
    void branchFromARetryByAnEarlierInterceptorIsCommitted() {
        bankA.respondWithoutBranches();
        RestClient retrying = http.mutate()
                .requestInterceptors(all -> all.addFirst((request, body, execution) -> {
                    execution.execute(request, body).close();
                    bankA.respondWithBranches(A + ";token=\"k3\";calls=1");
                    return execution.execute(request, body);
                }))
                .build();

        template()
                .execute(transaction -> retrying.post()
                        .uri(bankA.url() + "/accounts/1/debit")
                        .retrieve()
                        .toBodilessEntity());

        assertThat(coordinator.commitBody().path("branches").size()).isEqualTo(1);
    }

    @Test
    void secondBranchElsewhereResponseIsThrownWithoutAnotherRetry() {
        bankA.respond(elsewhere(bankB.url()));
        bankB.respond(elsewhere(bankA.url()));

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOfSatisfying(
                        HttpClientErrorException.class,
                        refused -> assertThat(refused.getResponseBodyAsString()).contains("branch-elsewhere"));

        assertThat(bankA.calls()).hasSize(1);
        assertThat(bankB.calls()).hasSize(1);
    }

    @Test
    void branchLostResponseAbortsEvenIfTheApplicationCatchesTheError_L8() {
        bankA.respond(ok(A + ";token=\"k3\";calls=1"), problem("branch-lost", ""));

        assertThatThrownBy(() -> template().execute(transaction -> {
                    call(bankA);
                    assertThatThrownBy(() -> call(bankA))
                            .isInstanceOfSatisfying(
                                    HttpClientErrorException.class,
                                    refused -> assertThat(refused.getResponseBodyAsString())
                                            .contains("branch-lost"));
                    return "swallowed";
                }))
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("has lost its branch");

        assertThat(coordinator.requests()).containsExactly("begin", "abort");
    }

    @Test
    void branchLostResponseToAReroutedCallAbortsTheTransaction_L8() {
        bankA.respond(elsewhere(bankB.url()));
        bankB.respond(problem("branch-lost", ""));

        assertThatThrownBy(() -> template().execute(transaction -> {
                    assertThatThrownBy(() -> call(bankA)).isInstanceOf(HttpClientErrorException.class);
                    return "swallowed";
                }))
                .isInstanceOf(TransactionAbortedException.class);
    }

    @Test
    void caught409OfAnotherProblemTypeDoesNotAbortTheTransaction() {
        bankA.respond(ok(A + ";calls=1"), problem("transaction-over", ""));

        template().execute(transaction -> {
            call(bankA);
            assertThatThrownBy(() -> call(bankA)).isInstanceOf(HttpClientErrorException.class);
            return "swallowed";
        });

        assertThat(coordinator.requests()).containsExactly("begin", "commit");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "not a url", "ftp://127.0.0.1/", "http://user@127.0.0.1:1/", "http://127.0.0.1:1/?a"})
    void callIsNotReroutedToAnInvalidInstanceUrl(String url) {
        bankA.respond(elsewhere(url));

        assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                .isInstanceOfSatisfying(HttpClientErrorException.class, refused -> {
                    assertThat(refused.getStatusCode()).isEqualTo(HttpStatus.CONFLICT);
                    assertThat(refused.getResponseBodyAsString()).contains("branch-elsewhere");
                });
    }

    @Test
    void targetOfARedirectCannotObtainTheCredentialsByNamingItselfAsAnInstance() {
        bankA.respond(aResponse().withStatus(307).withHeader("Location", bankB.url() + "/moved"));
        bankB.respond(elsewhere(bankB.url()));
        RestClient following = http.mutate()
                .requestFactory(new JdkClientHttpRequestFactory(HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .followRedirects(HttpClient.Redirect.NORMAL)
                        .build()))
                .build();

        assertThatThrownBy(() -> template().execute(transaction -> callWithCredentials(following)))
                .isInstanceOf(HttpClientErrorException.Conflict.class);

        assertThat(bankB.calls()).isNotEmpty().noneMatch(call -> call.containsHeader("Authorization"));
    }

    @Test
    void callWithCredentialsIsRetriedAtTheInstanceOfAKnownBranch() {
        String branch = "\"bank-a\";endpoint=\"" + bankB.url() + "/assent\";token=\"k3\"";
        bankA.respond(ok(branch + ";calls=1"), elsewhere(bankB.url()));
        bankB.respondWithBranches(branch + ";calls=2");

        template().execute(transaction -> call(bankA) + callWithCredentials(http));

        assertThat(bankB.calls().getFirst().getHeader("Authorization")).isEqualTo("Bearer user");
    }

    @Test
    void callWithCredentialsIsRetriedAtAListedHost() {
        bankA.respond(elsewhere(bankB.url()));
        bankB.respondWithBranches(A);

        template().execute(transaction -> callWithCredentials(listing("127.0.0.1")));

        assertThat(bankB.calls().getFirst().getHeader("Authorization")).isEqualTo("Bearer user");
    }

    @Test
    void asteriskDoesNotSendCredentialsToAHostThatAResponseNames() {
        bankA.respond(elsewhere(bankB.url()));

        assertThatThrownBy(() -> template().execute(transaction -> callWithCredentials(listing("*"))))
                .isInstanceOf(HttpClientErrorException.Conflict.class);

        assertThat(bankB.calls()).isEmpty();
    }

    @Test
    void unlistedInstanceReceivesTheCallOnlyIfTheResponseThatNamesItKnowsTheTransaction() {
        RestClient listing = listing(URI.create(bankA.url()).getAuthority());
        Supplier<String> call = () -> template()
                .execute(transaction ->
                        listing.post().uri(bankA.url()).retrieve().body(String.class));
        bankB.respondWithBranches(A);

        bankA.respond(elsewhere(bankB.url()));
        assertThatThrownBy(call::get).isInstanceOf(HttpClientErrorException.Conflict.class);
        assertThat(bankB.calls()).isEmpty();

        bankA.respond(elsewhere(bankB.url() + "\",\"transaction\":\"" + StubCoordinator.TRANSACTION));
        var _ = call.get();
        assertThat(bankB.calls()).hasSize(1);
    }

    private RestClient listing(String host) {
        HostList hosts = new HostList(List.of(host));
        return RestClient.builder()
                .requestFactory(requestFactory(TIMEOUT))
                .requestInterceptor(new PropagationInterceptor(new HttpPropagator(
                        new Propagator(client.coordinators(), () -> true, hosts::contains, _ -> false, () -> true),
                        false)))
                .build();
    }

    /** Adds the credentials after the SDK's interceptor has run. */
    private String callWithCredentials(RestClient client) {
        return client.mutate()
                .requestInterceptor((request, body, execution) -> {
                    request.getHeaders().setBearerAuth("user");
                    return execution.execute(request, body);
                })
                .build()
                .post()
                .uri(bankA.url() + "/debit")
                .retrieve()
                .body(String.class);
    }

    private ResponseDefinitionBuilder elsewhere(String holder) {
        return problem("branch-elsewhere", ",\"instanceUrl\":\"" + holder + "\"");
    }

    private ResponseDefinitionBuilder problem(String type, String more) {
        return aResponse()
                .withStatus(409)
                .withHeader("Content-Type", "application/problem+json")
                .withBody("{\"type\":\"urn:assent:problem:" + type + "\",\"status\":409" + more + "}");
    }
}
