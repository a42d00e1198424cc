"""Detects work that a transaction would miss, because calling a coroutine or generator function runs none of it."""

import functools
import gc
import inspect
import threading
import warnings
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from types import CoroutineType, TracebackType
from typing import Any, cast

from ._errors import UsageError
from ._scope import context, current_scope

_collector = threading.local()


class Block[T](AbstractContextManager[T]):
    """A blocking context manager that decorates only functions whose work is complete when they return."""

    def __init__(self, create: Callable[[], AbstractContextManager[T]]) -> None:
        self._create = create
        self._manager = create()

    def __enter__(self) -> T:
        return self._manager.__enter__()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> bool | None:
        return self._manager.__exit__(kind, error, traceback)

    def __call__[F: Callable[..., Any]](self, function: F) -> F:
        @functools.wraps(function)
        def run(*args: Any, **kwargs: Any) -> Any:
            with self._create():
                result = function(*args, **kwargs)
                if inspect.iscoroutine(result):
                    result.close()
                elif not (inspect.isasyncgen(result) or _is_body_of(result, function)):
                    return result
                raise UsageError(
                    f"{result.__qualname__} would run after its transaction had committed, because it is a coroutine "
                    "or generator. Decorate a function that completes its work, or use AsyncAssent for `async def`."
                )

        return cast(F, run)


def _is_body_of(result: object, function: Callable[..., Any]) -> bool:
    """Distinguishes a generator function from a function that completes its work and returns a generator."""
    return inspect.isgenerator(result) and inspect.isgeneratorfunction(inspect.unwrap(function))


def block[**P, T](function: Callable[P, Iterator[T]]) -> Callable[P, Block[T]]:
    """Works like `contextmanager`, but creates a `Block`."""

    @functools.wraps(function)
    def create(*args: P.args, **kwargs: P.kwargs) -> Block[T]:
        return Block(functools.partial(contextmanager(function), *args, **kwargs))

    return create


def tracked[F: Callable[..., Any]](method: F) -> F:
    """Lets `check_tasks` find a call that was not awaited, even if a variable keeps its coroutine alive."""

    @functools.wraps(method)
    def call(*args: Any, **kwargs: Any) -> Any:
        coroutine = method(*args, **kwargs)
        if scope := current_scope():
            scope.coroutines.add(coroutine)
        return coroutine

    return cast(F, inspect.markcoroutinefunction(call))


def track_methods[T](instance: T) -> T:
    """Applies `tracked` to the public coroutine methods of an object that belongs to one transaction."""
    for name in _coroutine_methods(cast(Any, type(instance))):
        setattr(instance, name, tracked(getattr(instance, name)))
    return instance


@functools.lru_cache(maxsize=64)
def _coroutine_methods(kind: type) -> list[str]:
    return [name for name, _ in inspect.getmembers(kind, inspect.iscoroutinefunction) if not name.startswith("_")]


def watch_coroutines() -> None:
    """Fails a transaction whose block or handler discards a coroutine without awaiting it."""
    # CPython calls this function to issue its warning. The public warning filters apply too late, and only once.
    warn = vars(warnings).get("_warn_unawaited_coroutine")
    if not warn:
        return

    def on_discard(coroutine: "CoroutineType[Any, Any, Any]") -> None:
        current = context.get()
        # The garbage collector also discards the coroutines of unrelated requests.
        if current and current.client and current.scope and not getattr(_collector, "running", False):
            current.scope.never_awaited(coroutine)
        warn(coroutine)

    vars(warnings)["_warn_unawaited_coroutine"] = on_discard
    gc.callbacks.append(lambda phase, _: setattr(_collector, "running", phase == "start"))
