"""Workers that inherit database connections from their parent process."""

import os
import subprocess
import sys

from support import PROJECT

SCRIPT = """
from assent._runtime import run_blocking
import os, pytest
from django.db import connections
from psycopg_pool import ConnectionPool
from sqlalchemy import create_engine, text
from sqlalchemy.orm import sessionmaker
from services import URL
from support import ALPHA, COORDINATOR, identity
from assent import Assent, UsageError
from assent.django import Django
from assent.psycopg import Psycopg
from assent.sqlalchemy import SQLAlchemy

def backend(database):
    with Assent(COORDINATOR, database=database, **identity("alpha")).transaction() as tx:
        if isinstance(database, SQLAlchemy):
            return tx.db.scalar(text("select pg_backend_pid()"))
        return tx.db.cursor().execute("select pg_backend_pid()").fetchone()[0]

engines = [create_engine(URL.set(drivername=f"postgresql+{driver}")) for driver in ("psycopg", "psycopg2")]
replaced = [Django("other"), *(SQLAlchemy(sessionmaker(engine)) for engine in engines)]
with ConnectionPool(ALPHA, min_size=1, open=False) as pool:
    rejected = [Psycopg(pool), Django()]
    parent = {database: backend(database) for database in replaced + rejected}
    if not os.fork():
        for database in replaced:
            if isinstance(database, Django):
                assert run_blocking(database.look_up("select pg_backend_pid()", None)) != parent[database]
            assert backend(database) != parent[database], database
        for database in rejected:
            with pytest.raises(UsageError, match="in each worker"):
                backend(database)
            with pytest.raises(UsageError, match="in each worker"):
                run_blocking(database.look_up("select 1", None))
        os._exit(0)
    assert os.wait()[1] == 0
    assert parent == {database: backend(database) for database in parent}
connections["default"].close_pool()
"""


def test_branch_in_a_forked_worker_never_uses_an_inherited_connection() -> None:
    path = os.pathsep.join(str(PROJECT / directory) for directory in ("src", "tests"))
    subprocess.run([sys.executable, "-c", SCRIPT], env={**os.environ, "PYTHONPATH": path}, check=True)
