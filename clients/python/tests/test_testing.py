"""The helper for unit tests, with every framework and database library."""

import unittest
from collections.abc import Callable
from contextlib import nullcontext, suppress
from typing import Any

import django.test
import httpx
import psycopg
import pytest
from django.db import transaction
from fastapi.testclient import TestClient
from psycopg_pool import ConnectionPool
from services import DjangoRow, Service, done, entered
from support import ALPHA, Counter, listen

from assent import AlreadyCommittedError, Assent, TransactionAbortedError
from assent.psycopg import Psycopg
from assent.testing import local_transactions

OUTCOMES: dict[str, tuple[Callable[[Service], Any], int]] = {
    "success": (lambda _: None, 200),
    "error-status": (lambda service: service.respond(422), 422),
    "exception": (lambda _: 1 / 0, 500),
    "caught-sql-error": (lambda service: caught(lambda: service.execute("select 1 / 0")), 500),
    "caught-commit": (lambda service: caught(lambda: service.execute("commit")), 500),
    "failed-call": (lambda service: caught(lambda: service.assent.http.post(service.url)), 500),
}


async def caught(action: Callable[[], Any]) -> None:
    with suppress(Exception):
        await done(action())


def adding(service: Service, counter: Counter, outcome: str) -> Any:
    async def work() -> Any:
        await service.execute(counter.add)
        return await done(OUTCOMES[outcome][0](service))

    return work


def test_route_commits_and_rolls_back_as_a_branch_does(service: Service, counter: Counter, http: httpx.Client) -> None:
    with local_transactions(service.assent) as headers:
        for outcome, (_, status) in OUTCOMES.items():
            service.work = adding(service, counter, outcome)
            assert http.post(f"{service.url}/branch", headers=headers).status_code == status, outcome
            assert counter.values() == [1, 0], outcome


@pytest.mark.only("fastapi-sqlalchemy-psycopg", "flask")
def test_test_client_of_the_framework_calls_a_branch(service: Service, counter: Counter) -> None:
    client = TestClient(service.app) if "fastapi" in service.name else service.app.test_client()
    service.work = adding(service, counter, "success")
    with local_transactions(service.assent) as headers:
        assert client.post(f"/{service.name}/branch", headers=headers).status_code == 200
        assert client.post(f"/{service.name}/branch").status_code == 428
    assert counter.values() == [1, 0]


def test_initiator_commits_only_if_its_calls_succeed(service: Service, counter: Counter, http: httpx.Client) -> None:
    async def work() -> None:
        for status in (200, 500):
            with pytest.raises(TransactionAbortedError, match="status 500") if status == 500 else nullcontext():
                async with entered(service.assent.transaction()) as tx:
                    await service.execute(counter.add)
                    await done(tx.http.post(f"{service.url}/{status}"))

    with local_transactions(service.assent, calls=lambda request: httpx.Response(int(request.url.path[-3:]))):
        service.call(http, work, "plain").raise_for_status()
    assert counter.values() == [1, 0]


@pytest.mark.only("flask-psycopg")
def test_real_transaction_is_rejected_only_inside_the_block(
    service: Service, beta: Assent[Any], counter: Counter
) -> None:
    with local_transactions(service.assent), pytest.raises(TransactionAbortedError), beta.transaction() as tx:
        assert "assent.testing" in service.call(tx.http, adding(service, counter, "success")).text
    with pytest.raises(KeyError), beta.transaction() as tx:
        service.call(tx.http, adding(service, counter, "success")).raise_for_status()
        raise KeyError
    assert counter.values() == [0, 0]


def test_needs_no_server_and_no_routine_and_commits_once_for_a_key(counter: Counter) -> None:
    listener, nowhere = listen()
    # The routines are not on this path.
    options = {"options": "-csearch_path=pg_catalog"}
    with listener, ConnectionPool(ALPHA, min_size=1, kwargs=options, open=False) as pool:
        client = Assent(nowhere, participant="unit", resolver=nowhere, database=Psycopg(pool))

        @client.transaction(idempotency_key="once")
        def add(divisor: int) -> None:
            client.db.execute(counter.add.replace("py_counter", "public.py_counter"))
            client.db.execute("select 1 / %s", [divisor])
            client.current.store_result(divisor)

        with local_transactions(client):
            with pytest.raises(psycopg.errors.DivisionByZero):
                add(0)
            add(1)
            with pytest.raises(AlreadyCommittedError) as repeated:
                add(2)
    assert repeated.value.result == 1
    assert counter.values() == [1, 0]


@pytest.mark.only("wsgi")
def test_django_test_case_sees_the_commits_and_rolls_them_back(service: Service, counter: Counter) -> None:
    seen: list[object] = []

    class Case(django.test.TestCase):  # type: ignore[misc]
        def test(self) -> None:
            transaction.on_commit(lambda: seen.append("earlier"))
            headers = self.enterContext(local_transactions(service.assent))
            client = django.test.Client(raise_request_exception=False, SERVER_NAME="127.0.0.1")
            for outcome, (_, status) in OUTCOMES.items():
                service.work = adding(service, counter, outcome)
                assert client.post(f"/{service.name}/branch", headers=headers).status_code == status, outcome
            with service.assent.transaction() as tx:
                tx.db.cursor().execute(counter.add)
                transaction.on_commit(lambda: seen.append(DjangoRow.objects.get(id=counter.id).value))

    result = unittest.TestResult()
    unittest.TestSuite([Case("test")]).run(result)
    assert (result.testsRun, result.errors, result.failures) == (1, [], [])
    assert (seen, counter.values()) == ([2], [0, 0])
