"""Notices when a run changes what the teardown of a wider fixture can see.

That teardown happens in pytest's own process, which the changes of a run never reach.
"""

from __future__ import annotations

import gc
import inspect
import operator
from contextlib import suppress
from types import CodeType, FrameType, FunctionType, ModuleType
from typing import Any

import pytest

from quorate.harness.user_errors import is_own

_MOST_OBJECTS = 5000  # of one fixture, the nearest first
_CODE = type, ModuleType, FunctionType, CodeType, FrameType
_MACHINERY = "_pytest.", "logging", "threading", "asyncio.", "quorate.harness."
_OF_CLASS = "_xunit_setup_class", "_unittest_setUpClass"


class SharedState:
    """The objects that the teardowns of a test's wider fixtures can reach, as they are now."""

    def __init__(self, item: Any) -> None:
        self._item = item
        known = (
            fixture for some in item._fixtureinfo.name2fixturedefs.values() for fixture in some
        )
        shared = (
            fixture for fixture in known if fixture.scope != "function" and fixture.cached_result
        )
        self._before = {fixture: self._reached(fixture) for fixture in shared}

    def changed(self) -> set[str]:
        """The names of the fixtures for which any of that is no longer the same."""
        return {
            fixture.argname
            for fixture, before in self._before.items()
            if len(now := self._reached(fixture)) != len(before)
            or not all(map(operator.is_, now, before))
        }

    def _reached(self, fixture: Any) -> list[object]:
        found = self._roots(fixture)
        seen = set[int]()
        for value in found:
            module = str(getattr(type(value), "__module__", ""))
            is_data = not (issubclass(type(value), _CODE) or module.startswith(_MACHINERY))
            if is_data and id(value) not in seen and len(found) < _MOST_OBJECTS:
                seen.add(id(value))
                with suppress(Exception):
                    object.__getattribute__(value, "__dict__")  # Python makes it on first use
                found += gc.get_referents(value)
        return found

    def _roots(self, fixture: Any) -> list[object]:
        if fixture.argname.startswith(_OF_CLASS):
            owners = (owner for owner in self._item.cls.__mro__ if owner is not object)
            return [x for owner in owners for name, x in vars(owner).items() if name[:2] != "__"]
        function = inspect.unwrap(fixture.func)
        if fixture.argname.startswith("_xunit_setup_module"):
            module = vars(self._item.module)
            function = module.get("teardown_module") or module.get("tearDownModule")
        code = getattr(function, "__code__", None)
        if code is None or not is_own(code.co_filename) or not fixture.cached_result:
            return []
        teardowns = [finalizer for finalizer in fixture._finalizers if not _is_pytests(finalizer)]
        named = [function.__globals__.get(name) for name in code.co_names]
        return [*teardowns, fixture.cached_result[0], *named] if teardowns else []


def _is_pytests(finalizer: object) -> bool:
    """True if it only calls a hook, or ends the fixtures that depend on this one."""
    if type(finalizer) is FunctionType:
        return str(finalizer.__module__).startswith("_pytest.")
    owner = getattr(getattr(finalizer, "func", None), "__self__", None)
    return isinstance(owner, pytest.FixtureDef)
