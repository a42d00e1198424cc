"""The first callback that a new service receives, behind middleware that keeps it from the client."""

from collections.abc import Iterator
from contextlib import ExitStack
from queue import SimpleQueue
from typing import Any

import flask
import pytest
from fastapi import FastAPI, Response
from psycopg_pool import ConnectionPool
from services import serve_asgi, serve_wsgi
from support import BETA, COORDINATOR, listen

import assent.fastapi
import assent.flask
from assent import Assent
from assent.psycopg import Psycopg


def behind_wsgi_middleware(statuses: Iterator[int | None]) -> Any:
    assent.flask.install(app := flask.Flask("guarded"))

    def middleware(environ: Any, start: Any) -> Any:
        if (status := next(statuses, 0)) is None:
            raise LookupError
        return (flask.Response(status=status) if status else app)(environ, start)

    return middleware


def behind_asgi_middleware(statuses: Iterator[int | None]) -> Any:
    assent.fastapi.install(app := FastAPI())

    async def middleware(scope: Any, receive: Any, send: Any) -> None:
        if (status := next(statuses, 0) if scope["type"] == "http" else 0) is None:
            raise LookupError
        await (Response(status_code=status) if status else app)(scope, receive, send)

    return middleware


@pytest.mark.parametrize("status", [429, None, 200], ids=["rejects", "throws", "responds with nothing"])
@pytest.mark.parametrize(
    ("create", "serve"), [(behind_wsgi_middleware, serve_wsgi), (behind_asgi_middleware, serve_asgi)]
)
def test_compensation_that_middleware_has_intercepted_runs_later(create: Any, serve: Any, status: int | None) -> None:
    listener, url = listen()
    statuses = iter([status])
    refunds: SimpleQueue[int] = SimpleQueue()
    with ExitStack() as cleanup:
        pool = cleanup.enter_context(ConnectionPool(BETA, min_size=1, open=False))
        cleanup.enter_context(serve(create(statuses), listener))
        client = Assent(COORDINATOR, participant="guarded", url=url, database=Psycopg(pool))
        charge = client.step("charge")(lambda amount: None)
        charge.compensation(lambda amount: refunds.put(amount))
        with pytest.raises(KeyError), client.saga("pay"):
            charge(7)
            raise KeyError
        assert (refunds.get(timeout=60), list(statuses)) == (7, [])
