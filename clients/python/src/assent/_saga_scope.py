"""The state of a saga in one `saga()` block or one request, and the rules for its calls.

A saga closes only if its initiator has seen the result of every step. Each step has a receipt, which travels back in
the header `Assent-Call-Effects`, and the coordinator compares the initiator's receipts with the steps that have joined.
"""

import functools
import hashlib
import re
import secrets
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager

import httpx

from ._errors import RejectedError, SagaCancelledError
from ._headers import MAX_TIMEOUT
from ._http import SAFE_METHODS, Propagation, Recorder, describe_call, remove_copied_headers, set_default_timeout
from ._scope import Scope, current_scope

_URL = re.compile(r"https?://[^?#]+/lra-coordinator/(\w[\w.~-]{0,199})(\?.*)?")
_RECEIPT = re.compile(r"[0-9a-f]{8}")
_TAG = re.compile(r"[0-9a-f-]{1,64}")
_PASSED_ON = {"applied", "nested", "unconfirmed"}
_MAX_RECEIPTS = 256
# Starts the ID of a call whose repetition arrives in another nested saga.
_LASTING = "n-"


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def new_receipt() -> str:
    return secrets.token_hex(4)


class SagaScope(Scope):
    """A failure of this scope cancels the saga, even if the application catches the exception."""

    kind = "Saga"

    def __init__(self, url: str, token: str | None = None, call: str = "", caller_tag: str | None = None) -> None:
        if not (re.fullmatch(r"[!-~]{1,8192}", url) and (parts := _URL.fullmatch(url))):
            detail = "Long-Running-Action must have the form http(s)://host/lra-coordinator/id."
            raise RejectedError(400, "invalid-request", detail)
        self.url = url
        # The handle suffices to end the saga, so messages have only its public part.
        self.handle = parts[1]
        super().__init__(self.handle.partition("-")[0], MAX_TIMEOUT, None)
        # Identifies the initiator that checks the receipts.
        self.token = token
        # Identifies the request and its retries. It is empty in the initiator.
        self.call = call and digest(call)
        # Whether an earlier attempt of the request can have run its steps in another nested saga.
        self.lasting = bool(token) and call.startswith(_LASTING)
        self.effects: set[str] = set()
        self.receipts: list[str] = []
        self.unkeyed_steps: set[str] = set()
        self._caller_tag = caller_tag
        self._calls: Counter[str] = Counter()

    @staticmethod
    def of_request(route: str, header: Callable[[str], str | None]) -> "SagaScope | None":
        if not (url := header("Long-Running-Action")):
            return None
        call, _, token = (header("Assent-Call") or "").partition(";")
        tagged, _, tag = (header("Assent-Call-Tag") or "").partition(";")
        return SagaScope(
            re.split(r", *(?=https?://)", url)[-1],
            token if _RECEIPT.fullmatch(token) else None,
            call or route,
            tag if call and tagged == call and _TAG.fullmatch(tag) else None,
        )

    def cancel(self, message: str) -> SagaCancelledError:
        return self.fail(SagaCancelledError(self.id, message))

    def add_receipt(self, receipt: str) -> None:
        with self.lock:
            self.receipts = [*(other for other in self.receipts if other != receipt), receipt][-_MAX_RECEIPTS:]

    def next_call_id(self, request: httpx.Request) -> str:
        """Returns an ID that is the same when this service's own request is retried."""
        target = digest(f"{self.call} {request.method} {request.url}")
        with self.lock:
            self._calls[target] += 1
            return (_LASTING if self.lasting else "") + digest(f"{target} {self._calls[target]}")[:32]

    @property
    def has_effects(self) -> bool:
        return bool(self.effects or self.receipts or self.failure or self._calls)

    def response_headers(self) -> dict[str, str]:
        tokens = [*sorted(self.effects), *(["uncertain"] if self.failure else []), *self.receipts]
        effects = ", ".join(tokens or ["none"]) + (f", saga={self._caller_tag}" if self._caller_tag else "")
        return {"Assent-Call-Effects": effects} | ({"Cache-Control": "no-store"} if tokens else {})


class SagaPropagation(Propagation):
    """`step` is the local transaction in which the calls are made, if any."""

    def __init__(self, saga: SagaScope, step: Scope | None) -> None:
        self._saga = saga
        self._step = step
        self._tag = digest(saga.url)[:16]

    @contextmanager
    def call(self, request: httpx.Request) -> Iterator[Recorder]:
        saga, step = self._saga, self._step or current_scope()
        with saga.operation():
            if saga.failure:
                raise saga.failure
            call = saga.next_call_id(request)
            remove_copied_headers(request, "long-running-action")
            request.headers["Long-Running-Action"] = saga.url
            request.headers["Assent-Call"] = f"{call};{saga.token}" if saga.token else call
            request.headers["Assent-Call-Tag"] = f"{call};{self._tag}"
            set_default_timeout(request)
            joined = (step or saga).savepoints.begin_call(describe_call(request))
            with self.reading(request):
                yield functools.partial(self._record, request, step, joined)

    def lose_body(self, request: httpx.Request) -> None:
        if request.method not in SAFE_METHODS:
            self._saga.cancel(f"{describe_call(request)} received no complete response.")

    def _record(
        self, request: httpx.Request, step: Scope | None, joined: Callable[[], None], response: httpx.Response
    ) -> None:
        saga, call, writes = self._saga, describe_call(request), request.method not in SAFE_METHODS
        tokens = response.headers.get_list("Assent-Call-Effects", split_commas=True)
        tags = {token for token in tokens if token.startswith("saga=")}
        tokens = [token for token in tokens if token not in {*tags, "none", ""}]
        if tags - {f"saga={self._tag}"}:
            if writes and tokens:
                saga.cancel(f"The response to {call} belongs to another saga. Keep gateways from replaying it.")
            tokens = []
        for receipt in filter(_RECEIPT.fullmatch, tokens):
            saga.add_receipt(receipt)
        effects = {token for token in tokens if not _RECEIPT.fullmatch(token)}
        if not response.is_success and (writes or "applied" in effects):
            saga.cancel(
                f"{call} failed with status {response.status_code}. To let the saga continue after a refusal, "
                "return the refusal as the step's result, with a 2xx status."
            )
        elif effects - _PASSED_ON - {"failed"}:
            saga.cancel(f"{call} may have left a step whose result is unknown. See the log of that service.")
        elif response.is_success and "failed" in effects:
            saga.cancel(f"{call} reported success, although its last step failed. Return a refusal from the step.")
        if writes and response.is_success:
            effects.add("applied")
        saga.effects |= effects & _PASSED_ON
        if step and "applied" in effects:
            step.shared = True
            joined()
