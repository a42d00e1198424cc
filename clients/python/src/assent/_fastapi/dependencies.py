"""The dependencies behind `db_dependency`, which give a request and its branch the same session or connection."""

import asyncio
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from contextlib import asynccontextmanager, contextmanager
from typing import Annotated, Any

import anyio
import anyio.to_thread
from anyio.lowlevel import RunVar
from fastapi import Depends, Request
from starlette.requests import HTTPConnection

from .._client import Client
from .._errors import UsageError
from .._web.call import Call
from .._web.handlers import declaration_of
from .admission import admission
from .middleware import CALLS, SETUP
from .threads import run_to_end

# The requests beyond this number wait for a connection without a thread.
_MAX_WAITING_THREADS = 40


class DbDependencies[D]:
    """Has one method for each source of the session: the client, the application's dependency, or a test's override.

    On a `@branch` route, each opens the branch. On any other route, the session becomes the request's *loan*, which
    its `transaction()` blocks use instead of a second connection.
    """

    def __init__(self, assent: Client[D, Any]) -> None:
        self._assent = assent
        self._database = assent.require_participant().database
        # Requests that wait for a connection must leave FastAPI's threads to the requests that have one.
        self._waiting: RunVar[anyio.CapacityLimiter] = RunVar("assent.waiting")

    def from_client(self) -> Callable[..., AsyncIterator[D]]:
        async def get_db(request: Request) -> AsyncIterator[D]:
            call = Call.current(SETUP)
            if await self._admit(request):
                db = await self._wait_for(call.join(self._assent))
                with _failing_on_error(call):
                    yield db
            else:
                try:
                    yield await self._wait_for(call.loans.borrow(self._database, asyncio.current_task()))
                except BaseException:
                    call.loans.request_failed = True
                    raise
                finally:
                    await run_to_end(self._assent, call.loans.end(self._database))

        return get_db

    def from_application(self, dependency: Callable[..., Any]) -> Callable[..., AsyncIterator[D]]:
        """With a psycopg pool, the branch opens before `dependency` runs. Otherwise, it adopts the session after."""
        database = self._database

        async def offer(request: HTTPConnection) -> AsyncIterator[None]:
            """Runs before the application's dependency, whose pool then hands it the branch's connection."""
            if not (call := await self._admit(request)):
                yield
                return
            if database.pool:
                call.loans.offers[database.pool] = await self._wait_for(call.join(self._assent))
            with _failing_on_error(call):
                yield

        async def wrapped(
            request: HTTPConnection, _: Annotated[None, Depends(offer)], db: Annotated[Any, Depends(dependency)]
        ) -> AsyncIterator[D]:
            if not (call := self._branch_call(request)):
                has_call = CALLS in request.scope and request.scope["type"] == "http"
                if has_call and issubclass(type(db), database.kinds):
                    Call.current(SETUP).loans.adopt(database, db)
                yield db
                return
            offer_ignored = call.loans.offers.pop(database.pool, None)
            if offer_ignored or not (database.pool or database.can_adopt(db)):
                raise UsageError(
                    "The dependency that `db_dependency` wraps must provide a session of the client's kind, or take "
                    "its connection from the client's pool. Every route and dependency must use the wrapped one."
                )
            if not database.pool:
                await self._wait_for(call.join(self._assent, db))
            with _failing_on_error(call):
                yield db

        return wrapped

    @asynccontextmanager
    async def adopt_override(self, request: HTTPConnection, db: object) -> AsyncIterator[None]:
        if request.scope["type"] != "http" or not self._database.can_adopt(db):
            yield
        elif call := await self._admit(request):
            await self._wait_for(call.join(self._assent, db))
            with _failing_on_error(call):
                yield
        else:
            Call.current(SETUP).loans.adopt(self._database, db)
            yield

    async def _admit(self, request: HTTPConnection) -> Call | None:
        """Waits until the request may use the database, and returns the result of `_branch_call`."""
        call = self._branch_call(request)
        if waits := admission.get(None):
            await (waits.for_branch if call else waits.for_other_route)(self._assent)
        return call

    async def _wait_for(self, steps: Coroutine[Any, Any, Any]) -> Any:
        """Runs steps that may wait for a connection. For a blocking client, they run on a separate set of threads."""
        # A held branch must not queue for those threads, whose requests may be waiting for its connection or locks.
        if Call.current(SETUP).held:
            return await run_to_end(self._assent, steps)
        if not (limiter := self._waiting.get(None)):
            self._waiting.set(limiter := anyio.CapacityLimiter(_MAX_WAITING_THREADS))
        return await run_to_end(self._assent, steps, limiter)

    def _branch_call(self, request: HTTPConnection) -> Call | None:
        """Returns the request's call if its route is a `@branch` of this client."""
        declared = declaration_of(request.scope.get("endpoint"), self._assent)
        return declared.apply(Call.current(SETUP)) if declared else None


@contextmanager
def _failing_on_error(call: Call) -> Iterator[None]:
    try:
        yield
    except BaseException as error:
        if call.scope:
            call.scope.fail(error)
        raise
