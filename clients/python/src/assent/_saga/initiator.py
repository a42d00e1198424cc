"""Starts a saga and determines its outcome."""

from datetime import timedelta

from .._errors import SagaCancelledError, UsageError, describe
from .._scopes.context import INDEPENDENT, context, current_saga, current_scope, on_begin, request_header
from .._scopes.saga_scope import SagaScope, new_receipt
from .lra import LraClient

DEFAULT_SAGA_TIMEOUT = 300.0
_MAX_TIMEOUT = timedelta(days=3650).total_seconds()


class SagaInitiation:
    """One `saga()` block, which joins any current saga. After `begin` has returned, `finish` must run."""

    scope: SagaScope

    def __init__(self, lra: LraClient) -> None:
        self._lra = lra
        self._outer = current_saga()

    async def begin(self, name: str, key: object, timeout: float | timedelta) -> None:
        seconds = timeout.total_seconds() if isinstance(timeout, timedelta) else timeout
        if not isinstance(seconds, int | float) or not 0 < seconds <= _MAX_TIMEOUT:
            raise ValueError(f"`timeout` must be a positive number of seconds or timedelta up to 10 years: {timeout!r}")
        if scope := current_scope():
            raise scope.misuse(
                "A saga cannot start inside a transaction or step, which could roll back after the saga has closed. "
                "Start the saga first, or use `with independent():` for an unrelated one."
            )
        if self._outer:
            self._outer.require_open()
            self.scope = self._outer
            return
        if request_header.get()("Assent-Call") == "unpropagated" and context.get() is not INDEPENDENT:
            raise UsageError(
                "The calling service has a saga that it did not send, and a new one would survive its cancellation. "
                "List this host in the caller's assent.propagation.hosts, propagationHosts or propagation_hosts, "
                "or use `with independent():`."
            )
        self.scope = SagaScope(await self._lra.start(name, None if key is None else str(key), seconds), new_receipt())
        if notify := on_begin.get():
            notify(self.scope)

    async def finish(self, error: BaseException | None) -> None:
        """Ends the block, which has raised `error`. Without one, raises SagaCancelledError if the saga has failed."""
        if error is not None:
            self._record(error)
        # A block that has joined a saga leaves its end to the initiator.
        failure = self.scope.failure if self._outer else await self._end_saga()
        if error is not None or not failure:
            return
        if isinstance(failure, SagaCancelledError):
            raise failure
        raise SagaCancelledError(self.scope.id, str(failure)) from failure

    async def _end_saga(self) -> BaseException | None:
        """Closes the saga, or cancels it and returns the reason."""
        self.scope.end()
        if failure := self.scope.failure:
            reason = failure.detail if isinstance(failure, SagaCancelledError) else describe(failure)
            await self._lra.cancel(self.scope, "exception", reason)
        else:
            await self._lra.close(self.scope)
        return failure

    def _record(self, error: BaseException) -> None:
        """Fails the saga. The application receives only `error`, so an earlier failure becomes its note."""
        if (earlier := self.scope.failure) and earlier is not error:
            error.add_note(str(earlier))
        self.scope.cancel(describe(error))
