"""Options that the application selects after its branch has opened."""

from contextlib import suppress
from typing import Any

import pytest
from services import Service, done
from sqlalchemy import Column, Integer, MetaData, Table, Text
from support import Counter

from assent import Assent, TransactionAbortedError

COUNTERS = Table("py_counter", MetaData(), Column("id", Text), Column("value", Integer), schema="tenant")


@pytest.mark.only("sqlalchemy")
def test_connection_options_apply_to_the_branch(service: Service, beta: Assent[Any], counter: Counter) -> None:
    async def work() -> None:
        options = {"schema_translate_map": {"tenant": "public"}, "isolation_level": "READ_COMMITTED"}
        await done(service.assent.db.connection(execution_options=options))
        await done(service.assent.db.execute(COUNTERS.update().where(COUNTERS.c.id == counter.id).values(value=1)))

    with beta.transaction() as tx:
        service.call(tx.http, work)
    assert counter.values() == [1, 0]


@pytest.mark.only("sqlalchemy")
def test_option_with_another_isolation_level_aborts(service: Service, beta: Assent[Any], counter: Counter) -> None:
    async def work() -> None:
        with suppress(Exception):
            await done(service.assent.db.connection(execution_options={"isolation_level": "SERIALIZABLE"}))
        await service.execute(counter.add)

    with pytest.raises(TransactionAbortedError, match="Set it on the pool"), beta.transaction() as tx:
        service.call(tx.http, work)
    assert counter.values() == [0, 0]


def test_statement_with_another_isolation_level_aborts_with_the_remedy(service: Service, beta: Assent[Any]) -> None:
    with pytest.raises(TransactionAbortedError, match="Set it on the pool"), beta.transaction() as tx:
        service.call(tx.http, lambda: service.execute("set transaction isolation level serializable"))
