"""Remembers the queries that have customized an attribute before a request's branch opens.

A query can filter or sort a collection, or supply an expression. A refresh would drop that, and no comparison of rows
reveals it. A later call of a held branch therefore repeats such a query.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Any
from weakref import WeakKeyDictionary

from sqlalchemy import event
from sqlalchemy.orm import InstanceState, LoaderCriteriaOption, Mapper, MapperProperty, QueryContext, Session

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
        # A refresh applies the criteria that the object has kept.
        if any(option not in state.load_options for option in self.criteria):
            return {*state.mapper.relationships.keys(), *self._keys(state.mapper)}
        return self._keys(state.mapper)

    def _keys(self, mapper: Mapper[Any]) -> set[str]:
        return {attribute.key for attribute in self.properties if mapper.isa(attribute.parent)}

    def repeat(self, session: Session) -> None:
        """Loads the expired attributes of the objects that the query still returns."""
        options = {**self.execution_options, "populate_existing": False, "yield_per": None}
        session.execute(self.statement, self.parameters, execution_options=options).unique(id).all()


_loads: WeakKeyDictionary[InstanceState[Any], dict[str, CustomLoad]] = WeakKeyDictionary()


def custom_loads_of(state: InstanceState[Any]) -> Mapping[str, CustomLoad]:
    """Returns the query that has loaded each customized attribute."""
    return _loads.get(state, {})


def watch_loads() -> None:
    # A listener for `do_orm_execute` would change how every session passes `yield_per` to its eager loaders.
    event.listen(Mapper, "load", _record, raw=True)
    event.listen(Mapper, "refresh", _record, raw=True)
    event.listen(Mapper, "expire", _forget, raw=True)


def _forget(state: InstanceState[Any], keys: Collection[str] | None) -> None:
    if loads := _loads.get(state):
        _loads[state] = {key: load for key, load in loads.items() if keys is not None and key not in keys}


def _record(state: InstanceState[Any], context: object, keys: Collection[str] | None = None) -> None:
    """`keys` are the attributes that the query has populated, if it has left others alone."""
    if not (request_header.get()("Assent-Transaction") and isinstance(context, QueryContext)):
        return
    if keys is None:
        _forget(state, None)
    # Library internals: a `QueryContext`, and the loader options of its statement.
    query = context.top_level_context or context
    if query.refresh_state or (context.session in branch_sessions and state not in _loads):
        return
    if CustomLoad not in query.attributes:
        query.attributes[CustomLoad] = _describe(query)
    if load := query.attributes[CustomLoad]:
        populated = {key: load for key in load.customized_keys(state) if keys is None or key in keys}
        _loads.setdefault(state, {}).update(populated)


def _describe(query: Any) -> CustomLoad | None:
    options = query.query._with_options
    properties = {attribute for option in options for attribute in _customized_by(option)}
    criteria = [option for option in options if isinstance(option, LoaderCriteriaOption)]
    if query.query.is_dml or not (properties or criteria):
        return None
    public = {name: value for name, value in query.execution_options.items() if _is_public(name)}
    return CustomLoad(query.query, query.params, public, properties, criteria)


def _customized_by(option: object) -> Iterator[MapperProperty[Any]]:
    for step in getattr(option, "context", ()):
        # The first holds the arguments of `and_` and `with_expression`, and the second marks `contains_eager`.
        if step._extra_criteria or "eager_from_alias" in step.local_opts:
            yield from (part for part in step.path.path if isinstance(part, MapperProperty))


def _is_public(name: object) -> bool:
    return isinstance(name, str) and not name.startswith(("_", "sa_"))
