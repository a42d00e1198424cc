package io.assent.system;

import java.time.Duration;

/** Limits that end a test that hangs. They allow for a busy machine and are not assertions about speed. */
public final class Timeouts {

    /** How long a test waits for an expected state. */
    public static final Duration CONDITION = Duration.ofMinutes(2);

    private Timeouts() {}
}
