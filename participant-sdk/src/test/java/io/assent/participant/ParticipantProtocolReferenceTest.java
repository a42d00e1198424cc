package io.assent.participant;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.DocumentedResponse;
import io.assent.protocol.ReferencePage;
import io.assent.protocol.ResponseCoverage;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that the reference documents every response of a participant, and that each response has a test. */
class ParticipantProtocolReferenceTest {

    private static final ReferencePage PAGE = ReferencePage.read("participant-protocol.md");

    private static final List<String> PROPAGATION_HEADERS =
            ReferencePage.read("rest-api.md").table("Propagation header").stream()
                    .map(List::getFirst)
                    .toList();

    private static final ResponseCoverage COVERAGE =
            ResponseCoverage.read("io.assent.participant", "io.assent.protocol");

    static List<ResponseCoverage.Entry> entries() {
        return COVERAGE.entries();
    }

    @ParameterizedTest
    @MethodSource("entries")
    void listedTestsExistAndExpectTheProblemType(ResponseCoverage.Entry entry) {
        assertThat(COVERAGE.violations(entry)).isEmpty();
    }

    @Test
    void documentedResponsesMatchTheTestedResponses() {
        Stream<DocumentedResponse> headers =
                PROPAGATION_HEADERS.stream().map(name -> new DocumentedResponse("", "header " + name));

        assertThat(Stream.concat(PAGE.responses().stream(), headers))
                .containsExactlyInAnyOrderElementsOf(COVERAGE.responses());
    }

    @Test
    void everyProblemTypeReplyAndHeaderIsDocumented() {
        assertThat(PAGE.responses().stream().flatMap(response -> response.problem().stream()))
                .containsAll(EnumSet.range(ProblemType.TRANSACTION_REQUIRED, ProblemType.BRANCH_LOST));
        assertThat(PAGE.names("reply"))
                .containsExactlyInAnyOrder("VOTE", "ACK", "OUTCOME", "STATE", "HEURISTIC", "EXPIRED");
        assertThat(PROPAGATION_HEADERS)
                .containsExactlyInAnyOrder(
                        Headers.TRANSACTION,
                        Headers.PROTOCOL,
                        Headers.COORDINATOR,
                        Headers.TIMEOUT,
                        Headers.PREPARE,
                        Headers.BRANCHES,
                        Headers.WAITING,
                        Headers.RESEND,
                        Headers.UNPROPAGATED,
                        Headers.PATH,
                        Headers.BRANCH);
    }
}
