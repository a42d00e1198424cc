package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;

import cn.dev33.satoken.filter.SaServletFilter;
import cn.dev33.satoken.filter.SaTokenContextFilterForJakartaServlet;
import cn.dev33.satoken.spring.SaTokenContextRegister;
import cn.dev33.satoken.stp.StpUtil;
import io.assent.participant.internal.http.endpoint.PeerSecret;
import io.assent.participant.parity.InProcessCoordinator;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.sagas.FakeLraCoordinator.Lra;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.CoordinatorSignature;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.KeysView;
import io.assent.transport.RotatingSecret;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.env.MapPropertySource;
import org.springframework.web.util.ContentCachingResponseWrapper;

/** Tests the SDK's endpoints behind a filter of the application that covers all paths and has the highest precedence. */
@SystemTest
class ApplicationFiltersTest extends HotelFixture {

    private static final String BRANCHES = "/assent/v1/branches";
    private static final Filter LOGIN =
            (request, response, chain) -> response.getWriter().write("log in first");
    private static final Filter EXEMPTING_LOGIN = (request, response, chain) -> {
        if (((HttpServletRequest) request).getRequestURI().startsWith("/assent/")) {
            chain.doFilter(request, response);
        } else {
            LOGIN.doFilter(request, response, chain);
        }
    };

    static class Filters {
        volatile Filter current = LOGIN;

        @Bean
        FilterRegistrationBean<Filter> own() {
            FilterRegistrationBean<Filter> registration = new FilterRegistrationBean<>(
                    (request, response, chain) -> current.doFilter(request, response, chain));
            registration.setOrder(Ordered.HIGHEST_PRECEDENCE);
            return registration;
        }
    }

    @Override
    String newDatabase() {
        return Hotel.newH2Database();
    }

    @Override
    void customize(SpringApplicationBuilder application) {
        application.sources(Filters.class, SaTokenContextRegister.class).properties("assent.participant.peers=true");
    }

    static Stream<Named<Filter>> filters() {
        return Stream.of(
                Named.of("an error with status 200", LOGIN),
                Named.of("status 401", (request, response, chain) -> ((HttpServletResponse) response).sendError(401)),
                Named.of(
                        "a redirect",
                        (request, response, chain) -> ((HttpServletResponse) response).sendRedirect("/login")),
                Named.of("nothing", (request, response, chain) -> {}),
                Named.of("a consumed body", (request, response, chain) -> {
                    request.getInputStream().readAllBytes();
                    chain.doFilter(request, response);
                }),
                Named.of("Sa-Token", saToken()));
    }

    private static Filter saToken() {
        Filter login = new SaServletFilter()
                .addInclude("/**")
                .setAuth(any -> StpUtil.checkLogin())
                .setError(failure -> failure.getClass().getSimpleName());
        return (request, response, chain) -> new SaTokenContextFilterForJakartaServlet()
                .doFilter(request, response, (in, out) -> login.doFilter(in, out, chain));
    }

    private Lra bookBehind(Filter filter) throws Exception {
        service.getBean(Filters.class).current = filter;
        Lra saga = startSaga();
        in(saga, () -> steps.room(ADA));
        return saga;
    }

    private String post(String path, Map<String, String> headers) throws Exception {
        return post(URI.create(url(path)), headers);
    }

    private static String post(URI url, Map<String, String> headers) throws Exception {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(url).POST(HttpRequest.BodyPublishers.ofString("{\"messages\":[]}"));
        headers.forEach(request::header);
        try (HttpClient http = HttpClient.newHttpClient()) {
            return http.send(request.build(), HttpResponse.BodyHandlers.ofString())
                    .body();
        }
    }

    @ParameterizedTest
    @MethodSource("filters")
    void coordinatorsAndPeersReachTheEndpoints(Filter filter) throws Exception {
        Lra saga = bookBehind(filter);
        PeerSecret peer = new PeerSecret(RotatingSecret.fixed("secret", FakeLraCoordinator.SECRET));
        steps.next(() -> {
            throw new IllegalStateException("not yet");
        });

        for (String path : new String[] {BRANCHES, BRANCHES + "/spa"}) {
            assertThat(post(path, Map.of("Authorization", "Bearer " + FakeLraCoordinator.SECRET)))
                    .contains("replies");
            assertThat(post(path, peer.headersFor(url(path)))).contains("replies");
        }
        assertThat(coordinator.call(saga, "compensate")).startsWith("500").contains("not yet");
        assertThat(coordinator.lastConfirmation).isEqualTo("failed");
        assertThat(coordinator.call(saga, "compensate")).isEqualTo("200");
        assertThat(coordinator.lastConfirmation).isEqualTo("done");
        assertThat(guests(hotel)).isEmpty();
    }

    static Stream<Named<Filter>> temporaryRejections() {
        return Stream.of(
                Named.of("status 503", (request, response, chain) -> ((HttpServletResponse) response).sendError(503)),
                Named.of("status 429 and a body", (request, response, chain) -> {
                    ((HttpServletResponse) response).setStatus(429);
                    response.getWriter().write("slow down");
                }),
                Named.of("status 403 and Retry-After", (request, response, chain) -> {
                    ((HttpServletResponse) response).setHeader("Retry-After", "1");
                    ((HttpServletResponse) response).sendError(403);
                }),
                Named.of(
                        "a forward",
                        (request, response, chain) ->
                                request.getRequestDispatcher("/error").forward(request, response)),
                Named.of("an exception", (request, response, chain) -> {
                    throw new IllegalStateException("the registry is down");
                }));
    }

    @ParameterizedTest
    @MethodSource("temporaryRejections")
    void rejectionThatMayBeTemporaryOnlyDelaysACallback(Filter filter) throws Exception {
        Lra saga = bookBehind(filter);

        assertThat(post(BRANCHES, Map.of("Authorization", "Bearer " + FakeLraCoordinator.SECRET)))
                .contains("replies");
        assertThat(coordinator.call(saga, "compensate")).startsWith("50");
        assertThat(guests(hotel)).containsExactly("ada");

        service.getBean(Filters.class).current = EXEMPTING_LOGIN;
        assertThat(coordinator.call(saga, "compensate")).isEqualTo("200");
        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void filterThatDropsACallbackWithoutKnownCredentialsReportsNoSuccess() throws Exception {
        Lra saga = bookBehind((request, response, chain) -> {});

        assertThat(coordinator.send("PUT", saga.links.getFirst() + "/compensate", SagaContext.HEADER, saga.url))
                .isEqualTo("503");
    }

    @Test
    void requestsWithoutCredentialsOrToOtherPathsStillMeetTheFilter() throws Exception {
        Lra saga = bookBehind(saToken());

        assertThat(post(BRANCHES, Map.of("Authorization", "Bearer wrong"))).isEqualTo("NotLoginException");
        assertThat(post("/meals", Map.of("Authorization", "Bearer " + FakeLraCoordinator.SECRET)))
                .isEqualTo("NotLoginException");
        assertThat(coordinator.send("PUT", saga.links.getFirst() + "/compensate", SagaContext.HEADER, saga.url))
                .endsWith("NotLoginException");
        assertThat(guests(hotel)).containsExactly("ada");
    }

    @Test
    void compensationSeesWhatAFilterBindsToTheThread() throws Exception {
        Lra saga = bookBehind((request, response, chain) -> {
            Hotel.TENANT.set("north");
            try {
                chain.doFilter(request, response);
            } finally {
                Hotel.TENANT.remove();
            }
        });

        coordinator.call(saga, "compensate");

        assertThat(steps.compensated()).containsExactly("booking-ada of north");
    }

    @Test
    void endpointsThatAFilterExemptsStillRequireCredentials() throws Exception {
        Lra saga = bookBehind(EXEMPTING_LOGIN);

        assertThat(post(BRANCHES, Map.of())).doesNotContain("replies", "log in first");
        assertThat(coordinator.send("PUT", saga.links.getFirst() + "/compensate", SagaContext.HEADER, saga.url))
                .startsWith("401");
        assertThat(coordinator.call(saga, "compensate")).isEqualTo("200");
    }

    /** A coordinator compares these two responses, and knows the text of the first. */
    @Test
    void wrappingFilterGivesARejectionAndAConfirmationTheSameEnvelope() throws Exception {
        Lra saga = bookBehind((request, response, chain) -> {
            ContentCachingResponseWrapper cached = new ContentCachingResponseWrapper((HttpServletResponse) response);
            chain.doFilter(request, cached);
            response.getOutputStream()
                    .print("[" + new String(cached.getContentAsByteArray(), StandardCharsets.UTF_8) + "]");
        });

        assertThat(coordinator.send(
                        "PUT",
                        saga.links.getFirst() + "/compensate",
                        "Authorization",
                        "Bearer " + FakeLraCoordinator.SECRET))
                .isEqualTo("400 [Send PUT with the header Long-Running-Action.]");
        assertThat(guests(hotel)).containsExactly("ada");
        assertThat(coordinator.call(saga, "compensate")).isEqualTo("200 []");
        assertThat(guests(hotel)).isEmpty();
    }

    /** Follows the remedy in a coordinator's message about a login filter, in a service that has no secret. */
    @Test
    void exemptEndpointWithoutASecretServesOnlySignedRequests() throws Exception {
        String keyId = "0123456789abcdef";
        KeyPair keys =
                KeyPairGenerator.getInstance(CoordinatorSignature.ALGORITHM).generateKeyPair();
        KeysView.Key published = new KeysView.Key(
                keyId,
                "n1",
                CoordinatorSignature.ALGORITHM,
                Base64.getEncoder().encodeToString(keys.getPublic().getEncoded()),
                true);

        try (ConfigurableApplicationContext signed = Hotel.builder(coordinator.url(), newDatabase(), newDatabase())
                .sources(Filters.class)
                .initializers(ApplicationFiltersTest::removeSecret)
                .run()) {
            signed.getBean(Filters.class).current = EXEMPTING_LOGIN;
            signed.getBean(InProcessCoordinator.class).publish(published);
            URI endpoint = URI.create(
                    "http://127.0.0.1:" + signed.getEnvironment().getProperty("local.server.port") + BRANCHES);
            CoordinatorSignature signature = CoordinatorSignature.of(
                    keys.getPrivate(),
                    keyId,
                    "hotel",
                    endpoint.toString(),
                    Instant.now().plus(Duration.ofHours(1)).getEpochSecond());

            assertThat(post(endpoint, Map.of())).contains("Only coordinators may send requests here");
            assertThat(post(endpoint, Map.of(Headers.ENDPOINT_SIGNATURE, signature.toString())))
                    .contains("replies");
        }
    }

    private static void removeSecret(ConfigurableApplicationContext context) {
        MapPropertySource defaults = (MapPropertySource)
                context.getEnvironment().getPropertySources().get("defaultProperties");
        defaults.getSource().remove("assent.security.secret");
    }
}
