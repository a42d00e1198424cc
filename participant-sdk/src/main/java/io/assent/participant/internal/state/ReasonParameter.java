package io.assent.participant.internal.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.assent.transport.RemoteText;
import java.util.Base64;
import java.util.Map;
import org.greenbytes.http.sfv.Parameters;
import org.greenbytes.http.sfv.StringItem;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads the parameter {@code reason} of the header {@code Assent-Branch}. A structured string holds only
 * printable ASCII, so any other text is also sent as Base64, in a second parameter.
 */
final class ReasonParameter {

    private static final String ASCII_KEY = "reason";
    private static final String BASE64_KEY = "reason-base64";
    private static final int MAX_LENGTH = 500;

    private ReasonParameter() {}

    static void put(Map<String, @Nullable Object> parameters, String message) {
        String text = RemoteText.abbreviate(message, MAX_LENGTH).replaceAll("\\s+", " ");
        String ascii = text.replaceAll("[^ -~]", "?");
        parameters.put(ASCII_KEY, ascii);
        if (!ascii.equals(text)) {
            parameters.put(BASE64_KEY, Base64.getEncoder().encodeToString(text.getBytes(UTF_8)));
        }
    }

    /** Returns the message, or null if there is none. The ASCII form stands in for missing or invalid Base64. */
    static @Nullable String read(Parameters parameters) {
        if (!(parameters.get(ASCII_KEY) instanceof StringItem ascii)) {
            return null;
        }
        try {
            return parameters.get(BASE64_KEY) instanceof StringItem encoded
                    ? RemoteText.singleLine(new String(Base64.getDecoder().decode(encoded.get()), UTF_8), MAX_LENGTH)
                    : ascii.get();
        } catch (IllegalArgumentException e) {
            return ascii.get();
        }
    }
}
