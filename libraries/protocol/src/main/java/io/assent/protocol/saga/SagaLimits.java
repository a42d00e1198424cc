package io.assent.protocol.saga;

import java.time.Duration;

/** The limits of one top-level saga together with its nested ones. They ensure that it fits into one log entry. */
public final class SagaLimits {

    /** The maximum number of participants. */
    public static final int PARTICIPANTS = 128;

    /** The maximum number of nested sagas. */
    public static final int NESTED = 64;

    /** The maximum number of levels below the top-level saga. */
    public static final int DEPTH = 8;

    /** The maximum length of all links and participant data together, which are ASCII. */
    public static final int TOTAL_TEXT = 96 * 1024;

    /** The maximum length of one link. */
    public static final int LINK = 2_048;

    /** The maximum length of the data of one participant. */
    public static final int DATA = 4_096;

    /** The maximum number of joins of one step whose receipts a strict close can check. */
    public static final int JOINS = 10;

    /** The maximum length of a saga's name. */
    public static final int NAME = 256;

    /** The maximum length of a saga's business key. */
    public static final int KEY = 128;

    /** The length to which an application's reason for a cancellation is cut. */
    public static final int REASON = 256;

    /** The maximum length of an operator's name. */
    public static final int OPERATOR = 64;

    /** The maximum length of a stored error, and of an operator's reason. */
    public static final int NOTE = 200;

    /** The time after its settlement from which a step of the SDK gets no further retry of {@code forget}. */
    public static final Duration FORGET_AFTER_SETTLEMENT = Duration.ofMinutes(2);

    private SagaLimits() {}
}
