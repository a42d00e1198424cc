package io.assent.cli.backup;

import io.assent.cli.client.Deadline;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.function.LongConsumer;

/** Reports the number of bytes written, at most once in two seconds. */
final class ProgressStream extends FilterOutputStream {

    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final LongConsumer listener;
    private Deadline nextReport = Deadline.after(INTERVAL);
    private long written;

    ProgressStream(OutputStream target, LongConsumer listener) {
        super(target);
        this.listener = listener;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        out.write(bytes, offset, length);
        written += length;
        if (nextReport.hasPassed()) {
            listener.accept(written);
            nextReport = Deadline.after(INTERVAL);
        }
    }
}
