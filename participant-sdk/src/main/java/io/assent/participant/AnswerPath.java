package io.assent.participant;

/**
 * Internal: indicates whether a request has the {@code Assent-Path} header, so that its caller expects
 * {@code Assent-Branch} in every response.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag that hides an element.
public enum AnswerPath {
    /** The caller reported nothing. It does not support path reporting and may never see a response's branches. */
    UNTOLD,
    /** The request has the header, whatever its value. */
    UNPROVEN,
    /** Not used by the SDK. It remains for programs of earlier releases. */
    PROVEN
}
