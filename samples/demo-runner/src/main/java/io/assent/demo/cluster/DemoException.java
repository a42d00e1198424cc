package io.assent.demo.cluster;

import org.jspecify.annotations.Nullable;

/** Thrown when the demo cannot continue or observes a wrong result. The message is written for the user. */
public final class DemoException extends RuntimeException {

    public DemoException(String message) {
        super(message);
    }

    public DemoException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
