"""The exceptions of the client."""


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
    """No coordinator was available, so the transaction did not begin."""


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


class TransactionInProgressError(TransactionError):
    """A transaction with the same idempotency key is still undecided, so the work did not run."""


class HeuristicOutcomeError(TransactionError):
    """A branch has a different outcome than its transaction, and an operator must reconcile the data."""
