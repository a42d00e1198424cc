"""Follows the guide in an empty directory, with only its paths, addresses and names replaced."""

import os
import re
import signal
import subprocess
import sys
import sysconfig
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path
from typing import Any

import psycopg
import pytest
from support import ALPHA, PROJECT, listen

from assent import Assent

ROOT = PROJECT.parents[1]
EXAMPLES = ROOT / "docs/examples/python"
SERVER = ALPHA.partition("@")[2].partition("/")[0]
DJANGO_FILES = {
    "accounts/models.py": """
from django.db import models
class Account(models.Model):
    id = models.TextField(primary_key=True)
    balance = models.BigIntegerField()
    class Meta:
        db_table = "account"
""",
    "django_site.py": f"""
from django.conf import settings
from django.core.asgi import get_asgi_application
from django.urls import path
host, port = "{SERVER}".split(":")
database = dict(ENGINE="django.db.backends.postgresql", NAME="py_wallet", USER="py_demo", HOST=host, PORT=port)
settings.configure(ALLOWED_HOSTS=["127.0.0.1"], ROOT_URLCONF=__name__, INSTALLED_APPS=["accounts"],
    MIDDLEWARE=["assent.django.AssentMiddleware"], DATABASES=dict(default=database))
app = get_asgi_application()
from views import credit
urlpatterns = [path("accounts/<id>/credit", credit)]
""",
}


def blocks(page: str, language: str = r"(?!mermaid)\w*") -> list[str]:
    found = re.findall(r"^ *```(\w*)\n(.*?)^ *```$", (ROOT / page).read_text(), re.DOTALL | re.MULTILINE)
    return [code for name, code in found if re.fullmatch(language, name)]


class Guide:
    """Hands out the code blocks, and remembers those that no step has asked for."""

    def __init__(self, directory: Path, wheel: Path) -> None:
        self.directory = directory
        self.wheel = wheel
        self._blocks = blocks("docs/developing/python.md") + blocks("docs/reference/python.md")
        self._blocks += blocks("README.md", "python")
        self.unused = set(self._blocks)
        self.replacements = {"@127.0.0.1/": f"@{SERVER}/"}
        # The libraries come from the development environment, so that pip needs no package index.
        self.environment = os.environ | {
            "PATH": f"{Path(sys.executable).parent}:{ROOT}/cli:{os.environ['PATH']}",
            "PYTHONPATH": str(directory.parent / "libraries"),
            "PIP_NO_INDEX": "1",
            "PIP_NO_DEPS": "1",
            "PIP_NO_CACHE_DIR": "1",
            "PIP_NO_BUILD_ISOLATION": "0",  # For this option, pip takes 0 to mean that the flag is given.
        }

    def block(self, start: str) -> str:
        [code] = [block for block in self._blocks if block.startswith(start)]
        self.unused.discard(code)
        return self._localize(code)

    def example(self, name: str) -> str:
        """Returns a file of the directory of examples, which the guide shows in one or more blocks."""
        code = (EXAMPLES / name).read_text()
        self.unused -= {block for block in self._blocks if block in code}
        return self._localize(code)

    def _localize(self, code: str) -> str:
        code = re.sub(r"\b(wallet|shop|demo)\b", r"py_\1", code)
        for old, new in self.replacements.items():
            code = code.replace(old, new)
        return code

    def write(self, name: str) -> None:
        code = self.example(name) if (EXAMPLES / name).exists() else self.block(f"# {name}\n")
        (self.directory / code.split()[1]).write_text(code)

    def run(self, script: str) -> str:
        with self.start(f"[ ! -d .venv ] || . .venv/bin/activate\n{script}") as process:
            output: str = process.communicate(timeout=300)[0]
        assert process.returncode == 0, output
        return output

    @contextmanager
    def start(self, script: str, *descriptors: int) -> Iterator[subprocess.Popen[str]]:
        with subprocess.Popen(
            ["bash", "-ec", script],
            cwd=self.directory,
            env=self.environment,
            stdout=subprocess.PIPE,
            text=True,
            pass_fds=descriptors,
            process_group=0,
        ) as process:
            try:
                yield process
            finally:
                if process.poll() is None:
                    os.killpg(process.pid, signal.SIGTERM)

    @contextmanager
    def serve(self, command: str) -> Iterator[str]:
        """Runs a uvicorn command as the wallet that later blocks call."""
        listener, url = listen()
        self.replacements["http://127.0.0.1:8000"] = url
        self.write("wallet.py")
        with ExitStack() as cleanup:
            with listener:
                options = f"--fd {listener.fileno()} --log-level warning"
                cleanup.enter_context(self.start(f"{command.strip()} {options}", listener.fileno()))
            yield url

    def balances(self) -> list[int]:
        """Returns the balances of the shop and the wallet, once no branch has a lock on them."""

        def balance(name: str) -> Any:
            with psycopg.connect(ALPHA, dbname=name, options="-clock_timeout=60s") as connection:
                return connection.execute("select balance from account for update").fetchall()[0][0]

        return [balance("py_shop"), balance("py_wallet")]


@pytest.fixture
def guide(tmp_path: Path, databases: list[psycopg.Connection[Any]]) -> Iterator[Guide]:
    release = tmp_path / "release"
    build = ["pip", "wheel", "--quiet", "--no-deps", "--no-index", "--no-build-isolation", "--wheel-dir", str(release)]
    subprocess.run([sys.executable, "-m", *build, str(PROJECT)], check=True)
    (tmp_path / "libraries").mkdir()
    for entry in Path(sysconfig.get_path("purelib")).iterdir():
        if "assent" not in entry.name:
            (tmp_path / "libraries" / entry.name).symlink_to(entry)
    (tmp_path / "project").mkdir()
    yield Guide(tmp_path / "project", next(release.glob("*.whl")))
    for name in ("py_wallet", "py_shop"):
        databases[0].execute(f"drop database if exists {name} with (force)")
    databases[0].execute("drop role if exists py_demo")
    databases[0].execute("alter system reset max_prepared_transactions")


def test_every_code_block_runs_and_commits(guide: Guide) -> None:
    # The wheel of a checkout has a development version.
    guide.run(re.sub(r"/path/to/release/\S+\.whl", str(guide.wheel), guide.block("python3 -m venv")))
    guide.run(f"psql -qX -v ON_ERROR_STOP=1 {ALPHA} <<'END'\n{guide.example('setup.sql')}END")
    run_unit_test(guide)
    with start_assent(guide):
        commit_first_transaction(guide)
        commit_with_two_workers(guide)
        commit_with_other_libraries(guide)
    assert guide.unused == set()


def run_unit_test(guide: Guide) -> None:
    """Runs before any server has started, on a database that no resolver has seen."""
    guide.write("wallet.py")
    guide.write("test_wallet.py")
    assert "1 passed" in guide.run("python -m pytest -q test_wallet.py")
    assert guide.balances() == [100, 107]
    with psycopg.connect(ALPHA, dbname="py_wallet") as connection:
        connection.execute("update account set balance = 100")


@contextmanager
def start_assent(guide: Guide) -> Iterator[None]:
    options = f"--port 0 --resolver-port 0 --cache '{ROOT}/target/class-cache'"
    command = guide.block("assent dev").replace(" dev ", f" dev {options} ")
    with guide.start(command) as process:
        assert process.stdout
        output = ""
        while not (line := process.stdout.readline()).startswith("Ready."):
            assert line, output
            output += line
        urls = re.findall(r"^ *(?:Coordinator|Resolver) +(http\S+)", output, re.MULTILINE)
        guide.replacements |= {f"http://127.0.0.1:{p}": url for p, url in zip((8080, 8090, 8091), urls, strict=True)}
        yield


def commit_first_transaction(guide: Guide) -> None:
    with guide.serve(guide.block(".venv/bin/python -m uvicorn")) as url:
        guide.write("shop.py")
        shop, *queries = guide.block("python shop.py").splitlines()
        guide.run(shop)
        assert guide.balances() == [90, 110]
        assert guide.run("\n".join(queries)).split() == ["90", "110"]

        guide.write("refund.py")
        assert guide.run("python refund.py; python refund.py") == "The order was already refunded\n"
        assert guide.balances() == [90, 115]

        setup = guide.block("# shop.py").partition("    with assent.transaction")[0]
        readme = guide.block("with assent.transaction()").replace("\n", "\n    ")
        (guide.directory / "readme.py").write_text(f"{setup}    py_wallet = {url!r}\n    {readme}")
        guide.run("python readme.py")
        assert guide.balances() == [80, 125]

        guide.write("trip.py")
        assert "failed with status 500" in guide.run("python trip.py")
        deadline = time.monotonic() + 60
        while guide.balances() != [80, 125]:
            assert time.monotonic() < deadline, "The first charge was not refunded."

        with Assent[None](guide.replacements["http://127.0.0.1:8080"]).transaction() as tx:
            assert tx.http.post(f"{url}/accounts", json={"id": "ann"}).json() == {"created": False}

        guide.write("bonus.py")
        guide.run("python bonus.py")
        assert guide.balances() == [80, 131]


def commit_with_two_workers(guide: Guide) -> None:
    code = guide.block("# wallet.py").replace("-> None", "-> int") + "    import os\n    return os.getpid()\n"
    (guide.directory / "workers.py").write_text(re.sub(r" *instance_url=.*\n", "", code))
    initiator: Assent[None] = Assent(guide.replacements["http://127.0.0.1:8080"])
    shop, wallet = guide.balances()

    def credit(url: str) -> str:
        with initiator.transaction() as tx:
            return tx.http.post(f"{url}/accounts/ann/credit", json={"amount": 1}, headers={"Connection": "close"}).text

    workers: list[str] = []
    with (
        uvicorn(guide, "workers:app --workers 2 --timeout-worker-healthcheck 60") as url,
        ThreadPoolExecutor(4) as pool,
    ):
        while len(set(workers)) < 2:
            assert len(workers) < 2000
            workers += pool.map(credit, [url] * 8)
    assert guide.balances() == [shop, wallet + len(workers)]


def commit_with_other_libraries(guide: Guide) -> None:
    (guide.directory / "accounts").mkdir()
    for name, code in DJANGO_FILES.items():
        (guide.directory / name).write_text(code)
    for name, arguments, variables in [
        ("sqlmodel_wallet.py", "sqlmodel_wallet:app", f"PYTHONPATH={PROJECT}/.venv/sqlmodel:$PYTHONPATH"),
        ("flask_wallet.py", "flask_wallet:app --interface wsgi", ""),
        ("views.py", "django_site:app --lifespan off", ""),
    ]:
        guide.write(name)
        shop, wallet = guide.balances()
        with uvicorn(guide, arguments, variables):
            guide.write("shop.py")
            guide.run("python py_shop.py")
        assert guide.balances() == [shop - 10, wallet + 10], name


def uvicorn(guide: Guide, arguments: str, variables: str = "") -> AbstractContextManager[str]:
    return guide.serve(f"{variables} .venv/bin/python -m uvicorn {arguments}")
