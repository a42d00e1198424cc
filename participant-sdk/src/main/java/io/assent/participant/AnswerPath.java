package io.assent.participant;

/** What a caller reports about the network path that the response will take back to it. */
public enum AnswerPath {
    /** The caller reported nothing. It does not support path reporting and may never see a response's branches. */
    UNTOLD,
    /** No recent response on this path has included branch headers. */
    UNPROVEN,
    /** Recent responses on this path have included branch headers, and the caller detects a response without them. */
    PROVEN
}
