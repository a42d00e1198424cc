"""Calls through the `requests` library."""

import io
from collections.abc import Iterator
from typing import Any
from weakref import WeakValueDictionary

import httpx
from requests import PreparedRequest, Response
from requests.adapters import HTTPAdapter
from requests.exceptions import ChunkedEncodingError
from requests.structures import CaseInsensitiveDict
from urllib3 import HTTPResponse, Retry, Timeout
from urllib3.exceptions import HTTPError

from ._client import Assent, AsyncAssent
from ._http.propagation import Propagation, is_problem, read_problem
from ._outgoing import Caller, Unpropagated
from ._scopes.context import independent

__all__ = ["AssentAdapter"]

# An adapter refers to its client by a key, because requests copies and pickles adapters with their sessions.
_clients: WeakValueDictionary[int, Assent[Any] | AsyncAssent[Any]] = WeakValueDictionary()


class AssentAdapter(HTTPAdapter):
    """Sends the current transaction or saga with each call to one of the client's `propagation_hosts`.

    It accepts the options of `HTTPAdapter`, and behaves like that class outside transactions and sagas. Another thread
    is outside them too, unless a `ContextThreadPoolExecutor` runs it.

    Example::

        session = requests.Session()
        session.mount("http://wallet:8000/", AssentAdapter(assent))
    """

    def __init__(self, assent: Assent[Any] | AsyncAssent[Any], **options: Any) -> None:
        self._client_key = id(assent)
        self._hosts = assent._hosts
        _clients[self._client_key] = assent
        super().__init__(**options)

    def __getstate__(self) -> dict[str, Any]:
        state = {name: getattr(self, name, None) for name in self.__attrs__}
        return state | {"max_retries": self._retries, "_client_key": self._client_key, "_hosts": self._hosts}

    @property
    def max_retries(self) -> Retry:
        """Disables retries in a transaction or saga. One would hide the attempt before it, which may have done work."""
        # Library internals: `HTTPAdapter.max_retries` is a plain attribute.
        return Retry(0, read=False) if Caller(self._hosts).has_context else self._retries

    @max_retries.setter
    def max_retries(self, retries: Retry) -> None:
        self._retries = retries

    def send(
        self, request: PreparedRequest, stream: bool = False, timeout: Any = None, *args: Any, **kwargs: Any
    ) -> Response:
        if not (caller := Caller(self._hosts)).has_context:
            return super().send(request, stream, timeout, *args, **kwargs)
        # `Propagation` works with the types of httpx, so `call` and `result` mirror the request and its response.
        call = httpx.Request(str(request.method), str(request.url))
        call.headers = httpx.Headers(dict(request.headers), encoding="latin-1")
        propagation = caller.propagation_for(call.url)
        if isinstance(propagation, Unpropagated):
            propagation.mark(call)
            sent = _copy_for_attempt(request, call, call)
            with independent():  # The adapter's retries apply.
                stubbed = self._respond_in_test(sent)
                return super().send(sent, stream, timeout, *args, **kwargs) if stubbed is None else stubbed
        call.extensions["timeout"] = _timeouts(timeout)
        with propagation.call(call) as record:
            attempt: httpx.Request | None = call
            while attempt:
                sent = _copy_for_attempt(request, call, attempt)
                if (stubbed := self._respond_in_test(sent)) is None:
                    timeouts = tuple(attempt.extensions["timeout"].values())
                    response = super().send(sent, stream, timeouts, *args, **kwargs)
                else:
                    response = stubbed
                result = _mirror_response(response, call.method, stream=stream)
                # A call that has reached the wrong instance is sent again, unless its body can be read only once.
                repeatable = isinstance(request.body, str | bytes | None)
                attempt = propagation.resend(attempt, result) if repeatable else None
            record(result)
        _watch_body(response, propagation, call)
        return response

    def _respond_in_test(self, request: PreparedRequest) -> Response | None:
        client = _clients.get(self._client_key)
        if not (client and (respond := client._test_calls)):
            return None
        headers = dict(request.headers)
        reply = respond(httpx.Request(str(request.method), str(request.url), headers=headers, content=request.body))
        raw = HTTPResponse(io.BytesIO(reply.read()), dict(reply.headers), reply.status_code, preload_content=False)
        return self.build_response(request, raw)


def _copy_for_attempt(request: PreparedRequest, call: httpx.Request, attempt: httpx.Request) -> PreparedRequest:
    """Leaves the original without the client's headers, because the application or a redirect can send it again."""
    sent = request.copy()
    sent.headers = CaseInsensitiveDict(attempt.headers)
    sent.url = request.url if attempt.url == call.url else str(attempt.url)
    return sent


def _mirror_response(response: Response, method: str, *, stream: bool) -> httpx.Response:
    """Copies the status and the headers, and the body only if it describes a problem that the client needs."""
    result = httpx.Response(response.status_code, headers=httpx.Headers(dict(response.headers), "latin-1"))
    if not is_problem(result, method):
        return result
    if not stream:
        result.headers.pop("Content-Encoding", None)  # requests has decoded the content.
        read_problem(result, response.content)
    elif response.status_code == 409:  # Any other problem would only add to a message.
        read_problem(result, _peek(response, method))
    return result


def _timeouts(timeout: Any) -> dict[str, float | None]:
    if isinstance(timeout, Timeout):
        timeout = timeout.clone()
        timeout.start_connect()
        timeout = Timeout.resolve_default_timeout(timeout.connect_timeout), timeout.read_timeout
    connect, read = timeout if isinstance(timeout, tuple) else (timeout, timeout)
    return {"connect": connect, "read": read}


def _peek(response: Response, method: str) -> bytes:
    """Returns the encoded body, and lets the application read it again from `raw`."""
    raw = response.raw
    try:
        body: bytes = raw.read(decode_content=False)
    except HTTPError as error:
        raise ChunkedEncodingError(error) from error
    response.raw = HTTPResponse(
        io.BytesIO(body),
        raw.headers,
        raw.status,
        raw.version,
        reason=raw.reason,
        preload_content=False,
        decode_content=False,
        # Library internals: a session takes its cookies from `_original_response`.
        original_response=raw._original_response,
        request_method=method,
    )
    return body


def _watch_body(response: Response, propagation: Propagation, call: httpx.Request) -> None:
    # Library internals: replacing `raw.stream` applies the deadline to the body, and detects an incomplete one.
    read = response.raw.stream

    def stream(*args: Any, **kwargs: Any) -> Iterator[bytes]:
        with propagation.reading(call):
            for chunk in read(*args, **kwargs):
                propagation.check_deadline()
                yield chunk

    vars(response.raw)["stream"] = stream
