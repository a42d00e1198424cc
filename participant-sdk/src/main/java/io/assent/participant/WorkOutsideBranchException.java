package io.assent.participant;

import io.assent.participant.internal.context.IncomingCall;
import java.util.Optional;
import org.springframework.core.NestedRuntimeException;

/**
 * Thrown when work inside a distributed transaction would commit outside its branches, regardless of the outcome. None
 * of that work has been done.
 *
 * <p>This is deliberately not a {@code TransactionException}, which Spring treats as a failure of the commit itself. If
 * a before-commit callback throws one, Spring skips the before-completion callbacks. The resources that those would
 * have unbound then leak into the next request on the same thread.
 */
public class WorkOutsideBranchException extends NestedRuntimeException {

    /**
     * Creates the exception. Its message ends with the ID of the thread's transaction, if that has begun.
     *
     * @param message a description of the rejected work and the remedy
     */
    public WorkOutsideBranchException(String message) {
        super(message
                + Optional.ofNullable(TransactionContext.current())
                        .flatMap(TransactionContext::idIfBegun)
                        .map(id -> " (transaction " + id + ")")
                        .orElse(""));
        if (TransactionContext.current() instanceof IncomingCall.Owner context) {
            context.incoming().recordRejection(message);
        }
    }
}
