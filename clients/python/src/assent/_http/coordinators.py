"""Requests to the coordinators, with retries and failover."""

import random
import re
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any
from weakref import WeakKeyDictionary

import httpx

from .._connections import Connections
from .._errors import CoordinatorRefusedError, CoordinatorUnavailableError
from .._runtime import Runtime
from .node_watch import NodeWatch, View

type Json = dict[str, Any]
type Secret = str | Callable[[], str] | None

# A node holds a request for three seconds during an election.
_ATTEMPT_TIMEOUT = 5.0
_CONNECT_TIMEOUT = 1.0
_PROBE_TIMEOUT = 2.0
_PROBLEM_TYPES = ("urn:assent:problem:", "about:blank")
# A successful response of the REST API has one of these.
_RESULT_FIELDS = {"state", "outcome", "outcomes", "keys"}
_FOREIGN = "from a proxy or another server"


def base_url(name: str, value: str) -> str:
    try:
        url = httpx.URL(value.strip())
    except httpx.InvalidURL:  # Its message can quote a part of a password.
        url = httpx.URL()
    if url.scheme not in ("http", "https") or not url.host or url.userinfo or url.query or url.fragment:
        raise ValueError(f"`{name}` needs a URL such as http://host:8080, without credentials or a query.")
    return str(url).rstrip("/")


def origin_of(url: str) -> str:
    return "/".join(url.split("/", 3)[:3])


@dataclass(frozen=True)
class Reply:
    status: int
    body: Json
    # Whether an earlier attempt of the request may have arrived.
    repeated: bool = False

    @property
    def problem(self) -> str:
        return str(self.body.get("type", "about:blank")).removeprefix("urn:assent:problem:")

    def require_success(self) -> Json:
        if self.status in (200, 201):
            return self.body
        detail = f"The coordinator responded with {self.status}: {self.body.get('detail', 'no detail')}"
        if errors := self.body.get("errors"):
            detail += f" {errors}"
        if self.status in (401, 403):
            detail += " Check `secret` and its roles."
        raise CoordinatorRefusedError(self.status, self.problem, detail)


class Coordinators:
    """Prefers the leader, but sends the secret only to configured URLs. Any node forwards to the leader."""

    def __init__(self, urls: str | Sequence[str], secret: Secret, runtime: Runtime) -> None:
        listed = urls.split(",") if isinstance(urls, str) else urls
        self.urls = list(dict.fromkeys(base_url("coordinators", url) for url in listed if url.strip()))
        if not self.urls:
            raise ValueError("`coordinators` is empty. List the URL of every coordinator.")
        self.runtime = runtime
        self._secret = secret
        self._preferred = 0
        self._watches = WeakKeyDictionary[Connections, NodeWatch]()

    async def request(self, path: str, body: Json | None, patience: float, key: str | None = None) -> Reply:
        """Repeats a POST, or a GET if there is no body, until it has a final response or `patience` has elapsed."""
        method, headers = "GET" if body is None else "POST", {"Idempotency-Key": key} if key else {}
        return await self.exchange(
            method, f"/v1/transactions{path}", headers, json_reply, patience, body, begins=not path
        )

    async def exchange[R](
        self,
        method: str,
        path: str,
        headers: dict[str, str],
        final: Callable[[httpx.Response], R | None],
        patience: float,
        body: Json | None = None,
        attempt_timeout: float = _ATTEMPT_TIMEOUT,
        *,
        begins: bool = False,
    ) -> R:
        """Repeats a request until `final` accepts its response. It must accept none of a proxy.

        A request that `begins` a transaction or saga has nothing to lose, so a gateway's 401 or 403 also ends it.
        """
        deadline = time.monotonic() + patience
        node = self._preferred
        failures: dict[str, str] = {}
        attempts, repeated = 0, False
        while True:
            url = self.urls[node]
            limit = min(attempt_timeout, max(deadline - time.monotonic(), 1.0))
            request = httpx.Request(method, url + path, json=body, headers=headers)
            self._complete(request, limit)
            attempts += 1
            pause = 0.0 if attempts % len(self.urls) else min(1.0, 0.05 * attempts) * random.uniform(0.5, 1)
            try:
                with self._watch(url):
                    response = await self._send(url, request)
                response.extensions["assent_repeated"] = repeated
                repeated |= response.status_code != 429
                if reply := final(response):
                    leader = response.headers.get("Assent-Leader", "").rstrip("/")
                    self._preferred = self.urls.index(leader) if leader in self.urls else node
                    return reply
                if begins and response.status_code in (401, 403):
                    Reply(response.status_code, {}).require_success()
                failures[url] = _describe(response)
                if problem_in(response) and (seconds := response.headers.get("Retry-After", "")).isdecimal():
                    pause = min(float(seconds), _ATTEMPT_TIMEOUT)
            except (httpx.HTTPError, OSError) as error:
                failures[url] = repr(error)
                repeated |= not isinstance(error, httpx.ConnectError | httpx.ConnectTimeout)
            node = self._preferred = (node + 1) % len(self.urls)
            if time.monotonic() + pause >= deadline:
                causes = "; ".join(f"{url}: {failure}" for url, failure in failures.items())
                remedy = (
                    "Check that a majority of them is running, that `coordinators` has their URLs, "
                    "and for https that SSL_CERT_FILE includes their CA."
                )
                raise CoordinatorUnavailableError(f"No coordinator is available ({causes}). {remedy}")
            await self.runtime.sleep(pause)

    def _complete(self, request: httpx.Request, timeout: float) -> None:
        request.extensions["timeout"] = httpx.Timeout(timeout, connect=_CONNECT_TIMEOUT).as_dict()
        if secret := self.secret():
            request.headers["Authorization"] = f"Bearer {secret}"

    async def _send(self, url: str, request: httpx.Request) -> httpx.Response:
        response = await self.runtime.connections(url).send(request)
        self._watch(url).restart_silence()
        return response

    def _watch(self, url: str) -> NodeWatch:
        connections = self.runtime.connections(url)
        return self._watches.get(connections) or self._watches.setdefault(
            connections, NodeWatch(url, self.urls, self._probe, self.runtime)
        )

    async def _probe(self, url: str) -> View | None:
        """Requests a node's own view of the cluster, for which that node asks no other."""
        request = httpx.Request("GET", f"{url}/v1/cluster", headers={"Assent-Forwarded": "1"})
        self._complete(request, _PROBE_TIMEOUT)
        response = await self._send(url, request)
        view = _json_object(response)
        return view if response.is_success and "nodes" in view and "groups" in view else None

    def secret(self) -> str | None:
        if not (secret := self._secret() if callable(self._secret) else self._secret):
            return None
        # The HTTP library would quote an invalid value in its error.
        if not re.fullmatch(r"[ -~]+", secret.strip()):
            raise ValueError("`secret` must be one line of ASCII characters.")
        return secret.strip()


def json_reply(response: httpx.Response) -> Reply | None:
    if response.status_code in (202, 408, 429) or response.is_server_error:
        return None
    body = _json_object(response) if response.is_success else problem_in(response)
    if not body or (response.is_success and _RESULT_FIELDS.isdisjoint(body)):
        return None
    return Reply(response.status_code, body, response.extensions["assent_repeated"])


def problem_in(response: httpx.Response) -> Json | None:
    """Returns the body of an error response, if it is a coordinator's."""
    body = _json_object(response)
    return body if response.is_error and str(body.get("type")).startswith(_PROBLEM_TYPES) else None


def _json_object(response: httpx.Response) -> Json:
    try:
        return body if isinstance(body := response.json(), dict) else {}
    except ValueError:
        return {}


def _describe(response: httpx.Response) -> str:
    """Quotes no other server's page, which can repeat the request with its secret."""
    if problem := problem_in(response):
        return f"status {response.status_code} {problem['type']} {str(problem.get('detail'))[:300]!r}"
    return "status 202, no outcome yet" if response.status_code == 202 else f"status {response.status_code} {_FOREIGN}"
