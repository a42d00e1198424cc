package io.assent.participant.file;

import org.springframework.dao.CannotAcquireLockException;

/**
 * Thrown if another transaction keeps a file locked for longer than {@code assent.files.lock-timeout}, or has replaced
 * a file that this transaction has read and is about to delete.
 */
public class FileConflictException extends CannotAcquireLockException {

    /** Creates the exception for the file with this path. */
    public FileConflictException(String path) {
        this(
                path,
                "is being changed by another transaction. Retry when that transaction has"
                        + " completed, or increase assent.files.lock-timeout.");
    }

    /** Creates the exception with a description that follows the file's name in the message. */
    public FileConflictException(String path, String problem) {
        super("The file \"" + path + "\" " + problem);
    }
}
