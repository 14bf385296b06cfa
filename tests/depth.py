"""The depth of a run: `pytest --deep` gives the same test functions more and larger cases.

A test says what it takes at either depth, and never asks which one it is: `tests/meta` holds that.
"""

import re
from collections.abc import Callable, Collection, Iterable
from typing import TypeVar

T = TypeVar("T")

_NAMES = "shallow_cases"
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


def shallow_cases(*names: str) -> Callable[[T], T]:
    """Decorate a test: a shallow run takes only the cases with these ids.

    `*` stands for any text. An id that matches no case stops the run, at either depth.
    """
    if not names:
        raise ValueError("a shallow run on no case cannot fail")

    def note(test: T) -> T:
        vars(test)[_NAMES] = names
        return test

    return note


def cases_to_run(test: object, cases: Collection[tuple[str, T]]) -> list[T]:
    """Choose among the cases of a test, each with its id. Called by `conftest.py`.

    Two cases may have one id, since pytest joins those of several `parametrize` with a dash.
    """
    names = getattr(test, _NAMES, None)
    if names is None:
        return [case for _, case in cases]
    ids = [case_id for case_id, _ in cases]
    chosen = set()
    for name in names:
        pattern = ".*".join(map(re.escape, name.split("*")))
        found = {case_id for case_id in ids if re.fullmatch(pattern, case_id)}
        if not found:
            raise ValueError(f"no case has the id {name!r}: {', '.join(ids)}")
        chosen |= found
    return [case for case_id, case in cases if _deep or case_id in chosen]
