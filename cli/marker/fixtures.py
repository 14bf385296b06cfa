"""Divides a test's fixtures between pytest's process and the runs.

A fixture of a wider scope is set up once, as always, and the runs inherit it. One that belongs to
an event loop cannot be inherited, so each run sets it up like those of the function.
"""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Iterator
from typing import Any

import pytest


def set_up_shared(item: Any) -> None:
    """Set up the fixtures that the runs inherit."""
    done: set[str] = set()

    def set_up(name: str) -> None:
        if name not in done and (definitions := _definitions(item, name)):
            done.add(name)
            if definitions[-1].scope != "function":
                for needed in definitions[-1].argnames:  # their values may show a loop
                    set_up(needed)
                if not _has_loop(item, name, set()):
                    item._request.getfixturevalue(name)

    for name in list(item.fixturenames):
        set_up(name)


def forget_loops(item: Any) -> None:
    """Drop the fixtures that earlier tests have set up on real loops, without a teardown."""
    finalizers = (one for some, _ in item.session._setupstate.stack.values() for one in some)
    owners = (getattr(getattr(one, "func", None), "__self__", None) for one in finalizers)
    active = {one.argname for one in owners if isinstance(one, pytest.FixtureDef)}
    for name in [one for one in active if _has_loop(item, one, set())]:
        for one in _definitions(item, name):
            _FORGOTTEN.append((one.cached_result, one._finalizers))
            one.cached_result, one._finalizers = None, []


_FORGOTTEN: list[object] = []  # if they were freed, their `finally` would run


def _definitions(item: Any, name: str) -> list[Any]:
    """The fixtures of that name which apply: the closest last, after those that it builds on."""
    known = item._fixtureinfo.name2fixturedefs.get(name)
    visible = known or item.session._fixturemanager.getfixturedefs(name, item) or ()
    return [*_overridden(name, visible)][::-1]


def _overridden(name: str, definitions: Any) -> Iterator[Any]:
    for one in reversed(definitions):
        yield one
        if name not in one.argnames:
            return


def _has_loop(item: Any, name: str, seen: set[str]) -> bool:
    seen.add(name)
    for one in _definitions(item, name):
        function, value = inspect.unwrap(one.func), one.cached_result and one.cached_result[0]
        if (
            inspect.iscoroutinefunction(function)
            or inspect.isasyncgenfunction(function)
            or getattr(one.func, "_force_asyncio_fixture", False)
            or issubclass(type(value), asyncio.AbstractEventLoop | asyncio.Runner)
            or any(_has_loop(item, other, seen) for other in one.argnames if other not in seen)
        ):
            return True
    return False
