"""A proxy that responds in place of a real coordinator, with a page that repeats the request's secret."""

import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import flask
import httpx
import pytest
from psycopg_pool import ConnectionPool
from services import serve_wsgi
from support import BETA, COORDINATOR, Counter, identity, listen

import assent.flask
from assent import Assent, CoordinatorUnavailableError
from assent.psycopg import Psycopg

SECRET = "open-sesame"
forward = httpx.HTTPTransport().handle_request

type Page = Callable[[str], httpx.Response]

PAGES: dict[str, Page] = {
    "HTML 200": lambda echo: httpx.Response(200, html=f"<p>{echo}</p>"),
    "JSON 200": lambda echo: httpx.Response(200, json={"message": echo}),
    "redirect": lambda echo: httpx.Response(302, text=f"http://login.test/?{echo}"),
    "text 404": lambda echo: httpx.Response(404, text=f"404 page not found: {echo}"),
    "JSON 409": lambda echo: httpx.Response(409, json={"type": "gateway", "detail": echo}),
    "text 501": lambda echo: httpx.Response(501, text=echo),
    "long 503": lambda echo: httpx.Response(503, headers={"Retry-After": "3600"}, text=echo),
}


@contextmanager
def behind(page: Page, *spared: str) -> Iterator[tuple[Assent[Any], flask.Flask, str]]:
    """Runs a service whose first request to each path of the coordinator receives the page, unless it is spared."""
    seen = set(spared)

    def network(request: httpx.Request) -> httpx.Response:
        if str(request.url).startswith(COORDINATOR):
            authorization = request.headers.pop("Authorization")
            if request.url.path not in seen:
                seen.add(request.url.path)
                return page(authorization)
        return forward(request)

    (listener, url), app = listen(), flask.Flask("proxied")
    assent.flask.install(app)
    with ConnectionPool[Any](BETA, min_size=1) as pool, serve_wsgi(app, listener):
        options = {"secret": SECRET, "transport": lambda: httpx.MockTransport(network), **identity("beta")}
        yield Assent(COORDINATOR, url=url, database=Psycopg(pool), **options), app, url


def commit_twice(client: Assent[Any], app: flask.Flask, url: str, counter: Counter) -> None:
    """Commits as an initiator, and then as a participant."""

    @app.post("/add")
    @assent.flask.branch(client)
    def add() -> str:
        client.db.execute(counter.add)
        return ""

    with client.transaction() as tx:
        tx.db.execute(counter.add)
    with Assent[None](COORDINATOR).transaction() as call:
        call.http.post(f"{url}/add")
    assert counter.values() == [0, 2]


@pytest.mark.parametrize("page", PAGES)
def test_transaction_commits_after_a_page_for_each_request(page: str, counter: Counter) -> None:
    with behind(PAGES[page]) as service:
        commit_twice(*service, counter)


def test_transaction_that_has_begun_commits_after_a_gateway_has_denied_access(counter: Counter) -> None:
    with behind(lambda _: httpx.Response(403), "/v1/transactions") as service:
        commit_twice(*service, counter)


@pytest.mark.parametrize("page", PAGES)
def test_saga_closes_after_a_page_for_each_request(page: str, counter: Counter, http: httpx.Client) -> None:
    with behind(PAGES[page]) as (client, _, _):

        @client.step("proxied")
        def add() -> None:
            client.db.execute(counter.add)

        add.compensation(lambda: None)
        with client.saga("order") as saga:
            add()
        assert "/proxied/" in http.get(f"{COORDINATOR}/v1/sagas/{saga.id}").text


@pytest.mark.parametrize("page", PAGES)
def test_error_does_not_quote_the_page(page: str) -> None:
    network = httpx.MockTransport(lambda request: PAGES[page](request.headers["Authorization"]))
    client: Assent[None] = Assent(COORDINATOR, secret=SECRET, transport=lambda: network)
    with pytest.raises(CoordinatorUnavailableError, match="from a proxy") as raised, client.transaction(timeout=0.01):
        pass
    assert SECRET not in str(raised.value)


@pytest.mark.parametrize("form", ["http://shop:{}@host", "http://shop:{}/x@host", "http://host?token={}"])
def test_error_does_not_quote_a_credential_in_an_option(form: str) -> None:
    with pytest.raises(ValueError, match="without credentials") as raised:
        Assent(form.format(SECRET))
    assert SECRET not in "".join(traceback.format_exception(raised.value))
