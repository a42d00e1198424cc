"""The part of `@branch` that all frameworks share."""

import inspect
from collections.abc import Awaitable, Callable
from typing import Any

from ._client import Assent, Client
from ._errors import RejectedError
from ._participant import Call
from ._runtime import run_blocking

_DECLARATION = "assent_branch_client"


def declare_branch(handler: object, client: Client[Any, Any]) -> None:
    """Marks a handler, so that the code that runs before it knows the branch. `functools.wraps` keeps the mark."""
    setattr(handler, _DECLARATION, client)


def declared_client(handler: object) -> Client[Any, Any] | None:
    return getattr(handler, _DECLARATION, None)


def is_branch(handler: object, client: Client[Any, Any]) -> bool:
    return declared_client(handler) is client


def check_client(client: Any, kind: type = Client) -> None:
    if not issubclass(type(client), kind):
        raise TypeError("Write @branch(assent), with an Assent instance. Only FastAPI also accepts AsyncAssent.")
    client.require_participant()


async def run_handler(
    call: Call, client: Client[Any, Any], handler: Callable[[], Awaitable[Any]], reject: Callable[[RejectedError], Any]
) -> Any:
    """Returns the handler's result, or the response that `reject` creates if the branch cannot open."""
    try:
        working = await call.open(client)
    except RejectedError as error:
        return reject(error)
    with working:
        result = await handler()
        if inspect.isawaitable(result):
            raise call.require_scope().misuse("The handler returned an awaitable. Await it in an `async def` handler.")
        await call.flush()
        call.require_scope().handler_returned = True
        return result


def run_blocking_handler(
    call: Call, client: Assent[Any], handler: Callable[[], Any], reject: Callable[[RejectedError], Any]
) -> Any:
    async def run() -> Any:
        return handler()

    return run_blocking(run_handler(call, client, run, reject))


async def await_handler(handler: Callable[[], Awaitable[Any]]) -> Any:
    """Gives `async_to_sync` a coroutine function, which a partial of a decorated handler may not be."""
    return await handler()
