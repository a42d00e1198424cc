"""Finds the session that an entry of FastAPI's `dependency_overrides` puts in the place of `db_dependency`.

A test that overrides the dependency bypasses the code that opens the branch on the request's session. Each
`db_dependency` therefore carries an *adopter*, which does that for another session, and each override is wrapped in it.
"""

import functools
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager
from typing import Annotated, Any

from fastapi import Depends
from fastapi.dependencies.models import Dependant
from fastapi.dependencies.utils import get_dependant
from starlette.requests import HTTPConnection

# Encloses the rest of a request, given the value of an override.
type Adopter = Callable[[HTTPConnection, Any], AbstractAsyncContextManager[None]]

_ADOPTER = "assent_adopter"
_WATCHED = "assent_watched"


def declare_adopter(dependency: object, adopt: Adopter) -> None:
    setattr(dependency, _ADOPTER, adopt)


def is_db_dependency(dependency: object) -> bool:
    return hasattr(dependency, _ADOPTER)


def watch_overrides(overrides: dict[Callable[..., Any], Callable[..., Any]]) -> None:
    """Wraps each override that replaces a `db_dependency`, or a dependency that uses one. Its value stays the same."""
    for dependency, override in list(overrides.items()):
        # An override that is itself overridden stays as it is, because FastAPI would replace it inside the wrapper.
        if hasattr(override, _WATCHED) or override in overrides:
            continue
        if adopt := _adopter_of(dependency):
            overrides[dependency] = _watched(override, adopt)


@functools.lru_cache(maxsize=256)
def _adopter_of(dependency: Callable[..., Any]) -> Adopter | None:
    """Remembers the result, because every request asks again for each override that is not wrapped."""
    # Library internals: `get_dependant`.
    return _find_adopter(get_dependant(path="", call=dependency, scope="function"))


def _find_adopter(dependant: Dependant) -> Adopter | None:
    own: Adopter | None = getattr(dependant.call, _ADOPTER, None)
    return own or next(filter(None, map(_find_adopter, dependant.dependencies)), None)


def _watched(override: Callable[..., Any], adopt: Adopter) -> Callable[..., Any]:
    async def provide(
        request: HTTPConnection, value: Annotated[Any, Depends(override, use_cache=False)]
    ) -> AsyncIterator[Any]:
        async with adopt(request, value):
            yield value

    setattr(provide, _WATCHED, True)
    return provide
