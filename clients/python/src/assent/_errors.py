"""The exceptions of the client."""

from typing import Any, Self


class AssentError(Exception):
    """The base class of the client's exceptions."""


class UsageError(AssentError):
    """The application did something that is unsafe in a distributed transaction."""


class RejectedError(AssentError):
    """The work was rejected. `status` and `problem` are those of the corresponding HTTP response."""

    def __init__(self, status: int, problem: str, detail: str) -> None:
        super().__init__(status, problem, detail)
        self.status = status
        self.problem = problem
        self.detail = detail

    def __str__(self) -> str:
        return self.detail if self.problem == "about:blank" else f"{self.detail} ({self.problem})"


class CoordinatorRefusedError(RejectedError):
    """A coordinator rejected a request permanently, for example because the secret is wrong."""


class CoordinatorUnavailableError(AssentError):
    """No coordinator was available, so the transaction or saga did not begin."""


class TransactionError(AssentError):
    """The base class of the exceptions that report the outcome of a transaction."""

    def __init__(self, transaction_id: str, detail: str) -> None:
        super().__init__(transaction_id, detail)
        self.transaction_id = transaction_id
        self.detail = detail

    def __str__(self) -> str:
        return f"Transaction {self.transaction_id} {self.detail}"


class TransactionAbortedError(TransactionError):
    """Nothing was committed. `reason` is an abort reason of the REST API, such as `VOTE_NO`."""

    def __init__(self, transaction_id: str, detail: str, reason: str = "INITIATOR") -> None:
        super().__init__(transaction_id, detail)
        self.reason = reason

    def __str__(self) -> str:
        return f"Transaction {self.transaction_id} aborted ({self.reason}): {self.detail}"


class OutcomeUnknownError(TransactionError):
    """The commit was requested, but no coordinator reported the outcome in time."""


class AlreadyCommittedError(TransactionError):
    """A transaction with the same idempotency key has committed, so the work did not run again."""

    _results: tuple[Any, ...] = ()

    @classmethod
    def of(cls, transaction_id: str, *results: object) -> Self:
        """Creates the error, with the stored result if there is one. This method is for the client itself."""
        error = cls(transaction_id, "has already committed with this idempotency key.")
        error._results = results
        return error

    @property
    def result(self) -> Any:
        """The value that the transaction has passed to `store_result`. Raises LookupError if there is none."""
        if not self._results:
            raise LookupError(f"Transaction {self.transaction_id} has committed, but has no stored result here.")
        return self._results[0]


class TransactionInProgressError(TransactionError):
    """A transaction with the same idempotency key is still undecided, so the work did not run."""


class HeuristicOutcomeError(TransactionError):
    """A branch has a different outcome than its transaction, and an operator must reconcile the data."""


class BranchElsewhereError(RejectedError):
    """Another process holds the branch. `location` has the fields of the response that lead the caller to it."""

    def __init__(self, **location: str) -> None:
        super().__init__(
            409,
            "branch-elsewhere",
            "Another instance holds the branch. Upgrade the caller's client, or route by Assent-Transaction.",
        )
        self.location = location


class StepRejectedError(RejectedError):
    """A saga step could not start. Unless the application catches this error, it becomes the request's response."""


class SagaError(AssentError):
    """The base class of the exceptions that report the outcome of a saga."""

    def __init__(self, saga_id: str, detail: str) -> None:
        super().__init__(saga_id, detail)
        self.saga_id = saga_id
        self.detail = detail


class SagaCancelledError(SagaError):
    """The saga cannot close. Its steps have been compensated, or will be."""

    def __str__(self) -> str:
        return f"Saga {self.saga_id} was cancelled: {self.detail}"


class SagaOutcomeUnknownError(SagaError):
    """No coordinator confirmed the close. Either all steps stay in effect, or all will be compensated."""

    def __str__(self) -> str:
        return f"Saga {self.saga_id} may have closed. Find it in the console before you repeat it. {self.detail}"


class PermanentCompensationError(AssentError):
    """A compensation raises this error to end the retries. The saga then waits for an operator, who sees its text."""


def sqlstate(error: BaseException | None) -> str | None:
    """Returns the SQLSTATE of a driver's exception, or of a library's exception that wraps one."""
    for candidate in (error, error and error.__cause__):
        if state := getattr(candidate, "sqlstate", None) or getattr(candidate, "pgcode", None):
            return str(state)
    return None


def describe(failure: BaseException | None) -> str:
    """Explains a failure to other services. The application's own messages stay here, as they can contain its data."""
    if isinstance(failure, AssentError):
        text = failure.detail if isinstance(failure, TransactionAbortedError) else str(failure)
        return text if len(text) <= 400 else text[:397] + "..."
    state = f" (SQLSTATE {code})" if (code := sqlstate(failure)) else ""
    return f"The application raised {type(failure).__name__}{state}."
