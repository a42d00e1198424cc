"""Runs the example bank on both databases."""

import runpy
from collections.abc import Iterator
from contextlib import ExitStack
from typing import Any

import httpx
import psycopg
import pytest
from services import Service, done, serve_asgi
from support import ALPHA, BETA, COORDINATOR, PROJECT, Counter, identity

from assent import Assent, TransactionAbortedError


@pytest.fixture(scope="module")
def banks(databases: list[psycopg.Connection[Any]]) -> Iterator[list[str]]:
    with ExitStack() as cleanup, pytest.MonkeyPatch.context() as patch:
        urls = []
        for name, url, db in zip(("alpha", "beta"), (ALPHA, BETA), databases, strict=True):
            db.execute("create schema if not exists py_bank")
            patch.setenv("DATABASE_URL", f"{url}?options=-csearch_path%3Dpy_bank,public")
            patch.setenv("ASSENT_COORDINATORS", COORDINATOR)
            patch.setenv("ASSENT_PARTICIPANT", name)
            patch.setenv("ASSENT_RESOLVER", identity(name)["resolver"])
            urls.append(cleanup.enter_context(serve_asgi(runpy.run_path(str(PROJECT / "examples/bank.py"))["app"])))
        yield urls


@pytest.fixture
def account(banks: list[str], http: httpx.Client, counter: Counter) -> str:
    for bank in banks:
        assert http.put(f"{bank}/accounts/{counter.id}", json={"balance": 10}).status_code == 201
    return counter.id


def balances(databases: list[psycopg.Connection[Any]], account: str) -> list[float]:
    query = "select balance from py_bank.account where id = %s for update"
    return [db.execute(query, [account]).fetchall()[0][0] for db in databases]


def test_transfers_once_and_rejects_an_overdraft(
    banks: list[str], account: str, http: httpx.Client, databases: list[psycopg.Connection[Any]]
) -> None:
    source, target = ({"bank": bank, "account": account} for bank in banks)
    order = {"from": source, "to": target, "amount": 7.5}
    for key, outcome in [("a", "COMMITTED"), ("a", "COMMITTED"), ("b", "ABORTED")]:
        response = http.post(f"{banks[0]}/transfers", json=order, headers={"Idempotency-Key": account + key})
        assert response.json()["outcome"] == outcome
    assert balances(databases, account) == [2.5, 17.5]


@pytest.mark.only("fastapi-psycopg", "wsgi")
def test_branch_that_calls_the_bank_shares_its_outcome(
    service: Service, banks: list[str], account: str, counter: Counter, databases: list[psycopg.Connection[Any]]
) -> None:
    async def work(amount: int, status: int) -> Any:
        await service.execute(counter.add)
        await done(service.assent.http.post(f"{banks[1]}/accounts/{account}/debit", json={"amount": amount}))
        return service.respond(status)

    initiator: Assent[None] = Assent(COORDINATOR)
    with pytest.raises(TransactionAbortedError, match="beta rolled back"), initiator.transaction() as tx:
        service.call(tx.http, lambda: work(11, 200))
    with pytest.raises(TransactionAbortedError, match="status 400"), initiator.transaction() as tx:
        service.call(tx.http, lambda: work(1, 400))
    with initiator.transaction() as tx:
        service.call(tx.http, lambda: work(1, 200))
    assert (counter.values(), balances(databases, account)) == ([1, 0], [10, 9])
