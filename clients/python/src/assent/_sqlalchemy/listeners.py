"""The listeners on all engines and pools, which guard statements and replace inherited connections."""

import functools
import re
from dataclasses import dataclass, field
from typing import Any
from weakref import WeakKeyDictionary

from sqlalchemy import Connection, Engine, Pool, event, exc

from .._database.forks import is_inherited, record_process
from .._database.statements import RawConnection, blocking_guard, writes_or_locks
from .._scopes.context import current_scope
from .._scopes.scope import Scope
from .custom_loads import watch_loads
from .orm_changes import watch_changes
from .readers import record_statement, watch_readers

MAX_SETTINGS = 100
_SETTING = re.compile(
    r"\s*(set\s+\b(?!transaction|constraints|session\s+characteristics)|select\s+(pg_catalog\.)?set_config\b)",
    re.IGNORECASE,
)
_LOCK = re.compile(r"^\s*lock\b|\bpg_(try_)?advisory_xact_lock", re.IGNORECASE)


@dataclass
class ConnectionUse:
    """The facts that the client knows about one checkout of a connection."""

    # The scope whose branch has the connection.
    owner: Scope | None = None
    # The statements, with their parameters, that have selected a tenant or schema. A branch repeats them when it opens.
    settings: list[tuple[Any, ...]] = field(default_factory=list)
    # Whether the application has taken an explicit lock outside a branch. Opening a branch would release it.
    has_lock: bool = False


_uses: WeakKeyDictionary[Connection, ConnectionUse] = WeakKeyDictionary()


def use_of(connection: Connection) -> ConnectionUse:
    return _uses.get(connection) or _uses.setdefault(connection, ConnectionUse())


def _guard_statement(method: str, cursor: object, sql: str, *arguments: Any) -> bool:
    """Runs a statement in place of the dialect if a transaction is active, and returns whether it did."""
    # The arguments are the statement's parameters, if it has any, and SQLAlchemy's execution context.
    execution = arguments[-1]
    if execution is None:
        return False
    connection = execution.root_connection
    scope, use = current_scope(), use_of(connection)
    if scope and scope.before_write and not use.owner and writes_or_locks(sql):
        scope.before_write(connection)
    # The list stops at one more than the maximum, which tells the branch that it is incomplete.
    if _SETTING.match(sql) and len(use.settings) <= MAX_SETTINGS:
        use.settings.append((sql, *arguments[:-1]))
    record_statement(connection, sql)
    owner = use.owner
    if not owner and _LOCK.search(sql):
        use.has_lock = True
    if not (owner or scope):
        return False
    raw = RawConnection.of(connection.connection) if connection.dialect.name == "postgresql" else None
    with blocking_guard(sql, owner, raw):
        getattr(connection.dialect, method)(cursor, sql, *arguments)
    return True


def _replace_inherited(connection: object, record: Any, proxy: Any) -> None:
    if type(connection).__module__.startswith("psycopg") and is_inherited(record.info):
        # Library internals: `dbapi_connection`.
        # Closing the connection would also end it for the parent process.
        record.dbapi_connection = proxy.dbapi_connection = None
        raise exc.DisconnectionError("The connection belongs to the parent process.")


@functools.cache
def add_listeners() -> None:
    event.listen(Pool, "connect", lambda _, record: record_process(record.info))
    event.listen(Pool, "checkout", _replace_inherited)
    for method in ("do_execute", "do_execute_no_params", "do_executemany"):
        event.listen(Engine, method, functools.partial(_guard_statement, method))
    watch_changes()
    watch_loads()
    watch_readers()
