"""Branches in a SQLAlchemy session.

The first adapter adds listeners to all engines and sessions. Outside a distributed transaction, they only replace
the psycopg connections that a worker has inherited through a fork.
"""

import functools
import re
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AsyncExitStack, ExitStack, suppress
from typing import Any
from weakref import WeakKeyDictionary, WeakSet

from sqlalchemy import Connection, Engine, Pool, event, exc
from sqlalchemy.ext.asyncio import AsyncSession, async_sessionmaker
from sqlalchemy.orm import Session, SessionTransaction, scoped_session, sessionmaker
from sqlalchemy.orm.attributes import instance_state

from . import _statements
from ._database import (
    AsyncDatabase,
    BlockingDatabase,
    Callback,
    LocalTransaction,
    discard,
    no_connection,
    require_postgresql,
)
from ._errors import UsageError
from ._forks import is_inherited, record_process
from ._loans import take_loan
from ._orm_changes import branch_sessions, has_changes, watch_changes
from ._raw_statements import raw_value
from ._readers import record_statement, release_readers, watch_readers
from ._runtime import run_blocking
from ._scope import Scope, current_scope
from ._session_options import connection_with_options
from ._statements import blocking_guard, ended_by_application

__all__ = ["AsyncSQLAlchemy", "SQLAlchemy"]

_WRITTEN = "pg_current_xact_id_if_assigned() IS NOT NULL"
_ISOLATED = "current_setting('transaction_isolation') IN ('repeatable read', 'serializable')"
_STATE = f"SELECT ARRAY[{_WRITTEN}, {_ISOLATED}, current_setting('role') <> 'none']"
_MAX_FLUSHES = 100
_MAX_SETTINGS = 100
_LOCAL_SETTING = re.compile(r"\s*(set\s+local\b|select\s+(pg_catalog\.)?set_config\b)", re.IGNORECASE)
# The statements with which a request has selected its tenant or schema before its branch opens.
_settings: WeakKeyDictionary[Connection, list[tuple[Any, ...]]] = WeakKeyDictionary()
_LOCK = re.compile(r"^\s*lock\b|\bpg_(try_)?advisory_xact_lock", re.IGNORECASE)
# The connections that hold an explicit lock, which opening a branch would release.
_locking: WeakSet[Connection] = WeakSet()
_owners: WeakKeyDictionary[Connection, Scope] = WeakKeyDictionary()


class SQLAlchemy[S: Session](BlockingDatabase[S]):
    """Runs each branch in a session of a `sessionmaker`, or in the current session of a `scoped_session`."""

    def __init__(self, sessions: sessionmaker[S] | scoped_session[S]) -> None:
        if not isinstance(sessions, sessionmaker | scoped_session):
            raise TypeError(
                "SQLAlchemy needs `sessionmaker(engine)` or a scoped session, such as Flask-SQLAlchemy's "
                "`db.session`. For an async_sessionmaker, use AsyncSQLAlchemy."
            )
        _check_bind(sessions.session_factory if isinstance(sessions, scoped_session) else sessions)
        _add_listeners()
        self._sessions = sessions

    @property
    def thread_bound(self) -> bool:
        return isinstance(self._sessions, scoped_session)

    async def lend(self, cleanup: AsyncExitStack) -> S:
        session = self._sessions()
        if not self.thread_bound:
            cleanup.callback(session.close)
        return session

    def can_adopt(self, db: object) -> bool:
        return issubclass(type(db), Session)  # A mock passes `isinstance`.

    async def begin(self, scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[S]:
        return await self._create(_Transaction, scope, cleanup).begin(cleanup)

    async def begin_in_test(self, scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[S]:
        return await self._create(_TestTransaction, scope, cleanup).begin(cleanup)

    def _create(self, kind: "type[_Transaction[S]]", scope: Scope, cleanup: AsyncExitStack) -> "_Transaction[S]":
        shared = self._sessions() if self.thread_bound else take_loan(self, cleanup)
        session = self._sessions(close_resets_only=False) if shared is None else shared

        async def run(step: Callable[[Session], Any]) -> Any:
            return step(session)

        return kind(session, run, scope, shared=shared is not None)


class AsyncSQLAlchemy[S: AsyncSession](AsyncDatabase[S]):
    """Runs each branch in a session of an `async_sessionmaker`."""

    def __init__(self, sessions: async_sessionmaker[S]) -> None:
        if not isinstance(sessions, async_sessionmaker):
            raise TypeError("AsyncSQLAlchemy needs `async_sessionmaker(engine)`. For a sessionmaker, use SQLAlchemy.")
        _check_bind(sessions)
        _add_listeners()
        self._sessions = sessions

    async def lend(self, cleanup: AsyncExitStack) -> S:
        session = self._sessions()
        cleanup.push_async_callback(session.close)
        return session

    def can_adopt(self, db: object) -> bool:
        return issubclass(type(db), AsyncSession)

    async def begin(self, scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[S]:
        return await self._create(_Transaction, scope, cleanup).begin(cleanup)

    async def begin_in_test(self, scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[S]:
        return await self._create(_TestTransaction, scope, cleanup).begin(cleanup)

    def _create(self, kind: "type[_Transaction[S]]", scope: Scope, cleanup: AsyncExitStack) -> "_Transaction[S]":
        shared = take_loan(self, cleanup)
        session = self._sessions(close_resets_only=False) if shared is None else shared
        return kind(session, session.run_sync, scope, shared=shared is not None)


class _Transaction[S](LocalTransaction[S]):
    """Does each step on the blocking session, which `run` provides."""

    def __init__(
        self, db: S, run: Callable[[Callable[[Session], Any]], Awaitable[Any]], scope: Scope, *, shared: bool
    ) -> None:
        self.db = db
        self._run = run
        self._scope = scope
        self._shared = shared
        self._prepared = False
        self._closing = False
        self._close_requested = False
        # Whether the session's transaction is still the application's, so that a rejection must not roll it back.
        self._has_earlier_work = False

    async def begin(self, cleanup: AsyncExitStack) -> LocalTransaction[S]:
        cleanup.push_async_callback(self._run, self._close)
        await self._run(self._connect)
        await self._run(self._attach)
        return self

    def _connect(self, session: Session) -> None:
        self._has_earlier_work = self._shared and (session.in_transaction() or has_changes(session))
        self._take_connection(session)
        written, isolated, has_role = raw_value(self._connection, _STATE)
        if self._has_earlier_work:
            if written or has_changes(session):
                raise _uncommitted_changes()
            if self._connection in _locking:
                raise UsageError(
                    "The session holds a lock that opening the branch would release. Take it in the transaction."
                )
            if isolated:
                # The snapshot ends when the branch opens, and PostgreSQL then detects no lost update.
                session.expire_all()
            self._has_earlier_work = False
        if has_role and not written:
            # The branch could not open under a hook's SET LOCAL ROLE. `restore_settings` repeats it.
            raw_value(self._connection, "COMMIT AND CHAIN")

    def _take_connection(self, session: Session) -> None:
        bind = _default_bind(session)
        if session.twophase or not isinstance(bind, Engine):
            raise UsageError("A branch needs a session that is bound to an engine and does not set `twophase`.")
        if not self._shared:
            release_readers(self._scope, bind.pool)
        if not session.in_transaction():
            session.begin()
        try:
            self._connection = session.connection()
        except exc.TimeoutError as error:
            raise no_connection() from error
        if self._connection.connection.autocommit:
            raise UsageError(
                "The engine is in AUTOCOMMIT mode, so it would commit each statement. Bind the session to "
                '`engine.execution_options(isolation_level="READ COMMITTED")`.'
            )

    def _attach(self, session: Session) -> None:
        self._earlier_listeners = list(session.dispatch.after_commit)
        branch_sessions[session] = self._scope
        _owners[self._connection] = self._scope
        vars(session)["connection"] = functools.partial(connection_with_options, session, self._connection, self._scope)
        vars(session)["close"] = functools.partial(self._on_close, session)
        event.listen(self._connection, "commit", self._on_commit)
        event.listen(self._connection, "rollback", self._on_rollback)
        self._scope.checks[self] = self._check_connection

    def _check_connection(self) -> None:
        if self._connection.invalidated:
            self._scope.abort(
                "The branch lost its connection, and with it all of its work. SQLAlchemy closes a connection whose "
                "statement is canceled. To continue after a timeout, use `statement_timeout` in a savepoint."
            )

    def _on_close(self, session: Session) -> None:
        """Postpones the cleanup of a dependency or hook. Any earlier call discards the work, and so aborts."""
        if self._scope.handler_returned:
            self._close_requested = True
        else:
            type(session).close(session)

    def _on_commit(self, connection: Connection) -> None:
        error = ended_by_application(self._scope)
        # After a failed commit, SQLAlchemy returns the connection to the pool without a rollback.
        connection.invalidate()
        raise error

    def _on_rollback(self, connection: Connection) -> None:
        if not self._closing:
            self._abort_after_rollback()
        if not (self._prepared or connection.invalidated):
            run_blocking(discard(_statements.Session.of(connection.connection).execute, connection.invalidate))

    def _abort_after_rollback(self) -> None:
        self._scope.abort(
            "The branch's session was rolled back or closed, by the application or by a failed flush. "
            "Use `begin_nested()` to undo only part of the work."
        )

    async def restore_settings(self) -> None:
        def step(session: Session) -> None:
            connection = self._connection
            settings = _settings.pop(connection, [])
            if len(settings) > _MAX_SETTINGS:
                raise UsageError(f"The session has made over {_MAX_SETTINGS} local settings. Commit it first.")
            connection.dispatch.begin(connection)
            session.dispatch.after_begin(session, session.get_transaction(), connection)
            for setting in settings:
                connection.exec_driver_sql(*setting)

        await self._run(step)

    async def query(self, sql: str) -> Any:
        return await self._run(lambda _: raw_value(self._connection, sql))

    async def prepare(self, sql: str) -> None:
        await self.query(sql)
        self._prepared = True
        # Only psycopg notices that the transaction has ended.
        if self._connection.dialect.driver != "psycopg":
            await self.query("BEGIN READ ONLY")

    async def flush(self) -> None:
        await self._run(_flush)

    async def before_prepare(self) -> Sequence[Callback]:
        def step(session: Session) -> list[Callback]:
            session.dispatch.before_commit(session)
            _flush(session)
            return [
                Callback(functools.partial(listener, session), requested=listener not in self._earlier_listeners)
                for listener in session.dispatch.after_commit
            ]

        return list(await self._run(step))

    def _close(self, session: Session) -> None:
        if self._has_earlier_work:
            return
        self._closing = True
        self._detach(session)
        if self._close_requested or not self._shared:
            session.close()
        elif not self._prepared:
            self._roll_back(session)
        else:
            # The request goes on using the session. A rollback would make it forget the inserted objects.
            instances = list(session)
            session.reset()
            session.add_all(instances)
            self._expire(session)

    def _detach(self, session: Session) -> None:
        branch_sessions.pop(session, None)
        for method in ("connection", "close"):
            vars(session).pop(method, None)

    def _roll_back(self, session: Session) -> None:
        session.rollback()

    def _expire(self, session: Session) -> None:
        # An AsyncSession cannot load an expired attribute, and neither can an object that a teardown has detached.
        if session.expire_on_commit and not isinstance(self.db, AsyncSession):
            self._scope.after_teardown(session.expire_all)


class _TestTransaction[S](_Transaction[S]):
    """Runs in a savepoint if the test has a transaction of its own: on the session's bind, or with flushed fixtures."""

    _savepoint: SessionTransaction | None = None

    def _connect(self, session: Session) -> None:
        self._has_earlier_work = self._shared
        enclosed = isinstance(_default_bind(session), Connection) or (
            session.in_transaction() and raw_value(session.connection(), f"SELECT {_WRITTEN}")
        )
        if not enclosed:
            return super()._connect(session)
        if has_changes(session):
            raise _uncommitted_changes()
        savepoint = session.begin_nested()
        self._connection = session.connection()
        self._savepoint = savepoint
        self._has_earlier_work = False

    def _attach(self, session: Session) -> None:
        def reject() -> None:
            raise ended_by_application(self._scope)

        super()._attach(session)
        if self._savepoint:
            # The session's commit may never reach the connection.
            vars(session)["commit"] = reject

    def _check_connection(self) -> None:
        super()._check_connection()
        if self._savepoint and not self._savepoint.is_active:
            self._abort_after_rollback()

    async def restart_in_test(self) -> None:
        if not self._savepoint:
            await super().restart_in_test()

    async def restore_settings(self) -> None:
        if not self._savepoint:
            await super().restore_settings()

    async def commit_in_test(self) -> None:
        await (self._run(self._commit) if self._savepoint else super().commit_in_test())

    def _commit(self, session: Session) -> None:
        """Commits as a local route does, so that the session's `join_transaction_mode` applies."""
        self._detach(session)
        with ExitStack() as restore:
            # The client calls these listeners and expires the objects itself.
            for owner, name, value in [
                (session.dispatch, "before_commit", lambda _: None),
                (session.dispatch, "after_commit", lambda _: None),
                (session, "expire_on_commit", False),
            ]:
                restore.callback(setattr, owner, name, getattr(owner, name))
                setattr(owner, name, value)
            session.commit()
        self._prepared = True

    def _detach(self, session: Session) -> None:
        super()._detach(session)
        # The test goes on using the connection.
        if self._savepoint and _owners.pop(self._connection, None):
            del vars(session)["commit"]
            event.remove(self._connection, "commit", self._on_commit)
            event.remove(self._connection, "rollback", self._on_rollback)

    def _roll_back(self, session: Session) -> None:
        try:
            (self._savepoint or session).rollback()
        except exc.ResourceClosedError:  # The application or a failed commit has ended the savepoint.
            session.rollback()
        self._expire(session)


def _check_bind(sessions: Any) -> None:
    if bind := sessions.kw.get("bind"):
        require_postgresql(bind.dialect.name)


def _default_bind(session: Session) -> Engine | Connection:
    try:
        bind = session.get_bind()
    except exc.UnboundExecutionError as error:
        raise UsageError("The session has no default engine. Pass the participant's engine as `bind`.") from error
    require_postgresql(bind.dialect.name)
    return bind


def _uncommitted_changes() -> UsageError:
    return UsageError(
        "The session already has uncommitted changes. Commit them, or make them in the transaction. "
        "A Flask hook opens its request's branch with `request_db(assent)`."
    )


def _flush(session: Session) -> None:
    # A flush listener can make further changes.
    for _ in range(_MAX_FLUSHES):
        session.flush()
        if not has_changes(session):
            break
    else:
        raise UsageError(f"The session still has changes after {_MAX_FLUSHES} flushes. Check its flush listeners.")
    # Values that the database has computed cannot be loaded once the branch is prepared.
    for instance in list(session):
        state = instance_state(instance)
        columns = {column.key for column in state.mapper.column_attrs if not column.deferred}
        if expired := state.expired_attributes & columns:
            with suppress(exc.InvalidRequestError):  # A statement has deleted the row.
                session.refresh(instance, expired)


def _guard_statement(method: str, cursor: object, sql: str, *arguments: Any) -> bool:
    """Runs a statement in place of the dialect if a transaction is active, and returns whether it did."""
    execution = arguments[-1]
    if execution is None:
        return False
    connection = execution.root_connection
    if _LOCAL_SETTING.match(sql) and len(settings := _settings.setdefault(connection, [])) <= _MAX_SETTINGS:
        settings.append((sql, *arguments[:-1]))
    record_statement(connection, sql)
    owner = _owners.get(connection)
    if not owner and _LOCK.search(sql):
        _locking.add(connection)
    if not (owner or current_scope()):
        return False
    session = _statements.Session.of(connection.connection) if connection.dialect.name == "postgresql" else None
    with blocking_guard(sql, owner, session):
        getattr(connection.dialect, method)(cursor, sql, *arguments)
    return True


def _replace_inherited(connection: object, record: Any, proxy: Any) -> None:
    if type(connection).__module__.startswith("psycopg") and is_inherited(record.info):
        # Closing the connection would also end it for the parent process.
        record.dbapi_connection = proxy.dbapi_connection = None
        raise exc.DisconnectionError("The connection belongs to the parent process.")


@functools.cache
def _add_listeners() -> None:
    event.listen(Pool, "connect", lambda _, record: record_process(record.info))
    event.listen(Pool, "checkout", _replace_inherited)
    for method in ("do_execute", "do_execute_no_params", "do_executemany"):
        event.listen(Engine, method, functools.partial(_guard_statement, method))
    watch_changes()
    watch_readers()
