"""Runs a marked async test and its async fixtures if no other plugin does."""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Callable, Generator, Iterator
from contextlib import suppress
from functools import wraps
from types import MethodType
from typing import Any
from unittest import TestCase

import pytest


def has_driver(item: Any) -> bool:
    """True if unittest or a plugin is in charge of an async test."""
    callers = {
        hook.plugin_name
        for hook in item.ihook.pytest_pyfunc_call.get_hookimpls()
        if not (hook.wrapper or hook.hookwrapper)
    }
    has_asyncio = any(
        map(item.config.pluginmanager.has_plugin, ("asyncio", "pytest_asyncio.plugin"))
    )
    return bool(
        isinstance(item.instance, TestCase)
        or (has_asyncio and item.get_closest_marker("asyncio"))
        or "anyio_backend" in item.fixturenames
        or any("aiohttp" in name for name in callers)
    )


class Driver:
    """A plugin that gives the test and all its fixtures one loop, which is closed last."""

    def __init__(self, item: Any) -> None:
        self._item = item
        self._runner: asyncio.Runner | None = None

    def _run(self, result: Any) -> Any:
        if not inspect.isawaitable(result):
            return result
        if self._runner is None:
            self._runner = self._new_runner()
            self._item.session._setupstate.stack[self._item.session][0].insert(0, self._close)
        return self._runner.run(result if inspect.iscoroutine(result) else _awaited(result))

    def _new_runner(self) -> Any:
        with suppress(pytest.FixtureLookupError):  # pytest-asyncio's, which its fixtures use
            return self._item._request.getfixturevalue("_function_scoped_runner")
        return asyncio.Runner()

    def _close(self) -> None:
        runner = self._runner
        self._runner = None
        assert runner is not None
        runner.close()

    @pytest.hookimpl(wrapper=True, trylast=True)
    def pytest_fixture_setup(self, fixturedef: Any) -> Generator[None, object, object]:
        """Make a plain fixture of an async one."""
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(fixturedef, "func", self._plain(fixturedef.func))
            return (yield)

    @pytest.hookimpl(wrapper=True, trylast=True)
    def pytest_pyfunc_call(self, pyfuncitem: pytest.Function) -> Generator[None, object, object]:
        """Make a plain test of the async one."""
        function = pyfuncitem.obj

        def test(**fixtures: object) -> Any:
            __tracebackhide__ = True
            return self._run(function(**fixtures))

        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(pyfuncitem, "obj", test)
            return (yield)

    def _plain(self, function: Any) -> Callable[..., Any]:
        if inspect.ismethod(function):  # pytest binds it anew, to the test's instance
            return MethodType(self._plain(function.__func__), function.__self__)

        def returning(*args: object, **fixtures: object) -> Any:
            return self._run(function(*args, **fixtures))

        def yielding(*args: object, **fixtures: object) -> Iterator[Any]:
            steps = function(*args, **fixtures)
            while (value := self._run(anext(steps, steps))) is not steps:
                yield value

        if inspect.isasyncgenfunction(function):
            return wraps(function)(yielding)
        return wraps(function)(returning) if inspect.iscoroutinefunction(function) else function


async def _awaited(step: Any) -> Any:
    return await step
