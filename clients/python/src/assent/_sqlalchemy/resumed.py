"""A later call's session on the connection of a held branch."""

from contextlib import AsyncExitStack
from typing import NamedTuple

from sqlalchemy import Engine, exc
from sqlalchemy.orm import MANYTOONE, Session
from sqlalchemy.orm.attributes import instance_state

from .._database.interface import LocalTransaction
from .._database.statements import isolation_fixed
from .._errors import UsageError
from .custom_loads import CustomLoad, custom_loads_of
from .listeners import use_of
from .raw_statements import raw_value
from .session_takeover import has_connection, replace_connection
from .transaction import SQLAlchemyTransaction, default_bind


class _Loaded(NamedTuple):
    """An object that the session has loaded outside the branch."""

    instance: object
    # The attributes that are loaded and have no pending change.
    keys: set[str]
    # The query that has loaded each customized attribute.
    loads: dict[str, CustomLoad]


class ResumedTransaction[S](SQLAlchemyTransaction[S]):
    """Moves the call's session to the connection that the first call has opened, and reloads the session's objects."""

    async def resume(self, first: SQLAlchemyTransaction[S], cleanup: AsyncExitStack) -> LocalTransaction[S]:
        self._held = True
        self._held_connection = first._connection
        return await self.begin(cleanup)

    async def start_work(self) -> None:
        await super().start_work()
        await self._run(self._reload)

    def _reload(self, session: Session) -> None:
        """Shows the earlier calls' writes in the objects that the session has loaded, and keeps pending changes."""
        customized: dict[CustomLoad, list[tuple[object, str]]] = {}
        with session.no_autoflush:
            for instance, keys, loads in self._loaded:
                if _refresh(session, instance, keys - loads.keys()):
                    for key in keys & loads.keys():
                        customized.setdefault(loads[key], []).append((instance, key))
            for load, attributes in customized.items():
                self._repeat(session, load, attributes)

    def _repeat(self, session: Session, load: CustomLoad, attributes: list[tuple[object, str]]) -> None:
        """Reloads customized attributes with their query, and one by one where it no longer returns their object."""
        for instance, key in attributes:
            session.expire(instance, [key])
        load.repeat(session)
        for instance, key in attributes:
            state = instance_state(instance)
            attribute = state.mapper.attrs[key]
            if key not in custom_loads_of(state):
                load.repeat_for(session, state, key)
            if key in custom_loads_of(state):
                getattr(instance, key)  # The query may only have set up a lazy loader.
            elif getattr(attribute, "direction", None) is MANYTOONE:
                _refresh(session, instance, {key})
            else:
                raise self._scope.misuse(
                    f"The query that loaded {attribute} before the branch opened no longer returns its object, as "
                    "when an earlier call of the transaction has changed its rows. Load it in the route."
                )

    def _connect(self, session: Session) -> None:
        engine, held = default_bind(session), self._held_connection
        if not (isinstance(engine, Engine) and engine.pool is held.engine.pool):
            raise UsageError(
                "All calls of a transaction must use sessions of the same engine, because they share a connection."
            )
        self._loaded = [
            _Loaded(state.obj(), state.unmodified.intersection(state.dict), dict(custom_loads_of(state)))
            for state in map(instance_state, session.identity_map.values())
        ]
        options, settings = engine.get_execution_options(), []
        if has_connection(session, engine):
            # The application's dependency has used the session, for example to select a tenant.
            super()._connect(session)
            options, settings = self._connection.get_execution_options(), use_of(self._connection).settings
            level = raw_value(self._connection, "SHOW transaction_isolation")
        else:
            level = options.get("isolation_level", engine.dialect.default_isolation_level)
        self._require_isolation(level.replace("_", " ").lower())
        replace_connection(session, engine, held, options)
        self._connection = held
        use_of(held).settings = settings

    def _require_isolation(self, level: str) -> None:
        """Rejects a call that needs a stricter level than the branch has, because that can no longer change."""
        if level == "read committed":
            return
        if raw_value(self._held_connection, "SHOW transaction_isolation") not in (level, "serializable"):
            raise isolation_fixed(self._scope)


def _refresh(session: Session, instance: object, keys: set[str]) -> bool:
    """Returns whether the row exists. Expiring would not suffice, because an AsyncSession cannot load on access."""
    try:
        if keys:
            session.refresh(instance, keys)
        return True
    except exc.InvalidRequestError:
        # An earlier call has deleted the row. `get` then finds nothing, and a change fails to flush.
        if not instance_state(instance).modified:
            session.expire(instance)
        return False
