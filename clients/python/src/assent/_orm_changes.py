"""Rejects changes to SQLAlchemy objects that the branch would not write, or that a savepoint would discard.

Such changes exist only in memory, so no statement reveals them, and the transaction would commit without them.
"""

import functools
from collections.abc import Callable
from typing import Any
from weakref import WeakKeyDictionary

from sqlalchemy import event
from sqlalchemy.orm import InstanceState, Session, SessionTransaction

from ._scope import Scope, current_scope
from ._statements import write_outside_branch

branch_sessions: WeakKeyDictionary[Session, Scope] = WeakKeyDictionary()


def has_changes(session: Session) -> bool:
    return bool(session.new or session.deleted or any(map(session.is_modified, session.dirty)))


def watch_changes() -> None:
    for name in ("after_transaction_create", "before_attach", "loaded_as_persistent"):
        event.listen(Session, name, _watch_session)
    event.listen(Session, "after_transaction_create", _begin_savepoint)
    event.listen(Session, "before_attach", _record_change)
    # SQLAlchemy has no event for a pending deletion, and none that covers the attributes of all classes.
    for name in {"delete", "delete_all"} & vars(Session).keys():
        _call_before(Session, name, _watch_session)
        _call_before(Session, name, _record_change)
    _call_before(InstanceState, "_modified_event", _watch_attribute)
    _call_before(SessionTransaction, "__exit__", _watch_block_end)


def _call_before(owner: type, name: str, listener: Callable[..., None]) -> None:
    method = getattr(owner, name)

    @functools.wraps(method)
    def watched(*args: Any, **kwargs: Any) -> Any:
        listener(*args)
        return method(*args, **kwargs)

    setattr(owner, name, watched)


def _record_change(session: Session, *_: object) -> None:
    """A rollback to a savepoint also discards the changes that have not been flushed."""
    if scope := branch_sessions.get(session):
        scope.savepoints.record_use()


def _begin_savepoint(session: Session, transaction: SessionTransaction) -> None:
    # SQLAlchemy would delay SAVEPOINT until the next statement, and omit the rollback if there is none.
    if transaction.nested and session in branch_sessions:
        session.connection()


def _watch_block_end(transaction: SessionTransaction, error_type: object, *_: object) -> None:
    # A failed flush rolls back to the savepoint and leaves it inactive. An explicit rollback also closes it.
    session = transaction.session
    failed = not transaction.is_active and session.get_nested_transaction() is transaction
    if failed and not error_type and (scope := branch_sessions.get(session)):
        scope.savepoints.record_hidden_rollback()


def _watch_session(session: Session, *_: object) -> None:
    if (scope := current_scope()) and not scope.ended:

        def check() -> None:
            if session not in branch_sessions and has_changes(session):
                write_outside_branch(scope)

        scope.checks[session] = check


def _watch_attribute(state: InstanceState[Any], values: object = None, attribute: Any = None, *_: object) -> None:
    scope = current_scope()
    if not scope or scope.ended or not state.key or attribute is None:
        return
    key = (state.key, attribute.key)
    if state.session and state.session in branch_sessions:
        _record_change(state.session)
        # `merge` copies a change to the branch's own instance of the row.
        scope.checks.pop(key, None)
        return
    instance = state.obj()  # The check keeps the instance, and thus its history, alive.

    def check() -> None:
        joined = state.session and state.session in branch_sessions
        if not joined and state.attrs[attribute.key].history.has_changes():
            scope.misuse(
                f"The change to {type(instance).__name__}.{attribute.key} would be lost, because the object is "
                "outside the branch's session. Load the object through `assent.db`, or change it in "
                "`with independent():` if the transaction need not save it."
            )

    scope.checks[key] = check
