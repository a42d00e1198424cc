"""Coroutines and generators whose work would not run in the transaction."""

import asyncio
from collections.abc import AsyncIterator, Iterator
from contextlib import aclosing
from typing import Any

import pytest
from support import COORDINATOR, Counter

from assent import Assent, AsyncAssent, UsageError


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


def test_discarded_coroutine_does_not_abort(beta: Assent[Any], counter: Counter) -> None:
    with pytest.warns(RuntimeWarning, match="never awaited"), beta.transaction() as tx:
        tx.db.execute(counter.add)
        coroutine()  # type: ignore[unused-coroutine]
    assert counter.values() == [0, 1]


def test_unrelated_task_that_outlives_the_block_does_not_abort() -> None:
    async def run() -> None:
        committed = asyncio.Event()
        client: AsyncAssent[None] = AsyncAssent(COORDINATOR)
        async with aclosing(client), client.transaction():
            task = asyncio.create_task(committed.wait())
        committed.set()
        assert await task

    asyncio.run(run())
