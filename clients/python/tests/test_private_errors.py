"""Tests that the text of an exception, which can contain customers' data, stays in its service.

Each test plants a card number in a failure, and searches everything that the client sends.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any
from urllib.parse import unquote

import httpx
import psycopg
import pytest
from psycopg_pool import ConnectionPool
from services import Service
from support import BETA, COORDINATOR, identity

from assent import Assent, TransactionAbortedError, UsageError
from assent.psycopg import Psycopg

CARD = "card4000000000000002"
FAILING = f"select '{CARD}'::int"


class Recorder(httpx.HTTPTransport):
    sent = ""

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        self.sent += unquote(f"{request.headers.multi_items()} {request.read()!r}")
        if request.url.path == "/problem":
            return httpx.Response(402, json={"detail": CARD}, headers={"Content-Type": "application/problem+json"})
        return super().handle_request(request)

    def assert_sent(self, text: str) -> None:
        assert text in self.sent
        assert CARD not in self.sent


@pytest.fixture
def network() -> Recorder:
    return Recorder()


@pytest.fixture
def client(network: Recorder) -> Iterator[Assent[Any]]:
    with ConnectionPool(BETA, min_size=1, open=False) as pool:
        yield Assent(
            COORDINATOR, database=Psycopg(pool), transport=lambda: network, url=COORDINATOR, **identity("beta")
        )


def test_failed_query_aborts_and_cancels_with_its_sqlstate(client: Assent[Any], network: Recorder) -> None:
    with pytest.raises(psycopg.DataError, match=CARD), client.saga("pay"), client.transaction() as tx:
        tx.db.execute(FAILING)
    network.assert_sent("exception The application raised InvalidTextRepresentation (SQLSTATE 22P02)")


def test_caught_failure_of_a_transaction_cancels_its_saga_without_its_text(
    client: Assent[Any], network: Recorder
) -> None:
    with pytest.raises(TransactionAbortedError), client.saga("pay"), client.transaction() as tx:
        tx._scope.fail(LookupError(CARD))  # An adapter records an error like this, even if the application catches it.
    network.assert_sent("exception The application raised LookupError")


def test_problem_of_a_called_application_stays_out_of_the_reason(client: Assent[Any], network: Recorder) -> None:
    with pytest.raises(TransactionAbortedError, match=CARD), client.saga("pay"), client.transaction() as tx:
        tx.http.post(f"{COORDINATOR}/problem")
    network.assert_sent("failed with status 402")


@pytest.mark.only("fastapi-sqlalchemy-psycopg", "flask-psycopg", "django-orm-wsgi")
def test_branch_votes_without_the_text_of_its_failure(service: Service, client: Assent[Any]) -> None:
    async def work() -> None:
        service.assent.http.get(f"{COORDINATOR}/v1/keys")
        await service.execute(FAILING)

    with pytest.raises(TransactionAbortedError, match="SQLSTATE 22P02") as aborted, client.transaction() as tx:
        response = service.call(tx.http, work)
    assert CARD not in f"{response.headers} {response.text} {aborted.value}"


@dataclass
class Order:
    amount: int


def test_step_refuses_a_field_that_its_annotation_would_strip(client: Assent[Any], network: Recorder) -> None:
    body: Any = {"amount": 1, "card": CARD}

    @client.step("strict")
    def charge(order: Order) -> Order:
        return body  # type: ignore[no-any-return]

    charge.compensation(lambda order: None)
    with pytest.raises(UsageError, match=r"`order\.card` would come back changed"), client.saga("pay"):
        charge(body)
    network.assert_sent("order.card")
