package io.assent.participant.internal.http;

import java.util.Set;

/** The HTTP methods whose requests change nothing. */
public final class SafeMethods {

    private static final Set<String> ALL = Set.of("GET", "HEAD", "OPTIONS", "TRACE");

    private SafeMethods() {}

    public static boolean contains(String method) {
        return ALL.contains(method);
    }
}
