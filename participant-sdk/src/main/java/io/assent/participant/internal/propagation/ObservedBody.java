package io.assent.participant.internal.propagation;

import io.assent.participant.internal.saga.SagaCall;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** The body of a response, which reports a failed read to its call. */
final class ObservedBody extends FilterInputStream {

    private final SagaCall call;

    ObservedBody(InputStream body, SagaCall call) {
        super(body);
        this.call = call;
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
            call.onBodyFailure();
            throw e;
        }
    }
}
