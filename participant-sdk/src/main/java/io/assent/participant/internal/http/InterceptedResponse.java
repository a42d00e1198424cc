package io.assent.participant.internal.http;

import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import org.jspecify.annotations.Nullable;

/** A response wrapper that lets a subclass set headers before each operation that can send them. */
public abstract class InterceptedResponse extends HttpServletResponseWrapper {

    protected InterceptedResponse(HttpServletResponse response) {
        super(response);
    }

    /** Updates the headers, and returns whether the application may still write the response. */
    protected abstract boolean beforeSending(int status) throws IOException;

    @Override
    public ServletOutputStream getOutputStream() throws IOException {
        return beforeSending(getStatus()) ? super.getOutputStream() : new DiscardingOutputStream();
    }

    @Override
    public PrintWriter getWriter() throws IOException {
        return beforeSending(getStatus()) ? super.getWriter() : new PrintWriter(Writer.nullWriter());
    }

    @Override
    public void flushBuffer() throws IOException {
        if (beforeSending(getStatus())) {
            super.flushBuffer();
        }
    }

    @Override
    public void sendError(int status, @Nullable String message) throws IOException {
        if (beforeSending(status)) {
            super.sendError(status, message);
        }
    }

    @Override
    public void sendError(int status) throws IOException {
        if (beforeSending(status)) {
            super.sendError(status);
        }
    }

    // The superclass delegates each overload directly, so all of them must be overridden.

    @Override
    public void sendRedirect(String location) throws IOException {
        if (beforeSending(SC_FOUND)) {
            super.sendRedirect(location); // Servlet 6.0 has no other overload.
        }
    }

    @Override
    public void sendRedirect(String location, int status) throws IOException {
        sendRedirect(location, status, true);
    }

    @Override
    public void sendRedirect(String location, boolean clearBuffer) throws IOException {
        sendRedirect(location, SC_FOUND, clearBuffer);
    }

    @Override
    public void sendRedirect(String location, int status, boolean clearBuffer) throws IOException {
        if (beforeSending(status)) {
            super.sendRedirect(location, status, clearBuffer);
        }
    }

    /** Discards the body of a response that has been replaced. */
    private static final class DiscardingOutputStream extends ServletOutputStream {

        @Override
        public void write(int b) {}

        @Override
        public void write(byte[] bytes, int offset, int length) {}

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
}
