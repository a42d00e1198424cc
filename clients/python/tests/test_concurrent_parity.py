"""Concurrent callers see the same results, errors, lock waits and rows in branches as in local transactions.

Caller B is a called service, and the other callers are initiators. The local run provides the expected transcript.
"""

import threading
import time
import uuid
from collections.abc import Iterator
from contextlib import closing
from typing import Any

import httpx
import psycopg
import pytest
from flask import Flask
from interleavings import Work, play, scripts
from psycopg import IsolationLevel
from psycopg_pool import ConnectionPool
from support import ALPHA, COORDINATOR, identity
from werkzeug.serving import make_server

from assent import Assent
from assent.flask import branch, install
from assent.psycopg import Psycopg

SCRIPTS = scripts()


class Service:
    """A service whose pool has one isolation level."""

    def __init__(self, pool: ConnectionPool[Any], level: IsolationLevel | None, http: httpx.Client) -> None:
        self.has_one_snapshot = level in (IsolationLevel.REPEATABLE_READ, IsolationLevel.SERIALIZABLE)
        self.assent = Assent(COORDINATOR, database=Psycopg(pool), **identity("alpha"))
        self.initiator: Assent[Any] = Assent(COORDINATOR)
        self._pool = pool
        self._http = http
        self._work: dict[str, Work] = {}
        self._errors: dict[str, Exception] = {}
        app = Flask(__name__)
        install(app)
        app.post("/<key>")(branch(self.assent)(self._handle))
        self.server = make_server("127.0.0.1", 0, app, threaded=True)

    def _handle(self, key: str) -> str:
        try:
            self._work.pop(key)(self.assent.db)
        except Exception as error:
            self._errors[key] = error
            raise
        return ""

    def local(self, work: Work, _caller: str) -> None:
        with self._pool.connection() as db, db.transaction():
            work(db)

    def local_after_insert(self, work: Work, _caller: str) -> None:
        """Starts like a branch, by inserting a row into a table that the callers do not use."""
        with self._pool.connection() as db, db.transaction():
            db.execute("insert into parity_mark values (1)")
            work(db)

    def distributed(self, work: Work, caller: str) -> None:
        if caller == "B":
            transaction_id = self._call(work)
        else:
            with self.assent.transaction(timeout=60) as tx:
                transaction_id = tx.id
                work(tx.db)
        # On a slow machine, a commit returns before the resolver has completed the branch.
        while self._http.get(f"{COORDINATOR}/v1/transactions/{transaction_id}").json()["state"] != "COMMITTED":
            time.sleep(0.002)

    def _call(self, work: Work) -> str:
        """Runs the work in a call of a new transaction. Raises the error that the handler saw, if there is one."""
        key = uuid.uuid4().hex
        self._work[key] = work
        try:
            with self.initiator.transaction(timeout=60) as tx:
                tx.http.post(f"http://127.0.0.1:{self.server.port}/{key}")
                return tx.id
        finally:
            if key in self._errors:
                raise self._errors.pop(key)


@pytest.fixture(scope="module")
def observer(databases: list[psycopg.Connection[Any]]) -> psycopg.Connection[Any]:
    # New statistics could change a plan, and with it the predicate locks.
    databases[0].execute("""
        create table if not exists parity_row (id int primary key, val int, code int unique)
        with (autovacuum_enabled = false);
        create table if not exists parity_mark (id int)
    """)
    # With statistics, PostgreSQL prefers to scan a small table, which conflicts with every writer.
    databases[0].execute("analyze assent_branch")
    return databases[0]


@pytest.fixture(scope="module", params=[None, *IsolationLevel], ids=lambda level: level.name if level else "DEFAULT")
def isolated(request: pytest.FixtureRequest, http: httpx.Client) -> Iterator[Service]:
    def configure(db: psycopg.Connection[Any]) -> None:
        db.isolation_level = request.param

    options = {"options": "-c deadlock_timeout=20ms"}
    with ConnectionPool(ALPHA, kwargs=options, configure=configure, min_size=3, open=False) as pool:
        service = Service(pool, request.param, http)
        threading.Thread(target=service.server.serve_forever, args=[0.01], daemon=True).start()
        with closing(service.assent), closing(service.initiator):
            yield service
        service.server.shutdown()


@pytest.mark.parametrize("name", SCRIPTS)
def test_callers_see_the_same_in_branches_as_in_local_transactions(
    observer: psycopg.Connection[Any], isolated: Service, name: str
) -> None:
    # The manual documents that the row of a branch is observable at these levels.
    oracle = isolated.local_after_insert if isolated.has_one_snapshot else isolated.local
    # A commit that the database rejects aborts the transaction.
    expected = [
        line.replace("commit -> SerializationFailure 40001", "commit -> aborted by a serialization failure")
        for line in play(observer, SCRIPTS[name], oracle)
    ]
    assert play(observer, SCRIPTS[name], isolated.distributed) == expected


def test_local_callers_wait_for_a_lock_and_lose_an_update_below_repeatable_read(
    observer: psycopg.Connection[Any], isolated: Service
) -> None:
    transcript = play(observer, SCRIPTS["P4 lost update"], isolated.local)
    assert "B: UPDATE parity_row SET val = ? + 2 WHERE id = 1 -> waits" in transcript
    assert transcript[-1] == f"rows [(1, {11 if isolated.has_one_snapshot else 12}), (2, 20)]"
