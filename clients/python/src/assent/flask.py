"""Branches in Flask."""

import functools
import inspect
from collections.abc import Callable
from typing import Any, cast

from flask import Flask, Response, current_app, request

from ._client import Assent
from ._errors import RejectedError
from ._handlers import await_handler, check_client, run_blocking_handler
from ._participant import PROBLEM_TYPE, Call, problem_body
from ._runtime import run_blocking

__all__ = ["branch", "install"]

_FAILED_CALL = "assent.failed_call"


def install(app: Flask) -> None:
    """Makes the application prepare branches and reject writes outside them."""
    if "assent" in app.extensions:
        return
    # This method encloses the request hooks and error handlers, and returns before a teardown closes the session.
    dispatch = functools.partial(_dispatch, app.full_dispatch_request)
    app.extensions["assent"] = vars(app)["full_dispatch_request"] = dispatch
    vars(app)["process_response"] = functools.partial(_process_response, app.process_response)


def branch[F: Callable[..., Any]](assent: Assent[Any]) -> Callable[[F], F]:
    """Runs a view in its caller's transaction. Put this decorator below that of the route."""
    check_client(assent, Assent)

    def decorate(handler: F) -> F:
        @functools.wraps(handler)
        def view(*args: Any, **kwargs: Any) -> Any:
            work = functools.partial(handler, *args, **kwargs)
            if assent.active:
                return work()
            if inspect.iscoroutinefunction(handler):
                work = functools.partial(current_app.ensure_sync(await_handler), work)
            return run_blocking_handler(Call.current("Call assent.flask.install(app)."), assent, work, _problem)

        return cast(F, view)

    return decorate


def _dispatch(dispatch: Callable[..., Response], *args: object) -> Response:
    try:
        call = Call(request.headers.get)
    except RejectedError as error:
        return _problem(error)

    try:
        with call.serving():
            response = dispatch(*args)
    except BaseException as error:
        run_blocking(call.finish(error))
        request.environ[_FAILED_CALL] = call
        raise
    if call.client and response.is_streamed and response.status_code < 300:
        call.reject_streaming()
    if rejection := run_blocking(call.finish(response.status_code)):
        response = _problem(rejection)
    return _report(call, response)


def _process_response(process: Callable[..., Response], *args: Any) -> Response:
    """Applies the rules to the response hooks that Flask runs, or repeats, after an unhandled exception."""
    if not (call := request.environ.get(_FAILED_CALL)):
        return process(*args)
    # Flask sends the original response if a hook fails.
    _report(call, args[-1])
    with call.serving():
        return _report(call, process(*args))


def _report(call: Call, response: Response) -> Response:
    if call.header:
        response.headers["Assent-Branch"] = call.header
    return response


def _problem(error: RejectedError) -> Response:
    return Response(problem_body(error), error.status, content_type=PROBLEM_TYPE)
