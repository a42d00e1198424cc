package io.assent.participant.internal.transaction.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockHttpServletResponse;

class HeldResponseTest {

    private final MockHttpServletResponse sent = new MockHttpServletResponse();
    private final HeldResponse held = new HeldResponse(sent);

    @Test
    void completeResponseIsSentOnlyAtItsRelease() throws IOException {
        held.addHeader("content-length", "2");
        held.getOutputStream().write(new byte[] {'o', 'k'});
        held.getOutputStream().flush();
        held.getOutputStream().close();
        held.flushBuffer();
        assertThat(sent.isCommitted()).isFalse();
        assertThat(sent.getHeader("Content-Length")).isNull();

        held.release(true);

        assertThat(sent.isCommitted()).isTrue();
        assertThat(sent.getContentLength()).isEqualTo(2);
        assertThat(sent.getContentAsString()).isEqualTo("ok");
    }

    @Test
    void containerCanStillReplaceTheResponseOfAFailedRequest() throws IOException {
        held.flushBuffer();

        held.release(false);

        assertThat(sent.isCommitted()).isFalse();
    }

    @Test
    void largeBodyKeepsItsLengthAndIsSentAtOnce() throws IOException {
        int length = 2 * sent.getBufferSize();
        held.setContentLength(length);
        held.getOutputStream().write(new byte[length]);

        assertThat(sent.isCommitted()).isTrue();
        assertThat(sent.getContentLength()).isEqualTo(length);
    }

    @Test
    void asynchronousResponseIsFlushedAfterTheRelease() throws IOException {
        held.release(true);
        assertThat(sent.isCommitted()).isFalse();

        held.getWriter().flush();

        assertThat(sent.isCommitted()).isTrue();
    }
}
