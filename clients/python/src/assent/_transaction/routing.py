"""Leads a call to the process that holds its branch. See "Reaching a holder" in the client protocol."""

import httpx

from .._http.coordinators import origin_of
from .._http.headers import Branch, format_duration, quote
from .._http.hosts import PropagationHosts
from .._http.propagation import problem_of
from .._scopes.scope import Scope

_MAX_HEADER = 4096
_MAX_RESENDS = 8
_RESENDS = "assent_resends"
# The extension of a response that explains why the call could not go to its holder.
REMEDY = "assent_remedy"


def prepare_attempt(scope: Scope, request: httpx.Request) -> None:
    """Sets the headers and timeouts that can differ between two attempts of a call."""
    scope.require_time()
    remaining = scope.remaining
    request.headers["Assent-Timeout"] = format_duration(remaining)
    timeouts = request.extensions["timeout"].items()
    request.extensions["timeout"] = {phase: min(limit or remaining, remaining) for phase, limit in timeouts}
    listed = ", ".join(
        f"{quote(branch.participant)};token={quote(str(branch.token))};endpoint={quote(branch.endpoint)}"
        for branch in _open_branches(scope)
    )
    if 0 < len(listed) <= _MAX_HEADER:
        request.headers["Assent-Branches"] = listed


def next_attempt(
    scope: Scope, hosts: PropagationHosts, request: httpx.Request, response: httpx.Response
) -> httpx.Request | None:
    problem, resends = problem_of(response, "branch-elsewhere"), request.extensions.get(_RESENDS, 0)
    if not problem or "endpoint=" in response.headers.get("Assent-Branch", ""):
        return None
    holder = _holder_url(scope, request.url, str(problem.get("instanceUrl")), str(problem.get("instance")))
    if holder and holder not in hosts:
        response.extensions[REMEDY] = f" Add {holder.netloc.decode()} to `propagation_hosts`."
        holder = None
    if scope.failure or resends >= _MAX_RESENDS or not isinstance(request.stream, httpx.ByteStream):
        return None
    extensions = {**request.extensions, _RESENDS: _MAX_RESENDS if holder else resends + 1}
    attempt = httpx.Request(
        request.method, holder or request.url, headers=request.headers, stream=request.stream, extensions=extensions
    )
    if holder:
        attempt.headers["Host"] = holder.netloc.decode()
    prepare_attempt(scope, attempt)
    return attempt


def _holder_url(scope: Scope, url: httpx.URL, instance_url: str, instance_path: str) -> httpx.URL | None:
    """The call carries the application's credentials, so only the origin of a known branch can receive it."""
    origin = origin_of(instance_url)
    known = any(origin_of(branch.endpoint) == origin for branch in _open_branches(scope))
    if not (known and origin.startswith(("https://", f"{url.scheme}://"))):
        return None
    path, mark, query = url.raw_path.decode().partition("?")
    if instance_path.startswith("/") and path.endswith(instance_path):  # A gateway may have removed a prefix.
        path = instance_path
    return httpx.URL(origin + path + mark + query)


def _open_branches(scope: Scope) -> list[Branch]:
    with scope.lock:
        return [branch for branch in (scope.listed | scope.branches).values() if branch.token]
