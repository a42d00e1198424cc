"""Blocking and asynchronous I/O behind one interface.

The rules of the protocol are written once, as coroutines. With blocking I/O they never suspend, so `run_blocking`
completes them on the calling thread, without an event loop.
"""

import asyncio
import contextvars
import functools
import os
import threading
import time
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, Protocol, cast

import anyio
import httpx

from ._connections import AsyncConnections, BlockingConnections, Connections

# Idle connections expire before the five seconds after which uvicorn and Node.js close them.
_LIMITS = httpx.Limits(max_connections=1000, max_keepalive_connections=64, keepalive_expiry=1.5)
_default_tls = functools.cache(httpx.create_ssl_context)


def run_blocking[T](steps: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine that uses only blocking I/O."""
    try:
        steps.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    steps.close()
    raise RuntimeError("Asynchronous I/O was used with Assent. Use AsyncAssent instead.")


async def uninterrupted[T](steps: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine to its end, and only then lets a cancellation through."""
    task = asyncio.create_task(steps)
    cancellation = None
    with anyio.CancelScope(shield=True):
        while not task.done():
            try:
                await asyncio.wait([task])
            except asyncio.CancelledError as error:
                cancellation = error
    if cancellation:
        raise cancellation from task.exception()
    return task.result()


class Runtime(Protocol):
    def connections(self, node: str) -> Connections:
        """Returns the connections of this process or event loop to the coordinator with this URL."""

    async def sleep(self, seconds: float) -> None: ...

    async def complete(self, result: Awaitable[object]) -> None:
        """Waits for the result of one of the application's `async def` functions."""

    def spawn(self, steps: Coroutine[Any, Any, None]) -> None:
        """Runs a coroutine in the background, without the caller's context."""

    def call_later(self, seconds: float, function: Callable[[], None]) -> None:
        """Calls a function in the background after a delay, without the caller's context."""


class BlockingRuntime:
    """Has its own HTTP transports in each process, because forked workers must not share sockets.

    Each coordinator has a separate one, so that closing its connections ends no other request.
    """

    def __init__(self, create: Callable[[], httpx.BaseTransport] | None) -> None:
        self._create = create or (lambda: httpx.HTTPTransport(verify=_default_tls(), limits=_LIMITS))
        self._transports: dict[int, httpx.BaseTransport] = {}
        self._connections: dict[tuple[int, str], BlockingConnections] = {}

    def transport(self) -> httpx.BaseTransport:
        return self._transports.get(os.getpid()) or self._transports.setdefault(os.getpid(), self._create())

    def connections(self, node: str) -> Connections:
        key = os.getpid(), node
        return self._connections.get(key) or self._connections.setdefault(key, BlockingConnections(self._create()))

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    async def complete(self, result: Awaitable[object]) -> None:
        asyncio.run(asyncio.wait_for(result, None))

    def spawn(self, steps: Coroutine[Any, Any, None]) -> None:
        threading.Thread(target=contextvars.Context().run, args=(run_blocking, steps), daemon=True).start()

    def call_later(self, seconds: float, function: Callable[[], None]) -> None:
        timer = threading.Timer(seconds, contextvars.Context().run, [function])
        timer.daemon = True
        timer.start()

    def close(self) -> None:
        if transport := self._transports.pop(os.getpid(), None):
            transport.close()
        for key in list(self._connections):
            if key[0] == os.getpid() and (connections := self._connections.pop(key, None)):
                connections.transport.close()


class AsyncRuntime:
    """Has one HTTP transport for each event loop, because a connection belongs to the loop that opened it."""

    def __init__(self, create: Callable[[], httpx.AsyncBaseTransport] | None) -> None:
        self._create = create or (lambda: httpx.AsyncHTTPTransport(verify=_default_tls(), limits=_LIMITS))
        self._transports: dict[asyncio.AbstractEventLoop, httpx.AsyncBaseTransport] = {}
        self._connections: dict[asyncio.AbstractEventLoop, dict[str, AsyncConnections]] = {}
        self._tasks: set[asyncio.Task[None]] = set()

    def transport(self) -> httpx.AsyncBaseTransport:
        loop = asyncio.get_running_loop()
        if loop not in self._transports:
            for other in list(self._transports):
                if other.is_closed():
                    self._transports.pop(other, None)
                    self._connections.pop(other, None)
            self._transports[loop] = self._create()
        return self._transports[loop]

    def connections(self, node: str) -> Connections:
        by_node = self._connections.setdefault(asyncio.get_running_loop(), {})
        return by_node.get(node) or by_node.setdefault(node, AsyncConnections(self.transport()))

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def complete(self, result: Awaitable[object]) -> None:
        await result

    def spawn(self, steps: Coroutine[Any, Any, None]) -> None:
        self._tasks.add(task := asyncio.create_task(steps, context=contextvars.Context()))
        task.add_done_callback(self._tasks.discard)

    def call_later(self, seconds: float, function: Callable[[], None]) -> None:
        asyncio.get_running_loop().call_later(seconds, function, context=contextvars.Context())

    async def close(self) -> None:
        self._connections.pop(asyncio.get_running_loop(), None)
        if transport := self._transports.pop(asyncio.get_running_loop(), None):
            await transport.aclose()
