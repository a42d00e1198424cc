package io.assent.participant;

import org.springframework.dao.TransientDataAccessException;

/** Thrown when a {@link CommitPause} did not begin, or ended before the reads. It is safe to retry. */
public final class CommitPauseException extends TransientDataAccessException {

    /** Creates an exception whose message says why the pause failed. */
    public CommitPauseException(String message) {
        super(message);
    }
}
