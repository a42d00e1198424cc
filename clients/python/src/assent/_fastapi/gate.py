"""Keeps an `async def` route with a synchronous session from blocking the event loop that a branch needs.

Such a route waits for a row lock on the loop's thread. The branch that has the lock cannot respond or prepare without
the loop, so both would wait for the transaction's timeout. The two kinds of work therefore take turns. Any number of
one kind run together. A wait that reaches its limit ends as if there were no gate.
"""

import asyncio
import functools
import inspect
from collections.abc import Callable
from dataclasses import dataclass, field

from anyio.lowlevel import RunVar
from fastapi.dependencies.models import Dependant
from starlette.types import Scope

from .._http.propagation import SAFE_METHODS
from .._log import log
from .overrides import is_db_dependency

# Ends a turn. It must run on the event loop, and can run more than once.
type Leave = Callable[[], None]

# A branch may be waiting for the route, so this stays below httpx's default timeout of 5 seconds.
_ROUTE_PATIENCE = 4.0
_BRANCH_PATIENCE = 2.0
# A route that streams or polls for longer than this no longer delays branches.
_MAX_ROUTE_TURN = 10.0


@dataclass(eq=False)
class _Turn:
    is_branch: bool
    path: str = ""
    started: asyncio.Event = field(default_factory=asyncio.Event)


class Gate:
    """Belongs to one event loop. Each `enter_` method waits for a turn, and returns the function that ends it."""

    def __init__(self) -> None:
        self._running: set[_Turn] = set()
        self._waiting: list[_Turn] = []

    @staticmethod
    def of_this_loop() -> "Gate":
        if not (gate := _gate.get(None)):
            _gate.set(gate := Gate())
        return gate

    async def enter_branch(self, remaining: float) -> Leave:
        turn = _Turn(is_branch=True)
        leave = await self._enter(turn, min(_BRANCH_PATIENCE, remaining / 2))
        if not turn.started.is_set():
            for path in {other.path for other in (*self._running, *self._waiting) if not other.is_branch}:
                _warn_of_blocking_route(path)
        return leave

    async def enter_route(self, request: Scope) -> Leave:
        turn = _Turn(is_branch=False, path=request["route"].path)
        leave = await self._enter(turn, _ROUTE_PATIENCE)
        if not turn.started.is_set():
            _warn_of_blocking_route(turn.path)
        asyncio.get_running_loop().call_later(_MAX_ROUTE_TURN, leave)
        return leave

    async def _enter(self, turn: _Turn, patience: float) -> Leave:
        self._waiting.append(turn)
        self._advance()
        try:
            async with asyncio.timeout(patience):
                await turn.started.wait()
        except TimeoutError:  # The work runs anyway. `started` stays unset, which tells the caller to warn.
            self._running.add(turn)
            self._waiting = [other for other in self._waiting if other is not turn]
            self._advance()
        except BaseException:
            self._leave(turn)
            raise
        return functools.partial(self._leave, turn)

    def _leave(self, turn: _Turn) -> None:
        self._running.discard(turn)
        self._waiting = [other for other in self._waiting if other is not turn]
        self._advance()

    def _advance(self) -> None:
        """Starts the kind that has waited longest, unless the other kind is running."""
        if not self._waiting:
            return
        branches_are_next = self._waiting[0].is_branch
        if any(turn.is_branch != branches_are_next for turn in self._running):
            return
        for turn in self._waiting:
            if turn.is_branch == branches_are_next:
                self._running.add(turn)
                turn.started.set()
        self._waiting = [turn for turn in self._waiting if turn not in self._running]


_gate: RunVar[Gate] = RunVar("assent.gate")


def uses_session_on_loop(request: Scope) -> bool:
    """Returns whether the request may write, and its route or a dependency that has its session is `async def`."""
    # Library internals: the route's `dependant`.
    if not (route := getattr(request.get("route"), "dependant", None)):
        return False
    return request["method"] not in SAFE_METHODS and (_runs_on_loop(route) or _passes_session_to_loop(route))


def _runs_on_loop(dependant: Dependant) -> bool:
    function = dependant.call
    # `@branch` marks its endpoint as a coroutine function, but runs a synchronous handler on a thread.
    return function is not None and any(
        inspect.iscoroutinefunction(candidate) or inspect.isasyncgenfunction(candidate)
        for candidate in (inspect.unwrap(function), type(function).__call__)
    )


def _passes_session_to_loop(dependant: Dependant) -> bool:
    return any(
        _runs_on_loop(dependant) if is_db_dependency(other.call) else _passes_session_to_loop(other)
        for other in dependant.dependencies
    )


@functools.lru_cache(maxsize=256)
def _warn_of_blocking_route(path: str) -> None:
    """The cache limits the warning to one for each path."""
    log.warning(
        "%r uses a synchronous session in `async def`, so it takes turns with branches, and a wait has reached its "
        "limit. If it needs a branch's lock now, it blocks this process. Declare it and its dependencies with `def`.",
        path,
    )
