"""Converts a step's arguments and result to and from JSON, according to their annotations or types."""

import functools
import inspect
import json
from collections.abc import Callable, Container, Iterator, Mapping
from contextlib import suppress
from types import SimpleNamespace
from typing import Any, get_type_hints

from .._errors import UsageError
from .._scopes.saga_scope import digest
from .tagged_json import decode, encode
from .value_changes import Path, changes, format_path, unread_parts

RESULT = "return"
_MAX_LENGTH = 1024 * 1024


class StepCodec:
    """An argument of one of the classes in `sessions` is not stored. It stands for the session of the transaction."""

    def __init__(self, name: str, function: Callable[..., Any], sessions: tuple[type, ...]) -> None:
        self._name = name
        self._function = inspect.unwrap(function)
        self._parameters = inspect.signature(function).parameters
        self._sessions = sessions
        self._adapter = functools.cache(_create_adapter)

    def sessions_in(self, arguments: Mapping[str, Any]) -> list[str]:
        return [name for name, value in arguments.items() if isinstance(value, self._sessions)]

    def write_arguments(self, arguments: Mapping[str, Any], readable: Container[str], salt: str) -> str:
        """Stores only a hash of an argument that is not `readable`, because it may be a password."""
        sessions = self.sessions_in(arguments)
        instances = [name for name, value in arguments.items() if self._is_stateless_self(name, value)]
        values = {
            name: self._dump(name, value) for name, value in arguments.items() if name not in sessions + instances
        }
        hashes = {name: _hash(values.pop(name), salt) for name in list(values) if name not in readable}
        others = {key: part for key, part in [("instances", instances), ("hashes", hashes)] if part}
        return self._write({"values": values, "sessions": sessions} | others)

    def matches(self, arguments: Mapping[str, Any], record: str, salt: str) -> bool:
        """Compares in the form of the record, whose release may have stored other arguments in readable form."""
        stored = json.loads(record)
        return bool(stored == json.loads(self.write_arguments(arguments, stored["values"], salt)))

    def read_for(
        self, compensation: Callable[..., Any], arguments: str, result: str, db: object, salt: str
    ) -> dict[str, Any]:
        """Returns the values that the compensation declares, or raises an error if this release cannot read them."""
        stored, wanted = json.loads(arguments), inspect.signature(compensation).parameters
        hashes = stored.get("hashes", {})
        for name in sorted(hashes.keys() & wanted.keys()):
            if not self._is_default(wanted[name], hashes[name], salt):
                raise self._unreadable(f"it has only a hash of `{name}`, which the compensation did not take then")
        values = {
            # A compensation can keep a parameter that its step no longer has.
            name: self._read(name, value, self._function if name in self._parameters else compensation)
            for name, value in stored["values"].items()
            if name in wanted
        }
        if owner := self._declaring_class():
            values |= {name: owner() for name in stored.get("instances", ()) if name in self._parameters}
        values |= dict.fromkeys(stored["sessions"], db)
        if "result" in wanted and "result" not in values | hashes:
            values["result"] = self.read_result(result)
        unknown = (stored["values"] | hashes).keys() - self._parameters.keys() - wanted.keys()
        for name in sorted(wanted.keys() - values.keys() - hashes.keys()):
            # A default stands for a new parameter, but must not hide a renamed one.
            if wanted[name].default is inspect.Parameter.empty or (unknown and name in self._parameters):
                raise self._unreadable(f"it has the arguments {sorted(stored['values'] | hashes)}, but not `{name}`")
        return values

    def _is_default(self, parameter: inspect.Parameter, hashed: str, salt: str) -> bool:
        """Returns whether the step ran with the value that the parameter has by default."""
        with suppress(UsageError):
            if parameter.default is not parameter.empty:
                return _hash(self._dump(parameter.name, parameter.default), salt) == hashed
        return False

    def write_result(self, result: object) -> str:
        return self._write(self._dump(RESULT, result))

    def read_result(self, text: str) -> Any:
        return self._read(RESULT, json.loads(text), self._function)

    def _read(self, name: str, stored: object, declaring: Callable[..., Any]) -> Any:
        label = "result" if name == RESULT else name
        try:
            adapter = self._adapter(declaring, name)
            value = _load(adapter, decode(stored))
            path = next(_unread(adapter, decode(stored)), None)
        except Exception as error:
            raise self._unreadable(f"`{label}` does not match its annotation") from error
        if path is not None:
            raise self._unreadable(f"its annotation ignores or changes `{format_path(label, path)}`")
        return value

    def _unreadable(self, cause: str) -> UsageError:
        return UsageError(
            f'The step "{self._name}" cannot read its record, which stays until a release can: {cause}. '
            "Restore the earlier declaration, and give the changed step a new name."
        )

    def _declaring_class(self) -> Any:
        """Returns the class of a method, if another process can find it by its name."""
        owner: Any = SimpleNamespace(**self._function.__globals__)
        for name in self._function.__qualname__.split(".")[:-1]:
            owner = getattr(owner, name, None)
        return owner if isinstance(owner, type) else None

    def _is_stateless_self(self, name: str, value: object) -> bool:
        """Returns whether a new instance of the declaring class is equivalent to the argument."""
        if name != "self" or type(value) is not (owner := self._declaring_class()):
            return False
        has_constructor = owner.__init__ is not object.__init__ or owner.__new__ is not object.__new__
        return not has_constructor and object.__getstate__(value) is None

    def _write(self, value: object) -> str:
        if len(text := json.dumps(value)) > _MAX_LENGTH:
            raise UsageError(
                f'The arguments or the result of the step "{self._name}" exceed 1 MiB. Pass an ID instead.'
            )
        return text

    def _dump(self, name: str, value: object) -> Any:
        subject = "result" if name == RESULT else f"argument `{name}`"
        problem = f'The {subject} of the step "{self._name}" cannot be stored'
        try:
            # The exact form has priority over one that needs a coercion.
            for coercions in (False, True):
                for stored, restored in self._forms(name, value):
                    if (path := next(changes(value, restored, coercions=coercions), None)) is None:
                        self._read(name, stored, self._function)  # The compensation must accept the record.
                        return stored
        except Exception as error:
            if name in ("self", "cls"):
                raise UsageError(
                    f'The step "{self._name}" cannot restore `{name}` after a restart. That needs an instance without '
                    "attributes, of the module-level class that declares the step, and no constructor. Declare the "
                    f'step on one instance when the service starts: `assent.step("{self._name}")(instance.method)`.'
                ) from error
            raise UsageError(
                f"{problem}. Use a plain value, or annotate it with a type that Pydantic can store and load, such as "
                "a dataclass. Replace an ORM object with its primary key and the values that the compensation needs."
            ) from error
        raise UsageError(
            f"{problem}: `{format_path('result' if name == RESULT else name, path or ())}` would come back changed. "
            "Annotate its exact type, without secret, excluded or private fields and converting validators, "
            "or use plain values."
        )

    def _forms(self, name: str, value: object) -> Iterator[tuple[Any, Any]]:
        """Yields at least one way to store the value, with the value that a compensation would then receive."""
        adapter = self._adapter(self._function, name)

        def form(content: object) -> tuple[Any, Any]:
            stored = json.loads(json.dumps(encode(content), allow_nan=False))
            return stored, _load(adapter, decode(stored))

        if value is None or not adapter:
            yield form(value)
            return
        yield form(_serialize(adapter, value))
        # JSON loses the types of the items below an annotation such as `dict`.
        with suppress(TypeError, ValueError):
            yield form(value)
        with suppress(TypeError, ValueError):
            yield form(_serialize(adapter, value, "python"))


def _hash(stored: object, salt: str) -> str:
    # Like `==`, this ignores the order of keys and the difference between 1 and 1.0.
    value = json.loads(json.dumps(stored), parse_float=lambda text: int(n) if (n := float(text)).is_integer() else n)
    return digest(f"{salt} {json.dumps(value, sort_keys=True)}")


def _create_adapter(function: Callable[..., Any], name: str) -> Any:
    from pydantic import TypeAdapter  # Only the extra `sagas` installs it.

    function = inspect.unwrap(function)
    # Another parameter's annotation may name a class that is imported only for type checkers.
    annotated = SimpleNamespace(__annotations__={name: inspect.get_annotations(function).get(name, Any)})
    hint = get_type_hints(annotated, function.__globals__)[name]
    return None if hint is Any else TypeAdapter(hint)


def _serialize(adapter: Any, value: object, mode: str = "json") -> Any:
    return adapter.dump_python(value, mode=mode, by_alias=True, round_trip=True, warnings=False)


def _load(adapter: Any, value: object) -> Any:
    if value is None or not adapter:
        return value
    text = json.dumps(value, default=str, skipkeys=True)
    return adapter.validate_json(text) if json.loads(text) == value else adapter.validate_python(value)


def _unread(adapter: Any, value: object) -> Iterator[Path]:
    from pydantic_core import to_jsonable_python

    if value is not None and adapter:
        yield from unread_parts(to_jsonable_python(value), lambda plain: _serialize(adapter, _load(adapter, plain)))


def require_parameters(function: Callable[..., Any], available: set[str], subject: str) -> None:
    """Rejects a function that `call_by_name` could not call."""
    for parameter in inspect.signature(function).parameters.values():
        named = parameter.kind in (parameter.POSITIONAL_OR_KEYWORD, parameter.KEYWORD_ONLY)
        if not named or (parameter.name not in available and parameter.default is parameter.empty):
            raise TypeError(
                f"{subject} cannot have the parameter `{parameter}`. It receives its arguments by name, "
                f"and can declare any of {sorted(available)}."
            )


def call_by_name(function: Callable[..., Any], values: Mapping[str, Any]) -> Any:
    return function(**{name: values[name] for name in inspect.signature(function).parameters if name in values})
