"""The interface that each database library implements."""

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass
from typing import Any

from ._errors import RejectedError, UsageError
from ._scope import Scope


@dataclass(frozen=True)
class Callback:
    """A function that the library would call after a commit."""

    run: Callable[[], object]
    # Whether the transaction's own code has added it. A listener for all transactions may have nothing to do.
    requested: bool


class LocalTransaction[D](ABC):
    """An open database transaction. `db` is the object through which the application uses it."""

    db: D

    @abstractmethod
    async def query(self, sql: str) -> Any:
        """Runs one of the client's own statements, and returns the first value of the result."""

    @abstractmethod
    async def prepare(self, sql: str) -> None:
        """Runs PREPARE TRANSACTION, and leaves the library an empty transaction to close."""

    async def restore_settings(self) -> None:
        """Repeats the application's SET LOCAL statements, whose effect ended when the branch opened."""
        return

    async def flush(self) -> None:
        """Writes the changes that the library holds in memory."""
        return

    async def before_prepare(self) -> Sequence[Callback]:
        """Does the library's work before a commit, and returns the callbacks that it would run afterwards."""
        return ()

    async def restart_in_test(self) -> None:
        """Ends the work that preceded the branch, for `assent.testing`."""
        await self.query("COMMIT AND CHAIN")

    async def commit_in_test(self) -> None:
        """Replaces `prepare` under `assent.testing`."""
        await self.prepare("COMMIT")


class Database[D](ABC):
    @abstractmethod
    async def begin(self, scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[D]:
        """Begins a transaction. Closing `cleanup` rolls back unprepared work and releases the connection."""

    async def begin_in_test(self, scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[D]:
        """Replaces `begin` under `assent.testing`."""
        return await self.begin(scope, cleanup)

    async def lend(self, cleanup: AsyncExitStack) -> D:
        """Returns an ordinary session or connection. Closing `cleanup` discards its uncommitted work."""
        raise UsageError(f"{type(self).__name__} already has one connection for each request. Use that connection.")

    def can_adopt(self, db: object) -> bool:
        """Returns whether a branch can run on `db`, which the application has created."""
        return False

    @property
    def thread_bound(self) -> bool:
        """Whether the library selects the session or connection, usually by the current thread."""
        return False


class BlockingDatabase[D](Database[D]):
    """A database whose coroutines never suspend."""


class AsyncDatabase[D](Database[D]):
    """A database that needs an event loop."""


async def discard(query: Callable[[str], Awaitable[object]], disconnect: Callable[[], object]) -> None:
    """Rolls back an unprepared branch. Without this, its connection would return to the pool in read-only mode."""
    try:
        for sql in ("ROLLBACK AND CHAIN", "RESET default_transaction_read_only", "COMMIT AND CHAIN"):
            await query(sql)
    except BaseException as error:
        disconnect()
        if not isinstance(error, Exception):
            raise


def require_postgresql(dialect: str) -> None:
    if dialect != "postgresql":
        raise UsageError(f"The Python client supports only PostgreSQL, but this database is {dialect}.")


def no_connection() -> RejectedError:
    return RejectedError(503, "not-ready", "The pool had no database connection in time. Retry, or enlarge the pool.")


def sqlstate(error: BaseException | None) -> str | None:
    """Returns the SQLSTATE of a driver's exception, or of a library's exception that wraps one."""
    for candidate in (error, error and error.__cause__):
        if state := getattr(candidate, "sqlstate", None) or getattr(candidate, "pgcode", None):
            return str(state)
    return None
