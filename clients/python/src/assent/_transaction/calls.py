"""Calls in a transaction: sends its headers, and collects the branches that the responses report."""

import functools
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager

import httpx

from .._http.headers import Branch, branches_of, is_foreign, parse_list, quote
from .._http.hosts import PropagationHosts
from .._http.propagation import (
    SAFE_METHODS,
    SECOND_CALL,
    Propagation,
    Recorder,
    describe_call,
    detail_of,
    problem_of,
    remove_copied_headers,
)
from .._scopes.context import in_optional_block, is_optional
from .._scopes.scope import Scope
from .routing import REMEDY, next_attempt, prepare_attempt

_OPTIONAL_REMEDY = "If the transaction can commit without this call, make it in `with optional():`."


class TransactionPropagation(Propagation):
    def __init__(self, scope: Scope, hosts: PropagationHosts) -> None:
        self._scope = scope
        self._hosts = hosts

    def call(self, request: httpx.Request) -> AbstractContextManager[Recorder]:
        return _call(self._scope, request)

    def resend(self, request: httpx.Request, response: httpx.Response) -> httpx.Request | None:
        return next_attempt(self._scope, self._hosts, request, response)

    def check_deadline(self) -> None:
        if not self._scope.ended:
            self._scope.require_time()

    def lose_body(self, request: httpx.Request) -> None:
        if request.method not in SAFE_METHODS and not self._scope.ended:
            _fail_call(self._scope, request, "no response", "received an incomplete response.")


@contextmanager
def _call(scope: Scope, request: httpx.Request) -> Iterator[Recorder]:
    with scope.operation():
        # This also stops a redirect or a retry, unless the call that caused it was optional.
        if scope.failure:
            raise scope.failure
        remove_copied_headers(request)
        request.headers["Assent-Transaction"] = scope.id
        prepare_attempt(scope, request)
        # The Spring SDK then sends Assent-Branch even if the call used no branch.
        request.headers["Assent-Path"] = "unproven"
        if is_optional(request):
            request.headers["Assent-Optional"] = "?1"
        # With the extension alone, a program commits the work of a failed call, such as a recorded decline.
        if in_optional_block.get():
            request.headers["Assent-Undo"] = "?1"
        scope.shared = True
        if scope.protocol:
            request.headers["Assent-Protocol"] = scope.protocol
        if scope.waiting:
            request.headers["Assent-Waiting"] = ", ".join(map(quote, scope.waiting))
        try:
            yield functools.partial(_record, scope, request, scope.savepoints.begin_call(describe_call(request)))
        except BaseException as error:
            _fail_call(scope, request, "no response", f"received no response ({type(error).__name__}).")
            raise


def _fail_call(scope: Scope, request: httpx.Request, failure: object, message: str) -> None:
    scope.abort(f"{describe_call(request)} {message}", cause=(request.url.netloc.decode(), str(failure)))


def _record(scope: Scope, request: httpx.Request, joined: Callable[[], None], response: httpx.Response) -> None:
    if "Assent-Branch-Prepared" in response.headers:
        response.extensions["reason_phrase"] = SECOND_CALL.encode()
    if problem_of(response, "branch-lost", "branch-elsewhere"):
        explanation = response.extensions.get(REMEDY) or detail_of(response)
        _fail_call(scope, request, response.status_code, f"did not reach its branch:{explanation}")
    try:
        members = parse_list(response.headers.get("Assent-Branch", ""))
        branches = branches_of(members)
        if branches and is_foreign(members, scope.id):
            branches = []
            if request.method not in SAFE_METHODS:
                scope.abort(
                    f"The response to {describe_call(request)} belongs to another transaction. "
                    "Keep caches and gateways from replaying the responses of this route."
                )
        for branch in branches:
            joined()
            with scope.lock:
                _merge(
                    scope, branch, response, "" if is_optional(request) or branch.deadlock else f" {_OPTIONAL_REMEDY}"
                )
        if branches and "Assent-Undo" in request.headers:
            _require_undo(scope, request, response, members[-1][1].get("optional"))
    except ValueError as error:
        scope.abort(f"The Assent-Branch header of {describe_call(request)} is invalid: {error}.")
    if not is_optional(request):
        _require_success(scope, request, response)
    if scope.failure and (detail := detail_of(response, own=False)):
        scope.failure.add_note(f"{describe_call(request)} responded:{detail}")


def _require_undo(scope: Scope, request: httpx.Request, response: httpx.Response, result: str | None) -> None:
    """Checks that the status agrees with the service's report on the work, which is `undone`, `kept` or missing."""
    if response.is_error and result not in ("undone", "kept") and request.method not in SAFE_METHODS:
        message = (
            f"failed with status {response.status_code}, and the service has not undone its work. "
            "Upgrade its SDK, and let gateways forward Assent-Optional and Assent-Undo."
        )
        _fail_call(scope, request, response.status_code, message)
    elif not response.is_error and result == "undone":
        scope.abort(f"{describe_call(request)} was undone, but a proxy or an error page has replaced its error status.")


def _require_success(scope: Scope, request: httpx.Request, response: httpx.Response) -> None:
    header, status = response.headers.get("Assent-Branch"), response.status_code
    if response.has_redirect_location:
        _fail_call(scope, request, status, "was redirected. Call the final URL, and check its trailing slash.")
    elif request.method not in SAFE_METHODS:
        if not response.is_success:
            hint = (
                f" {SECOND_CALL}"
                if response.reason_phrase == SECOND_CALL
                else f"{detail_of(response)} {_OPTIONAL_REMEDY}"
            )
            _fail_call(scope, request, status, f"failed with status {status}.{hint}")
        elif not header:
            message = (
                "responded without Assent-Branch, so its work may have committed separately. "
                "Make the route a branch and let gateways pass the Assent headers. Omit a service that does not take "
                "part from `propagation_hosts`. If the call need not write, make it in `with optional():`."
            )
            _fail_call(scope, request, "no branch", message)


def _merge(scope: Scope, branch: Branch, response: httpx.Response, remedy: str) -> None:
    if branch.refused:
        text, detail = branch.reason or "It gave no reason.", detail_of(response)
        message = f"{branch.participant} rolled back: {text}{'' if detail.strip() in text else detail}{remedy}"
        scope.abort(
            message, "DEADLOCK" if branch.deadlock else "VOTE_NO", (branch.participant, str(response.status_code))
        )
    known = scope.branches.setdefault(branch.participant, branch)
    if known is branch:
        return
    if (known.token, known.endpoint) != (branch.token, branch.endpoint):
        scope.abort(f"{branch.participant} reported two branches. It restarted, or two services share that ID.")
    known.seen += branch.seen
    known.calls = max(known.calls, branch.calls)
