package io.assent.participant.internal.xa.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.xa.http.AcceptorClient.Recipients;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests to which acceptors a participant may send its Paxos Commit vote. Acceptors are the coordinator nodes that store
 * votes, and the PREPARE message lists their URLs. The tests only validate URLs and send no requests.
 */
class AcceptorAccessTest {

    private static final List<URI> COORDINATORS =
            List.of(URI.create("http://coordinator-1:8080"), URI.create("https://coordinator-2"));

    private final AcceptorAccess open =
            new AcceptorAccess(Recipients.COORDINATORS_AND_THIS_MACHINE, () -> COORDINATORS);
    private final AcceptorAccess secured = new AcceptorAccess(Recipients.ALL, () -> COORDINATORS);

    private final AcceptorAccess strict = new AcceptorAccess(Recipients.COORDINATORS, () -> COORDINATORS);

    @Test
    void appendsTheVotesPathToTheBaseUrl() {
        assertThat(open.votesUrl("http://127.0.0.1:8081/"))
                .contains(URI.create("http://127.0.0.1:8081/v1/acceptor/votes"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "http://localhost:8081",
                "http://LOCALHOST:8081",
                "http://127.8.8.8:1",
                "http://[::1]:8081",
                "http://coordinator-1:8080",
                "http://Coordinator-1:8080/",
                "https://coordinator-2"
            })
    void allowsKnownCoordinatorsAndLoopbackUrlsWithoutASecret(String url) {
        assertThat(open.votesUrl(url)).isPresent();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "http://coordinator-1:8081",
                "https://coordinator-1:8080",
                "http://coordinator-2",
                "http://127.0.0.1.example.com:8081",
                "http://localhost.example.com",
                "http://169.254.169.254",
                "http://coordinator-3:8080"
            })
    void allowsUnknownAcceptorUrlsOnlyWithASecret(String url) {
        assertThat(open.votesUrl(url)).isEmpty();
        assertThat(secured.votesUrl(url)).isPresent();
    }

    /** Any participant can send a PREPARE, and could name itself in it. */
    @ParameterizedTest
    @ValueSource(strings = {"http://127.0.0.1:8081", "http://localhost:8081", "http://coordinator-3:8080"})
    void coordinatorsOnlyModeRejectsLoopbackAndUnknownUrls(String url) {
        assertThat(strict.votesUrl(url)).isEmpty();
        assertThat(strict.votesUrl("http://coordinator-1:8080")).isPresent();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "/relative",
                "ftp://127.0.0.1:21",
                "file:///etc/passwd",
                "http://user:word@127.0.0.1:8081",
                "http://127.0.0.1:8081/?x=",
                "http://127.0.0.1:8081/#",
                "http://127.0.0.1:99999",
                "http://127.0.0.1 :80"
            })
    void rejectsAnAcceptorUrlThatIsNotABaseUrl(String url) {
        assertThat(open.votesUrl(url)).isEmpty();
        assertThat(secured.votesUrl(url)).isEmpty();
    }
}
