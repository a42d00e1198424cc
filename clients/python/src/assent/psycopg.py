"""Branches on a psycopg connection pool."""

import asyncio
import functools
from collections.abc import AsyncIterator, Iterator
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager, contextmanager, nullcontext
from typing import Any, NoReturn, cast
from weakref import WeakKeyDictionary

from psycopg import AsyncConnection, AsyncCursor, Connection, Cursor
from psycopg import sql as composition
from psycopg.pq import PipelineStatus, TransactionStatus
from psycopg.rows import tuple_row
from psycopg_pool import AsyncConnectionPool, ConnectionPool, PoolTimeout, TooManyRequests

from ._database import AsyncDatabase, BlockingDatabase, LocalTransaction, discard, no_connection
from ._errors import UsageError
from ._forks import require_own_pool
from ._loans import take_loan
from ._scope import Scope, current_scope
from ._statements import HAS_WORK, Session, blocking_guard, ended_by_application, guard

__all__ = ["AsyncPsycopg", "Psycopg"]

_owners: WeakKeyDictionary[object, Scope] = WeakKeyDictionary()


class Psycopg[C: Connection[Any]](BlockingDatabase[C]):
    """Takes each branch's connection from the application's pool."""

    def __init__(self, pool: ConnectionPool[C]) -> None:
        if not isinstance(pool, ConnectionPool):
            raise TypeError("Psycopg needs a psycopg_pool.ConnectionPool. For an asynchronous pool, use AsyncPsycopg.")
        self._pool = pool
        take = pool.getconn

        def getconn(timeout: float | None = None) -> C:
            return _guard_cursors(take(timeout), _BlockingCursor)

        vars(pool).setdefault("getconn", getconn)

    async def lend(self, cleanup: AsyncExitStack) -> C:
        connection = self._pool.getconn()
        cleanup.callback(self._pool.putconn, connection)
        cleanup.callback(lambda: connection.closed or connection.rollback())
        return connection

    async def begin(self, scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[C]:
        require_own_pool(self._pool)
        if connection := take_loan(self, cleanup):
            await _require_no_work(connection)
            connection.commit()
        else:
            try:
                connection = self._pool.getconn(min(scope.remaining, self._pool.timeout))
            except (PoolTimeout, TooManyRequests) as error:
                raise no_connection() from error
            cleanup.callback(self._pool.putconn, connection)
        block = cleanup.enter_context(connection.transaction(force_rollback=True))
        return _Transaction(_guard_cursors(connection, _BlockingCursor), block, scope, cleanup)


class AsyncPsycopg[C: AsyncConnection[Any]](AsyncDatabase[C]):
    """Takes each branch's connection from the application's asynchronous pool."""

    def __init__(self, pool: AsyncConnectionPool[C]) -> None:
        if not isinstance(pool, AsyncConnectionPool):
            raise TypeError("AsyncPsycopg needs a psycopg_pool.AsyncConnectionPool. For a blocking pool, use Psycopg.")
        self._pool = pool
        take = pool.getconn

        async def getconn(timeout: float | None = None) -> C:
            return _guard_cursors(await take(timeout), _AsyncCursor)

        vars(pool).setdefault("getconn", getconn)

    async def lend(self, cleanup: AsyncExitStack) -> C:
        async def roll_back() -> None:
            if not connection.closed:
                await connection.rollback()

        connection = await self._pool.getconn()
        cleanup.push_async_callback(self._pool.putconn, connection)
        cleanup.push_async_callback(roll_back)
        return connection

    async def begin(self, scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[C]:
        if connection := take_loan(self, cleanup):
            await _require_no_work(connection)
            await connection.commit()
        else:
            try:
                connection = await self._pool.getconn(min(scope.remaining, self._pool.timeout))
            except (PoolTimeout, TooManyRequests) as error:
                raise no_connection() from error
            cleanup.push_async_callback(self._pool.putconn, connection)
        block = await cleanup.enter_async_context(connection.transaction(force_rollback=True))
        return _Transaction(_guard_cursors(connection, _AsyncCursor), block, scope, cleanup)


class _Transaction[C](LocalTransaction[C]):
    def __init__(self, connection: C, block: Any, scope: Scope, cleanup: AsyncExitStack) -> None:
        self.db = cast(C, _Handle(connection, scope, cleanup))
        self._connection: Any = connection
        self._block = block
        _owners[connection] = scope
        cleanup.callback(_owners.pop, connection)
        # psycopg sends the statements of a nested transaction without a cursor.
        nested = _async_nested if isinstance(connection, AsyncConnection) else _blocking_nested
        vars(connection)["transaction"] = functools.partial(nested, cast(Any, connection).transaction, scope)
        cleanup.callback(delattr, connection, "transaction")
        cleanup.push_async_callback(self._discard)

    async def _discard(self) -> None:
        if self._block.force_rollback:
            await discard(self.query, self._connection.pgconn.finish)

    async def query(self, sql: str) -> Any:
        return await _query(self._connection, sql)

    async def prepare(self, sql: str) -> None:
        await self.query(f"{sql}; BEGIN READ ONLY")
        # A rollback would make psycopg discard the connection's prepared statements.
        self._block.force_rollback = False


async def _require_no_work(connection: Any) -> None:
    idle = connection.pgconn.transaction_status == TransactionStatus.IDLE
    if not idle and await _query(connection, f"SELECT {HAS_WORK}"):
        raise UsageError(
            "The request's connection has uncommitted changes, a lock or a snapshot, which opening the branch would "
            "end. Commit first, or do that work in the transaction."
        )


async def _query(connection: Any, sql: str) -> Any:
    if isinstance(connection, AsyncConnection):
        result = await AsyncCursor(connection, row_factory=tuple_row).execute(sql.encode(), prepare=False)
        row = await result.fetchone() if result.description else None
    else:
        cursor = Cursor(connection, row_factory=tuple_row).execute(sql.encode(), prepare=False)
        row = cursor.fetchone() if cursor.description else None
    return row[0] if row else None


@contextmanager
def _blocking_nested(begin: Any, scope: Scope, *args: Any, **kwargs: Any) -> Iterator[Any]:
    with ExitStack() as after, begin(*args, **kwargs) as block, _track_savepoint(scope, block, after):
        yield block


@asynccontextmanager
async def _async_nested(begin: Any, scope: Scope, *args: Any, **kwargs: Any) -> AsyncIterator[Any]:
    with ExitStack() as after:
        async with begin(*args, **kwargs) as block:
            with _track_savepoint(scope, block, after):
                yield block


@contextmanager
def _track_savepoint(scope: Scope, block: Any, after: ExitStack) -> Iterator[None]:
    """Encloses the body of a nested transaction. `after` records the outcome once psycopg has ended it."""
    savepoints = scope.savepoints
    savepoint = savepoints.begin(block.savepoint_name.lower())
    succeeded = False

    def record() -> None:
        savepoints.release(savepoint if succeeded else savepoints.roll_back(savepoint))

    after.callback(record)
    yield
    succeeded = not block.force_rollback


class _Handle:
    """Stands for the connection until the branch ends. The connection itself then serves other requests."""

    def __init__(self, connection: object, scope: Scope, cleanup: AsyncExitStack) -> None:
        vars(self).update(_connection=connection, _scope=scope, _cleanup=cleanup)

    @property  # type: ignore[misc]
    def __class__(self) -> Any:
        return type(self._connection)

    def __getattr__(self, name: str) -> Any:
        self._scope.require_open()
        return getattr(self._connection, name)

    def __setattr__(self, name: str, value: object) -> None:
        previous = getattr(self, name)
        setattr(self._connection, name, value)
        self._cleanup.callback(setattr, self._connection, name, previous)

    def execute(self, query: Any, params: Any = None, **options: Any) -> Any:
        # The cursor ties the statement to this branch, even if it is awaited later.
        return self.cursor().execute(query, params, **options)

    def close(self) -> Any:
        """Leaves the connection to the client. An exception would hide the one that a `finally` block is handling."""
        if not (self._scope.handler_returned or self._scope.ended):
            ended_by_application(self._scope)
        return asyncio.sleep(0) if isinstance(self._connection, AsyncConnection) else None

    def _reject(self, *_: object) -> NoReturn:
        raise ended_by_application(self._scope)

    commit = rollback = __enter__ = __exit__ = __aenter__ = __aexit__ = _reject


class _GuardedCursor:
    """A mixin for the pool's cursor classes."""

    connection: Any

    def __init__(self, connection: Any, *args: Any, **kwargs: Any) -> None:
        self._base.__init__(connection, *args, **kwargs)
        self._owner = _owners.get(connection)

    @property
    def _base(self) -> Any:
        return super()

    def _guard(self, query: Any, *, streams: bool = False) -> Any:
        connection = self.connection
        if not (self._owner or current_scope()):
            return nullcontext()
        if isinstance(query, bytes):
            query = query.decode(errors="replace")
        elif isinstance(query, composition.Composable):
            query = query.as_string(connection)
        elif not isinstance(query, str):
            query = " ".join(query.strings)  # A template string.
        session = None
        if not streams and connection.pgconn.pipeline_status == PipelineStatus.OFF:
            idle = connection.autocommit and connection.pgconn.transaction_status == TransactionStatus.IDLE
            session = Session(functools.partial(_query, connection), in_transaction=not idle)
        return (guard if isinstance(connection, AsyncConnection) else blocking_guard)(query, self._owner, session)


class _BlockingCursor(_GuardedCursor):
    def execute(self, query: Any, *args: Any, **kwargs: Any) -> Any:
        with self._guard(query):
            return self._base.execute(query, *args, **kwargs)

    def executemany(self, query: Any, *args: Any, **kwargs: Any) -> Any:
        with self._guard(query):
            return self._base.executemany(query, *args, **kwargs)

    def stream(self, query: Any, *args: Any, **kwargs: Any) -> Iterator[Any]:
        with self._guard(query, streams=True):
            yield from self._base.stream(query, *args, **kwargs)

    @contextmanager
    def copy(self, statement: Any, *args: Any, **kwargs: Any) -> Iterator[Any]:
        with self._guard(statement), self._base.copy(statement, *args, **kwargs) as copy:
            yield copy


class _AsyncCursor(_GuardedCursor):
    async def execute(self, query: Any, *args: Any, **kwargs: Any) -> Any:
        async with self._guard(query):
            return await self._base.execute(query, *args, **kwargs)

    async def executemany(self, query: Any, *args: Any, **kwargs: Any) -> Any:
        async with self._guard(query):
            return await self._base.executemany(query, *args, **kwargs)

    async def stream(self, query: Any, *args: Any, **kwargs: Any) -> AsyncIterator[Any]:
        async with self._guard(query, streams=True):
            async for row in self._base.stream(query, *args, **kwargs):
                yield row

    @asynccontextmanager
    async def copy(self, statement: Any, *args: Any, **kwargs: Any) -> AsyncIterator[Any]:
        async with self._guard(statement), self._base.copy(statement, *args, **kwargs) as copy:
            yield copy


def _guard_cursors[C](connection: C, mixin: type) -> C:
    for factory in ("cursor_factory", "server_cursor_factory"):
        setattr(connection, factory, _with_mixin(getattr(connection, factory), mixin))
    return connection


@functools.lru_cache(maxsize=64)
def _with_mixin(cursor: type, mixin: type) -> type:
    return cursor if issubclass(cursor, mixin) else type(cursor.__name__, (mixin, cursor), {})
