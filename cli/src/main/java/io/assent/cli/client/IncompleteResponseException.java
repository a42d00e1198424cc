package io.assent.cli.client;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;

/** Reports a connection that ended before the response did. */
public final class IncompleteResponseException extends CommandException {

    IncompleteResponseException(String message) {
        super(ExitCode.UNAVAILABLE, message);
    }
}
