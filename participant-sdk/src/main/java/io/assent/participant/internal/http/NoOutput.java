package io.assent.participant.internal.http;

import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import java.io.IOException;

/** Takes the body of an answer that another one has replaced. */
final class NoOutput extends ServletOutputStream {

    @Override
    public void write(int b) {
        // The answer has been sent.
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        // Likewise.
    }

    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public void setWriteListener(WriteListener listener) {
        try {
            listener.onWritePossible();
        } catch (IOException e) {
            listener.onError(e);
        }
    }
}
