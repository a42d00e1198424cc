"""The service's own branch: the SQL of the client protocol."""

import math
import re
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack
from dataclasses import dataclass
from enum import Enum, auto

from .._errors import RejectedError, UsageError, sqlstate
from .._http.headers import Branch
from .._http.propagation import SECOND_CALL
from .._log import log
from .._scopes.context import Context, context, using
from .._scopes.scope import Scope
from .._scopes.variables import CallbackWithVariables
from .._states import require_state
from .commit_effects import effects_of
from .expiry import Expiry
from .interface import AsyncDatabase, Database, LocalTransaction, literal
from .keys import KeyRow, find_key
from .standby import require_standby

_FAILED_TRANSACTION = "25P02"
_NOT_SUPPORTED = "0A000"
_UNIQUE_VIOLATION = "23505"
_UNDEFINED_FUNCTION = "42883"
_INSUFFICIENT_PRIVILEGE = "42501"
# A deferred constraint, a serialization failure, a deadlock, or the exception of a trigger.
_ROLLED_BACK = ("23", "40001", "40P01", "P0")
# Makes a waiting statement notice that its connection has ended. PostgreSQL 13 and some systems cannot.
_WATCH_CONNECTION = """
    CASE WHEN pg_catalog.current_setting('client_connection_check_interval', true) = '0'
        AND pg_catalog.version() ~ 'linux'
    THEN pg_catalog.set_config('client_connection_check_interval', '1s', true) END
"""
_ROUTINE_ERROR = re.compile(r"assent:([a-z-]+): (.*)")


@dataclass(frozen=True)
class Participant[D]:
    id: str
    resolver: str | None
    database: Database[D]

    @property
    def endpoint(self) -> str:
        if not self.resolver:
            raise UsageError("A distributed transaction needs the client's option `resolver`. Only sagas do not.")
        return self.resolver.removesuffix("/assent/v1/branches") + "/assent/v1/branches"

    async def has_committed(self, transaction_id: str) -> bool:
        """Returns whether the database has the branch's record, or has deleted it because the horizon has passed."""
        record = f"(transaction_id, participant, fact) = ('{transaction_id}', '{self.id}', 'C')"
        horizon = f"meta_key = 'horizon:{transaction_id[:16]}' AND meta_value >= '{transaction_id}'"
        found = f"EXISTS (SELECT FROM assent_branch WHERE {record} UNION SELECT FROM assent_meta WHERE {horizon})"
        # The request's own transaction may have a snapshot from before the commit, which proves nothing.
        has_snapshot = "pg_catalog.current_setting('transaction_isolation') <> 'read committed'"
        async with AsyncExitStack() as cleanup:
            return bool(await self.database.look_up(f"SELECT {has_snapshot} OR {found}", cleanup))

    async def find_key(self, key: str) -> KeyRow | None:
        return await find_key(self.database, key)

    def create_branch(self, scope: Scope) -> "LocalBranch[D]":
        return LocalBranch(self, scope) if scope.distributed else CommittingBranch(self, scope)

    @property
    def in_test(self) -> bool:
        return False


class CommitState(Enum):
    """The result of the client's own COMMIT. A prepared branch stays UNCOMMITTED, because the resolver commits it."""

    UNCOMMITTED = auto()
    # COMMIT has been sent without a result.
    IN_DOUBT = auto()
    COMMITTED = auto()


class LocalBranch[D]:
    """After `open` has been called, `finish` must run, even if `open` has failed."""

    _local: LocalTransaction[D]

    def __init__(self, participant: Participant[D], scope: Scope) -> None:
        self._participant = participant
        self._scope = scope
        self._cleanup = AsyncExitStack()
        self._until_released = AsyncExitStack()
        # Both IDs have been validated, and can contain no quote.
        self._arguments = f"'{scope.id}', '{participant.id}'"
        self.commit_state = CommitState.UNCOMMITTED
        # The initiator's idempotency key, which is stored first, because the application may make the branch read-only.
        self.key_row: KeyRow | None = None

    @property
    def db(self) -> D:
        return self._local.db

    async def open(self) -> None:
        scope, participant = self._scope, self._participant
        own = self._entry() if scope.distributed else None
        begin = participant.database.begin_in_test if participant.in_test else participant.database.begin
        self._local = await begin(scope, self._cleanup)
        if own and not participant.in_test:
            expiry = Expiry(scope, self._local, asynchronous=isinstance(participant.database, AsyncDatabase))
            self._cleanup.push_async_exit(self._until_released).push_async_callback(expiry.stop)
        await self._enter()
        effects_of(scope).work.prepared = False
        await self._start_work()
        if own:
            scope.branches[participant.id] = own
            scope.waiting.append(participant.id)

    async def _start_work(self) -> None:
        await self._local.start_work()

    def _entry(self) -> Branch:
        return Branch(self._participant.id, self._participant.endpoint)

    async def _enter(self) -> None:
        try:
            self._schema = await self._local.query(f"SELECT assent_begin({self._arguments})")
            await self._local.query("COMMIT AND CHAIN")
            millis = math.ceil(self._scope.remaining * 1000)
            enter = f"{self._schema}.assent_enter({self._arguments}, {millis})"
            columns = (
                f"ARRAY[pg_catalog.current_setting('role'), pg_catalog.pg_backend_pid()::text], {_WATCH_CONNECTION}"
            )
            self._role, backend = await self._local.query(f"SELECT {columns} FROM {enter}")
            effects_of(self._scope).work.backend = int(backend)
            if self.key_row:
                await self._local.query(self.key_row.insert_into(self._schema))
        except Exception as error:
            if self.key_row and sqlstate(error) == _UNIQUE_VIOLATION:
                raise self._scope.abort("Another transaction has taken the idempotency key. Retry with it.") from error
            if sqlstate(error) == _UNDEFINED_FUNCTION:
                detail = (
                    "Assent's routines are not on the search_path. Add their schema (usually public) to the path, "
                    "or start a resolver if this database has none."
                )
                raise RejectedError(503, "not-ready", detail) from error
            if sqlstate(error) == _INSUFFICIENT_PRIVILEGE:
                detail = (
                    "The connection's role cannot use Assent's tables. Connect with the resolver's role, and select "
                    "any other role with SET LOCAL ROLE instead of SET ROLE."
                )
                raise RejectedError(500, "about:blank", detail) from error
            if rejection := _rejection(error):
                raise rejection from error
            raise

    async def flush(self) -> None:
        self._scope.check()
        if not self._scope.failure:
            await self._local.flush()

    async def finish(self, enlist: Callable[[], Awaitable[None]] | None = None) -> None:
        """Ends the scope, prepares unless it has failed, and releases the connection. An error fails the scope.

        An interrupt, such as a cancellation or SystemExit, also fails the scope, and is raised again.
        """
        scope = self._scope
        try:
            await self._prepare(enlist)
        except Exception as error:
            if sqlstate(error) == _FAILED_TRANSACTION:
                scope.abort(
                    "The application caught an SQL error, after which PostgreSQL discards all of the branch's work. "
                    "Call `rollback()` after the error, or use a savepoint around a statement that may fail."
                )
            scope.fail(_rejection(error) or error)
        except BaseException as interrupt:
            scope.fail(interrupt)
            raise
        finally:
            scope.end()
            try:
                await self._cleanup.aclose()
            except Exception:
                log.warning("Could not release the connection of transaction %s", scope.id, exc_info=True)

    async def _prepare(self, enlist: Callable[[], Awaitable[None]] | None) -> None:
        scope = self._scope
        scope.check()
        if not scope.failure:
            scope.require_time()
            with using(context, Context(scope)):
                callbacks = await self._local.before_prepare()
            scope.callbacks += [CallbackWithVariables(callback, scope.variables) for callback in callbacks]
            later = scope.distributed and scope.covers_request
            if await effects_of(scope).locks.end_too_early(self._local.query, commits_later=later):
                scope.misuse(
                    "An advisory lock on another connection would end before the branch commits, so its next holder "
                    "would miss the branch's changes. Take the lock through `assent.db`, or `with independent():` if "
                    "it does not guard them."
                )
        scope.end()
        if scope.failure:
            return
        if enlist:
            await enlist()
        await self._leave()

    async def _leave(self) -> None:
        await self._restore_role()
        if self.key_row and self.key_row.result is not None:
            await self._local.query(self.key_row.store_result_in(self._schema, self.key_row.result))
        self._name = await self._local.query(f"SELECT {self._schema}.assent_leave({self._arguments})")
        try:
            with require_standby(self._local.driver_connection):
                await self._local.prepare(f"PREPARE TRANSACTION '{self._name}'")
        except Exception as error:
            if sqlstate(error) != _NOT_SUPPORTED:
                raise
            raise self._scope.misuse(
                f"PostgreSQL rejected the branch (SQLSTATE {_NOT_SUPPORTED}). A branch and its triggers cannot "
                "use NOTIFY, LISTEN, temporary tables or WITH HOLD cursors. Use an outbox table, a WITH query or an "
                "ordinary cursor instead. A branch must also release the advisory locks of its session."
            ) from error

    async def look_up_commit(self) -> bool | None:
        """Returns whether the prepared branch has committed, or None while the resolver has not completed it."""
        query = self._local.query_later
        if await query(f"SELECT EXISTS (SELECT FROM pg_prepared_xacts WHERE gid = '{self._name}')"):
            return None
        record = f"{self._schema}.assent_branch WHERE (transaction_id, participant, fact) = ({self._arguments}, 'C')"
        return bool(await query(f"SELECT EXISTS (SELECT FROM {record})"))

    async def _restore_role(self) -> None:
        """Returns to the pool's role, because the resolver can complete only a branch of that role."""
        if await self._local.query("SHOW role") != self._role:
            # Deferred triggers must still run in the application's role.
            await self._local.query("SET CONSTRAINTS ALL IMMEDIATE")
            await self._local.query(f"SELECT pg_catalog.set_config('role', {literal(self._role)}, false)")


class CommittingBranch[D](LocalBranch[D]):
    """Commits where a branch would be prepared, and uses none of the resolver's routines."""

    async def _enter(self) -> None:
        # A query after the restart would take the snapshot before the application's first statement.
        effects_of(self._scope).work.backend = await self._local.query("SELECT pg_catalog.pg_backend_pid()")
        await self._local.restart()
        self._role = await self._local.query("SHOW role")
        await self._local.query("SAVEPOINT assent_local")
        self._scope.savepoints.depth += 1

    async def _leave(self) -> None:
        require_state(self.commit_state, CommitState.UNCOMMITTED)
        # This fails after a caught SQL error, where COMMIT would silently roll back, and in any later transaction.
        await self._local.query("RELEASE assent_local")
        self.commit_state = CommitState.IN_DOUBT
        try:
            await self._local.commit()
        except Exception as error:
            if (sqlstate(error) or "").startswith(_ROLLED_BACK):
                self.commit_state = CommitState.UNCOMMITTED
            raise
        self.commit_state = CommitState.COMMITTED


def _rejection(error: Exception) -> RejectedError | None:
    """Translates an error of the resolver's routines."""
    if not (match := _ROUTINE_ERROR.search(str(error))):
        return None
    if match[1] in ("branch-prepared", "transaction-over"):
        return RejectedError(409, match[1], SECOND_CALL if match[1] == "branch-prepared" else match[2])
    return RejectedError(500, "about:blank", match[0])
