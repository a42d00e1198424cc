package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import feign.Feign;
import feign.hc5.ApacheHttp5Client;
import io.assent.participant.sagas.Hotel.Script;
import io.assent.protocol.SystemTest;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.restclient.RestTemplateBuilder;
import org.springframework.web.client.RestClient;

/** Tests that a step whose successful response the client cannot read does not stay in effect unnoticed. */
@SystemTest
@SuppressWarnings("removal") // Applications still use RestTemplate.
class UnreadResponseTest extends HotelFixture {

    @Override
    String newDatabase() {
        return Hotel.newH2Database();
    }

    @Test
    void ignoredIncompleteResponseCancelsASagaWithAPlainParticipant() {
        String url = coordinator.url() + "/truncated";
        Feign.Builder feign = feign().client(new ApacheHttp5Client());
        List<Script> calls = List.of(
                () -> service.getBean(RestClient.Builder.class)
                        .build()
                        .post()
                        .uri(url)
                        .retrieve()
                        .body(String.class),
                () -> webClient()
                        .build()
                        .post()
                        .uri(url)
                        .retrieve()
                        .toBodilessEntity()
                        .block(),
                () -> feign.target(SagaOverHttpTest.Rooms.class, url).book());

        for (Script call : calls) {
            assertCancelled("has an incomplete response", () -> {
                joinPlainParticipant();
                assertThatThrownBy(call::run).isInstanceOf(RuntimeException.class);
            });
        }
    }

    /** Calls whose step returns text, and whose client expects a number. */
    private List<Script> unconvertibleCalls() {
        String url = url("/rooms/ada");
        return List.of(
                () -> service.getBean(RestClient.Builder.class)
                        .build()
                        .post()
                        .uri(url)
                        .retrieve()
                        .body(Integer.class),
                () -> service.getBean(RestTemplateBuilder.class).build().postForObject(url, null, Integer.class),
                () -> webClient()
                        .build()
                        .post()
                        .uri(url)
                        .retrieve()
                        .bodyToMono(Hotel.Stay.class)
                        .block(),
                () -> webClient()
                        .build()
                        .post()
                        .uri(url)
                        .exchangeToMono(response -> response.toEntity(Hotel.Stay.class))
                        .block(),
                () -> feign().decoder((response, type) ->
                                String.valueOf(Integer.parseInt(response.body().toString())))
                        .target(SagaOverHttpTest.Rooms.class, url(""))
                        .book());
    }

    @Test
    void ignoredResponseThatCannotBeConvertedCancelsTheSaga() {
        for (Script call : unconvertibleCalls()) {
            assertCancelled("/rooms/ada succeeded, but", () -> {
                assertThatThrownBy(call::run).isInstanceOf(RuntimeException.class);
                steps.meal(BOB);
            });
        }
    }

    @Test
    void requestWhoseResponseCannotBeConvertedCanBeRetried() throws Exception {
        for (Script call : unconvertibleCalls()) {
            assertClosesWith("ada", () -> {
                assertThatThrownBy(call::run).isInstanceOf(RuntimeException.class);
                postWithRestClient("/rooms/ada");
            });
            clear();
        }
    }

    @Test
    void webClientMaySkipTheBodyOfAResponse() throws Exception {
        assertClosesWith(
                "ada",
                () -> webClient()
                        .build()
                        .post()
                        .uri(url("/meals"))
                        .bodyValue("ada")
                        .retrieve()
                        .bodyToMono(Void.class)
                        .block());
    }

    @Test
    void webClientMayReadTheBodyInAnExchange() throws Exception {
        assertClosesWith(
                "ada",
                () -> webClient()
                        .build()
                        .post()
                        .uri(url("/meals"))
                        .bodyValue("ada")
                        .exchangeToMono(response -> response.bodyToMono(String.class))
                        .block());
    }
}
