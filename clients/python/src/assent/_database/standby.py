"""Detects a prepare or a commit that a synchronous standby may lack (rule P14).

A cancel request ends PostgreSQL's wait for the standby. The server cannot undo the command by then, so it reports
success with a warning. That warning has a general SQLSTATE and a translated text, so its source function identifies it.
"""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

from .._errors import AssentError

_FUNCTION = "SyncRepWaitForLSN"
_ENGLISH_TEXT = "canceling wait for synchronous replication"


@contextmanager
def require_standby(connection: Any) -> Iterator[None]:
    """Raises an error after the block if the server has cancelled a wait of the driver's connection in it."""
    functions: list[str | None] = []
    texts: list[str] = []

    def on_psycopg_notice(notice: Any) -> None:
        functions.append(notice.source_function)

    def on_asyncpg_notice(_: object, notice: Any) -> None:
        functions.append(notice.server_source_function)

    with ExitStack() as cleanup:
        if hasattr(connection, "add_notice_handler"):
            connection.add_notice_handler(on_psycopg_notice)
            cleanup.callback(connection.remove_notice_handler, on_psycopg_notice)
        elif hasattr(connection, "add_log_listener"):
            connection.add_log_listener(on_asyncpg_notice)
            cleanup.callback(connection.remove_log_listener, on_asyncpg_notice)
        elif hasattr(connection, "notices"):  # psycopg2 provides only the text.
            # Library internals: `notices` is replaced, because psycopg2 has no notice handler.
            cleanup.callback(setattr, connection, "notices", connection.notices)
            connection.notices = texts
        yield
    if _FUNCTION in functions or any(_ENGLISH_TEXT in text for text in texts):
        raise AssentError(
            "PostgreSQL stopped waiting for its synchronous standby, which may lack this change. "
            "Check the standby in pg_stat_replication."
        )
