"""Begins a transaction and determines its outcome."""

import hashlib
import re
import time
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from datetime import timedelta
from typing import Literal, TypedDict

from .._database.after_commit import require_capacity, run_callbacks, run_callbacks_later
from .._database.branch import LocalBranch, Participant
from .._database.keys import KeyRow
from .._errors import (
    AssentError,
    CoordinatorRefusedError,
    CoordinatorUnavailableError,
    HeuristicOutcomeError,
    OutcomeUnknownError,
    TransactionAbortedError,
    TransactionInProgressError,
    UsageError,
    describe,
)
from .._http.coordinators import Coordinators, Json, Reply
from .._http.headers import MAX_TIMEOUT, TRANSACTION_ID, format_duration
from .._log import log
from .._scopes.context import INDEPENDENT, context, current_scope, on_begin, request_header
from .._scopes.scope import Scope
from .results import already_committed

DEFAULT_TIMEOUT = 30.0
_BEGIN_PATIENCE = 10.0
_ABORT_PATIENCE = 2.0
# The time after a transaction's deadline in which the coordinators are expected to report its outcome.
_GRACE = 5.0
_ACKNOWLEDGEMENT_PATIENCE = 3.0
_VISIBILITY_PATIENCE = 60.0
_MAX_ATTEMPTS = 100
_NOT_IN_LABEL = re.compile(r"[\s\]]")

type _Reread = Callable[[float], Awaitable[Reply]]


class TransactionOptions(TypedDict, total=False):
    """The keyword arguments of `transaction()`."""

    timeout: float | timedelta
    name: str
    labels: Mapping[str, str]
    protocol: Literal["TWO_PHASE", "PAXOS_COMMIT"]
    idempotency_key: str | None
    fingerprint: str | None


class Initiation[D]:
    """One `transaction()` block. After `begin` has returned, `finish` must run."""

    scope: Scope

    def __init__(self, coordinators: Coordinators, participant: Participant[D] | None) -> None:
        self._coordinators = coordinators
        self._participant = participant
        self.branch: LocalBranch[D] | None = None
        self._visible = False
        self._key_row: KeyRow | None = None

    async def begin(self, service: str | None, options: TransactionOptions) -> None:
        if outer := current_scope():
            raise outer.misuse(
                f"A transaction cannot begin inside transaction {outer.id}. Use `assent.db` and `assent.http` in a "
                "@branch handler to continue it, or `with independent():` to begin an unrelated one."
            )
        if request_header.get()("Assent-Unpropagated") and context.get() is not INDEPENDENT:
            raise UsageError(
                "The calling service has a transaction that it did not send, and a new one would survive its abort. "
                "Use @branch and list this host in the caller's assent.propagation.hosts, propagationHosts or "
                "propagation_hosts, or use `with independent():`."
            )
        self._service = service or "initiator"
        timeout = _timeout(options)
        request = _begin_request(service, timeout, options)
        key = options.get("idempotency_key")
        if key is None:
            view = (await self._coordinators.request("", request, min(timeout, _BEGIN_PATIENCE))).require_success()
        elif key == "" or not service:
            raise ValueError("An idempotency key must not be empty, and needs a client with `name` or `participant`.")
        else:
            hashed = _hash(f"{service}\n{key}")
            operation = _hash(f"{options.get('name') or ''}\n{options.get('fingerprint') or ''}")
            if row := await self._find_key(hashed):
                await self._confirm_row(row, operation)
                raise already_committed(row.transaction_id, row.result)
            view = await self._begin_once(hashed, request, timeout)
            self._key_row = KeyRow(hashed, operation, _id_of(view))
        self.scope = Scope(_id_of(view), timeout, request["protocol"])
        if notify := on_begin.get():
            notify(self.scope)

    async def _find_key(self, key: str) -> KeyRow | None:
        """Returns the key's row, which survives a restore of the coordinators (rule K1)."""
        own = self._participant
        return await own.find_key(key) if own and own.resolver else None

    async def _confirm_row(self, row: KeyRow, operation: str) -> None:
        """Lets a duplicate wait as the first call does. The row proves the commit without a coordinator."""
        if row.operation != operation:
            raise CoordinatorRefusedError(
                422,
                "idempotency-conflict",
                "The idempotency key belongs to a transaction with another name or fingerprint. Give each operation "
                "its own key, but never a retry.",
            )
        try:
            reply = await self._reader(row.transaction_id)(_ACKNOWLEDGEMENT_PATIENCE)
        except CoordinatorUnavailableError:
            return
        if reply.status != 200:
            return
        _check_heuristics(reply.body)
        if reply.body.get("outcome") == "ABORTED":
            raise HeuristicOutcomeError(
                row.transaction_id,
                "has aborted, but this service's database has committed it with this idempotency key. Once the data "
                "is reconciled, free the key with: "
                f"DELETE FROM assent_key WHERE transaction_id = '{row.transaction_id}'",
            )
        await self._await_acknowledgements(reply.body)

    def _reader(self, transaction_id: str) -> _Reread:
        return lambda patience: self._coordinators.request(f"/{transaction_id}", None, patience)

    async def _await_acknowledgements(self, view: Json) -> None:
        reread = self._reader(_id_of(view))
        await self._poll(view, reread, _ACKNOWLEDGEMENT_PATIENCE, lambda later: later.get("state") == "COMMITTED")

    async def _begin_once(self, key: str, request: Json, timeout: float) -> Json:
        """Begins an attempt only after all earlier ones have aborted, so that at most one commits."""
        deadline = time.monotonic() + timeout + _GRACE
        for attempt in range(1, _MAX_ATTEMPTS + 1):
            reply = await self._coordinators.request("", request, min(timeout, _BEGIN_PATIENCE), f"{key}-{attempt}")
            view = reply.require_success()
            if reply.status == 201:
                return view
            if reply.repeated and view.get("state") == "ACTIVE":
                # The lost request has probably begun it, so nobody would end it. Aborting a real duplicate is safe.
                reason = {"message": "The response to its begin request was lost."}
                with suppress(CoordinatorUnavailableError):
                    await self._coordinators.request(f"/{_id_of(view)}/abort", reason, _ABORT_PATIENCE)
            view = await self._await_outcome(view, deadline)
            _check_heuristics(view)
            if view["outcome"] == "COMMITTED":
                await self._confirm_commit(view)
                row = await self._find_key(key)  # It may have appeared since the first search.
                raise already_committed(view["id"], row.result if row and row.transaction_id == view["id"] else None)
        raise AssentError(f"All {_MAX_ATTEMPTS} attempts with this key have aborted. Fix the cause and use a new key.")

    async def _await_outcome(self, view: Json, deadline: float) -> Json:
        path = f"/{_id_of(view)}"
        undecided = TransactionInProgressError(view["id"], "has this idempotency key and is undecided. Retry later.")
        while view.get("outcome") not in ("COMMITTED", "ABORTED"):
            if time.monotonic() >= deadline:
                raise undecided
            await self._coordinators.runtime.sleep(0.1)
            try:
                view = (await self._coordinators.request(path, None, deadline - time.monotonic())).require_success()
            except CoordinatorUnavailableError as error:
                raise undecided from error
        return view

    async def _confirm_commit(self, view: Json) -> None:
        """Lets a duplicate wait as the first call does, and fails it if the service's own database lacks the commit."""
        transaction_id, own = _id_of(view), self._participant
        await self._await_acknowledgements(view)
        branches = [branch for branch in view.get("branches") or () if own and branch["participant"] == own.id]
        if not (own and branches and await self._await_visibility(own.id, view, self._reader(transaction_id))):
            return
        resolved = any(entry.get("branch") == own.id for entry in view.get("heuristics") or ())
        if resolved or branches[0].get("vote") == "READ_ONLY":
            return
        try:
            found = await own.has_committed(transaction_id)
        except Exception as error:
            raise TransactionInProgressError(transaction_id, "has this idempotency key. Retry later.") from error
        if not found:
            raise HeuristicOutcomeError(
                transaction_id,
                "has committed with this idempotency key, but this service's database does not have it. The work was "
                "not run. If the database was restored, reconcile the other services' data. Otherwise give each "
                "environment its own coordinators.",
            )

    async def open_branch(self) -> None:
        if self._participant:
            self.branch = self._participant.create_branch(self.scope)
            self.branch.key_row = self._key_row
            await self.branch.open()

    async def finish(self, error: BaseException | None) -> None:
        """Commits, or aborts if the block has raised `error` or the scope has failed."""
        scope = self.scope
        if error is not None:
            scope.fail(error)
        try:
            if self.branch:
                await self.branch.finish(self._require_capacity)
            scope.end()
        except BaseException as interrupt:
            scope.fail(interrupt)
            await request_abort(self._coordinators, scope, self._service)
            raise
        if not (failure := scope.failure):
            try:
                await self._commit()
            except OutcomeUnknownError:
                self._run_callbacks_later()
                raise
            return
        await request_abort(self._coordinators, scope, self._service)
        if error is not None:
            # The application's exception is often a consequence, such as a field that an error response lacks.
            if failure is not error and isinstance(failure, TransactionAbortedError):
                for note in (str(failure), *getattr(failure, "__notes__", ())):
                    error.add_note(note)
            return
        if isinstance(failure, TransactionAbortedError):
            raise failure
        # The detail becomes the reason of an enclosing saga or branch.
        detail = str(failure) if isinstance(failure, AssentError) else describe(failure)
        raise TransactionAbortedError(scope.id, detail) from failure

    async def _require_capacity(self) -> None:
        require_capacity(self.scope)

    async def _request_commit(self, patience: float) -> Reply:
        branches = [branch.to_json() for branch in self.scope.branches.values()]
        request = {"branches": branches, "wait": format_duration(_ACKNOWLEDGEMENT_PATIENCE)}
        return await self._coordinators.request(f"/{self.scope.id}/commit", request, patience)

    async def _commit(self) -> None:
        scope = self.scope
        try:
            reply = await self._request_commit(scope.remaining + _GRACE)
        except Exception as error:
            raise self._unknown(error) from error
        if reply.status == 200 and reply.body.get("outcome") == "COMMITTED":
            _check_heuristics(reply.body)
            if self._participant:
                self._visible = await self._await_visibility(self._participant.id, reply.body, self._request_commit)
            return
        if reply.problem == "transaction-aborted":
            reason = reply.body.get("reason") or {}
            detail = ": ".join(filter(None, (reason.get("branch"), reason.get("message"))))
            raise TransactionAbortedError(scope.id, detail or "Nothing was committed.", reason.get("code", "PRESUMED"))
        # An earlier attempt may have arrived, so only a confirmed abort proves that nothing has committed.
        refusal = scope.abort(f"The commit request received status {reply.status}: {reply.body.get('detail')}")
        if await request_abort(self._coordinators, scope, self._service):
            raise refusal
        raise self._unknown(refusal.detail)

    async def _await_visibility(self, participant: str, view: Json, reread: _Reread) -> bool:
        """Waits until the resolver has committed the service's own branch, and returns whether it did so in time."""
        if await self._poll(view, reread, _VISIBILITY_PATIENCE, lambda later: _has_committed(participant, later)):
            return True
        log.error(
            "Transaction %s committed, but its changes are not yet visible in this service's database. "
            "Its after-commit callbacks wait for them in the background. Check the resolver.",
            view.get("id"),
        )
        return False

    async def _poll(self, view: Json, reread: _Reread, patience: float, until: Callable[[Json], bool]) -> bool:
        """Reads a committed transaction until it meets the condition, and returns whether it did so in time."""
        deadline = time.monotonic() + patience
        while not until(view):
            if time.monotonic() >= deadline:
                return False
            await self._coordinators.runtime.sleep(0.1)
            # An exception would tell the caller that the transaction has failed.
            with suppress(Exception):
                view = (await reread(deadline - time.monotonic())).body
            _check_heuristics(view)
        return True

    def _unknown(self, cause: object) -> OutcomeUnknownError:
        url = f"{self._coordinators.urls[0]}/v1/transactions/{self.scope.id}"
        return OutcomeUnknownError(
            self.scope.id, f"may have committed. Retry only with its idempotency key, or check {url} first. {cause}"
        )

    async def after_commit(self) -> None:
        if self._visible or not (self._participant and self.branch):
            await run_callbacks(self.scope, self._coordinators.runtime)
        else:
            self._run_callbacks_later()

    def _run_callbacks_later(self) -> None:
        if self.scope.callbacks:
            look_up = self.branch.look_up_commit if self.branch else self._repeat_commit
            database = self._participant.database if self._participant else None
            run_callbacks_later(self.scope, look_up, database, self._coordinators.runtime)

    async def _repeat_commit(self) -> bool:
        """Learns the outcome for a service that has no branch in which to look it up."""
        reply = await self._request_commit(_GRACE)
        committed: bool = reply.body.get("outcome") == "COMMITTED"
        if not committed and reply.problem != "transaction-aborted":
            log.error("The coordinators report no outcome of transaction %s, so no callback ran.", self.scope.id)
        return committed


async def request_abort(coordinators: Coordinators, scope: Scope, service: str, status: int | None = None) -> bool:
    """Releases the branches' locks before the deadline would, and returns whether the abort is confirmed.

    `service` is the name of this service, and `status` is that of its error response, if it is known.
    """
    own = str(status or type(scope.failure).__name__) if scope.remaining else "TIMEOUT"
    service, failure = scope.cause or (service, own)
    request = {
        "message": f"[{_NOT_IN_LABEL.sub('_', service)[:128]}: {failure[:64]}] {describe(scope.failure)}",
        "deadlock": getattr(scope.failure, "reason", None) == "DEADLOCK",
        "branches": [branch.to_json() for branch in list(scope.branches.values())],
    }
    try:
        reply = await coordinators.request(f"/{scope.id}/abort", request, _ABORT_PATIENCE)
        if reply.problem != "already-committed":
            return reply.require_success().get("outcome") == "ABORTED"
    except Exception as error:
        log.warning("The abort request for transaction %s failed: %s", scope.id, error)
        return False
    raise HeuristicOutcomeError(scope.id, "was committed by another request, possibly in part. Check its branches.")


def _timeout(options: TransactionOptions) -> float:
    timeout = options.get("timeout", DEFAULT_TIMEOUT)
    seconds = timeout.total_seconds() if isinstance(timeout, timedelta) else timeout
    if not isinstance(seconds, int | float) or not 0 < seconds <= MAX_TIMEOUT:
        raise ValueError(f"`timeout` must be a positive number of seconds or timedelta up to 24 hours: {timeout!r}")
    return seconds


def _begin_request(service: str | None, timeout: float, options: TransactionOptions) -> Json:
    known = TransactionOptions.__optional_keys__
    if unknown := options.keys() - known:
        raise TypeError(f"Unknown options {sorted(unknown)}. The options are {sorted(known)}.")
    protocol = options.get("protocol", "TWO_PHASE").upper().replace("-", "_")
    if protocol not in ("TWO_PHASE", "PAXOS_COMMIT"):
        raise ValueError(f"`protocol` must be TWO_PHASE or PAXOS_COMMIT, but is {protocol}.")
    labels = dict(options.get("labels", {}))
    if (fingerprint := options.get("fingerprint")) is not None:
        labels["assent.fingerprint"] = _hash(fingerprint)
    return {
        "protocol": protocol,
        "timeout": format_duration(timeout),
        "name": options.get("name"),
        "initiator": service,
        "labels": labels,
    }


def _id_of(view: Json) -> str:
    if not TRANSACTION_ID.fullmatch(transaction_id := str(view.get("id"))):
        raise CoordinatorUnavailableError("The response has no transaction ID. Check the URLs in `coordinators`.")
    return transaction_id


def _hash(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def _has_committed(participant: str, view: Json) -> bool:
    own = [branch for branch in view.get("branches") or () if branch["participant"] == participant]
    return any(entry.get("state") == "COMMITTED" for entry in (view, *own))


def _check_heuristics(view: Json) -> None:
    if unresolved := [entry for entry in view.get("heuristics") or () if not entry.get("resolved")]:
        raise HeuristicOutcomeError(view["id"], f"is {view['outcome']}, but an operator must resolve {unresolved}.")
