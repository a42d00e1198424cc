package io.assent.protocol.saga;

/** What a top-level saga and its nested ones are waiting for. The names are persistent. */
public enum SagaPhase {
    /** The saga is running, and no callback is due. */
    ACTIVE,
    /** A callback is due. */
    ENDING,
    /** A participant has failed permanently, and an operator must act. Other callbacks may still be due. */
    FAILED,
    /** Nothing remains to be done. The saga is deleted after the retention period (S13). */
    FINISHED
}
