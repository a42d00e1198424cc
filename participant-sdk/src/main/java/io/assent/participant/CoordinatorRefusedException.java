package io.assent.participant;

import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import java.util.Optional;
import org.springframework.transaction.TransactionSystemException;

/** Thrown when a coordinator rejects a request permanently. The request had no effect, and a retry will not help. */
public final class CoordinatorRefusedException extends TransactionSystemException {

    private final int status;
    private final ProblemView problem;

    /**
     * Creates an exception from a coordinator's problem response.
     *
     * @param request a human-readable description of the request
     * @param status the HTTP status
     * @param problem the problem details of the response
     */
    public CoordinatorRefusedException(String request, int status, ProblemView problem) {
        super("The coordinator rejected " + request + " with status " + status + " (" + problem.type() + "): "
                + problem.detail());
        this.status = status;
        this.problem = problem;
    }

    /** Returns the HTTP status. */
    public int status() {
        return status;
    }

    /** Returns the problem details of the response. */
    public ProblemView problem() {
        return problem;
    }

    /** Returns the problem type, or empty if it is not one of Assent's. */
    public Optional<ProblemType> type() {
        return ProblemType.ofUrn(problem.type());
    }
}
