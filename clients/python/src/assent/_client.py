"""The blocking and the asynchronous client."""

import functools
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager
from contextvars import copy_context
from dataclasses import replace
from datetime import timedelta
from typing import Any, TypedDict, Unpack, cast
from weakref import WeakSet

import httpx

from ._database.branch import LocalBranch, Participant
from ._database.held import HoldOptions
from ._database.interface import AsyncDatabase, BlockingDatabase, Database
from ._deferred import Block
from ._errors import UsageError
from ._http.callback_auth import CallbackAuthenticator
from ._http.coordinators import Coordinators, Secret, base_url
from ._http.headers import PARTICIPANT_ID
from ._http.hosts import PropagationHosts
from ._http.propagation import AsyncPropagatingTransport, PropagatingTransport
from ._outgoing import Caller
from ._runtime import AsyncRuntime, BlockingRuntime, Runtime, run_blocking, uninterrupted
from ._saga.initiator import DEFAULT_SAGA_TIMEOUT, SagaInitiation
from ._saga.lra import LraClient
from ._saga.steps import STEP_NAME, Step, StepFunction, StepOutside
from ._scopes.context import Context, context, current_saga, current_scope, using
from ._scopes.scope import Scope
from ._scopes.variables import CallbackWithVariables
from ._transaction.initiator import Initiation, TransactionOptions
from ._transaction.results import write_result

_NO_PARTICIPANT = (
    "To use its own database, the client needs all of `participant`, `resolver` and `database`. "
    "A service that has only saga steps sets `url` instead of `resolver`."
)
# The clients with an `instance_url`. A FastAPI application serves the coordinators' messages for all of them.
holding_clients: "WeakSet[Client[Any, Any]]" = WeakSet()


class ClientOptions(TypedDict, total=False):
    """The keyword arguments that both clients accept."""

    participant: str
    resolver: str
    url: str
    instance_url: str | None
    max_held_branches: int
    name: str
    propagation_hosts: str | Sequence[str] | None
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

    def store_result[R](self, value: R) -> R:
        """Stores the value with the idempotency key, as the `result` of a repeated call's `AlreadyCommittedError`.

        Without a key, it only checks the value. It returns the value.
        """
        self._scope.require_open()
        if not self._branch:
            raise self._scope.misuse(_NO_PARTICIPANT)
        try:
            text = write_result(value)
        except UsageError as error:
            self._scope.fail(error)
            raise
        if row := self._branch.key_row:
            self._branch.key_row = replace(row, result=text)
        return value


class Saga[H]:
    """A running saga. `id` finds it in the console, and `http` calls its participants."""

    def __init__(self, saga_id: str, http: H) -> None:
        self.id = saga_id
        self.http = http


class Client[D, H](ABC):
    """The part that `Assent` and `AsyncAssent` share, with the database object `D` and the HTTP client `H`.

    A client holds configuration and connections. The state of a transaction is in a `Scope`, which the running code
    finds through `context`. `Initiation` and `SagaInitiation` implement the protocol as coroutines, and the two
    subclasses differ in how they run those.
    """

    def __init__(
        self, coordinators: str | Sequence[str], database: Database[D] | None, runtime: Runtime, options: ClientOptions
    ) -> None:
        if unknown := options.keys() - ClientOptions.__optional_keys__:
            raise TypeError(f"{type(self).__name__}() got unexpected keyword arguments {sorted(unknown)}.")
        participant, resolver = options.get("participant"), options.get("resolver")
        self.coordinators = Coordinators(coordinators, options.get("secret"), runtime)
        self._name = options.get("name") or participant
        self._hosts = PropagationHosts(options.get("propagation_hosts"))
        self._participant = None
        self._url = base_url("url", url) if (url := options.get("url")) else None
        self._lra = LraClient(self.coordinators)
        # Responds in place of other services, under `assent.testing`.
        self._test_calls: Callable[[httpx.Request], httpx.Response] | None = None
        if participant and (resolver or url) and database:
            if not PARTICIPANT_ID.fullmatch(participant):
                raise ValueError("`participant` must have 1 to 64 letters, digits, dots, hyphens or underscores.")
            self._participant = Participant(participant, resolver and base_url("resolver", resolver), database)
            if self._url:
                endpoint = f"{self._url}/assent/v1/branches"
                self._authenticator = CallbackAuthenticator(self.coordinators, participant, endpoint)
        elif participant or resolver or url or database:
            raise ValueError(_NO_PARTICIPANT)
        self._holding = None
        if instance_url := options.get("instance_url"):
            self._holding = HoldOptions.of(self.require_participant(), instance_url, options.get("max_held_branches"))
            holding_clients.add(self)

    @property
    def active(self) -> bool:
        """Whether the code runs in a `transaction()` block, `@branch` handler or step of this client."""
        return (current := context.get()) is not None and current.client is self

    @property
    def current(self) -> Transaction[D, H]:
        """The transaction of the enclosing `transaction()` block or `@branch` handler."""
        if self.active and (current := context.get()):
            return cast(Transaction[D, H], current.transaction)
        error = UsageError(
            "No transaction of this client is active here. Put @branch(assent) below the route's decorator, or use "
            "`assent.transaction()` or a step. A dependency gets the branch from `db_dependency`, and a Flask hook "
            "from `request_db`. Other threads need a ContextThreadPoolExecutor."
        )
        raise scope.fail(error) if (scope := current_scope()) else error

    @property
    def db(self) -> D:
        """The connection or session of the current transaction."""
        return self.current.db

    @property
    def http(self) -> H:
        """The HTTP client that propagates the current transaction or saga."""
        if current_saga() and not current_scope():
            return self._http_client(None)
        return self.current.http

    def after_commit[**P](self, function: Callable[P, object], /, *args: P.args, **kwargs: P.kwargs) -> None:
        """Calls the function once the current transaction or step has committed. A crash before then loses the call.

        Example::

            assent.after_commit(send_mail, order.email, subject="Your order")
        """
        scope = self.current._scope
        scope.require_open()
        scope.savepoints.add_callback(CallbackWithVariables(functools.partial(function, *args, **kwargs)))

    def step[**P, R](
        self, name: str, *, key: Callable[..., object] | None = None, outside: StepOutside = "refuse"
    ) -> Callable[[Callable[P, R]], StepFunction[P, R]]:
        """Makes a function a saga step, which runs in a local transaction, once in each saga for each key.

        `key` can declare any of the function's parameters. With `outside="local"`, the function also runs without a
        saga, and is then never compensated.

        Example::

            @assent.step("reserve", key=lambda seat: seat)
            def reserve(seat: str) -> None:
                assent.db.execute("INSERT INTO reservation (seat) VALUES (%s)", [seat])

            @reserve.compensation
            def release(seat: str) -> None:
                assent.db.execute("DELETE FROM reservation WHERE seat = %s", [seat])
        """
        if outside not in ("refuse", "local"):
            raise ValueError(f'`outside` must be "refuse" or "local", but is {outside!r}.')
        if not (isinstance(name, str) and STEP_NAME.fullmatch(name)):
            raise ValueError('Write @assent.step("name"), with 1 to 64 letters, digits, dots, hyphens or underscores.')
        if not self._url:
            raise UsageError("A step needs the client's option `url`, at which the coordinators reach this service.")
        return lambda function: Step(self, name, function, key, outside).as_function()

    def require_participant(self) -> Participant[D]:
        if not self._participant:
            raise UsageError(_NO_PARTICIPANT)
        return self._participant

    @contextmanager
    def working(self, scope: Scope, branch: LocalBranch[D] | None) -> Iterator[None]:
        """Encloses the application's code. This method is for the framework modules."""
        if branch:
            scope.db = branch.db
        with using(context, Context(scope, self, self.create_transaction(scope, branch), current_saga())):
            try:
                yield
            except BaseException as error:
                scope.fail(error)
                raise
            scope.variables = copy_context()

    def create_transaction(self, scope: Scope, branch: LocalBranch[D] | None) -> Transaction[D, H]:
        return Transaction(scope, branch, self._http_client(scope))

    @abstractmethod
    def _http_client(self, scope: Scope | None) -> H: ...


class Assent[D](Client[D, httpx.Client]):
    """The client for blocking code. One instance serves all threads, and can be created before a fork.

    Example::

        assent = Assent(coordinators, participant="orders", resolver=resolver_url, database=Psycopg(pool))

        with assent.transaction() as tx:
            tx.db.execute("INSERT INTO orders (id) VALUES (%s)", [order_id])
            tx.http.post(f"{payments_url}/charges", json={"order": order_id}).raise_for_status()
    """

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

    def transaction(self, **options: Unpack[TransactionOptions]) -> Block[Transaction[D, httpx.Client]]:
        """Runs the block in a new transaction. It ends without an exception only if the transaction has committed.

        Example::

            with assent.transaction(idempotency_key=order_id) as tx:
                tx.http.post(f"{payments_url}/charges", json={"order": order_id})
        """
        return Block(lambda: self._transaction(options), self._declare_initiator)

    def saga(
        self, name: str, *, key: object = None, timeout: float | timedelta = DEFAULT_SAGA_TIMEOUT
    ) -> Block[Saga[httpx.Client]]:
        """Runs the block in a saga. An exception or a failed call cancels the saga, which compensates its steps.

        Example::

            with assent.saga("trip") as saga:
                reserve("12A")
                saga.http.post(f"{payments_url}/charges", json={"amount": 90})
        """
        return Block(lambda: self._saga(name, key, timeout), self._declare_initiator)

    def _declare_initiator(self, function: Callable[..., Any]) -> None:
        """Exempts a decorated view from a local transaction, such as that of Django's ATOMIC_REQUESTS."""
        if self._participant:
            self._participant.database.declare_initiator(function)

    @contextmanager
    def _saga(self, name: str, key: object, timeout: float | timedelta) -> Iterator[Saga[httpx.Client]]:
        initiation = SagaInitiation(self._lra)
        run_blocking(initiation.begin(name, key, timeout))
        try:
            with using(context, Context(None, saga=initiation.scope)):
                yield Saga(initiation.scope.id, self.http)
        except BaseException as error:
            run_blocking(initiation.finish(error))
            raise
        run_blocking(initiation.finish(None))

    @contextmanager
    def _transaction(self, options: TransactionOptions) -> Iterator[Transaction[D, httpx.Client]]:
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
        run_blocking(initiation.after_commit())

    def close(self) -> None:
        """Closes the HTTP connections. The database pool belongs to the application."""
        self._runtime.close()

    def _http_client(self, scope: Scope | None) -> httpx.Client:
        transport = PropagatingTransport(Caller(self._hosts, scope).propagation_for, self._runtime.transport())
        return httpx.Client(transport=transport, timeout=None)


class AsyncAssent[D](Client[D, httpx.AsyncClient]):
    """The client for asyncio.

    Example::

        assent = AsyncAssent(coordinators, participant="orders", resolver=resolver_url, database=AsyncPsycopg(pool))

        async with assent.transaction() as tx:
            await tx.db.execute("INSERT INTO orders (id) VALUES (%s)", [order_id])
            await tx.http.post(f"{payments_url}/charges", json={"order": order_id})
    """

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
        """Runs the block in a new transaction. It ends without an exception only if the transaction has committed.

        Example::

            async with assent.transaction(idempotency_key=order_id) as tx:
                await tx.http.post(f"{payments_url}/charges", json={"order": order_id})
        """
        initiation = Initiation(self.coordinators, self._participant)

        async def commit() -> None:
            await initiation.finish(None)
            await initiation.after_commit()

        await initiation.begin(self._name, options)
        try:
            await initiation.open_branch()
            with self.working(initiation.scope, initiation.branch):
                yield self.current
        except BaseException as error:
            await uninterrupted(initiation.finish(error))
            raise
        await uninterrupted(commit())

    @asynccontextmanager
    async def saga(
        self, name: str, *, key: object = None, timeout: float | timedelta = DEFAULT_SAGA_TIMEOUT
    ) -> AsyncIterator[Saga[httpx.AsyncClient]]:
        """Runs the block in a saga. An exception or a failed call cancels the saga, which compensates its steps.

        Example::

            async with assent.saga("trip") as saga:
                await reserve("12A")
                await saga.http.post(f"{payments_url}/charges", json={"amount": 90})
        """
        initiation = SagaInitiation(self._lra)
        await initiation.begin(name, key, timeout)
        try:
            with using(context, Context(None, saga=initiation.scope)):
                yield Saga(initiation.scope.id, self.http)
        except BaseException as error:
            await uninterrupted(initiation.finish(error))
            raise
        await uninterrupted(initiation.finish(None))

    async def aclose(self) -> None:
        """Closes the HTTP connections. The database pool belongs to the application."""
        await self._runtime.close()

    def _http_client(self, scope: Scope | None) -> httpx.AsyncClient:
        transport = AsyncPropagatingTransport(Caller(self._hosts, scope).propagation_for, self._runtime.transport())
        return httpx.AsyncClient(transport=transport, timeout=None)
