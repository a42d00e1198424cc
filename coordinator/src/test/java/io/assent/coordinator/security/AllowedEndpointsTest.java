package io.assent.coordinator.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which participant URLs the host allowlist accepts. */
class AllowedEndpointsTest {

    @ParameterizedTest
    @CsvSource({
        "bank, http://bank:8091/x",
        "bank, HTTPS://BANK/x",
        "bank, http://bank./x",
        "*.bank.internal, http://a.bank.internal/x",
        "bank-*, http://bank-17/x",
        "*, http://anything.example/",
        "*.internal, http://a.bank.internal/x",
        "bank-*.internal, http://bank-a.eu.internal/x",
        "10.1.*, http://10.1.2.3/",
        "bank:8091, http://bank:8091/x",
        "bank:443, https://bank/x",
        "10.1.0.0/16:80, http://10.1.2.3/",
        "[::1]:8091, http://[::1]:8091/",
        "[::1], http://[::1]:8091/",
        "10.1.0.0/16, http://10.1.255.7/",
        "10.1.2.3, http://10.1.2.3/",
        "0.0.0.0/0, http://8.8.8.8/",
        "2001:db8::/32, http://[2001:db8:1::9]/",
        "2001:db8::1, http://[2001:0db8:0:0::1]:80/",
        "10.0.0.0/31, http://10.0.0.1/"
    })
    void allowsAUrlThatMatchesARule(String rule, String url) {
        assertThat(new AllowedEndpoints(List.of("other", rule)).findRejection(url))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "bank, http://bank.example/",
        "bank, http://mybank/",
        "bank-*, http://bank-a.evil.example/",
        "bank.*, http://bank.evil.example/",
        "*.bank-*, http://a.bank-a.evil.example/",
        "10.1.*, http://10.1.evil.example/",
        "10.1.*, http://10.1.example/",
        "10.1.*, http://10.1.2.256/",
        "bank:8091, http://bank:8092/x",
        "bank:443, http://bank/x",
        "*.bank.internal, http://bank.internal/",
        "*.bank.internal, http://bank.internal.evil.example/",
        "bank.internal, http://bankxinternal/",
        "10.1.0.0/16, http://10.2.0.1/",
        "10.0.0.0/31, http://10.0.0.2/",
        "10.1.0.0/16, http://10.1.0.1.example/",
        "0.0.0.0/0, http://localhost/",
        "0.0.0.0/0, http://[::1]/",
        "[::1], http://[::2]/",
        "127.0.0.0/8, http://2130706433/",
        "127.0.0.0/8, http://127.1/",
        "127.0.0.0/8, http://0x7f.0.0.1/",
        "127.0.0.0/8, http://0177.0.0.1/",
        "::/0, http://10.0.0.1/"
    })
    void rejectsAUrlThatMatchesNoRule(String rule, String url) {
        assertThat(new AllowedEndpoints(List.of(rule)).findRejection(url)).isPresent();
    }

    @Test
    void rejectsAHostWithAnUnderscoreAndSuggestsHyphens() {
        assertThat(new AllowedEndpoints(List.of("*")).findRejection("http://user@bank_a:8080/x_y"))
                .hasValueSatisfying(refused -> {
                    assertThat(refused.kind()).isEqualTo(AllowedEndpoints.Reason.NOT_A_URL);
                    assertThat(refused.sentence())
                            .startsWith("names the host bank_a, ")
                            .contains("a name with hyphens");
                });
        assertThat(new AllowedEndpoints(List.of("*")).findRejection("http://bank-a:8080/x_y"))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://localhost:1/", "http://127.0.0.1/", "http://127.9.9.9/", "http://[::1]/x"})
    void loopbackOnlyAllowsLocalhostAndLoopbackAddresses(String url) {
        assertThat(AllowedEndpoints.loopbackOnly().findRejection(url)).isEmpty();
    }

    @Test
    void loopbackOnlyRejectsARemoteIpv4AddressMappedToIpv6() {
        assertThat(AllowedEndpoints.loopbackOnly().findRejection("http://[::ffff:10.0.0.1]/"))
                .isPresent();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"http://u@bank/", "http://u:p@bank/", "http://bank/#f", "file:///etc/passwd", "jar:http://bank!/"
            })
    void rejectsAUrlWithUserInfoAFragmentOrANonHttpScheme(String url) {
        assertThat(new AllowedEndpoints(List.of("*")).findRejection(url)).isPresent();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "10.0.0.0/33",
                "10.0.0.0/x",
                "10.0.0.0/",
                "bank/8",
                "a b",
                "",
                "http://bank",
                "::1/129",
                "[bank]",
                "[]"
            })
    void rejectsAMalformedRule(String rule) {
        assertThatThrownBy(() -> new AllowedEndpoints(List.of(rule))).isInstanceOf(IllegalArgumentException.class);
    }
}
