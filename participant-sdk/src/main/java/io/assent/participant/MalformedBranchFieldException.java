package io.assent.participant;

import org.jspecify.annotations.Nullable;

/** Thrown when an {@code Assent-Branch}, {@code Assent-Branches} or {@code Assent-Waiting} header is malformed. */
public final class MalformedBranchFieldException extends IllegalArgumentException {

    /** Creates the exception with a description of the fault in the header. */
    public MalformedBranchFieldException(String detail, @Nullable Throwable cause) {
        super("Malformed list of branches: " + detail, cause);
    }
}
