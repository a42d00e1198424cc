"""The requests to one coordinator, which can be ended from outside while they wait for a response."""

import socket
import threading
from contextlib import suppress
from typing import Any, Protocol
from weakref import WeakSet

import anyio
import httpx

_OPENED = (".connect_tcp.complete", ".start_tls.complete")


class Connections(Protocol):
    async def send(self, request: httpx.Request) -> httpx.Response:
        """Sends a request and reads the whole response."""

    def abandon(self) -> None:
        """Makes the requests in flight fail with an `httpx.TransportError`."""


class BlockingConnections:
    """Shuts down the sockets that its requests have opened, because nothing else wakes a thread that reads from one.

    A request that is still connecting continues until its connect timeout.
    """

    def __init__(self, transport: httpx.BaseTransport) -> None:
        self.transport = transport
        self._sockets = WeakSet[socket.socket]()
        self._lock = threading.Lock()

    async def send(self, request: httpx.Request) -> httpx.Response:
        request.extensions["trace"] = self._trace
        response = self.transport.handle_request(request)
        try:
            response.read()
        finally:
            response.close()
        return response

    def _trace(self, event: str, info: dict[str, Any]) -> None:
        if event.endswith(_OPENED) and (opened := info["return_value"].get_extra_info("socket")):
            with self._lock:
                self._sockets.add(opened)

    def abandon(self) -> None:
        with self._lock:
            sockets = list(self._sockets)
        for opened in sockets:
            with suppress(OSError):
                # A TLS socket's own method first turns off encryption, while another thread may be sending.
                socket.socket.shutdown(opened, socket.SHUT_RDWR)


class AsyncConnections:
    def __init__(self, transport: httpx.AsyncBaseTransport) -> None:
        self._transport = transport
        self._requests: set[anyio.CancelScope] = set()

    async def send(self, request: httpx.Request) -> httpx.Response:
        with anyio.CancelScope() as scope:
            self._requests.add(scope)
            try:
                response = await self._transport.handle_async_request(request)
                try:
                    await response.aread()
                finally:
                    await response.aclose()
                return response
            finally:
                self._requests.discard(scope)
        raise httpx.ReadError("The node does not respond and leads no group")

    def abandon(self) -> None:
        for scope in self._requests:
            scope.cancel()
