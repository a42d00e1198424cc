package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests a node on which {@code assent.lra.url} is not set. */
@ApiTest
class SagasOffTest {

    private final Api api;

    SagasOffTest(Api api) {
        this.api = api;
    }

    @Test
    void lraRoutesReturn501WithTheRemedyBecause404MeansFinished() {
        assertThat(api.post(Lra.BASE + "/start", "").expect(501).text("/detail"))
                .contains("assent.lra.url");
        api.put(Lra.BASE + "/x/close", "").expect(501);
        assertThat(api.get("/v1/sagas").expect(200).body().path("sagas")).isEmpty();
    }
}
