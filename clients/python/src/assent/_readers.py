"""Returns the connection of a SQLAlchemy session that has only read before its request's branch opens.

Requests that each hold one connection and wait for a second one would exhaust the pool. The session keeps its
objects, and takes a new connection if it is used again.
"""

import re
from weakref import WeakKeyDictionary, WeakSet

from sqlalchemy import Connection, Pool, event
from sqlalchemy.orm import Session, SessionTransaction, SessionTransactionOrigin

from ._orm_changes import has_changes
from ._scope import Scope, context
from ._statements import first_value

_SELECT = re.compile(r"\s*select\b[^;]*", re.IGNORECASE)
_CALL = re.compile(r"""([\w"]+)\s*\(""")
_STATELESS = {"and", "any", "count", "exists", "from", "in", "join", "lower", "not", "on", "or", "select", "where"}
_ONLY_READ = (
    "SELECT pg_current_xact_id_if_assigned() IS NULL AND current_setting('transaction_isolation') = 'read committed'"
)

_sessions: WeakKeyDictionary[Scope, WeakSet[Session]] = WeakKeyDictionary()
# The connections whose statements have left nothing behind: no setting, lock or cursor.
_stateless: WeakSet[Connection] = WeakSet()
_connections: WeakKeyDictionary[SessionTransaction, list[Connection]] = WeakKeyDictionary()


def watch_readers() -> None:
    event.listen(Session, "after_begin", _record_session)


def _record_session(session: Session, transaction: SessionTransaction, connection: Connection) -> None:
    current = context.get()
    if current and current.scope and not current.client and not isinstance(session.bind, Connection):
        _sessions.setdefault(current.scope, WeakSet()).add(session)
        _connections.setdefault(transaction, []).append(connection)
        _stateless.add(connection)


def record_statement(connection: Connection, sql: str, *, streams: bool) -> None:
    if connection in _stateless and (
        streams or not _SELECT.fullmatch(sql) or not _STATELESS.issuperset(_CALL.findall(sql.lower()))
    ):
        _stateless.discard(connection)


def release_readers(scope: Scope, pool: Pool) -> None:
    """Ends only those database transactions whose end the application cannot observe."""
    for session in list(_sessions.pop(scope, ())):
        transaction = session.get_transaction()
        if (
            transaction
            and transaction.origin is SessionTransactionOrigin.AUTOBEGIN
            and not (session.in_nested_transaction() or has_changes(session))
            and (connections := _connections.get(transaction))
            and all(connection.engine.pool is pool and _has_no_state(connection) for connection in connections)
        ):
            transaction.close()


def _has_no_state(connection: Connection) -> bool:
    return connection in _stateless and not connection.invalidated and first_value(connection.connection, _ONLY_READ)
