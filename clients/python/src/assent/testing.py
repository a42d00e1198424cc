"""Runs branches and initiators in local transactions, so that a unit test needs only its database."""

import secrets
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from typing import Any

import httpx

from ._client import Assent, AsyncAssent
from ._database.branch import CommitState, CommittingBranch, LocalBranch, Participant
from ._database.keys import KeyRow
from ._errors import RejectedError, StepRejectedError
from ._http.coordinators import Coordinators, Json
from ._http.headers import Branch
from ._runtime import AsyncRuntime, BlockingRuntime, Runtime
from ._saga.lra import LraClient, Receipts
from ._saga.steps import steps
from ._scopes.saga_scope import SagaScope
from ._scopes.scope import Scope

__all__ = ["local_transactions"]


@contextmanager
def local_transactions(
    assent: Assent[Any] | AsyncAssent[Any],
    calls: Callable[[httpx.Request], httpx.Response] | None = None,
    *,
    saga: bool = False,
) -> Iterator[dict[str, str]]:
    """Makes the client commit locally in this block, and returns the headers with which a test calls a `@branch` route.

    The client sends nothing over the network. `calls` responds to the calls of `assent.http`, in place of the other
    services. A branch rejects every transaction that did not begin in this block, so no real caller can commit half of
    its work here.

    Sagas run in memory, and a cancelled one compensates the steps of this service. With `saga=True`, the headers are
    those of a saga, for a route that runs a step.

    Example::

        with local_transactions(assent) as headers:
            TestClient(app).post("/accounts/ann/credit", json={"amount": 7}, headers=headers)
    """
    coordinator = _Coordinator()
    sagas = _Sagas(assent.coordinators, coordinator)

    def runtime(respond: Callable[[httpx.Request], httpx.Response]) -> Runtime:
        kind = BlockingRuntime if isinstance(assent, Assent) else AsyncRuntime
        return kind(lambda: httpx.MockTransport(respond))

    def call(request: httpx.Request) -> httpx.Response:
        if not calls:
            raise httpx.ConnectError(f"Pass `calls` to local_transactions, to respond to {request.url}.")
        response = calls(request)
        if response.is_success:
            response.headers.setdefault("Assent-Branch", Branch("test", "test").to_header())
        return response

    replacements: dict[str, object] = {
        "coordinators": Coordinators(assent.coordinators.urls, None, runtime(coordinator.respond)),
        "_runtime": runtime(call),
        "_test_calls": call,
        "_lra": sagas,
    }
    if own := assent._participant:
        replacements["_participant"] = _Participant(own.id, own.resolver, own.database, coordinator)
    with ExitStack() as restore:
        for name, replacement in replacements.items():
            restore.callback(setattr, assent, name, getattr(assent, name))
            setattr(assent, name, replacement)
        yield {"Long-Running-Action": sagas.create_url()} if saga else {"Assent-Transaction": coordinator.create_id()}


class _Coordinator:
    """Grants every request. It remembers the transactions of one `local_transactions` block."""

    def __init__(self) -> None:
        self._prefix = secrets.token_hex(10)
        self._transactions: dict[str, Json] = {}
        self._keys: dict[str, Json] = {}

    def create_id(self) -> str:
        return self._prefix + secrets.token_hex(10)

    def has_created(self, transaction_id: str) -> bool:
        return transaction_id.startswith(self._prefix)

    def respond(self, request: httpx.Request) -> httpx.Response:
        path = request.url.path.partition("/v1/transactions")[2].removeprefix("/")
        if not path:
            view: Json = {"id": self.create_id(), "state": "ACTIVE"}
            known = self._keys.setdefault(request.headers.get("Idempotency-Key", view["id"]), view)
            self._transactions[known["id"]] = known
            return httpx.Response(201 if known is view else 200, json=known)
        transaction_id, _, action = path.partition("/")
        view = self._transactions.setdefault(transaction_id, {"id": transaction_id, "state": "ACTIVE"})
        if outcome := {"commit": "COMMITTED", "abort": "ABORTED"}.get(action):
            view.update(state=outcome, outcome=outcome)
        return httpx.Response(200, json=view)


@dataclass(frozen=True)
class _Participant[D](Participant[D]):
    coordinator: _Coordinator
    branches: list[LocalBranch[D]] = field(default_factory=list)

    @property
    def in_test(self) -> bool:
        return True

    def create_branch(self, scope: Scope) -> LocalBranch[D]:
        if scope.distributed and not self.coordinator.has_created(scope.id):
            raise RejectedError(
                500,
                "about:blank",
                "This service runs under assent.testing, which cannot take part in a distributed transaction. "
                "In a test, send the headers that local_transactions returns.",
            )
        self.branches.append(branch := CommittingBranch(self, scope))
        return branch

    async def find_key(self, key: str) -> KeyRow | None:
        rows = (branch.key_row for branch in self.branches if branch.commit_state is CommitState.COMMITTED)
        return next((row for row in rows if row and row.key == key), None)


class _Sagas(LraClient):
    """Calls the steps' callbacks directly, so that a compensation's exception reaches the test."""

    def __init__(self, coordinators: Coordinators, ids: _Coordinator) -> None:
        super().__init__(coordinators)
        self._ids = ids
        self._links: dict[str, list[str]] = {}

    def create_url(self) -> str:
        self._links[url := f"{self._coordinators.urls[0]}/lra-coordinator/{self._ids.create_id()}"] = []
        return url

    async def start(self, name: str, key: str | None, timeout: float) -> str:
        return self.create_url()

    async def join(
        self, saga: SagaScope, link: str, table_id: str, receipts: Receipts, lasting_id: str | None
    ) -> dict[str, bool]:
        if saga.url not in self._links:
            detail = "This service runs under assent.testing, which cannot take part in a real saga."
            raise StepRejectedError(500, "about:blank", detail)
        self._links[saga.url].append(link)
        return {}

    async def close(self, saga: SagaScope) -> None:
        await self._end(saga, compensate=False)

    async def cancel(self, saga: SagaScope, cause: str, text: str) -> str:
        await self._end(saga, compensate=True)
        return "Cancelled"

    async def _end(self, saga: SagaScope, *, compensate: bool) -> None:
        for link in reversed(dict.fromkeys(self._links.pop(saga.url))):
            participant, name, step_id = link.split("/")[-3:]
            await steps[participant, name].end(saga, step_id, compensate=compensate)
