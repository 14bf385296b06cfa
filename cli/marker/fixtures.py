"""Divides a test's fixtures between pytest's process and the runs.

A fixture of a wider scope is set up once, as always, and the runs inherit it. One that belongs to
an event loop cannot be inherited, so each run sets it up like those of the function. If a run asks
for a wider fixture by `getfixturevalue`, pytest's process sets it up, and the search begins anew.
"""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Iterable, Iterator
from typing import Any

import pytest


def set_up_shared(item: Any, names: Iterable[str]) -> None:
    """Set up those of some fixtures that the runs inherit."""
    done: set[str] = set()

    def set_up(name: str) -> None:
        if name not in done and (definitions := _definitions(item, name)):
            done.add(name)
            if definitions[-1].scope != "function":
                for needed in definitions[-1].argnames:  # their values may show a loop
                    set_up(needed)
                if not _has_loop(item, name, set()):
                    item._request.getfixturevalue(name)

    for name in list(names):
        set_up(name)


def can_be_shared(item: Any, fixture: Any) -> bool:
    """True for a wider fixture that is not known to belong to an event loop."""
    return fixture.scope != "function" and not _has_loop(item, fixture.argname, set())


def forget_loops(item: Any) -> None:
    """Drop the fixtures that earlier tests have set up on real loops, without a teardown."""
    finalizers = (
        finalizer for some, _ in item.session._setupstate.stack.values() for finalizer in some
    )
    owners = (
        getattr(getattr(finalizer, "func", None), "__self__", None) for finalizer in finalizers
    )
    active = {owner.argname for owner in owners if isinstance(owner, pytest.FixtureDef)}
    for name in [name for name in active if _has_loop(item, name, set())]:
        for fixture in _definitions(item, name):
            _FORGOTTEN.append((fixture.cached_result, fixture._finalizers))
            fixture.cached_result = None
            fixture._finalizers = []


_FORGOTTEN: list[object] = []  # if they were freed, their `finally` would run


def _definitions(item: Any, name: str) -> list[Any]:
    """The fixtures of that name which apply: the closest last, after those that it builds on."""
    known = item._fixtureinfo.name2fixturedefs.get(name)
    visible = known or item.session._fixturemanager.getfixturedefs(name, item) or ()
    return [*_overridden(name, visible)][::-1]


def _overridden(name: str, definitions: Any) -> Iterator[Any]:
    for fixture in reversed(definitions):
        yield fixture
        if name not in fixture.argnames:
            return


def _has_loop(item: Any, name: str, seen: set[str]) -> bool:
    seen.add(name)
    for fixture in _definitions(item, name):
        function = inspect.unwrap(fixture.func)
        value = fixture.cached_result and fixture.cached_result[0]
        if (
            inspect.iscoroutinefunction(function)
            or inspect.isasyncgenfunction(function)
            or getattr(fixture.func, "_force_asyncio_fixture", False)
            or issubclass(type(value), asyncio.AbstractEventLoop | asyncio.Runner)
            or any(_has_loop(item, other, seen) for other in fixture.argnames if other not in seen)
        ):
            return True
    return False
