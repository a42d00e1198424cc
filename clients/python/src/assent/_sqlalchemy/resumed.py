"""A later call's session on the connection of a held branch."""

from contextlib import AsyncExitStack, suppress

from sqlalchemy import Engine, exc
from sqlalchemy.orm import Session
from sqlalchemy.orm.attributes import instance_state, set_committed_value

from .._database.interface import LocalTransaction
from .._database.statements import isolation_fixed
from .._errors import UsageError
from .listeners import use_of
from .raw_statements import raw_value
from .session_takeover import has_connection, replace_connection
from .transaction import SQLAlchemyTransaction, default_bind


class ResumedTransaction[S](SQLAlchemyTransaction[S]):
    async def resume(self, first: SQLAlchemyTransaction[S], cleanup: AsyncExitStack) -> LocalTransaction[S]:
        self._held = True
        self._held_connection = first._connection
        return await self.begin(cleanup)

    async def start_work(self) -> None:
        await super().start_work()
        await self._run(self._reload)

    def _reload(self, session: Session) -> None:
        """Shows the earlier calls' writes in the objects that the session has loaded, and keeps pending changes."""
        with session.no_autoflush:
            for instance, keys in self._loaded:
                # Expiring would not suffice, because an AsyncSession cannot load an attribute on access.
                try:
                    if keys:
                        session.refresh(instance, keys)
                except exc.InvalidRequestError:
                    # An earlier call has deleted the row. `get` then finds nothing, and a change fails to flush.
                    if not instance_state(instance).modified:
                        session.expire(instance)

    def _connect(self, session: Session) -> None:
        engine, held = default_bind(session), self._held_connection
        if not (isinstance(engine, Engine) and engine.pool is held.engine.pool):
            raise UsageError(
                "All calls of a transaction must use sessions of the same engine, because they share a connection."
            )
        with session.no_autoflush:
            self._loaded = [(instance, _reloadable(session, instance)) for instance in session.identity_map.values()]
        options, settings = engine.get_execution_options(), []
        if has_connection(session, engine):
            # The application's dependency has used the session, for example to select a tenant.
            super()._connect(session)
            options, settings = self._connection.get_execution_options(), use_of(self._connection).settings
            level = raw_value(self._connection, "SHOW transaction_isolation")
        else:
            level = options.get("isolation_level", engine.dialect.default_isolation_level)
        level = level.replace("_", " ").lower()
        if level != "read committed" and raw_value(held, "SHOW transaction_isolation") not in (level, "serializable"):
            raise isolation_fixed(self._scope)
        replace_connection(session, engine, held, options)
        self._connection = held
        use_of(held).settings = settings


def _reloadable(session: Session, instance: object) -> set[str]:
    """Returns the loaded, unchanged attributes, except those that a query has customized, as by filtering a collection.

    SQLAlchemy keeps no record of that, but a refresh outside the branch changes such a value.
    """
    state = instance_state(instance)
    keys, mapper = state.unmodified.intersection(state.dict), state.mapper
    # Library internals: `strategy_key` reveals a query expression, whose value a refresh would drop.
    expressions = [column.key for column in mapper.column_attrs if ("query_expression", True) in column.strategy_key]
    for key in keys.intersection([*mapper.relationships.keys(), *expressions]):
        value, members = state.dict[key], state.attrs[key].history.sum()
        with suppress(exc.InvalidRequestError):  # The row has been deleted.
            session.refresh(instance, [key])
        fresh, is_collection = state.attrs[key].history.sum(), getattr(mapper.attrs[key], "uselist", False)
        if ({*map(id, fresh)} != {*map(id, members)}) if is_collection else fresh != members:
            set_committed_value(instance, key, members if is_collection else value)
            keys.remove(key)
    return keys
