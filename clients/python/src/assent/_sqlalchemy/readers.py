"""Returns the connection of a SQLAlchemy session that has only read before its request's branch opens.

A dependency that `db_dependency` does not wrap has such a session.
Requests that each hold one connection and wait for a second one would exhaust the pool. The session keeps its
objects, and takes a new connection if it is used again.

PostgreSQL reports a transaction's writes, locks, cursors and isolation level, but it cannot list custom settings such
as `app.tenant`. A session therefore keeps its connection if a statement could have made a setting: any statement other
than SELECT, and any call of a function that is volatile, or stable and not built in.
"""

import re
from weakref import WeakKeyDictionary, WeakSet

from sqlalchemy import Connection, Pool, event
from sqlalchemy.orm import Session, SessionTransaction, SessionTransactionOrigin

from .._database.statements import HAS_WORK
from .._scopes.context import context
from .._scopes.scope import Scope
from .orm_changes import has_changes
from .raw_statements import raw_value

_SELECT = re.compile(r"\s*select\b[^;]*", re.IGNORECASE)
_CALL = re.compile(r"""([\w"$]+)\s*\(""")
_PLAIN_NAME = re.compile(r"[a-z0-9_]+")
_MAX_FUNCTIONS = 100

# The sessions that have begun a transaction before the branch of each request has opened.
_sessions: WeakKeyDictionary[Scope, WeakSet[Session]] = WeakKeyDictionary()
# The connections that have run only SELECT statements, and the names that these may have called as functions.
_functions: WeakKeyDictionary[Connection, set[str]] = WeakKeyDictionary()
# The connections of those sessions' transactions.
_connections: WeakKeyDictionary[SessionTransaction, list[Connection]] = WeakKeyDictionary()


def watch_readers() -> None:
    event.listen(Session, "after_begin", _record_session)


def _record_session(session: Session, transaction: SessionTransaction, connection: Connection) -> None:
    current = context.get()
    if transaction.nested or isinstance(session.bind, Connection):
        return
    if current and current.scope and not current.client:
        _sessions.setdefault(current.scope, WeakSet()).add(session)
        _connections.setdefault(transaction, []).append(connection)
        _functions[connection] = set()


def record_statement(connection: Connection, sql: str) -> None:
    """Collects the functions that a query calls. After any other statement, the connection is no longer a reader's."""
    if (names := _functions.get(connection)) is not None:
        names.update(_CALL.findall(sql.lower()))
        # `_has_no_state` puts the names into its SQL, so they must need no quoting.
        if not (_SELECT.fullmatch(sql) and len(names) <= _MAX_FUNCTIONS and all(map(_PLAIN_NAME.fullmatch, names))):
            del _functions[connection]


def release_readers(scope: Scope, pool: Pool) -> None:
    """Ends only those database transactions whose end the application cannot observe."""
    for session in list(_sessions.pop(scope, ())):
        transaction = session.get_transaction()
        if transaction and _is_implicit_and_unchanged(session, transaction) and _has_only_read(transaction, pool):
            transaction.close()


def _is_implicit_and_unchanged(session: Session, transaction: SessionTransaction) -> bool:
    began_implicitly = transaction.origin is SessionTransactionOrigin.AUTOBEGIN
    return began_implicitly and not (session.in_nested_transaction() or has_changes(session))


def _has_only_read(transaction: SessionTransaction, pool: Pool) -> bool:
    """Returns whether the transaction has connections, all of them from the branch's pool and without state."""
    if not (connections := _connections.get(transaction)):
        return False
    return all(connection.engine.pool is pool and _has_no_state(connection) for connection in connections)


def _has_no_state(connection: Connection) -> bool:
    if connection.invalidated or connection not in _functions:
        return False
    has_state = f"""
        SELECT {HAS_WORK}
            OR EXISTS (SELECT FROM pg_cursors WHERE name <> '')
            OR EXISTS (SELECT FROM pg_proc WHERE proname = ANY ('{{{",".join(_functions[connection])}}}')
                AND (provolatile = 'v' OR (provolatile = 's' AND pronamespace <> 'pg_catalog'::regnamespace)))
    """
    return not raw_value(connection, has_state)
