"""SQLAlchemy sessions and objects that were in use before a transaction began."""

from collections.abc import Iterator
from typing import Any

import pytest
from services import URL, Row
from sqlalchemy import NullPool, create_engine, text
from sqlalchemy.orm import Session, scoped_session, sessionmaker
from support import COORDINATOR, Counter, identity

from assent import Assent, TransactionAbortedError, UsageError, independent
from assent.sqlalchemy import SQLAlchemy

ENGINE = create_engine(URL, poolclass=NullPool)


@pytest.fixture(scope="module")
def alpha() -> Assent[Session]:
    return Assent(COORDINATOR, database=SQLAlchemy(sessionmaker(ENGINE)), **identity("alpha"))


@pytest.fixture
def other() -> Iterator[Session]:
    with Session(ENGINE) as session:
        yield session


def test_change_to_an_object_that_another_session_has_loaded_aborts(
    alpha: Assent[Any], other: Session, counter: Counter
) -> None:
    with pytest.raises(TransactionAbortedError, match="outside the branch"), alpha.transaction() as tx:
        tx.db.execute(text(counter.add))
        other.get_one(Row, counter.id).value += 10
    assert counter.values() == [0, 0]


@pytest.mark.parametrize("method", ["add", "merge"])
def test_change_passed_to_the_branch_commits(alpha: Assent[Any], other: Session, counter: Counter, method: str) -> None:
    row = other.get_one(Row, counter.id)
    other.close()
    with alpha.transaction() as tx:
        row.value += 10
        getattr(tx.db, method)(row)
    assert counter.values() == [10, 0]


def test_unchanged_value_and_independent_change_commit(alpha: Assent[Any], other: Session, counter: Counter) -> None:
    row = other.get_one(Row, counter.id)
    with alpha.transaction():
        row.value = 0
    with alpha.transaction() as tx:
        tx.db.execute(text(counter.add))
        with independent():
            row.value = 10
    assert counter.values() == [1, 0]


@pytest.mark.parametrize("level", ["REPEATABLE READ", "SERIALIZABLE"])
def test_scoped_session_loses_no_update_under_snapshot_isolation(counter: Counter, level: str) -> None:
    sessions = scoped_session(sessionmaker(ENGINE.execution_options(isolation_level=level)))
    client = Assent(COORDINATOR, database=SQLAlchemy(sessions), **identity("alpha"))
    with sessions() as session:
        row = session.get_one(Row, counter.id)
        with ENGINE.begin() as connection:
            connection.execute(text(counter.add))
        with client.transaction():
            row.value += 10
    assert counter.values() == [11, 0]


@pytest.mark.parametrize("lock", ["select pg_advisory_xact_lock(7)", "lock table py_counter in row share mode"])
@pytest.mark.usefixtures("databases")
def test_scoped_session_that_holds_a_lock_is_rejected(lock: str) -> None:
    sessions = scoped_session(sessionmaker(ENGINE))
    client = Assent(COORDINATOR, database=SQLAlchemy(sessions), **identity("alpha"))
    with sessions() as session:
        session.execute(text(lock))
        with pytest.raises(UsageError, match="holds a lock"), client.transaction():
            pass
        session.commit()
        with client.transaction():
            session.execute(text(lock))
