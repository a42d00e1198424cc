"""Importing the client must leave the interpreter and the libraries as they are."""

import os
import subprocess
import sys

from support import PROJECT

SCRIPT = """
import gc, warnings
import fastapi, flask, psycopg_pool, sqlalchemy.ext.asyncio
from django.db import transaction
from django.db.backends.signals import connection_created
from sqlalchemy import create_engine, orm

def snapshot():
    patchable = (warnings, transaction.Atomic, orm.Session, orm.SessionTransaction, orm.InstanceState)
    engine = create_engine("sqlite://")
    hooks = (
        gc.callbacks,
        connection_created.receivers,
        engine.pool.dispatch.checkout,
        engine.dialect.dispatch.do_execute,
        orm.Session().dispatch.before_attach,
    )
    return [dict(vars(owner)) for owner in patchable], [len(listeners) for listeners in hooks]

before = snapshot()
import assent, assent.django, assent.fastapi, assent.flask, assent.psycopg, assent.sqlalchemy
assert snapshot() == before
"""


def test_import_patches_no_class_and_adds_no_listener() -> None:
    subprocess.run([sys.executable, "-c", SCRIPT], env={**os.environ, "PYTHONPATH": str(PROJECT / "src")}, check=True)
