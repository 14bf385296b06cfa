"""Chooses the cases of a test for each tier: see `tests/README.md`.

`pytest --deep` gives the same test functions more and larger cases. A test says what it takes at
either depth, and never asks which one it is.
"""

import re
from collections.abc import Callable, Iterable
from typing import TypeVar

import pytest

T = TypeVar("T")

_deep = False


def set_depth(*, deep: bool) -> None:
    """Called by `conftest.py`, before any test is collected."""
    global _deep
    _deep = deep


def by_depth(shallow: T, deep: T) -> T:
    """One of two counts, sizes or lists of cases."""
    if not shallow:
        raise ValueError(f"a shallow run on {shallow!r} cannot fail")
    return deep if _deep else shallow


def when_deep(*cases: T) -> tuple[T, ...]:
    """Further cases, to be unpacked beside those that always run: `[3, *when_deep(5, 8)]`."""
    return cases if _deep else ()


def sample(cases: Iterable[T], count: int) -> list[T]:
    """All cases in a deep run; otherwise `count` of them, evenly spaced from the first."""
    every = list(cases)
    few = min(count, len(every))
    return by_depth([every[at * len(every) // few] for at in range(few)], every)


def shallow_cases(*ids: str) -> Callable[[T], T]:
    """Decorate a test: a shallow run takes only the cases with these ids.

    `*` stands for any text. An id that matches no case stops the run, at either depth.
    """
    return _noting("shallow_cases", ids)


def quick_cases(*ids: str) -> Callable[[T], T]:
    """Decorate a test: all cases but those with these ids get the marker `slow`.

    The ids are written as for `shallow_cases`.
    """
    return _noting("quick_cases", ids)


def cases_to_run(test: object, cases: list[pytest.Item]) -> list[pytest.Item]:
    """Apply these two decorators to the cases of a test. Called by `conftest.py`."""
    shallow = _named(getattr(test, "shallow_cases", None), cases)
    quick = _named(getattr(test, "quick_cases", None), cases)
    for case in cases:
        if case not in quick:
            case.add_marker(pytest.mark.slow)
    return [case for case in cases if _deep or case in shallow]


def _noting(attribute: str, ids: tuple[str, ...]) -> Callable[[T], T]:
    if not ids:
        raise ValueError("a run on no case cannot fail")

    def note(test: T) -> T:
        vars(test)[attribute] = ids
        return test

    return note


def _named(wanted: tuple[str, ...] | None, cases: list[pytest.Item]) -> set[pytest.Item]:
    """Two cases may have one id, since pytest joins those of several `parametrize` with a dash."""
    if wanted is None:
        return set(cases)
    ids = {case: case.name.partition("[")[2][:-1] for case in cases}
    chosen = set()
    for name in wanted:
        pattern = ".*".join(map(re.escape, name.split("*")))
        found = {case for case in cases if re.fullmatch(pattern, ids[case])}
        if not found:
            raise ValueError(f"no case has the id {name!r}: {', '.join(ids.values())}")
        chosen |= found
    return chosen
