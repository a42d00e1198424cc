"""Runs branches and initiators in local transactions, so that a unit test needs only its database."""

import secrets
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from typing import Any

import httpx

from ._branch import LocalBranch, Participant
from ._client import Assent, AsyncAssent
from ._coordinators import Coordinators, Json
from ._errors import RejectedError
from ._headers import Branch
from ._runtime import AsyncRuntime, BlockingRuntime, Runtime
from ._scope import Scope

__all__ = ["local_transactions"]


@contextmanager
def local_transactions(
    assent: Assent[Any] | AsyncAssent[Any], calls: Callable[[httpx.Request], httpx.Response] | None = None
) -> Iterator[dict[str, str]]:
    """Makes the client commit locally in this block, and returns the headers with which a test calls a `@branch` route.

    The client sends nothing over the network. `calls` responds to the calls of `assent.http`, in place of the other
    services. A branch rejects every transaction that did not begin in this block, so no real caller can commit half of
    its work here.
    """
    coordinator = _Coordinator()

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
    }
    if own := assent._participant:
        replacements["_participant"] = _Participant(own.id, own.resolver, own.database, coordinator)
    with ExitStack() as restore:
        for name, replacement in replacements.items():
            restore.callback(setattr, assent, name, getattr(assent, name))
            setattr(assent, name, replacement)
        yield {"Assent-Transaction": coordinator.create_id()}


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
            view: Json = {"id": self.create_id()}
            known = self._keys.setdefault(request.headers.get("Idempotency-Key", view["id"]), view)
            self._transactions[known["id"]] = known
            return httpx.Response(201 if known is view else 200, json=known)
        transaction_id, _, action = path.partition("/")
        view = self._transactions.setdefault(transaction_id, {"id": transaction_id})
        if outcome := {"commit": "COMMITTED", "abort": "ABORTED"}.get(action):
            view.update(state=outcome, outcome=outcome)
        return httpx.Response(200, json=view)


@dataclass(frozen=True)
class _Participant[D](Participant[D]):
    coordinator: _Coordinator

    def create_branch(self, scope: Scope) -> LocalBranch[D]:
        if not self.coordinator.has_created(scope.id):
            raise RejectedError(
                500,
                "about:blank",
                "This service runs under assent.testing, which cannot take part in a distributed transaction. "
                "In a test, send the headers that local_transactions returns.",
            )
        return _CommittingBranch(self, scope)


class _CommittingBranch[D](LocalBranch[D]):
    """Commits where a branch would be prepared, and uses none of the resolver's routines."""

    async def _begin(self) -> None:
        self._local = await self._participant.database.begin_in_test(self._scope, self._cleanup)

    async def _enter(self) -> None:
        await self._local.restart_in_test()

    async def _leave(self) -> None:
        # After a caught SQL error, this statement fails, whereas COMMIT would silently roll back.
        await self._local.query("SELECT 1")
        await self._local.commit_in_test()
