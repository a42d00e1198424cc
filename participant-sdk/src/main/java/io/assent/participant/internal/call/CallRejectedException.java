package io.assent.participant.internal.call;

import java.util.Optional;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * Thrown for a call that the SDK refuses to send. It also fails the call's transaction or saga, because a fallback could
 * take it for an outage.
 */
public class CallRejectedException extends IllegalTransactionStateException {

    private final String problem;
    private final String remedy;

    /**
     * Creates the exception.
     *
     * @param problem a clause that follows "because"
     * @param remedy a sentence
     */
    public CallRejectedException(String problem, String remedy) {
        super("The SDK has rejected a call, because " + problem + ". " + remedy);
        this.problem = problem;
        this.remedy = remedy;
    }

    /** Returns the rejection that has caused the failure of a call, if there is one. */
    public static Optional<CallRejectedException> causing(Throwable failure) {
        return NestedExceptionUtils.getMostSpecificCause(failure) instanceof CallRejectedException rejection
                ? Optional.of(rejection)
                : Optional.empty();
    }

    public String problem() {
        return problem;
    }

    public String remedy() {
        return remedy;
    }
}
