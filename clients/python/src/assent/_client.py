"""The blocking and the asynchronous client."""

from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager
from typing import TypedDict, Unpack, cast

import httpx

from ._branch import LocalBranch, Participant
from ._coordinators import Coordinators, Secret, base_url
from ._database import AsyncDatabase, BlockingDatabase, Database
from ._deferred import block
from ._errors import UsageError
from ._headers import PARTICIPANT_ID
from ._http import AsyncPropagatingTransport, PropagatingTransport
from ._initiator import Initiation, TransactionOptions
from ._runtime import AsyncRuntime, BlockingRuntime, Runtime, run_blocking, uninterrupted
from ._scope import Context, Scope, context, current_scope, using

_NO_PARTICIPANT = "To use its own database, the client needs all of `participant`, `resolver` and `database`."


class ClientOptions(TypedDict, total=False):
    """The keyword arguments that both clients accept."""

    participant: str
    resolver: str
    name: str
    secret: Secret


class Transaction[D, H]:
    """A running transaction, with the database object `D` and the HTTP client `H`."""

    def __init__(self, scope: Scope, branch: LocalBranch[D] | None, http: H) -> None:
        self.id = scope.id
        self.http = http
        self._scope = scope
        self._branch = branch

    @property
    def db(self) -> D:
        """The connection or session whose changes belong to the transaction."""
        self._scope.require_open()
        if not self._branch:
            raise self._scope.misuse(_NO_PARTICIPANT)
        return self._branch.db


class Client[D, H](ABC):
    def __init__(
        self, coordinators: str | Sequence[str], database: Database[D] | None, runtime: Runtime, options: ClientOptions
    ) -> None:
        if unknown := options.keys() - ClientOptions.__optional_keys__:
            raise TypeError(f"{type(self).__name__}() got unexpected keyword arguments {sorted(unknown)}.")
        participant, resolver = options.get("participant"), options.get("resolver")
        self.coordinators = Coordinators(coordinators, options.get("secret"), runtime)
        self._name = options.get("name") or participant
        self._participant = None
        if participant and resolver and database:
            if not PARTICIPANT_ID.fullmatch(participant):
                raise ValueError("`participant` must have 1 to 64 letters, digits, dots, hyphens or underscores.")
            self._participant = Participant(participant, base_url("resolver", resolver), database)
        elif participant or resolver or database:
            raise ValueError(_NO_PARTICIPANT)

    @property
    def active(self) -> bool:
        """Whether the calling code runs in a `transaction()` block or a `@branch` handler of this client."""
        return (current := context.get()) is not None and current.client is self

    @property
    def current(self) -> Transaction[D, H]:
        """The transaction of the enclosing `transaction()` block or `@branch` handler."""
        if self.active and (current := context.get()):
            return cast(Transaction[D, H], current.transaction)
        error = UsageError(
            "No transaction of this client is active here. Put @branch(assent) below the route's decorator, or use "
            "`assent.transaction()`. A dependency gets the branch from `db_dependency`, and a Flask hook from "
            "`request_db`. Pass `assent.current` to other threads explicitly."
        )
        raise scope.fail(error) if (scope := current_scope()) else error

    @property
    def db(self) -> D:
        """The connection or session of the current transaction."""
        return self.current.db

    @property
    def http(self) -> H:
        """The HTTP client that propagates the current transaction."""
        return self.current.http

    def require_participant(self) -> Participant[D]:
        if not self._participant:
            raise UsageError(_NO_PARTICIPANT)
        return self._participant

    @contextmanager
    def working(self, scope: Scope, branch: LocalBranch[D] | None) -> Iterator[None]:
        """Encloses the application's code. This method is for the framework modules."""
        with using(context, Context(scope, self, self.create_transaction(scope, branch))):
            try:
                yield
            except BaseException as error:
                scope.fail(error)
                raise

    def create_transaction(self, scope: Scope, branch: LocalBranch[D] | None) -> Transaction[D, H]:
        return Transaction(scope, branch, self._http_client(scope))

    @abstractmethod
    def _http_client(self, scope: Scope) -> H: ...


class Assent[D](Client[D, httpx.Client]):
    """The client for blocking code. One instance serves all threads, and can be created before a fork."""

    def __init__(
        self,
        coordinators: str | Sequence[str],
        *,
        database: BlockingDatabase[D] | None = None,
        transport: Callable[[], httpx.BaseTransport] | None = None,
        **options: Unpack[ClientOptions],
    ) -> None:
        if not isinstance(database, BlockingDatabase | None):
            raise TypeError("`database` must be Psycopg(...), SQLAlchemy(...) or Django(). See also AsyncAssent.")
        self._runtime = BlockingRuntime(transport)
        super().__init__(coordinators, database, self._runtime, options)

    @block
    def transaction(self, **options: Unpack[TransactionOptions]) -> Iterator[Transaction[D, httpx.Client]]:
        """Runs the block in a new transaction. It ends without an exception only if the transaction has committed."""
        initiation = Initiation(self.coordinators, self._participant)
        run_blocking(initiation.begin(self._name, options))
        try:
            run_blocking(initiation.open_branch())
            with self.working(initiation.scope, initiation.branch):
                yield self.current
        except BaseException as error:
            run_blocking(initiation.finish(error))
            raise
        run_blocking(initiation.finish(None))
        initiation.after_commit()

    def close(self) -> None:
        """Closes the HTTP connections. The database pool belongs to the application."""
        self._runtime.close()

    def _http_client(self, scope: Scope) -> httpx.Client:
        return httpx.Client(transport=PropagatingTransport(scope, self._runtime.transport()), timeout=None)


class AsyncAssent[D](Client[D, httpx.AsyncClient]):
    """The client for asyncio."""

    def __init__(
        self,
        coordinators: str | Sequence[str],
        *,
        database: AsyncDatabase[D] | None = None,
        transport: Callable[[], httpx.AsyncBaseTransport] | None = None,
        **options: Unpack[ClientOptions],
    ) -> None:
        if not isinstance(database, AsyncDatabase | None):
            raise TypeError("`database` must be AsyncPsycopg(...) or AsyncSQLAlchemy(...). See also Assent.")
        self._runtime = AsyncRuntime(transport)
        super().__init__(coordinators, database, self._runtime, options)

    @asynccontextmanager
    async def transaction(
        self, **options: Unpack[TransactionOptions]
    ) -> AsyncIterator[Transaction[D, httpx.AsyncClient]]:
        """Runs the block in a new transaction. It ends without an exception only if the transaction has committed."""
        initiation = Initiation(self.coordinators, self._participant)

        async def commit() -> None:
            await initiation.finish(None)
            initiation.after_commit()

        await initiation.begin(self._name, options)
        try:
            await initiation.open_branch()
            with self.working(initiation.scope, initiation.branch):
                yield self.current
        except BaseException as error:
            await uninterrupted(initiation.finish(error))
            raise
        await uninterrupted(commit())

    async def aclose(self) -> None:
        """Closes the HTTP connections. The database pool belongs to the application."""
        await self._runtime.close()

    def _http_client(self, scope: Scope) -> httpx.AsyncClient:
        transport = AsyncPropagatingTransport(scope, self._runtime.transport())
        return httpx.AsyncClient(transport=transport, timeout=None)
