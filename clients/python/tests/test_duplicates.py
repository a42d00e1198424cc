"""A call whose idempotency key has already committed, with each database library."""

import asyncio
import json
import os
import subprocess
import sys
from decimal import Decimal
from typing import Any

import httpx
import psycopg
import pytest
from psycopg_pool import AsyncConnectionPool, ConnectionPool
from sqlalchemy import NullPool, create_engine, event, text
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine
from sqlalchemy.orm import scoped_session, sessionmaker
from support import BETA, COORDINATOR, PROJECT, Counter, identity

from assent import (
    AlreadyCommittedError,
    Assent,
    AsyncAssent,
    CoordinatorRefusedError,
    HeuristicOutcomeError,
    TransactionAbortedError,
    UsageError,
)
from assent.psycopg import AsyncPsycopg, Psycopg
from assent.sqlalchemy import AsyncSQLAlchemy, SQLAlchemy

ENGINE_URL = BETA.replace("postgresql:", "postgresql+psycopg:")
WITH_DJANGO = """
import json, sys, django
from django.conf import settings
from psycopg.conninfo import conninfo_to_dict
from assent import Assent
from assent.django import Django

coordinator, url, identity, key = sys.argv[1:]
options = conninfo_to_dict(url)
database = {"ENGINE": "django.db.backends.postgresql", "NAME": options.pop("dbname"), "OPTIONS": options}
settings.configure(DATABASES={"default": database})
django.setup()
try:
    with Assent(coordinator, database=Django(), **json.loads(identity)).transaction(idempotency_key=key):
        pass
except Exception as error:
    print(type(error).__name__)
"""


def repeat(client: Assent[Any], key: str) -> str:
    with (
        pytest.raises((AlreadyCommittedError, HeuristicOutcomeError)) as caught,
        client.transaction(idempotency_key=key),
    ):
        pass
    return caught.typename


async def repeat_asynchronously(key: str) -> list[str]:
    errors = []
    async with AsyncConnectionPool(BETA, min_size=1, open=False) as pool:
        sessions = async_sessionmaker(create_async_engine(ENGINE_URL, poolclass=NullPool))
        databases: list[Any] = [AsyncPsycopg(pool), AsyncSQLAlchemy(sessions)]
        for database in databases:
            with pytest.raises((AlreadyCommittedError, HeuristicOutcomeError)) as caught:
                async with AsyncAssent(COORDINATOR, database=database, **identity("beta")).transaction(
                    idempotency_key=key
                ):
                    pass
            errors.append(caught.typename)
    return errors


def repeat_with_each_library(beta: Assent[Any], key: str) -> set[str]:
    sessions = sessionmaker(create_engine(ENGINE_URL, poolclass=NullPool))
    with_sessions = Assent(COORDINATOR, database=SQLAlchemy(sessions), **identity("beta"))
    command = [sys.executable, "-c", WITH_DJANGO, COORDINATOR, BETA, json.dumps(identity("beta")), key]
    environment = os.environ | {"PYTHONPATH": str(PROJECT / "src")}
    with_django = subprocess.check_output(command, env=environment, text=True).strip()
    return {repeat(beta, key), repeat(with_sessions, key), *asyncio.run(repeat_asynchronously(key)), with_django}


def test_duplicate_succeeds_only_while_the_database_has_the_commit(beta: Assent[Any], counter: Counter) -> None:
    with beta.transaction(idempotency_key=counter.id, labels={"order": "first"}) as tx:
        tx.db.execute(counter.add)
    assert repeat_with_each_library(beta, counter.id) == {"AlreadyCommittedError"}

    with psycopg.connect(BETA, autocommit=True) as restored:
        restored.execute("delete from assent_branch where transaction_id = %s", [tx.id])
        restored.execute("delete from assent_key where transaction_id = %s", [tx.id])

    assert repeat_with_each_library(beta, counter.id) == {"HeuristicOutcomeError"}


def test_duplicate_waits_for_the_acknowledgements(beta: Assent[Any], counter: Counter) -> None:
    with beta.transaction(idempotency_key=counter.id) as tx:
        tx.db.execute(counter.add)
    states = ["COMMITTING", "COMMITTING", "COMMITTED"]

    def network(_: httpx.Request) -> httpx.Response:
        return httpx.Response(200, json={"id": tx.id, "outcome": "COMMITTED", "state": states.pop(0)})

    with ConnectionPool(BETA, min_size=1, open=False) as pool:
        client = Assent(
            COORDINATOR, database=Psycopg(pool), transport=lambda: httpx.MockTransport(network), **identity("beta")
        )
        assert repeat(client, counter.id) == "AlreadyCommittedError"
    assert not states


def test_key_keeps_its_result_and_fingerprint_when_the_coordinators_lack_it(
    beta: Assent[Any], counter: Counter
) -> None:
    result = {"total": Decimal("0.10"), "items": ("caf\u00e9", "100% 'sure'", None)}
    with beta.transaction(idempotency_key=counter.id, fingerprint="10") as tx:
        tx.db.execute(counter.add)
        tx.store_result(result)

    def restored(request: httpx.Request) -> httpx.Response:
        assert request.method == "GET"
        return httpx.Response(410, json={"type": "urn:assent:problem:expired"})

    with ConnectionPool(BETA, min_size=1, open=False) as pool:
        client = Assent(
            COORDINATOR, database=Psycopg(pool), transport=lambda: httpx.MockTransport(restored), **identity("beta")
        )
        with (
            pytest.raises(AlreadyCommittedError) as repeated,
            client.transaction(idempotency_key=counter.id, fingerprint="10"),
        ):
            pass
        with pytest.raises(CoordinatorRefusedError, match="another name or fingerprint"):
            repeat(client, counter.id)
    assert (repeated.value.transaction_id, repeated.value.result) == (tx.id, result)


def test_result_that_cannot_be_read_back_aborts_even_if_the_error_is_caught(
    beta: Assent[Any], counter: Counter
) -> None:
    with pytest.raises(TransactionAbortedError), beta.transaction(idempotency_key=counter.id) as tx:
        tx.db.execute(counter.add)
        with pytest.raises(UsageError, match="no JSON representation"):
            tx.store_result(object())

    with beta.transaction(idempotency_key=counter.id) as tx:
        tx.db.execute("set transaction read only")
    with pytest.raises(AlreadyCommittedError) as repeated, beta.transaction(idempotency_key=counter.id):
        pass
    with pytest.raises(LookupError):
        _ = repeated.value.result
    assert counter.values() == [0, 0]


def test_key_commits_through_a_session_of_the_thread_that_selects_a_tenant_at_each_begin(counter: Counter) -> None:
    sessions = scoped_session(sessionmaker(create_engine(ENGINE_URL, poolclass=NullPool)))
    event.listen(sessions, "after_begin", lambda _, __, bound: bound.exec_driver_sql("SET LOCAL app.tenant = 'north'"))
    client = Assent(COORDINATOR, database=SQLAlchemy(sessions), **identity("beta"))

    with client.transaction(idempotency_key=counter.id) as tx:
        tx.store_result(tx.db.scalar(text("SHOW app.tenant")))
    with pytest.raises(AlreadyCommittedError) as repeated, client.transaction(idempotency_key=counter.id):
        pass
    sessions.remove()

    assert repeated.value.result == "north"
