"""Remembers the queries that have customized an attribute before a request's branch opens.

A later call of a held branch must reload the objects that its dependencies have read outside the branch, because they
lack the earlier calls' writes. A plain refresh is wrong for a *customized* attribute: a collection that the query has
filtered or sorted, or a value from `with_expression`. `ResumedTransaction` therefore repeats the query that loaded it.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from sqlalchemy import Select, event, select
from sqlalchemy.orm import InstanceState, Load, LoaderCriteriaOption, Mapper, MapperProperty, QueryContext, Session

from .._scopes.context import request_header
from .orm_changes import branch_sessions


@dataclass(eq=False)
class CustomLoad:
    """One execution of a query."""

    statement: Any
    parameters: Any
    execution_options: Mapping[str, Any]
    # The customized attributes, and the relationships that lead to them.
    properties: set[MapperProperty[Any]]
    criteria: list[LoaderCriteriaOption]

    def customized_keys(self, state: InstanceState[Any]) -> set[str]:
        # A refresh applies only the criteria that the object has kept. Any others can affect every relationship.
        if any(option not in state.load_options for option in self.criteria):
            return {*state.mapper.relationships.keys(), *self._keys(state.mapper)}
        return self._keys(state.mapper)

    def _keys(self, mapper: Mapper[Any]) -> set[str]:
        return {attribute.key for attribute in self.properties if mapper.isa(attribute.parent)}

    def repeat(self, session: Session) -> None:
        """Loads the expired attributes of the objects that the query still returns."""
        self._execute(session, self.statement)

    def repeat_for(self, session: Session, state: InstanceState[Any], key: str) -> None:
        """Loads an attribute of an object that the query no longer returns, if its options alone describe the value."""
        if key not in self._keys(state.mapper):  # Only `with_loader_criteria` has customized the attribute.
            options: Collection[Any] = self.criteria
        elif self._selects(state.mapper) and not any(map(_contains_eager, _steps(self.statement._with_options))):
            options = self.statement._with_options
        else:
            return
        row = (column == value for column, value in zip(state.mapper.primary_key, state.identity or (), strict=True))
        self._execute(session, select(state.mapper).where(*row).options(*options))

    def _selects(self, mapper: Mapper[Any]) -> bool:
        """Returns whether the query selects exactly this entity, without an alias."""
        columns = self.statement.column_descriptions if isinstance(self.statement, Select) else []
        return [(column["type"], column.get("aliased")) for column in columns] == [(mapper.class_, False)]

    def _execute(self, session: Session, statement: Any) -> None:
        options = {**self.execution_options, "populate_existing": False, "yield_per": None}
        session.execute(statement, self.parameters, execution_options=options).unique(id).all()


# The attribute of an `InstanceState` that holds its loads. A weak dictionary would leak, because a load's statement can
# refer to the object.
_LOADS = "assent_loads"


def custom_loads_of(state: InstanceState[Any]) -> Mapping[str, CustomLoad]:
    """Returns the query that has loaded each customized attribute."""
    loads: dict[str, CustomLoad] = vars(state).get(_LOADS, {})
    return loads


def watch_loads() -> None:
    # A listener for `do_orm_execute` would change how every session passes `yield_per` to its eager loaders.
    event.listen(Mapper, "load", _record, raw=True)
    event.listen(Mapper, "refresh", _record, raw=True)
    event.listen(Mapper, "expire", _forget, raw=True)


def _forget(state: InstanceState[Any], keys: Collection[str] | None) -> None:
    """Drops the loads of these attributes, or of all if `keys` is None."""
    if loads := custom_loads_of(state):
        vars(state)[_LOADS] = {key: load for key, load in loads.items() if keys is not None and key not in keys}


def _record(state: InstanceState[Any], context: object, keys: Collection[str] | None = None) -> None:
    """Notes the query that has loaded an object. `keys` are the attributes that it has populated, or None for all."""
    if not (request_header.get()("Assent-Transaction") and isinstance(context, QueryContext)):
        return
    if keys is None:
        _forget(state, None)
    # Library internals: a `QueryContext`, and the loader options of its statement.
    query = context.top_level_context or context
    if query.refresh_state or (context.session in branch_sessions and _LOADS not in vars(state)):
        return
    if CustomLoad not in query.attributes:  # The description is cached for the query's other rows.
        query.attributes[CustomLoad] = _describe(query)
    if load := query.attributes[CustomLoad]:
        populated = {key: load for key in load.customized_keys(state) if keys is None or key in keys}
        vars(state).setdefault(_LOADS, {}).update(populated)


def _describe(query: Any) -> CustomLoad | None:
    options = query.query._with_options
    properties = {attribute for step in _steps(options) for attribute in _customized_by(step)}
    criteria = [option for option in options if isinstance(option, LoaderCriteriaOption)]
    if query.query.is_dml or not (properties or criteria):
        return None
    public = {name: value for name, value in query.execution_options.items() if _is_public(name)}
    return CustomLoad(query.query, query.params, public, properties, criteria)


def _steps(options: Collection[object]) -> Iterator[Any]:
    return (step for option in options if isinstance(option, Load) for step in option.context)


def _contains_eager(step: Any) -> bool:
    return "eager_from_alias" in step.local_opts


def _customized_by(step: Any) -> Iterator[MapperProperty[Any]]:
    # The criteria are the arguments of `and_` and `with_expression`.
    if step._extra_criteria or _contains_eager(step):
        yield from (part for part in step.path.path if isinstance(part, MapperProperty))


def _is_public(name: object) -> bool:
    return isinstance(name, str) and not name.startswith(("_", "sa_"))
