package io.assent.participant.file;

import org.springframework.dao.CannotAcquireLockException;

/** Thrown if another transaction keeps a file locked for longer than {@code assent.files.lock-timeout}. */
public class FileConflictException extends CannotAcquireLockException {

    /** Creates the exception for the file with this path. */
    public FileConflictException(String path) {
        super("The file \"" + path + "\" is being changed by another transaction. Retry when that transaction has"
                + " completed, or increase assent.files.lock-timeout.");
    }
}
