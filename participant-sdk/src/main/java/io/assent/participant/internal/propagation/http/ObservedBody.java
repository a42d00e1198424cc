package io.assent.participant.internal.propagation.http;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** The body of a response, which reports a failed read to its call. */
final class ObservedBody extends FilterInputStream {

    private final Runnable onFailure;

    ObservedBody(InputStream body, Runnable onFailure) {
        super(body);
        this.onFailure = onFailure;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return readNBytes(one, 0, 1) == 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        try {
            return in.read(bytes, offset, length);
        } catch (IOException | RuntimeException e) {
            onFailure.run();
            throw e;
        }
    }
}
