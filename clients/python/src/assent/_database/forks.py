"""Keeps branches off the connections that a worker has inherited through a fork.

Workers that share a connection also share its transaction, so one worker's rollback would discard another's writes.
"""

import os
from typing import Any

from .._errors import UsageError


def record_process(state: dict[str, Any]) -> None:
    """Notes in a connection's `state` that this process has opened it."""
    state["assent_pid"] = os.getpid()


def is_inherited(state: dict[str, Any]) -> bool:
    return bool(state.get("assent_pid", os.getpid()) != os.getpid())


def require_own_pool(pool: object) -> None:
    """Rejects a psycopg pool that was open before the fork. Its threads are gone, so it cannot replace connections."""
    # Library internals: the pool's `_workers`.
    threads = getattr(pool, "_workers", ())
    if threads and not any(thread.is_alive() for thread in threads):
        raise UsageError(
            "The connection pool was opened before this process forked, so other workers share its connections. "
            "Open the pool in each worker, or turn off the server's preloading."
        )
