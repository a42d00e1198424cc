package io.assent.participant.internal.transaction.http;

import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.Flushable;
import java.io.IOException;
import java.io.PrintWriter;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;

/**
 * Keeps a response in the container's buffer until {@link #release}, although the application flushes it, closes it or
 * writes its declared length. The caller could otherwise commit while the request is still writing. A body that exceeds
 * the buffer is sent as usual.
 */
final class HeldResponse extends HttpServletResponseWrapper {

    private static final long NO_LENGTH = -1;

    private volatile boolean held = true;
    private boolean flushed;
    private long length = NO_LENGTH;

    HeldResponse(HttpServletResponse response) {
        super(response);
    }

    /**
     * Lets the response go.
     *
     * @param succeeded whether the application has returned normally. Otherwise, the container still replaces the
     *     response
     */
    void release(boolean succeeded) throws IOException {
        held = false;
        if (succeeded && !isCommitted()) {
            if (length != NO_LENGTH) {
                super.setContentLengthLong(length);
            }
            if (flushed) {
                super.flushBuffer();
            }
        }
    }

    /** Returns whether a flush or a close is postponed. */
    private boolean postponesFlush() {
        boolean postponed = held && !isCommitted();
        flushed |= postponed;
        return postponed;
    }

    private void flushUnlessHeld(Flushable target) throws IOException {
        if (!postponesFlush()) {
            target.flush();
        }
    }

    @Override
    public void flushBuffer() throws IOException {
        flushUnlessHeld(super::flushBuffer);
    }

    @Override
    public void setContentLengthLong(long bytes) {
        if (held && bytes >= 0 && bytes < getBufferSize()) {
            length = bytes;
        } else {
            length = NO_LENGTH;
            super.setContentLengthLong(bytes);
        }
    }

    @Override
    public void setContentLength(int bytes) {
        setContentLengthLong(bytes);
    }

    @Override
    public void setHeader(String name, @Nullable String value) {
        if (!setsLength(name, value)) {
            super.setHeader(name, value);
        }
    }

    @Override
    public void addHeader(String name, @Nullable String value) {
        if (!setsLength(name, value)) {
            super.addHeader(name, value);
        }
    }

    /** Sets the length if the header declares it, and returns whether it does. */
    private boolean setsLength(String name, @Nullable String value) {
        if (!HttpHeaders.CONTENT_LENGTH.equalsIgnoreCase(name)) {
            return false;
        }
        setContentLengthLong(value == null ? NO_LENGTH : Long.parseLong(value.strip()));
        return true;
    }

    @Override
    public void reset() {
        super.reset();
        length = NO_LENGTH;
    }

    @Override
    public void resetBuffer() {
        super.resetBuffer();
        length = NO_LENGTH;
    }

    @Override
    public ServletOutputStream getOutputStream() throws IOException {
        ServletOutputStream target = super.getOutputStream();
        return new ServletOutputStream() {
            @Override
            public void write(int b) throws IOException {
                target.write(b);
            }

            @Override
            public void write(byte[] bytes, int offset, int count) throws IOException {
                target.write(bytes, offset, count);
            }

            @Override
            public void print(String text) throws IOException {
                target.print(text);
            }

            @Override
            public void flush() throws IOException {
                flushUnlessHeld(target);
            }

            @Override
            public void close() throws IOException {
                flushUnlessHeld(target::close);
            }

            @Override
            public boolean isReady() {
                return target.isReady();
            }

            @Override
            public void setWriteListener(WriteListener listener) {
                target.setWriteListener(listener);
            }
        };
    }

    @Override
    public PrintWriter getWriter() throws IOException {
        return new PrintWriter(super.getWriter()) {
            @Override
            public void flush() {
                if (!postponesFlush()) {
                    super.flush();
                }
            }

            @Override
            public void close() {
                if (!postponesFlush()) {
                    super.close();
                }
            }

            @Override
            public boolean checkError() {
                return !postponesFlush() && super.checkError();
            }
        };
    }
}
