"""Flask's request hooks."""

from contextlib import nullcontext, suppress
from typing import Any

import flask
import pytest
from services import Service
from sqlalchemy import text
from support import Counter

from assent import Assent, TransactionAbortedError, UsageError, independent
from assent._runtime import run_blocking


@pytest.mark.only("flask-sqlalchemy")
def test_response_hook_that_commits_leaves_no_write(service: Service, beta: Assent[Any], counter: Counter) -> None:
    def hook(response: Any) -> Any:
        service.source.execute(text(counter.add))
        service.source.commit()
        return response

    async def work() -> None:
        flask.after_this_request(hook)

    with pytest.raises(TransactionAbortedError, match="tried to commit"), beta.transaction() as tx:
        service.call(tx.http, work)
    assert counter.values() == [0, 0]


@pytest.mark.only("flask")
@pytest.mark.parametrize("kind", ["request", "appcontext"])
@pytest.mark.parametrize("caught", [False, True])
def test_teardown_function_that_writes_aborts(
    service: Service, beta: Assent[Any], counter: Counter, monkeypatch: pytest.MonkeyPatch, kind: str, caught: bool
) -> None:
    def write(_: object) -> None:
        with suppress(UsageError) if caught else nullcontext():
            commit_locally(service, counter.add)

    async def work() -> None:
        await service.execute("select 1")

    app = service.app
    later_calls: list[object] = []
    functions = [later_calls.append, write]  # Flask calls them in reverse.
    if kind == "request":
        monkeypatch.setitem(app.teardown_request_funcs, None, functions)
    else:
        monkeypatch.setattr(app, "teardown_appcontext_funcs", app.teardown_appcontext_funcs + functions)
    with pytest.raises(TransactionAbortedError, match="outside the branch"), beta.transaction() as tx:
        tx.db.execute(counter.add)
        service.call(tx.http, work)
    assert counter.values() == [0, 0]
    assert later_calls == [None]


@pytest.mark.only("flask")
def test_teardown_function_can_read_and_write_independently(
    service: Service, beta: Assent[Any], counter: Counter, monkeypatch: pytest.MonkeyPatch
) -> None:
    def teardown(_: object) -> None:
        commit_locally(service, "select 1")
        with independent():
            commit_locally(service, counter.add)

    monkeypatch.setitem(service.app.teardown_request_funcs, None, [teardown])
    with beta.transaction() as tx:
        tx.db.execute(counter.add)
        service.call(tx.http, lambda: service.execute("select 1"))
    assert counter.values() == [1, 1]


def commit_locally(service: Service, sql: str) -> None:
    if service.library == "sqlalchemy":
        service.source.execute(text(sql))
        service.source.commit()
    else:
        run_blocking(service.execute_locally(sql))
