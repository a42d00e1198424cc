"""Frameworks must not mistake a broken connection to a coordinator or a database for a client that has gone."""

import socket
import struct
import threading
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import httpx
import pytest
from services import Service, entered
from support import Counter, listen

from assent import Assent, AsyncAssent, CoordinatorUnavailableError

pytestmark = pytest.mark.only("fastapi-psycopg-async", "fastapi-sqlalchemy-psycopg", "flask-psycopg", "django")


@pytest.fixture(params=["refused", "closed", "reset", "cut"])
def broken(request: pytest.FixtureRequest) -> Iterator[str]:
    """The URL of a server whose connections break."""
    if request.param == "refused":
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            yield f"http://127.0.0.1:{closed.getsockname()[1]}"
        return
    listener, url = listen()

    def serve() -> None:
        with suppress(OSError):
            while True:
                with listener.accept()[0] as connection:
                    connection.recv(65536)
                    if request.param == "reset":
                        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                    elif request.param == "cut":
                        connection.sendall(b"HTTP/1.1 201 Created\r\nContent-Length: 100\r\n\r\n{")

    with listener:
        threading.Thread(target=serve, daemon=True).start()
        yield url
        with suppress(OSError):
            listener.shutdown(socket.SHUT_RDWR)


def test_route_fails_if_its_coordinator_connection_breaks(service: Service, http: httpx.Client, broken: str) -> None:
    initiator: Any = (AsyncAssent if service.asynchronous else Assent)(broken)
    failures: list[Exception] = []

    async def work() -> None:
        try:
            async with entered(initiator.transaction(timeout=0.1)):
                pass
        except Exception as error:
            failures.append(error)
            raise

    assert service.call(http, work, "plain").status_code == 500
    assert [type(failure) for failure in failures] == [CoordinatorUnavailableError]


def test_local_route_fails_if_its_database_connection_breaks(
    service: Service, http: httpx.Client, counter: Counter
) -> None:
    async def work() -> None:
        await service.execute(counter.add)
        await service.execute("select pg_terminate_backend(pg_backend_pid())")

    assert service.call(http, work, "either").is_server_error
    assert counter.values() == [0, 0]


@pytest.mark.parametrize("error", [BrokenPipeError, ConnectionResetError, EOFError])
def test_local_route_fails_after_a_socket_error(
    service: Service, http: httpx.Client, counter: Counter, error: type[Exception]
) -> None:
    async def work() -> None:
        await service.execute(counter.add)
        raise error

    assert service.call(http, work, "either").status_code == 500
    assert counter.values() == [0, 0]
