"""Coroutines and generators whose work would not run in the transaction."""

import asyncio
import gc
from collections.abc import AsyncIterator, Iterator
from contextlib import aclosing, nullcontext
from typing import Any

import httpx
import pytest
from services import Service
from sqlalchemy import text
from support import COORDINATOR, Counter

from assent import Assent, AsyncAssent, TransactionAbortedError, UsageError, independent

pytestmark = pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")


async def coroutine() -> None:
    pass


def generator() -> Iterator[None]:
    yield


async def async_generator() -> AsyncIterator[None]:
    yield


@pytest.mark.parametrize("function", [coroutine, generator, async_generator, lambda: coroutine()])
def test_decorated_function_that_defers_its_work_is_rejected(beta: Assent[Any], function: Any) -> None:
    with pytest.raises(UsageError, match="would run after its transaction"):
        beta.transaction()(function)()


def test_decorated_function_commits_each_call(beta: Assent[Any], counter: Counter) -> None:
    @beta.transaction()
    def add() -> Iterator[int]:
        counts = [beta.db.execute(counter.add).rowcount]
        return (count for count in counts)

    assert [*add(), *add()] == [1, 1]
    assert counter.values() == [0, 2]


def test_missing_await_in_a_branch_aborts(service: Service, beta: Assent[Any], counter: Counter) -> None:
    async def work() -> None:
        service.execute(counter.add)  # type: ignore[unused-coroutine]

    with pytest.raises(TransactionAbortedError, match=r"execute\(\) was never awaited"), beta.transaction() as tx:
        tx.db.execute(counter.add)
        service.call(tx.http, work)
    assert counter.values() == [0, 0]


def test_missing_await_in_an_initiator_aborts_and_still_warns(beta: Assent[Any], counter: Counter) -> None:
    with pytest.warns(RuntimeWarning), pytest.raises(TransactionAbortedError, match="Add `await`"), beta.transaction():
        beta.db.execute(counter.add)
        coroutine()  # type: ignore[unused-coroutine]
    assert counter.values() == [0, 0]


@pytest.mark.only("psycopg-async", "sqlalchemy-async")
def test_unawaited_statement_in_a_variable_aborts(service: Service, beta: Assent[Any], counter: Counter) -> None:
    kept = []

    async def work() -> None:
        db = service.assent.db
        kept.append(db.execute(counter.add if hasattr(db, "cursor") else text(counter.add)))

    with pytest.raises(TransactionAbortedError, match="never awaited"), beta.transaction() as tx:
        service.call(tx.http, work)
    kept.pop().close()


@pytest.mark.parametrize("canceled", [False, True])
def test_unstarted_call_in_a_variable_aborts_unless_its_task_is_canceled(canceled: bool) -> None:
    async def run() -> None:
        client: AsyncAssent[None] = AsyncAssent(COORDINATOR)
        try:
            async with client.transaction() as tx:
                call = tx.http.get(COORDINATOR)
                if canceled:
                    asyncio.create_task(call).cancel()
        finally:
            call.close()
            await client.aclose()

    with nullcontext() if canceled else pytest.raises(TransactionAbortedError, match="never awaited"):
        asyncio.run(run())


class Wallet:
    def __init__(self, http: httpx.AsyncClient) -> None:
        self._http = http

    async def credit(self) -> None:
        await self._http.get(COORDINATOR)


@pytest.mark.parametrize("route", ["client", "transaction", "attribute"])
@pytest.mark.parametrize("listed", [False, True])
def test_held_coroutine_that_needs_the_transaction_aborts(route: str, listed: bool) -> None:
    client: AsyncAssent[None] = AsyncAssent(COORDINATOR)

    async def credit(owner: Any) -> None:
        await owner.http.get(COORDINATOR)

    async def run() -> None:
        pending = []
        async with aclosing(client), client.transaction() as tx:
            held = Wallet(tx.http).credit() if route == "attribute" else credit(client if route == "client" else tx)
            if listed:
                pending.append(held)
                del held

    with pytest.raises(TransactionAbortedError, match=r"credit\(\) was never awaited"):
        asyncio.run(run())


def test_coroutines_for_after_the_commit_or_a_later_transaction_do_not_abort() -> None:
    client: AsyncAssent[None] = AsyncAssent(COORDINATOR)

    async def job() -> None:
        assert client.http

    async def follow_up() -> None:
        async with client.transaction():
            assert client.http

    async def notify(tx: Any) -> None:
        assert tx.id

    async def run() -> None:
        jobs = [job(), job()]
        async with aclosing(client):
            for current in jobs:
                async with client.transaction() as tx:
                    await current
                    afterwards = [notify(tx), follow_up()]
                await asyncio.gather(*afterwards)

    asyncio.run(run())


def test_closed_independent_and_collected_coroutines_do_not_abort(beta: Assent[Any], counter: Counter) -> None:
    cycle: list[object] = [coroutine()]
    cycle.append(cycle)
    with beta.transaction() as tx:
        tx.db.execute(counter.add)
        coroutine().close()
        with independent():
            coroutine()  # type: ignore[unused-coroutine]
        del cycle
        gc.collect()
    assert counter.values() == [0, 1]
