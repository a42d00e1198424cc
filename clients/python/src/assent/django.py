"""Branches in Django's views and ORM.

Django is both a database library and a web framework. `Django` runs a branch in an `atomic` block on the thread's
connection. `AssentMiddleware` and `branch` take each request through the steps of a `Call`.
"""

import functools
import inspect
from collections.abc import Callable
from contextlib import AsyncExitStack
from typing import Any, cast

from asgiref.sync import async_to_sync
from django.core.handlers.asgi import ASGIRequest
from django.db import DEFAULT_DB_ALIAS, OperationalError, connections, transaction
from django.db.backends.base.base import BaseDatabaseWrapper
from django.db.backends.signals import connection_created
from django.http import HttpRequest, HttpResponse, HttpResponseBase
from django.urls import get_resolver

from ._client import Assent
from ._database.after_commit import wait_for_callbacks
from ._database.forks import is_inherited, require_own_pool
from ._database.interface import BlockingDatabase, LocalTransaction, no_connection, require_postgresql
from ._database.statements import first_value
from ._django.guard import guard_connections, on_connect, owners
from ._django.transaction import AtomicTransaction, FixtureTransaction
from ._errors import RejectedError, UsageError
from ._runtime import run_blocking
from ._saga.callbacks import CALLBACK_PREFIX, SagaCallback
from ._scopes.scope import Scope
from ._web.call import PROBLEM_TYPE, Call, problem_body, without_other_request
from ._web.handlers import Declaration, Outside, await_handler, check_client, declaration_of, run_blocking_handler

__all__ = ["AssentMiddleware", "Django", "branch"]

_SETUP = 'Add "assent.django.AssentMiddleware" to MIDDLEWARE.'


class Django(BlockingDatabase[BaseDatabaseWrapper]):
    """Runs each branch in an atomic block on one database alias, so that models join it.

    Example::

        database = Django()
        assent = Assent(coordinators, participant="orders", resolver=resolver_url, database=database)
    """

    def __init__(self, using: str = DEFAULT_DB_ALIAS) -> None:
        self.using = using
        connection_created.connect(on_connect)

    @property
    def thread_bound(self) -> bool:
        return True

    def declare_initiator(self, function: Callable[..., Any]) -> None:
        # Library internals: this mark keeps ATOMIC_REQUESTS from enclosing the transaction.
        vars(function).update(_non_atomic_requests={*getattr(function, "_non_atomic_requests", ()), self.using})

    async def look_up(self, sql: str, cleanup: AsyncExitStack) -> Any:
        return first_value(self._own_connection(), sql)

    def release_thread(self) -> None:
        connections.close_all()

    def _own_connection(self) -> BaseDatabaseWrapper:
        """Returns the thread's connection, which no other process shares."""
        connection = connections[self.using]
        require_postgresql(connection.vendor)
        require_own_pool(getattr(connection, "pool", None))
        # Library internals: `in_atomic_block`, and the wrapper's `connection`.
        if is_inherited(vars(connection)) and not connection.in_atomic_block:
            # Django then reconnects. Closing the connection would also end it for the parent process.
            connection.connection = None
        return connection

    async def begin(self, scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[BaseDatabaseWrapper]:
        connection = self._own_connection()
        guard_connections()
        try:
            enclosed = connection.in_atomic_block or not connection.get_autocommit()
        except OperationalError as error:
            raise no_connection() from error
        if enclosed:
            raise UsageError(
                "A transaction or saga step cannot begin inside a local one. Move `atomic` inside it, and leave "
                "AUTOCOMMIT on. With ATOMIC_REQUESTS, decorate the view with `non_atomic_requests`."
            )
        return AtomicTransaction(connection, scope, cleanup)

    async def begin_in_test(self, scope: Scope, cleanup: AsyncExitStack) -> LocalTransaction[BaseDatabaseWrapper]:
        connection = connections[self.using]
        # Library internals: `atomic_blocks` and `_from_testcase`.
        # Django's `atomic(durable=True)` recognizes the transaction of a TestCase in the same way.
        # A branch's own block has that mark too.
        if connection in owners or not (connection.atomic_blocks and connection.atomic_blocks[-1]._from_testcase):
            return await self.begin(scope, cleanup)
        require_postgresql(connection.vendor)
        guard_connections()
        return FixtureTransaction(connection, scope, cleanup)


class AssentMiddleware:
    """Prepares branches and rejects writes outside them. List it last in `MIDDLEWARE`."""

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponseBase]) -> None:
        self._get_response = get_response
        connection_created.connect(on_connect)

    @without_other_request()
    def __call__(self, request: HttpRequest) -> HttpResponseBase:
        if CALLBACK_PREFIX in request.path:
            _ = get_resolver().url_patterns  # Django imports the views, and with them the steps, only on demand.
            if callback := SagaCallback.at(request.method, request.path, request.META.get("QUERY_STRING", "")):
                reply = run_blocking(callback.serve(request.headers.get))
                return HttpResponse(reply.text, status=reply.status, headers=reply.headers)
        try:
            call = Call(request.method, request.path, request.headers.get)
        except RejectedError as error:
            return _problem(error)
        guard_connections()
        try:
            return self._serve(call, request)
        except BaseException:
            # Django releases a request's connections only after a response, and an interrupt prevents that.
            for connection in connections.all(initialized_only=True):
                if call.client and not connection.in_atomic_block:
                    connection.close()
            raise

    def _serve(self, call: Call, request: HttpRequest) -> HttpResponseBase:
        try:
            with call.serving():
                response = self._get_response(request)
        except BaseException as error:
            run_blocking(call.finish(error))
            raise
        if call.client and response.streaming:
            call.reject_streaming()  # Fails the scope, so that `finish` rolls back.
        if rejection := run_blocking(call.finish(response.status_code)):
            response = _problem(rejection)
        response.status_code = call.seal(response.status_code, response.headers)
        run_blocking(call.after_response())
        if call.has_callbacks and isinstance(request, ASGIRequest):
            _extend_request(response, call.require_scope())
        return response

    def process_exception(self, _: HttpRequest, error: Exception) -> HttpResponse | None:
        call = Call.current(_SETUP)
        call.record_escape(error)
        return _problem(rejection) if (rejection := call.as_rejection(error)) else None

    def process_view(self, request: HttpRequest, view: object, *_: object) -> HttpResponse | None:
        """Opens the branch of a class-based view whose method has `@branch`, if ATOMIC_REQUESTS applies to that view.

        A method's decorator cannot exempt the view, and a branch cannot open inside the view's `atomic` block. The
        branch therefore opens first, and that block only sets a savepoint in it.
        """
        declared = declaration_of(_method_of(view, request.method.lower()))
        if not (declared and isinstance(database := declared.client.require_participant().database, Django)):
            return None
        if _has_atomic_requests(view, database.using):
            call = declared.apply(Call.current(_SETUP))
            try:
                run_blocking(call.join(declared.client))
            except RejectedError as error:
                return _problem(error)
            call.require_scope().savepoints.expect_view()
        return None


def _extend_request(response: HttpResponseBase, scope: Scope) -> None:
    """Keeps an ASGI request running after its response until the callbacks have ended, so that a stop waits for them.

    Django has no lifespan events, and uvicorn ends its process without calling the `atexit` functions.
    """
    close = response.close

    def close_and_wait() -> None:
        close()
        wait_for_callbacks(scope)

    # Library internals: `close` is the request's last step, for which a graceful stop waits.
    response.close = close_and_wait


def _has_atomic_requests(view: object, using: str) -> bool:
    return connections.settings[using]["ATOMIC_REQUESTS"] and using not in getattr(view, "_non_atomic_requests", ())


def _method_of(view: object, verb: str) -> object:
    """Returns the method that serves a request, if the view is a class. A REST framework ViewSet has `actions`."""
    view_class = getattr(view, "view_class", None) or getattr(view, "cls", None)
    actions = getattr(view, "actions", None) or {}
    method = getattr(view_class, actions.get(verb, verb), None)
    return _method_of(view, "get") if method is None and verb == "head" else method


def branch[F: Callable[..., Any]](assent: Assent[Any], *, outside: Outside = "refuse") -> Callable[[F], F]:
    """Runs a view in its caller's transaction, which replaces that of ATOMIC_REQUESTS.

    A request without a transaction receives 428. It runs in a local transaction with `outside="local"`, and as it would
    without this decorator with `outside="plain"`.

    Example::

        @branch(assent)
        def credit(request, id, amount):
            Account.objects.filter(id=id).update(balance=F("balance") + amount)
            return HttpResponse(status=204)
    """
    check_client(assent, Assent)
    declared = Declaration(assent, outside)
    database = assent.require_participant().database

    def decorate(handler: F) -> F:
        @functools.wraps(handler, updated=())
        def view(*args: Any, **kwargs: Any) -> Any:
            work = functools.partial(handler, *args, **kwargs)
            # A direct call from another handler or a block joins the current transaction.
            if assent.active and not Call.precedes_handler():
                return work()
            if inspect.iscoroutinefunction(handler):
                # The ORM's asynchronous methods then run on this thread, which has the branch's connection.
                work = functools.partial(async_to_sync(await_handler), work)
            if not declared.covers(Call.current(_SETUP)):
                # The view is exempt from ATOMIC_REQUESTS, so a plain request gets its `atomic` block here.
                if isinstance(database, Django) and _has_atomic_requests(handler, database.using):
                    work = transaction.atomic(database.using)(work)
                return work()
            call = declared.apply(Call.current(_SETUP))
            return run_blocking_handler(call, assent, work, _problem)

        # Library internals: the `_is_coroutine` markers.
        # The view is synchronous even if `as_view` has marked the handler as a coroutine function.
        vars(view).update({name: value for name, value in vars(handler).items() if "_is_coroutine" not in name})
        declared.mark(view)
        return cast(F, transaction.non_atomic_requests(database.using)(view) if isinstance(database, Django) else view)

    return decorate


def _problem(error: RejectedError) -> HttpResponse:
    return HttpResponse(problem_body(error), status=error.status, content_type=PROBLEM_TYPE)
