package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.api.ProblemType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the validation of the requests that begin and end a commit pause. The fake leader confirms every pause. */
@ApiTest
class PauseTest {

    private final Api api;

    PauseTest(Api api) {
        this.api = api;
    }

    @Test
    void endsAPauseAtItsLocation() {
        Api.Reply begun = api.post("/v1/pauses", "").expect(201);

        assertThat(begun.header("Location")).contains("/v1/pauses/" + begun.text("/id"));
        api.delete("/v1/pauses/" + begun.text("/id")).expect(204);
    }

    @Test
    @Tag("C5")
    void aPauseIsBrokenIfTheLeaderEndsOneWithAnotherTicket() {
        api.delete("/v1/pauses/0000000000000001-1-0000000000000002").expect(ProblemType.PAUSE_BROKEN);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {'limit':'5001ms'}        | limit
            {'limit':'99ms'}          | limit
            {'limit':'1'}             | limit
            {'participants':[]}       | participants
            {'participants':[null]}   | participants
            {'participants':['a, b']} | participants
            {'participants':[['a']]}  | participants[0]
            """)
    void rejectsAnInvalidField(String body, String field) {
        assertThat(api.post("/v1/pauses", body)
                        .expect(ProblemType.INVALID_REQUEST)
                        .fields())
                .containsExactly(field);
    }

    @ParameterizedTest
    @CsvSource({"x", "0000000000000001-0-0000000000000000", "0000000000000001-2-0000000000000002"})
    void rejectsAnIdThatThisClusterCannotHaveIssued(String id) {
        api.delete("/v1/pauses/" + id).expect(ProblemType.INVALID_REQUEST);
    }
}
