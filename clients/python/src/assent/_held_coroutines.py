"""Finds coroutines that need a transaction, but that a variable holds unstarted when its block ends.

Python has no hook for the creation of a coroutine, so this module examines the variables of the block's function.
Other unstarted coroutines are allowed, because the function can await them after the commit.
"""

import inspect
from collections.abc import Iterable, Iterator, Sequence
from types import CoroutineType
from typing import Any

_COLLECTIONS = (list, tuple, set, dict)
_ACCESSORS = {"db", "http", "current"}


class BlockVariables:
    """The variables of the function that is entering a `transaction()` block."""

    def __init__(self) -> None:
        frame = inspect.currentframe()
        while frame and frame.f_globals.get("__name__", "").partition(".")[0] in (__package__, "contextlib"):
            frame = frame.f_back
        self._frame = frame
        # Coroutines that already exist can be meant for later transactions.
        self._earlier = {id(value) for value in self._values() if type(value) not in _COLLECTIONS or value}

    def unstarted(self) -> Iterator["CoroutineType[Any, Any, Any]"]:
        """Yields the unstarted coroutines that the block has put in a variable, or in a new or empty collection."""
        for value in self._values():
            if id(value) in self._earlier:
                continue
            for item in _items(value):
                if type(item) is CoroutineType and inspect.getcoroutinestate(item) == inspect.CORO_CREATED:
                    yield item

    def _values(self) -> list[object]:
        return list(self._frame.f_locals.values()) if self._frame else []


def needs_transaction(
    coroutine: "CoroutineType[Any, Any, Any]", handles: Sequence[object], owners: Sequence[object]
) -> bool:
    """Returns whether a coroutine has one of the `handles`, such as `db`, or takes one from its `owners`."""
    if not (frame := coroutine.cr_frame):
        return False
    names = set(frame.f_code.co_names)
    values = [*frame.f_locals.values(), *(frame.f_globals[name] for name in names if name in frame.f_globals)]
    values += [inspect.getattr_static(value, name, None) for value in values for name in names]
    # A coroutine that begins its own transaction uses the handles of that one.
    wanted = [*handles, *owners] if names & _ACCESSORS and "transaction" not in names else handles
    return any(value is target for value in values for target in wanted)


def _items(value: Any) -> Iterable[object]:
    if type(value) not in _COLLECTIONS:
        return [value]
    return list(value.values() if isinstance(value, dict) else value)
