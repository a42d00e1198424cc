"""Ends a branch after its deadline, while the application's thread or task is still waiting for something.

Only that thread may use the connection, so another one cannot roll back. It shuts the socket down instead, which makes
PostgreSQL roll back, and has the pool replace the connection. Later work thus fails, and reaches no other request.
"""

import asyncio
import threading
import time
from contextlib import suppress
from typing import Any

from .._log import log
from .._runtime import run_blocking
from .._scopes.scope import Scope
from .interface import LocalTransaction

# Calls and statements time out at the deadline. This lets their branch roll back and keep its connection.
_GRACE = 1.0
_POLL_INTERVAL = 0.01


class Expiry:
    """Has one timer thread, so the size of the pool limits their number. A blocked event loop does not delay it."""

    def __init__(self, scope: Scope, local: LocalTransaction[Any], *, asynchronous: bool) -> None:
        self._scope = scope
        self._local = local
        self._loop = asyncio.get_running_loop() if asynchronous else None
        # Belongs to the timer while it ends the branch, and to `stop` for good.
        self._claim = threading.Lock()
        self._timer = threading.Timer(scope.remaining + _GRACE, self._expire)
        self._timer.daemon = True
        with suppress(RuntimeError):  # An exiting process starts no thread, but may still run after-commit callbacks.
            self._timer.start()

    async def stop(self) -> None:
        """Must return before the connection is released."""
        self._timer.cancel()
        while not self._claim.acquire(blocking=False):
            if self._loop:
                await asyncio.sleep(_POLL_INTERVAL)
            else:
                time.sleep(_POLL_INTERVAL)

    def _expire(self) -> None:
        if not self._claim.acquire(blocking=False):
            return
        self._scope.expire()
        with suppress(Exception):  # The connection has already broken.
            self._local.disconnect()
        if not self._loop:
            run_blocking(self._leave_pool())
        elif not self._loop.is_closed():
            asyncio.run_coroutine_threadsafe(self._leave_pool(), self._loop)

    async def _leave_pool(self) -> None:
        try:
            await self._local.leave_pool()
        except Exception:
            log.warning("Could not release the connection of transaction %s", self._scope.id, exc_info=True)
        finally:
            self._claim.release()
