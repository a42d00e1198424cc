"""The database transaction of a branch under `assent.testing`."""

from contextlib import ExitStack
from enum import Enum, auto

from sqlalchemy import Connection
from sqlalchemy.orm import Session

from .._database.statements import WRITTEN
from .._states import require_state
from .listeners import use_of
from .orm_changes import has_changes
from .raw_statements import raw_value
from .transaction import SQLAlchemyTransaction, State, default_bind, uncommitted_changes


class _Savepoint(Enum):
    """The state of the savepoint that separates the branch from the test's transaction."""

    # The test has no transaction, so the branch has a database transaction of its own.
    NONE = auto()
    SET = auto()
    # The client has called the session's `commit()`. Even if that failed, it cannot return to the savepoint.
    COMMIT_REQUESTED = auto()


class FixtureTransaction[S](SQLAlchemyTransaction[S]):
    """Runs in a savepoint if the test has a transaction of its own: on the session's bind, or with flushed fixtures."""

    _savepoint = _Savepoint.NONE

    @property
    def _enclosed(self) -> bool:
        """Whether the test's transaction encloses the branch. Otherwise, each method works as outside a test."""
        return self._savepoint is not _Savepoint.NONE

    def _connect(self, session: Session) -> None:
        if self._outlives_branch:
            self._state = State.CHECKING_EARLIER_WORK
        enclosed = isinstance(default_bind(session), Connection) or (
            session.in_transaction() and raw_value(session.connection(), f"SELECT {WRITTEN}")
        )
        if not enclosed:
            self._state = State.CONNECTING
            return super()._connect(session)
        if has_changes(session) and not self._scope.covers_request:
            raise uncommitted_changes()
        self._connection = session.connection()
        self._outer = session.get_nested_transaction()
        raw_value(self._connection, "SAVEPOINT assent_test")
        self._savepoint = _Savepoint.SET
        self._scope.savepoints.depth += 1

    async def restart(self) -> None:
        if not self._enclosed:
            await super().restart()

    def _restore_settings(self, session: Session) -> None:
        if not self._enclosed:
            super()._restore_settings(session)

    async def commit(self) -> None:
        await (self._run(self._commit) if self._enclosed else super().commit())

    def _commit(self, session: Session) -> None:
        """Commits as a local route does, so that the session's `join_transaction_mode` applies."""
        require_state(self._state, State.OPEN)
        require_state(self._savepoint, _Savepoint.SET)
        self._takeover.return_connection()
        self._savepoint = _Savepoint.COMMIT_REQUESTED
        use_of(self._connection).owner = None
        with ExitStack() as restore:
            # Library internals: `dispatch.before_commit`.
            # The client calls the listeners and expires the objects itself.
            for owner, name, value in [
                (session.dispatch, "before_commit", lambda _: None),
                (session, "expire_on_commit", False),
            ]:
                restore.callback(setattr, owner, name, getattr(owner, name))
                setattr(owner, name, value)
            session.commit()
        self._state = State.PREPARED

    def _on_commit(self, connection: Connection) -> None:
        if self._savepoint is not _Savepoint.COMMIT_REQUESTED:
            super()._on_commit(connection)

    def _release(self, session: Session) -> None:
        if not self._enclosed:
            return super()._release(session)
        use_of(self._connection).owner = None
        if self._savepoint is _Savepoint.SET:
            while (nested := session.get_nested_transaction()) and nested is not self._outer:
                nested.rollback()
            if not session.is_active:
                session.rollback()
            self._takeover.return_connection()
            raw_value(self._connection, "ROLLBACK TO assent_test")
            self._takeover.forget_work()
        elif self._state is State.DISCARDING:
            session.rollback()
        if self._outlives_branch and not self._takeover.close_requested:
            self._expire(session)
        else:
            session.close()
