package io.assent.participant.internal.http;

import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import java.io.IOException;

/** Discards the body of a response that has been replaced. */
final class DiscardingOutputStream extends ServletOutputStream {

    @Override
    public void write(int b) {
        // The replacement response has already been sent.
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        // The replacement response has already been sent.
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
