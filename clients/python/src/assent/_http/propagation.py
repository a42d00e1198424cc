"""Business calls: the httpx transports that apply the rules of a transaction or saga."""

import re
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import AbstractContextManager, aclosing, closing, contextmanager, nullcontext, suppress
from typing import Any

import httpx

SAFE_METHODS = ("GET", "HEAD", "OPTIONS")
SECOND_CALL = (
    "The transaction has already called this participant, which accepts only one call in each transaction. "
    "Send a list in one call, or give each process of a FastAPI or Node.js service an `instance_url` (`instanceUrl`)."
)

_PROPAGATED = re.compile(
    r"assent-(transaction|timeout|protocol|waiting|branches|resend|path|prepare|optional|undo|unpropagated)"
)
_DEFAULT_TIMEOUT = 30.0

type Recorder = Callable[[httpx.Response], None]


class Propagation:
    """The rules for a call. This base class serves calls that belong to no transaction or saga."""

    def call(self, request: httpx.Request) -> AbstractContextManager[Recorder]:
        """Sets the request's headers and timeouts, and encloses the call until its response has been recorded."""
        set_default_timeout(request)
        return nullcontext(lambda _: None)

    def resend(self, request: httpx.Request, response: httpx.Response) -> httpx.Request | None:
        """Returns the request to send next, if the call has reached the wrong instance and has not run."""
        return None

    def check_deadline(self) -> None:
        """Runs for each part of a response's body."""

    def lose_body(self, request: httpx.Request) -> None:
        """Records that the application has not received the call's result."""

    @contextmanager
    def reading(self, request: httpx.Request) -> Iterator[None]:
        try:
            yield
        except GeneratorExit:  # The application has read all that it needs.
            raise
        except BaseException:
            self.lose_body(request)
            raise


class PropagatingTransport(httpx.BaseTransport):
    def __init__(self, propagation_for: Callable[[httpx.URL], Propagation], transport: httpx.BaseTransport) -> None:
        self._propagation_for = propagation_for
        self._transport = transport

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        propagation = self._propagation_for(request.url)
        with propagation.call(request) as record:
            attempt: httpx.Request | None = request
            while attempt:
                response = self._transport.handle_request(attempt)
                if is_problem(response, request.method):
                    with closing(_Body(propagation, request, response.stream)) as body:
                        read_problem(response, b"".join(body))
                attempt = propagation.resend(attempt, response)
            record(response)
        response.stream = _Body(propagation, request, response.stream)
        return response


class AsyncPropagatingTransport(httpx.AsyncBaseTransport):
    def __init__(
        self, propagation_for: Callable[[httpx.URL], Propagation], transport: httpx.AsyncBaseTransport
    ) -> None:
        self._propagation_for = propagation_for
        self._transport = transport

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        propagation = self._propagation_for(request.url)
        with propagation.call(request) as record:
            attempt: httpx.Request | None = request
            while attempt:
                response = await self._transport.handle_async_request(attempt)
                if is_problem(response, request.method):
                    async with aclosing(_Body(propagation, request, response.stream)) as body:
                        read_problem(response, b"".join([chunk async for chunk in body]))
                attempt = propagation.resend(attempt, response)
            record(response)
        response.stream = _Body(propagation, request, response.stream)
        return response


class _Body(httpx.SyncByteStream, httpx.AsyncByteStream):
    """Stops a response body that continues after the deadline. The timeouts of httpx limit only each single read."""

    def __init__(self, propagation: Propagation, request: httpx.Request, stream: Any) -> None:
        self._request = request
        self._propagation = propagation
        self._stream = stream

    def __iter__(self) -> Iterator[bytes]:
        with self._propagation.reading(self._request):
            for chunk in self._stream:
                self._propagation.check_deadline()
                yield chunk

    async def __aiter__(self) -> AsyncIterator[bytes]:
        with self._propagation.reading(self._request):
            async for chunk in self._stream:
                self._propagation.check_deadline()
                yield chunk

    def close(self) -> None:
        self._stream.close()

    async def aclose(self) -> None:
        await self._stream.aclose()


def remove_copied_headers(request: httpx.Request, *more: str) -> None:
    """Removes the headers of another call, which the application may have copied from its own request."""
    for name in list(request.headers):
        if _PROPAGATED.match(name) or name.startswith(more):
            del request.headers[name]


def set_default_timeout(request: httpx.Request) -> None:
    timeouts = request.extensions["timeout"].items()
    request.extensions["timeout"] = {phase: limit or _DEFAULT_TIMEOUT for phase, limit in timeouts}


def describe_call(request: httpx.Request) -> str:
    return f"{request.method} {request.url.copy_with(userinfo=b'', query=None)}"


def is_problem(response: httpx.Response, method: str) -> bool:
    """Returns whether the body can explain an abort. Reading any other could turn a harmless error into one."""
    media_type: str = response.headers.get("Content-Type", "")
    relevant = response.status_code == 409 or (response.is_error and method not in SAFE_METHODS)
    return relevant and media_type.startswith("application/problem+json")


def read_problem(response: httpx.Response, body: bytes) -> None:
    """Keeps the problem, and explains a second call in the reason phrase, which `raise_for_status` quotes."""
    response.stream = httpx.ByteStream(body)
    with suppress(ValueError, AttributeError, httpx.DecodingError):
        problem = httpx.Response(409, headers=response.headers, content=body).json()
        if problem.get("type") == "urn:assent:problem:branch-prepared":
            response.extensions["reason_phrase"] = SECOND_CALL.encode()
        response.extensions["assent_problem"] = problem


def problem_of(response: httpx.Response, *kinds: str) -> dict[str, Any] | None:
    """Returns the problem that `read_problem` has found, if it is a conflict of one of these kinds."""
    problem: dict[str, Any] = response.extensions.get("assent_problem", {})
    types = [f"urn:assent:problem:{kind}" for kind in kinds]
    return problem if response.status_code == 409 and problem.get("type") in types else None


def detail_of(response: httpx.Response, *, own: bool = True) -> str:
    """Returns the explanation of one of Assent's `own` problems, or else of the application's, after a space.

    The application's can contain customers' data, so it must not become the reason of an abort.
    """
    problem = response.extensions.get("assent_problem", {})
    detail, is_own = problem.get("detail"), str(problem.get("type")).startswith("urn:assent:problem:")
    return f" {detail[:400]}" if isinstance(detail, str) and is_own == own else ""
