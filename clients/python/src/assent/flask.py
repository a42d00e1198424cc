"""Branches in Flask."""

import functools
import inspect
from collections.abc import Callable, Iterable
from contextlib import ExitStack
from contextvars import ContextVar
from typing import Any, cast
from wsgiref.types import StartResponse, WSGIApplication, WSGIEnvironment

from flask import Flask, Response, appcontext_tearing_down, current_app, g, request
from werkzeug.datastructures import EnvironHeaders
from werkzeug.test import run_wsgi_app
from werkzeug.wsgi import ClosingIterator

from ._branch import log
from ._client import Assent
from ._errors import RejectedError, UsageError
from ._handlers import await_handler, check_client, declare_branch, is_branch, run_blocking_handler
from ._participant import PROBLEM_TYPE, Call, problem_body
from ._runtime import run_blocking
from ._scope import current_scope, using

__all__ = ["branch", "install", "request_db"]

_CALL = "assent.call"
_BORROWERS = "assent.borrowers"
_SETUP = "Call assent.flask.install(app)."
_tearing_down = ContextVar("assent.tearing_down", default=False)


def install(app: Flask) -> None:
    """Makes the application prepare branches and reject writes outside them."""
    if "assent" in app.extensions:
        return
    # This method encloses the request hooks and error handlers, and returns before a teardown closes the session.
    dispatch = functools.partial(_dispatch, app.full_dispatch_request)
    app.extensions["assent"] = vars(app)["full_dispatch_request"] = dispatch
    vars(app)["handle_user_exception"] = functools.partial(_handle_exception, app.handle_user_exception)
    vars(app)["wsgi_app"] = functools.partial(_serve, app.wsgi_app)
    for name in ("do_teardown_request", "do_teardown_appcontext"):
        vars(app)[name] = functools.partial(_tear_down, getattr(app, name))
    appcontext_tearing_down.connect(_end_loans, app)
    # Flask passes each teardown function through this method.
    vars(app)["ensure_sync"] = functools.partial(_ensure_sync, app.ensure_sync)


def branch[F: Callable[..., Any]](assent: Assent[Any]) -> Callable[[F], F]:
    """Runs a view in its caller's transaction. Put this decorator below that of the route."""
    check_client(assent, Assent)

    def decorate(handler: F) -> F:
        @functools.wraps(handler)
        def view(*args: Any, **kwargs: Any) -> Any:
            work = functools.partial(handler, *args, **kwargs)
            if assent.active and not Call.precedes_handler():
                return work()
            if inspect.iscoroutinefunction(handler):
                work = functools.partial(current_app.ensure_sync(await_handler), work)
            return run_blocking_handler(Call.current(_SETUP), assent, work, _problem)

        declare_branch(view, assent)
        return cast(F, view)

    return decorate


def request_db[D](assent: Assent[D]) -> D:
    """Returns the request's session or connection, to a hook or a view.

    On a `@branch` route, this is that of the branch, which the first call opens. On any other route, it is an ordinary
    one, which the application commits, and which the view's `transaction()` blocks use.
    """
    check_client(assent, Assent)
    if assent.active:
        return assent.db
    call: Call = request.environ.get(_CALL) or Call.current(_SETUP)
    # Flask responds to this request without calling the view.
    automatic = request.method == "OPTIONS" and getattr(request.url_rule, "provide_automatic_options", False)
    if any(is_branch(view, assent) for view in _views()) and not (automatic or call.finished):
        return cast(D, run_blocking(call.join(assent)))
    g.setdefault(_BORROWERS, set()).add((call, assent))
    return cast(D, run_blocking(call.borrow(assent)))


def _views() -> list[object]:
    """Returns the request's view function, and the methods that serve the request if the view is a class."""
    view = current_app.view_functions.get(request.endpoint or "")
    view_class = getattr(view, "view_class", None)
    method = getattr(view_class, request.method.lower(), None)
    if method is None and request.method == "HEAD":
        method = getattr(view_class, "get", None)
    return [view, method, getattr(view_class, "dispatch_request", None)]


def _end_loans(_: Flask, **__: object) -> None:
    for call, client in g.pop(_BORROWERS, ()):
        run_blocking(call.end_loan(client))


def _handle_exception(handle: Callable[..., Any], *args: Any) -> Any:
    """Rolls back the branch of a hook that has failed, whatever the error handler responds."""
    call: Call | None = request.environ.get(_CALL)
    if call and call.rejection and args[-1] is call.rejection:
        return _problem(call.rejection)
    if call and call.client:
        call.require_scope().fail(args[-1])
    return handle(*args)


def _serve(app: WSGIApplication, environ: WSGIEnvironment, start_response: StartResponse) -> Iterable[bytes]:
    """Applies the rules until the teardown has ended, and holds the response so that a violation still aborts."""
    try:
        call = environ[_CALL] = Call(environ["REQUEST_METHOD"], EnvironHeaders(environ).get)
    except RejectedError as error:
        return _problem(error)(environ, start_response)
    if not call.scope:
        return app(environ, start_response)

    try:
        with ExitStack() as after, call.serving():
            call.scope.after_teardown = after.callback
            body, status, headers = run_wsgi_app(app, environ)
    except UsageError as error:  # Flask does not catch an exception of the handler for status 500.
        log.exception("The call in transaction %s failed", call.scope.id)
        call.scope.fail(error)
        body, status, headers = run_wsgi_app(_problem(RejectedError(500, "about:blank", str(error))), environ)
    if rejection := run_blocking(call.confirm()):
        ClosingIterator(body).close()
        body, status, headers = run_wsgi_app(_problem(rejection), environ)
    if call.hides_failure(int(status.partition(" ")[0])):
        status = "500 INTERNAL SERVER ERROR"
    if call.header:
        headers["Assent-Branch"] = call.header
    start_response(status, headers.to_wsgi_list())
    return body


def _dispatch(dispatch: Callable[..., Response], *args: object) -> Response:
    call: Call | None = request.environ.get(_CALL)
    if not call:
        return dispatch(*args)
    try:
        with call.serving():
            response = dispatch(*args)
    except BaseException as error:
        run_blocking(call.finish(error))
        raise
    if call.client and response.is_streamed and response.status_code < 300:
        call.reject_streaming()
    if rejection := run_blocking(call.finish(response.status_code)):
        response = _problem(rejection)
    return response


def _tear_down(tear_down: Callable[..., None], *args: object, **kwargs: object) -> None:
    with using(_tearing_down, True):
        tear_down(*args, **kwargs)


def _ensure_sync(adapt: Callable[..., Callable[..., Any]], func: Callable[..., Any]) -> Callable[..., Any]:
    """Keeps a rejected teardown function from skipping the others, one of which releases the session."""
    function = adapt(func)
    if not (_tearing_down.get() and (scope := current_scope())):
        return function

    def run(*args: object, **kwargs: object) -> Any:
        try:
            return function(*args, **kwargs)
        except UsageError as error:
            scope.fail(error)
            log.exception("A teardown function broke a rule of transaction %s", scope.id)

    return run


def _problem(error: RejectedError) -> Response:
    return Response(problem_body(error), error.status, content_type=PROBLEM_TYPE)
