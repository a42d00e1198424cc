package io.assent.coordinator.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.api.Headers;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which links of saga participants may be called. No request is sent. */
class AllowedLinksTest {

    private static AllowedLinks links(boolean loopback, String... prefixes) {
        LraProperties properties = new LraProperties(
                URI.create("http://c.test/lra-coordinator"),
                List.of(prefixes),
                false,
                Duration.ofDays(1),
                Duration.ofMinutes(1));
        return new AllowedLinks(
                properties, loopback, new AllowedEndpoints(List.of("sdk.test")), TestSecurity.credentials());
    }

    @ParameterizedTest
    @CsvSource({
        "https://a.shop.test/lra, true",
        "https://A.shop.test:443/lra/undo?next=/../x, true",
        "http://orders.test:8080/anything, true",
        "http://any-port.test:1234/x, true",
        "http://sdk.test/app/assent/v1/sagas/hotel/room, true",
        "http://a.shop.test/lra/undo, false",
        "https://a.shop.test:8443/lra/undo, false",
        "https://a.shop.test/lra-admin, false",
        "https://a.shop.test/lra/../admin, false",
        "https://a.shop.test/lra/%2E%2e/admin, false",
        "https://a.shop.test/lra/..;/admin, false",
        "https://a.shop.test/lra/..%2fadmin, false",
        "https://a.shop.test/lra/undo#x, false",
        "https://a.shop.test.other.test/lra, false",
        "http://orders.test:8080@other.test/, false",
        "http://user@orders.test:8080/, false",
        "http://orders.test:80801/, false",
        "ftp://orders.test:8080/, false",
        "/lra/undo, false",
        "http://127.0.0.1:8080/undo, false",
        "http://sdk.test/admin?x=/assent/v1/sagas/hotel/room, false",
        "http://sdk.test/assent/v1/sagas/hotel/../../../../admin, false",
        "http://sdk.test/assent/v1/sagas//room, false",
        "http://orders.test:8080/assent/v1/sagas/hotel/room, false"
    })
    void allowsOnlyUnambiguousUrlsBelowAPrefixOrOfTheSdk(String url, boolean allowed) {
        AllowedLinks links =
                links(true, "https://*.shop.test/lra", "http://orders.test:8080", "http://any-port.test:*");

        assertThat(links.findRejection(URI.create(url)).isEmpty()).isEqualTo(allowed);
    }

    @Test
    void nodeOnLoopbackAllowsOnlyLoopbackByDefault() {
        assertThat(links(true).findRejection(URI.create("http://localhost:1/undo")))
                .isEmpty();
        assertThat(links(true).findRejection(URI.create("http://orders.test/undo")))
                .get()
                .asString()
                .contains("assent.lra.allowed-urls");
    }

    @Test
    void nodeOnAnotherAddressRequiresAValidAllowlist() {
        assertThatThrownBy(() -> links(false))
                .isInstanceOf(StartupRefusedException.class)
                .hasMessageContaining("assent.lra.allowed-urls is not set");
        assertThatThrownBy(() -> links(false, "orders.test"))
                .isInstanceOf(StartupRefusedException.class)
                .hasMessageContaining("is not a URL prefix");
        assertThat(links(false, "none").findRejection(URI.create("http://localhost:1/undo")))
                .isPresent();
    }

    @Test
    void signsOnlyRequestsToTheSdk() {
        assertThat(links(true).credentialsFor(URI.create("http://sdk.test/assent/v1/sagas/hotel/room")))
                .containsKey(Headers.ENDPOINT_SIGNATURE);
        assertThat(links(true).credentialsFor(URI.create("http://localhost:1/undo")))
                .isEmpty();
    }
}
