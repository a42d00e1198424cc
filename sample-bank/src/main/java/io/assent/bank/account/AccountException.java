package io.assent.bank.account;

import java.net.URI;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.ErrorResponseException;

/** Thrown when an account operation is rejected. Spring MVC renders it as a problem details response. */
public final class AccountException extends ErrorResponseException {

    private AccountException(HttpStatus status, String type, String title, String detail) {
        super(status, problem(status, type, title, detail), null);
    }

    private static ProblemDetail problem(HttpStatus status, String type, String title, String detail) {
        ProblemDetail problem = ProblemDetail.forStatusAndDetail(status, detail);
        problem.setType(URI.create("urn:assent:bank:" + type));
        problem.setTitle(title);
        return problem;
    }

    static AccountException notFound(String id) {
        return new AccountException(
                HttpStatus.NOT_FOUND,
                "unknown-account",
                "Account not found",
                "Account " + id + " does not exist. Open it with PUT /accounts/" + id);
    }

    static AccountException insufficientFunds(String id) {
        return new AccountException(
                HttpStatus.UNPROCESSABLE_CONTENT,
                "insufficient-funds",
                "Insufficient funds",
                "Account " + id + " has insufficient funds. Reduce the amount or credit the account first.");
    }

    static AccountException alreadyExists(String id) {
        return new AccountException(
                HttpStatus.CONFLICT,
                "account-exists",
                "Account already exists",
                "Account " + id + " was opened with a different balance. Use POST /transfers to move money.");
    }
}
