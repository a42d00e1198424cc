package io.assent.transport;

import org.springframework.util.StringUtils;

/** Sanitizes text that a remote peer can influence before it is logged or displayed. */
public final class RemoteText {

    private RemoteText() {}

    /** Replaces control characters with spaces, so that the text cannot forge a log line, and truncates it. */
    public static String singleLine(String text, int maxLength) {
        return StringUtils.truncate(text.replaceAll("\\p{Cntrl}+", " "), maxLength);
    }
}
