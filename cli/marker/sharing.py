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

from ...harness.user_errors import is_own

_MOST_OBJECTS = 5000  # of one fixture, the nearest first
_CODE = type, ModuleType, FunctionType, CodeType, FrameType
_MACHINERY = "_pytest.", "logging", "threading", "asyncio.", "quorate.harness."
_OF_CLASS = "_xunit_setup_class", "_unittest_setUpClass"


class SharedState:
    """The objects that the teardowns of a test's wider fixtures can reach, as they are now."""

    def __init__(self, item: Any) -> None:
        self._item = item
        known = (one for some in item._fixtureinfo.name2fixturedefs.values() for one in some)
        shared = (one for one in known if one.scope != "function" and one.cached_result)
        self._before = {one: self._reached(one) for one in shared}

    def changed(self) -> set[str]:
        """The names of the fixtures for which any of that is no longer the same."""
        return {
            one.argname
            for one, before in self._before.items()
            if len(now := self._reached(one)) != len(before)
            or not all(map(operator.is_, now, before))
        }

    def _reached(self, fixture: Any) -> list[object]:
        found = self._roots(fixture)
        seen = set[int]()
        for one in found:
            module = str(getattr(type(one), "__module__", ""))
            is_data = not (issubclass(type(one), _CODE) or module.startswith(_MACHINERY))
            if is_data and id(one) not in seen and len(found) < _MOST_OBJECTS:
                seen.add(id(one))
                with suppress(Exception):
                    object.__getattribute__(one, "__dict__")  # Python makes it on first use
                found += gc.get_referents(one)
        return found

    def _roots(self, fixture: Any) -> list[object]:
        if fixture.argname.startswith(_OF_CLASS):
            owners = (one for one in self._item.cls.__mro__ if one is not object)
            return [x for one in owners for name, x in vars(one).items() if name[:2] != "__"]
        function = inspect.unwrap(fixture.func)
        if fixture.argname.startswith("_xunit_setup_module"):
            module = vars(self._item.module)
            function = module.get("teardown_module") or module.get("tearDownModule")
        code = getattr(function, "__code__", None)
        if code is None or not is_own(code.co_filename) or not fixture.cached_result:
            return []
        teardowns = [one for one in fixture._finalizers if not _is_pytests(one)]
        named = [function.__globals__.get(name) for name in code.co_names]
        return [*teardowns, fixture.cached_result[0], *named] if teardowns else []


def _is_pytests(finalizer: object) -> bool:
    """True if it only calls a hook, or ends the fixtures that depend on this one."""
    if type(finalizer) is FunctionType:
        return str(finalizer.__module__).startswith("_pytest.")
    owner = getattr(getattr(finalizer, "func", None), "__self__", None)
    return isinstance(owner, pytest.FixtureDef)
