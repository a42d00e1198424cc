"""Runs the code in the guide, with only its addresses and names replaced."""

import re
import runpy
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import psycopg
import pytest
from django.urls import path
from services import Service, serve_asgi, serve_wsgi, urls
from support import ALPHA, BETA, COORDINATOR, PROJECT, identity, uvicorn_process

from assent import Assent

GUIDE = (PROJECT / "../../docs/developing/python.md").read_text()
FILES = dict(re.findall(r"```python\n# (\S+)\n(.*?)```", GUIDE, re.DOTALL))
MODEL = """
from django.db import models
class Account(models.Model):
    id = models.TextField(primary_key=True)
    balance = models.BigIntegerField()
    class Meta:
        app_label = "py"
        db_table = "py_guide"
"""


class Guide:
    def __init__(self, directory: Path, databases: list[psycopg.Connection[Any]]) -> None:
        self.directory = directory
        self._databases = databases
        self._key = uuid.uuid4().hex

    def write(self, name: str, wallet: str = "") -> str:
        replacements = {
            "://wallet@127.0.0.1/wallet": ALPHA.removeprefix("postgresql"),
            "://shop@127.0.0.1/shop": BETA.removeprefix("postgresql"),
            "http://127.0.0.1:8080": COORDINATOR,
            "http://127.0.0.1:8090": identity("alpha")["resolver"],
            "http://127.0.0.1:8091": identity("beta")["resolver"],
            "http://127.0.0.1:8000": wallet,
            '"wallet"': '"alpha"',
            '"shop"': '"beta"',
            " account ": " py_guide ",
            "refund-17": self._key,
            "from accounts.models import Account": MODEL,
        }
        code = FILES[name]
        for old, new in replacements.items():
            code = code.replace(old, new)
        (self.directory / name).write_text(code)
        return str(self.directory / name)

    def run(self, name: str, wallet: str = "") -> dict[str, Any]:
        return runpy.run_path(self.write(name, wallet), run_name="guide")

    def balances(self) -> list[int]:
        return [db.execute("select balance from py_guide for update").fetchall()[0][0] for db in self._databases]


@pytest.fixture
def guide(tmp_path: Path, databases: list[psycopg.Connection[Any]]) -> Iterator[Guide]:
    for db in databases:
        db.execute(re.findall(r"```sql\n(.*?)```", GUIDE, re.DOTALL)[0].replace(" account ", " py_guide "))
    yield Guide(tmp_path, databases)
    for db in databases:
        db.execute("drop table py_guide")


def test_every_example_is_covered_and_short() -> None:
    assert len(FILES) == GUIDE.count("```python")
    for name, code in FILES.items():
        assert f'"{name}"' in Path(__file__).read_text()
        assert len([line for line in code.splitlines() if line]) < 20


def test_wallet_with_two_workers_on_one_port(guide: Guide) -> None:
    wallet = Path(guide.write("wallet.py"))
    wallet.write_text(wallet.read_text().replace("-> None", "-> int") + "    import os\n    return os.getpid()\n")
    initiator: Assent[None] = Assent(COORDINATOR)
    arguments = ["wallet:app", "--http", "h11", "--workers", "2", "--timeout-worker-healthcheck", "60"]
    with uvicorn_process(guide.directory, arguments, {}) as url, ThreadPoolExecutor(4) as threads:
        for name in ("shop.py", "refund.py", "refund.py"):
            guide.run(name, url)
        assert guide.balances() == [115, 90]

        def credit(_: int) -> str:
            with initiator.transaction() as tx:
                return tx.http.post(f"{url}/accounts/ann/credit?amount=1", headers={"Connection": "close"}).text

        workers: list[str] = []
        while len(set(workers)) < 2:
            assert len(workers) < 2000
            workers += threads.map(credit, range(8))
    assert guide.balances() == [115 + len(workers), 90]


@pytest.mark.parametrize(("name", "serve"), [("async_wallet.py", serve_asgi), ("flask_wallet.py", serve_wsgi)])
def test_other_wallets(guide: Guide, name: str, serve: Any) -> None:
    with serve(guide.run(name)["app"]) as url:
        guide.run("shop.py", url)
    assert guide.balances() == [110, 90]


@pytest.mark.only("wsgi")
def test_django_view(guide: Guide, service: Service) -> None:
    urls.urlpatterns.append(path(f"{service.name}/accounts/<id>/credit", guide.run("views.py")["credit"]))
    guide.run("shop.py", service.url)
    assert guide.balances() == [110, 90]
