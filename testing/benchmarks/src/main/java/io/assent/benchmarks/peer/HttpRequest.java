package io.assent.benchmarks.peer;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request as parsed by the minimal participant server.
 *
 * @param method the HTTP method
 * @param target the path and query
 * @param body the complete body
 */
record HttpRequest(String method, String target, String body) {

    private static final String LENGTH = "content-length:";

    /**
     * Reads the next request from a connection, or returns null at the end of the stream.
     *
     * @throws IOException if the request is truncated
     */
    static @Nullable HttpRequest read(InputStream input) throws IOException {
        String first = line(input);
        if (first == null) {
            return null;
        }
        int length = 0;
        for (String header = line(input); header != null && !header.isEmpty(); header = line(input)) {
            if (header.toLowerCase(Locale.ROOT).startsWith(LENGTH)) {
                length = Integer.parseInt(header.substring(LENGTH.length()).trim());
            }
        }
        byte[] body = input.readNBytes(length);
        if (body.length < length) {
            throw new EOFException("The body ends after " + body.length + " of " + length + " bytes");
        }
        String[] parts = first.split(" ", 3);
        return new HttpRequest(parts[0], parts.length > 1 ? parts[1] : "", new String(body, StandardCharsets.UTF_8));
    }

    private static @Nullable String line(InputStream input) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = input.read(); next != '\n'; next = input.read()) {
            if (next < 0) {
                return null;
            }
            line.append((char) next);
        }
        return line.toString().stripTrailing();
    }
}
