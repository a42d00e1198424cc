"""The first cause of an abort, as the caller and the coordinator learn of it."""

import json
from contextlib import ExitStack, suppress
from typing import Any

import httpx
import pytest
from services import Service
from support import COORDINATOR, Counter
from test_initiator import forward, through

from assent import Assent, TransactionAbortedError
from assent._scopes.scope import Scope

CALLER: Assent[None] = Assent(COORDINATOR)
PROBLEM = {"Content-Type": "application/problem+json"}


def message_of(http: httpx.Client, transaction_id: str) -> Any:
    return http.get(f"{COORDINATOR}/v1/transactions/{transaction_id}").json()["reason"]["message"]


@pytest.mark.parametrize(
    ("response", "label", "text"),
    [
        (None, "stock.test:81: no response", "ConnectError"),
        (httpx.Response(200), "stock.test:81: no branch", "without Assent-Branch"),
        (httpx.Response(500, headers=PROBLEM, content='{"detail": "Add @Branch."}'), "stock.test:81: 500", "@Branch"),
        (httpx.Response(502, headers=PROBLEM, content="[]"), "stock.test:81: 502", "status 502"),
        (
            httpx.Response(
                409,
                headers=PROBLEM | {"Assent-Branch": '"stock";endpoint="http://127.0.0.1:1";vote=no'},
                content='{"detail": "Sold out."}',
            ),
            "stock: 409",
            "Sold out.",
        ),
    ],
)
def test_abort_names_the_failed_call_instead_of_the_later_exception(
    response: httpx.Response | None, label: str, text: str
) -> None:
    messages = []

    def network(request: httpx.Request) -> httpx.Response:
        if request.url.path.endswith("/abort"):
            messages.append(json.loads(request.content)["message"])
            return httpx.Response(200, json={"outcome": "ABORTED"})
        if request.url.host != "stock.test":
            return forward(request)
        if response is None:
            raise httpx.ConnectError("refused")
        return response

    with pytest.raises(KeyError) as raised, through(network).transaction() as tx:
        for _ in range(2):
            with suppress(httpx.ConnectError, TransactionAbortedError):
                tx.http.post("http://stock.test:81/items/7")
        raise KeyError
    [message] = messages
    assert message.startswith(f"[{label}] ")
    # The text of an application's problem reaches only the calling code.
    assert (text in message) != (response is not None and b"detail" in response.content)
    assert text in " ".join(raised.value.__notes__)


def test_abort_names_the_initiator_and_its_exception_or_deadline(
    http: httpx.Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    client: Assent[None] = Assent(COORDINATOR, name="web shop")
    with pytest.raises(KeyError), client.transaction() as tx:
        raise KeyError("private")
    assert message_of(http, tx.id) == "[web_shop: KeyError] The application raised KeyError."
    with pytest.raises(TransactionAbortedError), client.transaction() as tx:
        monkeypatch.setattr(Scope, "remaining", 0.0)
        tx.http.get(COORDINATOR)
    assert message_of(http, tx.id).startswith("[web_shop: TIMEOUT] ")


@pytest.mark.parametrize("holds", [False, True])
def test_retry_after_a_refusal_names_that_refusal(counter: Counter, http: httpx.Client, holds: bool) -> None:
    async def refuse() -> Any:
        return service.respond(404)

    with ExitStack() as cleanup:
        service = Service("fastapi-psycopg", cleanup, holds=holds)
        with pytest.raises(TransactionAbortedError, match="404"), CALLER.transaction() as tx:
            if holds:  # The retry then lists the branch.
                service.call(tx.http, lambda: service.execute(counter.add))
            request = service.call(tx.http, refuse).request
            service.work = lambda: service.execute(counter.add)
            retry = http.send(request)
    assert retry.status_code == 409
    assert "An earlier call to alpha has failed with status 404" in retry.json()["detail"]
    assert message_of(http, tx.id).startswith("[alpha: 404] ")
    assert counter.values() == [0, 0]
