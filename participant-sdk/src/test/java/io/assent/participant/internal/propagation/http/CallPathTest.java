package io.assent.participant.internal.propagation.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the keys of the routes of HTTP requests. */
class CallPathTest {

    @ParameterizedTest
    @CsvSource({
        "/accounts/17/debit, , POST http://bank/accounts/*/debit",
        "/v2/accounts/3f2b-77/debit, , POST http://bank/v2/accounts/*/debit",
        "/accounts/alice/debit, , POST http://bank/accounts/alice/debit",
        "/accounts/alice/debit, /accounts/{id}/debit?dry={dry}, POST http://bank/accounts/*/debit",
        "/base/accounts/alice/debit, accounts/{id}/debit, POST http://bank/base/accounts/*/debit",
        "/accounts, http://{host}/accounts, POST http://bank/accounts",
        "'', , POST http://bank"
    })
    void idsAndTemplateVariablesInAPathAreNormalizedToWildcards(String path, String template, String name) {
        assertThat(CallPath.of("POST", URI.create("http://bank" + path), template))
                .isEqualTo(name);
    }
}
