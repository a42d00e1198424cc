package io.assent.benchmarks.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.benchmarks.load.HttpCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.io.support.ClassicRequestBuilder;
import org.junit.jupiter.api.Test;

/** Tests the HTTP code of the benchmarks that compare Assent with Narayana's coordinators. */
class NarayanaComparisonHttpTest {

    @Test
    void participantsServeAssentAndRestAtRequestsOnOneConnection() throws IOException {
        try (InProcessParticipants participants = new InProcessParticipants();
                HttpCalls http = new HttpCalls(1)) {
            URI one = participants.base().resolve("one");
            String batch = """
                    {"messages": [{"transaction": "t1", "branch": "one", "type": "PREPARE"},
                                  {"transaction": "t2", "branch": "one", "type": "COMMIT"}]}""";

            assertThat(http.post(one, batch.getBytes(StandardCharsets.UTF_8)).body())
                    .contains("\"VOTE\"", "\"YES\"", "\"ACK\"");
            HttpCalls.Response prepared = http.send(ClassicRequestBuilder.put(one)
                    .setEntity("txstatus=TransactionPrepared", ContentType.create("application/txstatus"))
                    .build());

            assertThat(prepared.status()).isEqualTo(200);
            assertThat(prepared.body()).isEqualTo("txstatus=TransactionPrepared");
        }
    }

    @Test
    void requestParserReadsTheBodyOnlyUpToItsContentLength() throws IOException {
        ByteArrayInputStream input = new ByteArrayInputStream(
                "PUT /a HTTP/1.1\r\nHost: b\r\ncontent-LENGTH: 2\r\n\r\nokGET /a HTTP/1.1\r\n\r\n"
                        .getBytes(StandardCharsets.US_ASCII));

        assertThat(HttpRequest.read(input)).satisfies(request -> {
            assertThat(request.method()).isEqualTo("PUT");
            assertThat(request.body()).isEqualTo("ok");
        });
        assertThat(HttpRequest.read(input))
                .satisfies(request -> assertThat(request.body()).isEmpty());
        assertThat(HttpRequest.read(input)).isNull();
    }

    @Test
    void findsALinkHeaderByItsExactRelation() throws IOException {
        List<String> headers = List.of(
                "<http://127.0.0.1:1/tx/1>; rel=\"terminator\"",
                "<http://127.0.0.1:1/tx/1/v>; rel=\"volatile-participant\", <http://127.0.0.1:1/tx/1/d>;rel=\"durable-participant\"");

        assertThat(RestAtTransaction.link(headers, "terminator")).hasPath("/tx/1");
        assertThat(RestAtTransaction.link(headers, "durable-participant")).hasPath("/tx/1/d");
        assertThatThrownBy(() -> RestAtTransaction.link(headers, "participant")).hasMessageContaining("participant");
    }
}
