"""Branches in which the application selects a role for row-level security."""

from collections.abc import Iterator
from typing import Any

import httpx
import psycopg
import pytest
from services import URL, Service, entered
from sqlalchemy import NullPool, create_engine, event, text
from sqlalchemy.orm import sessionmaker
from support import COORDINATOR, Counter, identity

from assent import Assent, RejectedError
from assent.sqlalchemy import SQLAlchemy


@pytest.fixture(scope="module", autouse=True)
def tenant(databases: list[psycopg.Connection[Any]]) -> Iterator[None]:
    """A role, and a table that accepts rows only from that role, even at the end of the transaction."""
    databases[0].execute("""
        create role "py Tenant";
        create table py_note (author name default current_user check (author = 'py Tenant'));
        grant all on py_counter, py_note to "py Tenant";
        create function py_check_role() returns trigger language plpgsql
            as $$ begin assert current_user = new.author; return null; end $$;
        create constraint trigger py_check_role after insert on py_note initially deferred
            for each row execute function py_check_role()
    """)
    yield
    databases[0].execute("""
        drop table py_note; drop function py_check_role; drop owned by "py Tenant"; drop role "py Tenant"
    """)


@pytest.mark.parametrize("statement", ["set local role", "set role"])
def test_branch_with_another_role_commits_and_restores_the_role(
    service: Service, http: httpx.Client, beta: Assent[Any], counter: Counter, statement: str
) -> None:
    async def work() -> None:
        await service.execute(f'{statement} "py Tenant"')
        await service.execute("insert into py_note default values")
        await service.execute(counter.add)

    async def initiate() -> None:
        async with entered(service.assent.transaction()):
            await work()

    with beta.transaction() as tx:
        service.call(tx.http, work)
    service.call(http, initiate, "plain").raise_for_status()
    with beta.transaction() as tx:
        service.call(tx.http, work)
    assert counter.values() == [3, 0]


def client_with_listener(statement: str) -> Assent[Any]:
    sessions = sessionmaker(create_engine(URL, poolclass=NullPool))
    event.listen(sessions, "after_begin", lambda _session, _transaction, db: db.exec_driver_sql(statement))
    return Assent(COORDINATOR, database=SQLAlchemy(sessions), **identity("alpha"))


def test_local_role_of_a_listener_applies_to_the_branch(counter: Counter) -> None:
    with client_with_listener('set local role "py Tenant"').transaction() as tx:
        tx.db.execute(text("insert into py_note default values"))
        tx.db.execute(text(counter.add))
    assert counter.values() == [1, 0]


def test_session_role_without_privileges_is_rejected_with_the_remedy() -> None:
    client = client_with_listener('set role "py Tenant"')
    with pytest.raises(RejectedError, match="SET LOCAL ROLE"), client.transaction():
        pass
