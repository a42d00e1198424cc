"""Tests that programs that were written against a release still find its names and can make the same calls."""

from pathlib import Path

import pytest
from public_api import REQUIRES, describe

RELEASES = sorted((Path(__file__).parent / "released").iterdir())

pytestmark = pytest.mark.parametrize("release", RELEASES, ids=lambda file: file.stem)


def test_every_released_name_and_parameter_still_exists(release: Path) -> None:
    # A required parameter may gain a default.
    released = {fact for fact in release.read_text().splitlines() if REQUIRES not in fact}

    assert released
    assert released - describe() == set()


def test_no_released_function_requires_a_new_parameter(release: Path) -> None:
    released = set(release.read_text().splitlines())
    names = {fact.split()[0] for fact in released}

    assert {fact for fact in describe() - released if REQUIRES in fact and fact.split()[0] in names} == set()
