package io.assent.participant.internal.xa.branch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.http.server.observation.ServerRequestObservationContext;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.AbstractHttpConfigurer;
import org.springframework.security.web.SecurityFilterChain;

/** Tests that the SDK exempts only its endpoint from an application's Spring Security rules and observations. */
@SystemTest
class SecuredBankTest {

    private static final String SECRET = "0123456789abcdef0123456789abcdef";
    private static final String USER = "Basic " + Base64.getEncoder().encodeToString("ann:word".getBytes(UTF_8));
    private static final String NOTHING = "{\"messages\":[]}";

    private static final Set<String> observedUrls = ConcurrentHashMap.newKeySet();

    private static FakeCoordinator coordinator;
    private static Bank bank;

    @SpringBootConfiguration(proxyBeanMethods = false)
    @Import(BankApplication.class)
    static class SecuredBank {

        @Bean
        ObservationHandler<ServerRequestObservationContext> requestRecorder() {
            return new ObservationHandler<>() {
                @Override
                public boolean supportsContext(Observation.Context context) {
                    return context instanceof ServerRequestObservationContext;
                }

                @Override
                public void onStart(ServerRequestObservationContext context) {
                    observedUrls.add(context.getCarrier().getRequestURL().toString());
                }
            };
        }

        @Bean
        SecurityFilterChain users(HttpSecurity http) throws Exception {
            return http.authorizeHttpRequests(requests -> requests.anyRequest().authenticated())
                    .httpBasic(Customizer.withDefaults())
                    .csrf(AbstractHttpConfigurer::disable)
                    .build();
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) {
        coordinator = new FakeCoordinator(91);
        bank = Bank.start(
                coordinator,
                folder,
                SecuredBank.class,
                Bank.WITH_ACTUATOR,
                "spring.autoconfigure.exclude=",
                "spring.security.user.name=ann",
                "spring.security.user.password=word",
                "assent.security.secret=" + SECRET);
    }

    @AfterAll
    static void stop() {
        bank.close();
        coordinator.close();
    }

    private static int post(String url, String authorization) {
        return coordinator.post(url, NOTHING, authorization).statusCode();
    }

    @Test
    void participantEndpointAcceptsTheSharedSecretWithoutUserCredentials() {
        assertThat(post(bank.endpoint(), "Bearer " + SECRET)).isEqualTo(200);
    }

    @Test
    void participantEndpointRejectsUserCredentialsAndAnonymousRequests() {
        assertThat(post(bank.endpoint(), USER)).isEqualTo(401);
        assertThat(post(bank.endpoint(), null)).isEqualTo(401);
    }

    @Test
    void otherPathsStillRequireUserAuthentication() {
        assertThat(post(bank.endpoint() + "/more", "Bearer " + SECRET)).isEqualTo(401);
        assertThat(post(bank.url() + "/calls/any", "Bearer " + SECRET)).isEqualTo(401);
        assertThat(bank.callPlain(() -> 0).status()).isEqualTo(401);
    }

    @Test
    void onlyRequestsToOtherPathsAreObserved() {
        assertThat(post(bank.endpoint(), "Bearer " + SECRET)).isEqualTo(200);
        assertThat(post(bank.endpoint() + "/more", null)).isEqualTo(401);

        assertThat(observedUrls).contains(bank.endpoint() + "/more").doesNotContain(bank.endpoint());
    }

    @Test
    void businessCallWithUserCredentialsOpensABranch() {
        TransactionId transaction = coordinator.transaction();
        Bank.Response response = bank.call(
                transaction, () -> bank.work().branch(() -> bank.accounts().insert("secured")), "Authorization", USER);
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.member().vote()).isNotEqualTo(Vote.NO);
        assertThat(bank.branches().find(transaction)).isPresent();
        bank.branches().abort(transaction);
        assertThat(bank.hasRecord(transaction, "A")).isTrue();
    }
}
