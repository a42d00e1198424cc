"""Business calls: propagates the transaction, and collects the branches that the responses report."""

import functools
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import aclosing, closing, contextmanager, suppress
from typing import Any

import httpx

from ._headers import Branch, format_duration, parse_branches, quote
from ._scope import Scope

SAFE_METHODS = ("GET", "HEAD", "OPTIONS")
_SECOND_CALL = (
    "The transaction has already called this participant, which accepts only one call in each transaction. "
    "Send a list in one call instead."
)


class PropagatingTransport(httpx.BaseTransport):
    def __init__(self, scope: Scope, transport: httpx.BaseTransport) -> None:
        self._scope = scope
        self._transport = transport

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        with _call(self._scope, request) as record:
            response = self._transport.handle_request(request)
            if _is_conflict(response):
                with closing(_Body(self._scope, response.stream)) as body:
                    _explain_conflict(response, b"".join(body))
            return record(response)


class AsyncPropagatingTransport(httpx.AsyncBaseTransport):
    def __init__(self, scope: Scope, transport: httpx.AsyncBaseTransport) -> None:
        self._scope = scope
        self._transport = transport

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        with _call(self._scope, request) as record:
            response = await self._transport.handle_async_request(request)
            if _is_conflict(response):
                async with aclosing(_Body(self._scope, response.stream)) as body:
                    _explain_conflict(response, b"".join([chunk async for chunk in body]))
            return record(response)


class _Body(httpx.SyncByteStream, httpx.AsyncByteStream):
    """Stops a response body that continues after the deadline. The timeouts of httpx limit only each single read."""

    def __init__(self, scope: Scope, stream: Any) -> None:
        self._scope = scope
        self._stream = stream

    def __iter__(self) -> Iterator[bytes]:
        for chunk in self._stream:
            self._check()
            yield chunk

    async def __aiter__(self) -> AsyncIterator[bytes]:
        async for chunk in self._stream:
            self._check()
            yield chunk

    def close(self) -> None:
        self._stream.close()

    async def aclose(self) -> None:
        await self._stream.aclose()

    def _check(self) -> None:
        if not self._scope.ended:
            self._scope.require_time()


def _describe(request: httpx.Request) -> str:
    return f"{request.method} {request.url.copy_with(userinfo=b'', query=None)}"


def _is_conflict(response: httpx.Response) -> bool:
    media_type: str = response.headers.get("Content-Type", "")
    return response.status_code == 409 and media_type.startswith("application/problem+json")


def _explain_conflict(response: httpx.Response, body: bytes) -> None:
    """Puts the explanation of a second call into the reason phrase, which `raise_for_status` quotes."""
    response.stream = httpx.ByteStream(body)
    with suppress(ValueError, AttributeError, httpx.DecodingError):
        problem = httpx.Response(409, headers=response.headers, content=body).json()
        if problem.get("type") == "urn:assent:problem:branch-prepared":
            response.extensions["reason_phrase"] = _SECOND_CALL.encode()


def _is_optional(request: httpx.Request) -> bool:
    return bool(request.extensions.get("assent_optional"))


@contextmanager
def _call(scope: Scope, request: httpx.Request) -> Iterator[Callable[[httpx.Response], httpx.Response]]:
    with scope.operation():
        # This also stops a redirect or a retry, unless the call that caused it was optional.
        if scope.failure:
            raise scope.failure
        scope.require_time()
        remaining = scope.remaining
        request.headers["Assent-Transaction"] = scope.id
        request.headers["Assent-Timeout"] = format_duration(remaining)
        # The Spring SDK then sends Assent-Branch even if the call used no branch.
        request.headers["Assent-Path"] = "unproven"
        request.headers.pop("Assent-Optional", None)
        if _is_optional(request):
            request.headers["Assent-Optional"] = "?1"
        scope.shared = True
        if scope.protocol:
            request.headers["Assent-Protocol"] = scope.protocol
        if scope.waiting:
            request.headers["Assent-Waiting"] = ", ".join(map(quote, scope.waiting))
        timeouts = request.extensions["timeout"].items()
        request.extensions["timeout"] = {phase: min(limit or remaining, remaining) for phase, limit in timeouts}
        try:
            yield functools.partial(_record, scope, request, scope.savepoints.begin_call(_describe(request)))
        except BaseException as error:
            scope.abort(f"{_describe(request)} received no response ({type(error).__name__}).")
            raise


def _record(
    scope: Scope, request: httpx.Request, joined: Callable[[], None], response: httpx.Response
) -> httpx.Response:
    if "Assent-Branch-Prepared" in response.headers:
        response.extensions["reason_phrase"] = _SECOND_CALL.encode()
    header = response.headers.get("Assent-Branch", "")
    try:
        for branch in parse_branches(header):
            joined()
            with scope.lock:
                _merge(scope, branch)
    except ValueError as error:
        scope.abort(f"The Assent-Branch header of {_describe(request)} is invalid: {error}.")
    if not _is_optional(request):
        _require_success(scope, request, response)
    response.stream = _Body(scope, response.stream)
    return response


def _require_success(scope: Scope, request: httpx.Request, response: httpx.Response) -> None:
    header = response.headers.get("Assent-Branch")
    if response.has_redirect_location:
        scope.abort(f"{_describe(request)} was redirected. Call the final URL, and check its trailing slash.")
    elif request.method not in SAFE_METHODS:
        if not response.is_success:
            hint = f" {_SECOND_CALL}" if response.reason_phrase == _SECOND_CALL else ""
            scope.abort(f"{_describe(request)} failed with status {response.status_code}.{hint}")
        elif not header:
            scope.abort(
                f"{_describe(request)} responded without Assent-Branch, so its work may have committed separately. "
                "Make the route a branch and let gateways pass the Assent headers. Use another HTTP client for a "
                "service that does not take part. If the call need not write, pass "
                "extensions={'assent_optional': True}."
            )


def _merge(scope: Scope, branch: Branch) -> None:
    if branch.refused:
        cause = branch.reason or "It gave no reason."
        scope.abort(f"{branch.participant} rolled back: {cause}", "DEADLOCK" if branch.deadlock else "VOTE_NO")
    known = scope.branches.setdefault(branch.participant, branch)
    if known is branch:
        return
    if (known.token, known.endpoint) != (branch.token, branch.endpoint):
        scope.abort(f"{branch.participant} reported two branches. It restarted, or two services share that ID.")
    known.seen += branch.seen
    known.calls = max(known.calls, branch.calls)
