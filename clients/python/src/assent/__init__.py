"""The Assent client. Each supported library has its own module, such as `assent.fastapi` or `assent.psycopg`."""

from ._client import Assent, AsyncAssent, Transaction
from ._errors import (
    AlreadyCommittedError,
    AssentError,
    CoordinatorRefusedError,
    CoordinatorUnavailableError,
    HeuristicOutcomeError,
    OutcomeUnknownError,
    RejectedError,
    TransactionAbortedError,
    TransactionError,
    TransactionInProgressError,
    UsageError,
)
from ._scope import independent

__all__ = [
    "AlreadyCommittedError",
    "Assent",
    "AssentError",
    "AsyncAssent",
    "CoordinatorRefusedError",
    "CoordinatorUnavailableError",
    "HeuristicOutcomeError",
    "OutcomeUnknownError",
    "RejectedError",
    "Transaction",
    "TransactionAbortedError",
    "TransactionError",
    "TransactionInProgressError",
    "UsageError",
    "independent",
]
