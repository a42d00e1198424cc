"""Work that PostgreSQL cannot prepare."""

from typing import Any

import pytest
from services import Service
from support import Counter

from assent import Assent, TransactionAbortedError


@pytest.mark.parametrize("statement", ["notify py_jobs", "create temporary table py_staging () on commit drop"])
def test_unpreparable_branch_reports_the_cause_and_remedy_to_its_caller(
    service: Service, beta: Assent[Any], counter: Counter, statement: str
) -> None:
    async def work() -> None:
        await service.execute(counter.add)
        await service.execute(statement)

    with pytest.raises(TransactionAbortedError, match=r"SQLSTATE 0A000.*outbox table"), beta.transaction() as tx:
        service.call(tx.http, work)
    assert counter.values() == [0, 0]
