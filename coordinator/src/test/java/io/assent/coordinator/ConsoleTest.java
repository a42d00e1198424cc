package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import io.assent.protocol.api.ProblemType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.test.context.TestConstructor;

/** Tests how a node that requires a secret serves the console's files. */
@SystemTest
@SpringBootTest(
        classes = FakeCoordinator.class,
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = "assent.security.secret=" + ConsoleTest.SECRET)
@TestConstructor(autowireMode = TestConstructor.AutowireMode.ALL)
class ConsoleTest {

    static final String SECRET = "0123456789abcdef0123456789abcdef";

    private static final Map<String, String> TYPES =
            Map.of("html", "text/html", "css", "text/css", "js", "text/javascript", "png", "image/png");

    private final Api api;

    ConsoleTest(@LocalServerPort int port) {
        this.api = new Api(port);
    }

    private static List<String> files() throws IOException {
        return Arrays.stream(new PathMatchingResourcePatternResolver().getResources("classpath:/console/*.*"))
                .map(Resource::getFilename)
                .toList();
    }

    private static String text(String file) throws IOException {
        return new PathMatchingResourcePatternResolver()
                .getResource("classpath:/console/" + file)
                .getContentAsString(StandardCharsets.UTF_8);
    }

    private static void assertSecurityHeaders(Api.Reply reply) {
        assertThat(reply.header("Content-Security-Policy").orElseThrow())
                .contains("default-src 'none'", "script-src 'self';", "frame-ancestors 'none'")
                .doesNotContain("unsafe", "http", "*");
        assertThat(reply.header("X-Content-Type-Options")).contains("nosniff");
    }

    @ParameterizedTest
    @MethodSource("files")
    void servesFilesWithoutAuthenticationAndWithContentTypeAndSecurityHeaders(String file) {
        Api.Reply reply = api.get("/console/" + file).expect(200);

        assertThat(reply.header("Content-Type").orElseThrow())
                .startsWith(TYPES.get(file.substring(file.indexOf('.') + 1)));
        assertThat(reply.header("Cache-Control")).contains("no-cache");
        assertSecurityHeaders(reply);
    }

    @ParameterizedTest
    @ValueSource(strings = {"uPlot.esm.js", "uPlot.min.css"})
    void servesTheChartLibraryLikeTheOtherFiles(String file) {
        Api.Reply reply = api.get("/console/uplot/" + file).expect(200);

        assertThat(reply.header("Content-Type").orElseThrow())
                .startsWith(TYPES.get(file.substring(file.lastIndexOf('.') + 1)));
        assertSecurityHeaders(reply);
    }

    @Test
    void consolePathRedirectsToTheIndexPage() {
        assertThat(api.get("/console").expect(302).header("Location")).contains("console/");

        Api.Reply page = api.get("/console/").expect(200);

        assertThat(page.response().body()).startsWith("<!doctype html>");
        assertThat(page.header("Content-Type").orElseThrow()).startsWith("text/html");
        assertSecurityHeaders(page);
    }

    @Test
    void apiRejectsARequestWithoutTheSecretAlthoughConsoleFilesArePublic() {
        api.get("/v1/cluster").expect(ProblemType.UNAUTHENTICATED);
        api.get("/v1/cluster", "Authorization", "Bearer " + SECRET).expect(200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/console/../v1/cluster", "/console/%2e%2e/v1/cluster"})
    void pathTraversalCannotBypassAuthentication(String path) {
        assertThat(api.get(path).status()).isBetween(400, 404);
    }

    /** The console must work without internet access and must not leak data to other hosts. */
    @ParameterizedTest
    @MethodSource("files")
    void noFileReferencesAnExternalHost(String file) throws IOException {
        if (!file.endsWith(".png")) {
            assertThat(text(file)).doesNotContainPattern("//[A-Za-z0-9]");
        }
    }

    /** Names, labels, errors and reasons are user input. */
    @ParameterizedTest
    @MethodSource("files")
    void noFileInsertsRawHtmlOrUsesInlineScriptsOrStyles(String file) throws IOException {
        if (!file.endsWith(".png")) {
            assertThat(text(file))
                    .doesNotContainPattern("innerHTML|outerHTML|insertAdjacentHTML|document\\.write|parseFromString")
                    .doesNotContainPattern("<script>|<style|\\sstyle=|\\son[a-z]+=\"");
        }
    }
}
