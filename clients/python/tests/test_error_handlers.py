"""The handler for status 500, which Flask and FastAPI run after the branch has rolled back."""

from contextlib import nullcontext
from typing import Any

import flask
import pytest
from fastapi import FastAPI, Response
from psycopg_pool import ConnectionPool
from services import serve_asgi, serve_wsgi
from support import ALPHA, COORDINATOR, Counter, identity

import assent.fastapi
import assent.flask
from assent import Assent, TransactionAbortedError, independent
from assent.psycopg import Psycopg


@pytest.mark.parametrize("framework", ["flask", "fastapi"])
@pytest.mark.parametrize("declared", [False, True])
def test_error_handler_writes_only_independently_and_reports_no_success(
    beta: Assent[Any], counter: Counter, framework: str, declared: bool
) -> None:
    pool = ConnectionPool(ALPHA, min_size=1, open=False)
    client = Assent(COORDINATOR, database=Psycopg(pool), **identity("alpha"))

    def route() -> str:
        raise ValueError("Declined")

    def handle(*_: object) -> Any:
        with independent() if declared else nullcontext(), pool.connection() as connection:
            connection.execute(counter.add)
        return ("", 200) if framework == "flask" else Response(status_code=200)

    if framework == "flask":
        app = flask.Flask(__name__)
        assent.flask.install(app)
        app.register_error_handler(500, handle)
        app.post("/")(assent.flask.branch(client)(route))
        server = serve_wsgi(app)
    else:
        api = FastAPI(exception_handlers={500: handle})
        assent.fastapi.install(api)
        api.post("/")(assent.fastapi.branch(client)(route))
        server = serve_asgi(api)
    with pool, server as url, pytest.raises(TransactionAbortedError), beta.transaction() as tx:
        assert tx.http.post(url).status_code == 500
    assert counter.values() == [int(declared), 0]
