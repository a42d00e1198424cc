"""Branches in FastAPI."""

import asyncio
import functools
import inspect
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from contextlib import ExitStack, asynccontextmanager, contextmanager
from typing import Any, cast

import anyio
import anyio.to_thread
from anyio.lowlevel import RunVar
from fastapi import BackgroundTasks, Depends, FastAPI, Request
from starlette.datastructures import Headers, MutableHeaders
from starlette.middleware import Middleware
from starlette.requests import HTTPConnection
from starlette.responses import FileResponse, Response, StreamingResponse
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from . import _scope
from ._client import Assent, AsyncAssent
from ._errors import RejectedError
from ._handlers import check_client, declare_branch, is_branch, run_blocking_handler, run_handler
from ._loans import current_task
from ._overrides import declare_adopter, watch_overrides
from ._participant import PROBLEM_TYPE, Call, problem_body
from ._runtime import run_blocking, uninterrupted

__all__ = ["branch", "db_dependency", "install"]

_CALLS = "assent.calls"
_CLEANUP = "assent.cleanup"
_TASKS = "assent_background_tasks"
_SETUP = "Call assent.fastapi.install(app)."
# The requests beyond this number wait for a connection without a thread.
_MAX_WAITING_THREADS = 40


def install(app: FastAPI) -> None:
    """Adds the middleware that prepares branches and rejects writes outside them."""
    if hasattr(app.state, "assent_installed"):
        return
    app.state.assent_installed = True
    # The branch ends inside all other middleware. Its header is added outside, to reach error responses too.
    app.user_middleware.append(Middleware(_BranchMiddleware))
    build = app.build_middleware_stack

    def build_stack() -> ASGIApp:
        app.user_middleware.insert(0, Middleware(_ErrorMiddleware))
        return _HeaderMiddleware(build())

    vars(app)["build_middleware_stack"] = build_stack


def branch[F: Callable[..., Any]](assent: Assent[Any] | AsyncAssent[Any]) -> Callable[[F], F]:
    """Runs a path operation in its caller's transaction. Put this decorator below that of the route."""
    check_client(assent)

    def decorate(handler: F) -> F:
        original = inspect.unwrap(handler)
        if inspect.isgeneratorfunction(original) or inspect.isasyncgenfunction(original):
            raise TypeError("A branch cannot stream its response. Return the complete body.")
        if any(map(inspect.iscoroutinefunction, (handler, original))) != isinstance(assent, AsyncAssent):
            raise TypeError("An `async def` handler needs AsyncAssent, and a `def` handler needs Assent.")

        # FastAPI awaits the endpoint, so a branch that holds locks never waits for a thread to serialize its result.
        @inspect.markcoroutinefunction
        @functools.wraps(handler)
        def endpoint(*args: Any, **kwargs: Any) -> Any:
            if _TASKS in kwargs:
                tasks = kwargs.pop(_TASKS)
                return _serve(assent, functools.partial(handler, *args, **kwargs), tasks)
            _ = assent.current  # A direct call joins the current transaction, and fails if there is none.
            return handler(*args, **kwargs)

        signature = inspect.signature(handler)
        extra = inspect.Parameter(_TASKS, inspect.Parameter.KEYWORD_ONLY, default=Depends(_background_tasks))
        vars(endpoint)["__signature__"] = signature.replace(parameters=[*signature.parameters.values(), extra])
        declare_branch(endpoint, assent)
        return cast(F, endpoint)

    return decorate


def db_dependency[D](assent: Assent[D] | AsyncAssent[D]) -> Callable[[Request], AsyncIterator[D]]:
    """Creates the dependency that provides the request's session or connection.

    On a `@branch` route, it provides that of the branch. On any other route, it provides an ordinary one, which the
    application commits, and which the route's `transaction()` blocks use. A SQLAlchemy session that an entry of
    `dependency_overrides` provides in its place is used in the same way.
    """
    check_client(assent)
    database = assent.require_participant().database
    if database.thread_bound:
        raise TypeError("FastAPI runs a request on several threads. Give the client a `sessionmaker` or a pool.")
    # Requests that wait for a connection must leave FastAPI's threads to the requests that have one.
    waiting: RunVar[anyio.CapacityLimiter] = RunVar("assent.waiting")

    async def wait_for(steps: Coroutine[Any, Any, Any]) -> Any:
        if not (limiter := waiting.get(None)):
            waiting.set(limiter := anyio.CapacityLimiter(_MAX_WAITING_THREADS))
        return await _run(assent, steps, limiter)

    async def get_db(request: Request) -> AsyncIterator[D]:
        call = Call.current(_SETUP)
        if is_branch(request.scope.get("endpoint"), assent):
            db = await wait_for(call.join(assent))
            with _failing_on_error(call):
                yield db
        else:
            try:
                yield await wait_for(call.borrow(assent, asyncio.current_task()))
            finally:
                await _run(assent, call.end_loan(assent))

    @asynccontextmanager
    async def adopt(request: HTTPConnection, db: object) -> AsyncIterator[None]:
        if request.scope["type"] != "http" or not database.can_adopt(db):
            yield
        elif is_branch(request.scope.get("endpoint"), assent):
            call = Call.current(_SETUP)
            await wait_for(call.join(assent, db))
            with _failing_on_error(call):
                yield
        else:
            Call.current(_SETUP).adopt(assent, db)
            yield

    declare_adopter(get_db, adopt)
    return get_db


@contextmanager
def _failing_on_error(call: Call) -> Iterator[None]:
    try:
        yield
    except BaseException as error:
        call.require_scope().fail(error)
        raise


async def _run[T](client: object, steps: Coroutine[Any, Any, T], limiter: anyio.CapacityLimiter | None = None) -> T:
    """Runs the client's own work to its end."""
    if isinstance(client, Assent):
        # Calls that wait for this branch's locks can occupy every thread of the default limiter.
        limiter = limiter or anyio.CapacityLimiter(1)
        return await uninterrupted(anyio.to_thread.run_sync(run_blocking, steps, limiter=limiter))
    return await uninterrupted(steps)


async def _background_tasks(tasks: BackgroundTasks) -> BackgroundTasks:
    return tasks


async def _serve(assent: Assent[Any] | AsyncAssent[Any], handler: Callable[[], Any], tasks: BackgroundTasks) -> Any:
    call = Call.current(_SETUP)
    if isinstance(assent, Assent):
        work = functools.partial(run_blocking_handler, call, assent, handler, _problem)
        # An open branch can hold locks for which all threads of the default limiter wait.
        limiter = anyio.CapacityLimiter(1) if call.client else None
        result = await uninterrupted(anyio.to_thread.run_sync(work, limiter=limiter))
    else:
        result = await run_handler(call, assent, handler, _problem)
    if isinstance(result, StreamingResponse | FileResponse):
        raise call.reject_streaming()
    if call.scope and (tasks.tasks or (isinstance(result, Response) and result.background)):
        raise call.scope.misuse(
            "A branch cannot have background tasks, because they would run even if the transaction aborts. "
            "Write the work to an outbox table in the branch instead."
        )
    return result


def _problem(error: RejectedError) -> Response:
    return Response(problem_body(error), error.status, media_type=PROBLEM_TYPE)


async def _finish(call: Call, outcome: int | BaseException) -> RejectedError | None:
    return await (_run(call.client, call.finish(outcome)) if call.client else call.finish(outcome))


class _InitiatedTransactions:
    """Stops a response that would precede the commit, as it does if a dependency yields a transaction."""

    def __init__(self) -> None:
        self._task = asyncio.current_task()
        self._scopes: list[_scope.Scope] = []

    def add(self, scope: _scope.Scope) -> None:
        if current_task() in (None, self._task):
            self._scopes = [other for other in self._scopes if not other.ended] + [scope]

    def require_ended(self) -> None:
        for scope in self._scopes:
            if not scope.ended:
                raise scope.misuse(
                    "The response would be sent before the transaction has committed. "
                    "Put the `transaction()` block in the path operation, not in a dependency."
                )


class _BranchMiddleware:
    """Holds back a branch's response until the dependencies have exited and the branch is prepared."""

    def __init__(self, app: ASGIApp) -> None:
        self.app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] != "http":
            return await self.app(scope, receive, send)
        watch_overrides(scope["app"].dependency_overrides)
        headers = Headers(scope=scope)
        try:
            call = Call(scope["method"], lambda name: ", ".join(headers.getlist(name)) if name in headers else None)
        except RejectedError as error:
            return await _problem(error)(scope, receive, send)
        scope[_CALLS].append(call)
        held: list[Message] = []
        initiated = _InitiatedTransactions()

        async def hold(message: Message) -> None:
            if message["type"] == "http.response.start":
                initiated.require_ended()
            if call.client:
                if message.get("more_body"):
                    raise call.reject_streaming()
                held.append(message)
            elif message["type"] == "http.response.start" and (failure := await _finish(call, message["status"])):
                raise failure
            else:
                await send(message)

        try:
            with call.serving(), _scope.using(_scope.on_begin, initiated.add):
                await self.app(scope, receive, hold)
        except BaseException as error:
            await _finish(call, error)
            if call.rejection and error is call.rejection:
                return await _problem(call.rejection)(scope, receive, send)
            raise
        status = next((message["status"] for message in held if "status" in message), 500)
        if rejection := await _finish(call, status):
            return await _problem(rejection)(scope, receive, send)
        for message in held:
            await send(message)


class _ErrorMiddleware:
    """Applies the rules to the handler for status 500, which runs outside all of the application's middleware."""

    def __init__(self, app: ASGIApp) -> None:
        self.app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        calls, cleanup = scope[_CALLS], scope[_CLEANUP]
        try:
            await self.app(scope, receive, send)
        except Exception:
            if calls:
                cleanup.enter_context(calls[-1].serving())
            raise


class _HeaderMiddleware:
    def __init__(self, app: ASGIApp) -> None:
        self.app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        calls: list[Call] = []
        scope[_CALLS] = calls

        async def report(message: Message) -> None:
            if message["type"] == "http.response.start" and calls and calls[-1].scope:
                headers = MutableHeaders(scope=message)
                if calls[-1].hides_failure(message["status"]):
                    message["status"] = 500
                if header := calls[-1].header:
                    headers["Assent-Branch"] = header
                # After an unhandled exception, uvicorn closes the connection that the caller's next call would use.
                if message["status"] == 500 and scope.get("http_version") == "1.1":
                    headers["Connection"] = "close"
            await send(message)

        with ExitStack() as cleanup:
            scope[_CLEANUP] = cleanup
            await self.app(scope, receive, report)
