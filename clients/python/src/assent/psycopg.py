"""Branches on a psycopg connection pool.

Both adapters replace `getconn` and `putconn` of the application's pool. `getconn` guards the statements of every
connection. To a dependency that `db_dependency` wraps, it returns the `ConnectionHandle` of the request's branch
instead, which `putconn` keeps out of the pool.

`begin` uses the ordinary connection that the request already has (its *loan*), or else takes one from the pool.
"""

import functools
from contextlib import AsyncExitStack
from typing import Any

from psycopg import AsyncConnection, Connection
from psycopg.pq import TransactionStatus
from psycopg_pool import AsyncConnectionPool, ConnectionPool, PoolTimeout, TooManyRequests

from ._database.commit_effects import effects_of
from ._database.forks import require_own_pool
from ._database.interface import AsyncDatabase, BlockingDatabase, LocalTransaction, no_connection
from ._database.loans import take_loan, take_offer
from ._database.settings import differences, known_names, read_settings
from ._database.statements import HAS_WORK, WRITTEN
from ._errors import UsageError
from ._psycopg.cursors import AsyncCursorGuard, BlockingCursorGuard, guard_cursors, raw_value
from ._psycopg.transaction import ConnectionHandle, PsycopgTransaction, replaced_connections
from ._scopes.scope import Scope

__all__ = ["AsyncPsycopg", "Psycopg"]


class Psycopg[C: Connection[Any]](BlockingDatabase[C]):
    """Takes each branch's connection from the application's pool.

    Example::

        database = Psycopg(ConnectionPool(database_url))
        assent = Assent(coordinators, participant="orders", resolver=resolver_url, database=database)
    """

    kinds = (Connection,)

    def __init__(self, pool: ConnectionPool[C]) -> None:
        if not isinstance(pool, ConnectionPool):
            raise TypeError("Psycopg needs a psycopg_pool.ConnectionPool. For an asynchronous pool, use AsyncPsycopg.")
        self.pool = self._pool = pool
        # Library internals: the pool guards every connection, and hands the branch's to a wrapped dependency.
        take, put = pool.getconn, pool.putconn

        def getconn(timeout: float | None = None) -> C:
            return take_offer(pool) or guard_cursors(take(timeout), BlockingCursorGuard)

        def putconn(conn: C) -> None:
            if isinstance(conn, ConnectionHandle):
                conn.close()
            elif conn not in replaced_connections:
                put(conn)

        vars(pool).setdefault("getconn", getconn)
        vars(pool).setdefault("putconn", putconn)

    async def look_up(self, sql: str, cleanup: AsyncExitStack) -> Any:
        require_own_pool(self._pool)
        return await raw_value(take_loan(self, cleanup) or await self.lend(cleanup), sql)

    async def has_uncommitted_work(self, db: C) -> bool:
        return await _has_written(db)

    async def lend(self, cleanup: AsyncExitStack) -> C:
        connection = self._pool.getconn()
        cleanup.callback(self._pool.putconn, connection)
        cleanup.callback(lambda: connection.closed or connection.rollback())
        return connection

    async def begin(self, scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[C]:
        # A stack of its own, because a held branch keeps the connection after `cleanup` has ended the call.
        release = await cleanup.enter_async_context(AsyncExitStack())
        require_own_pool(self._pool)
        if connection := take_loan(self, release):
            await _end_request_work(connection, self._pool, scope)
            connection.commit()
        else:
            try:
                connection = self._pool.getconn(min(scope.remaining, self._pool.timeout))
            except (PoolTimeout, TooManyRequests) as error:
                raise no_connection() from error
            release.callback(self._pool.putconn, connection)
        block = release.enter_context(connection.transaction(force_rollback=True))
        guard_cursors(connection, BlockingCursorGuard)
        return PsycopgTransaction(self._pool, connection, block, scope, cleanup).own_connection(release)

    async def resume(self, held: PsycopgTransaction[C], scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[C]:
        return await held.resume(scope, cleanup)

    @property
    def max_connections(self) -> int:
        return self._pool.max_size


class AsyncPsycopg[C: AsyncConnection[Any]](AsyncDatabase[C]):
    """Takes each branch's connection from the application's asynchronous pool.

    Example::

        database = AsyncPsycopg(pool)
        assent = AsyncAssent(coordinators, participant="orders", resolver=resolver_url, database=database)
    """

    kinds = (AsyncConnection,)

    def __init__(self, pool: AsyncConnectionPool[C]) -> None:
        if not isinstance(pool, AsyncConnectionPool):
            raise TypeError("AsyncPsycopg needs a psycopg_pool.AsyncConnectionPool. For a blocking pool, use Psycopg.")
        self.pool = self._pool = pool
        take, put = pool.getconn, pool.putconn

        async def getconn(timeout: float | None = None) -> C:
            return take_offer(pool) or guard_cursors(await take(timeout), AsyncCursorGuard)

        async def putconn(conn: C) -> None:
            if isinstance(conn, ConnectionHandle):
                await conn.close()
            elif conn not in replaced_connections:
                await put(conn)

        vars(pool).setdefault("getconn", getconn)
        vars(pool).setdefault("putconn", putconn)

    async def look_up(self, sql: str, cleanup: AsyncExitStack) -> Any:
        return await raw_value(take_loan(self, cleanup) or await self.lend(cleanup), sql)

    async def has_uncommitted_work(self, db: C) -> bool:
        return await _has_written(db)

    async def lend(self, cleanup: AsyncExitStack) -> C:
        async def roll_back() -> None:
            if not connection.closed:
                await connection.rollback()

        connection = await self._pool.getconn()
        cleanup.push_async_callback(self._pool.putconn, connection)
        cleanup.push_async_callback(roll_back)
        return connection

    async def begin(self, scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[C]:
        release = await cleanup.enter_async_context(AsyncExitStack())
        if connection := take_loan(self, release):
            await _end_request_work(connection, self._pool, scope)
            await connection.commit()
        else:
            try:
                connection = await self._pool.getconn(min(scope.remaining, self._pool.timeout))
            except (PoolTimeout, TooManyRequests) as error:
                raise no_connection() from error
            release.push_async_callback(self._pool.putconn, connection)
        block = await release.enter_async_context(connection.transaction(force_rollback=True))
        guard_cursors(connection, AsyncCursorGuard)
        return PsycopgTransaction(self._pool, connection, block, scope, cleanup).own_connection(release)

    async def resume(self, held: PsycopgTransaction[C], scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[C]:
        return await held.resume(scope, cleanup)

    @property
    def max_connections(self) -> int:
        return self._pool.max_size


async def _has_written(connection: Any) -> bool:
    active = connection.pgconn.transaction_status == TransactionStatus.INTRANS
    return bool(active and await raw_value(connection, f"SELECT {WRITTEN}"))


async def _end_request_work(connection: Any, pool: object, scope: Scope) -> None:
    """Ends the request's database transaction, and notes the local settings that end with it."""
    if connection.pgconn.transaction_status == TransactionStatus.IDLE:
        return
    query = functools.partial(raw_value, connection)
    if await query(f"SELECT {HAS_WORK}"):
        raise UsageError(
            "The request's connection has uncommitted changes, a lock or a snapshot, which opening the branch would "
            "end. Commit first, or do that work in the transaction."
        )
    settings = await read_settings(query, await known_names(query, pool))
    await query("COMMIT AND CHAIN")
    effects_of(scope).settings.lost.update(await differences(query, settings))
