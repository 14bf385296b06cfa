"""One run of a test: pytest's own setup, call and teardown, within a run of the scheduler.

Whichever plugin drives the test makes an event loop, and gets a simulated one.
"""

from __future__ import annotations

import asyncio
import gc
import inspect
import multiprocessing
import os
import pickle
import shutil
import sys
import warnings
from collections.abc import Awaitable, Callable, Collection, Generator, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from traceback import walk_tb
from typing import Any

import pytest

from quorate.checkers.code.interleaving.timing import TimingAssumptions
from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.harness.event_loop.schedule import CANCEL
from quorate.harness.event_loop.scheduler import AbortKind, AbortReason, RunAborted, here

from .django_databases import ACCESS, SET_UP
from .driver import Driver, has_driver
from .fixtures import can_be_shared, forget_loops
from .kinds import is_async
from .sharing import SharedState

_SILENT = "pytest_exception_interact", "pytest_enter_pdb"
_NAME = 256  # bytes


@dataclass
class RunOutcome:
    """The reports and warnings of a run, in a form that can leave its process."""

    reports: list[dict[str, Any]] = field(default_factory=list)
    warned: list[tuple[str, type[Warning], str, int]] = field(default_factory=list)
    is_reported: bool = False
    """True if one of the reports shows the reason why the run has ended."""
    assumption: str = ""
    """The test's own assumption about time that the delays have broken."""
    exit: tuple[str, int | None] | None = None
    """The arguments of `pytest.exit`."""
    changed: set[str] = field(default_factory=set)
    """The wider fixtures whose teardown would see the test's changes."""
    virtual_seconds: float = 0.0


class TestProgram:
    """The program of a test's search. It is made in pytest's process, and called in a worker."""

    def __init__(self, item: Any, *, is_marked: bool, offered: Collection[str] = ()) -> None:
        """Pytest's process has already tried to set up the fixtures that were `offered`."""
        self._offered = offered
        self._item = item
        self._config = item.config
        self._is_marked = is_marked
        self._filters = list(warnings.filters)
        self._unraisable = sys.unraisablehook
        self._lists = {name: list(getattr(item, name)) for name in _CHANGED}
        self._style = item.config.getoption("tbstyle", "auto")
        self._stack = dict(item.session._setupstate.stack)
        factory = getattr(item.config, "_tmp_path_factory", None)
        self._temporary: Path | None = factory and factory.getbasetemp()
        self._process = os.getpid()
        self._kept = list[object]()
        self.changed = multiprocessing.RawArray("c", _NAME)
        """The name of a wider fixture that any run has changed. All processes share it."""
        self.wanted = multiprocessing.RawArray("c", _NAME)
        """Likewise, the name of a wider fixture that a run has asked for, and did not inherit."""

    def __call__(self) -> Awaitable[None]:
        """Run the test. Nothing is left to await."""
        assert here.scheduler is not None
        loop: SimulatedLoop = here.scheduler.loop
        self._loop = loop
        self._outcome = RunOutcome()
        self._failure: AbortReason | None = None
        self._error: BaseException | None = None
        self._is_cancelled = False
        self._tasks = loop._made
        loop.warns_of_open_sockets = True
        loop.server_faults.is_in_fixture = True
        loop.scheduler.outcome = self._outcome
        if self._process != os.getpid():
            self._process = os.getpid()
            self._take_over()
            self._shared = SharedState(self._item)
            self._changed = set[str]()
        self._timing = TimingAssumptions(loop, getattr(self._item, "obj", None))
        runner = self._config.pluginmanager.get_plugin("runner")
        with self._afresh(), self._recording_warnings():
            try:
                reports = runner.runtestprotocol(self._item, nextitem=None)
            except pytest.exit.Exception as end:
                self._outcome.exit = end.msg, end.returncode
                loop.scheduler.escape("it ends the session")
        self._outcome.changed = self._changed = self._changed or self._shared.changed()
        if self._changed:
            self.changed.value = min(self._changed).encode()[:_NAME]
        self._outcome.virtual_seconds = loop.scheduler.now - loop.scheduler.began
        self._conclude(reports)
        return asyncio.sleep(0)

    # -- the worker's pytest -----------------------------------------------------------------------

    def _take_over(self) -> None:
        """Cut this copy of pytest off from the files and the reporters of the original."""
        manager = self._config.pluginmanager
        item = self._item
        if (capture := manager.get_plugin("capturemanager")) is not None:
            self._kept.append(capture._global_capturing)
            capture._global_capturing = None
            capture.start_global_capturing()
            capture.suspend_global_capture()
        forget_loops(item)
        manager.register(self)
        if self._is_marked and is_async(item) and not has_driver(item):
            manager.register(Driver(item))
        call = manager._inner_hookexec

        def diverted(name: str, methods: Any, arguments: Any, first: bool) -> object:
            __tracebackhide__ = True
            if name == "pytest_runtest_logreport":
                self._reported(arguments["report"])
            elif name not in _SILENT:
                return call(name, methods, arguments, first)
            return []

        manager._inner_hookexec = diverted

    @contextmanager
    def _afresh(self) -> Iterator[None]:
        """Begin as if the test had never run. All that the run sets up is torn down in it."""
        item = self._item
        state = self._item.session._setupstate
        state.stack = {node: ([], None) for node in self._stack if node is not item}
        for name, values in self._lists.items():
            setattr(item, name, list(values))
        if vars(item).pop("_instance", None) is not None and inspect.ismethod(item._obj):
            item._obj = None
        is_shown = self._loop.scheduler.is_recorded  # pytest's own styles take long
        self._config.option.tbstyle = self._style if is_shown else "native"
        item._request = False
        sys.unraisablehook = self._unraisable
        vars(asyncio.events._event_loop_policy._local).clear()  # type: ignore[attr-defined]
        self._finalizers: list[list[Callable[[], object]]] = []
        if self._temporary is not None:
            folder = self._config._tmp_path_factory._basetemp = self._temporary / f"{os.getpid()}"
            folder.mkdir(mode=0o700, exist_ok=True)
        try:
            yield
        finally:
            for left in reversed(self._finalizers):  # pytest skips them after an aborted one
                while left:
                    with suppress(BaseException):
                        left.pop()()
            sys.unraisablehook = lambda _: None
            if self._temporary is not None:
                shutil.rmtree(folder, ignore_errors=True)

    @contextmanager
    def _recording_warnings(self) -> Iterator[None]:
        with warnings.catch_warnings(record=True) as warned:
            warnings.resetwarnings()
            warnings.filters += self._filters  # type: ignore[operator]
            yield
        for warning in warned:
            category = warning.category if _can_leave(warning.category) else Warning
            self._outcome.warned.append(
                (str(warning.message), category, warning.filename, warning.lineno)
            )

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_fixture_setup(self, fixturedef: Any) -> Generator[None, object, object]:
        """End the run if it is about to set up a fixture that all runs should inherit."""
        is_django = fixturedef.argname == ACCESS  # An earlier test may have made the databases.
        name = SET_UP if is_django else fixturedef.argname
        if name not in self._offered and (is_django or can_be_shared(self._item, fixturedef)):
            self.wanted.value = name.encode()[:_NAME]
            self._loop.scheduler.escape(f"it needs the fixture {name}")
        return (yield)

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_runtest_teardown(self) -> Generator[None]:
        """Keep hold of the finalizers, and let pytest hear of the errors in the test's garbage."""
        gc.collect()
        self._finalizers = [left for left, _ in self._item.session._setupstate.stack.values()]
        return (yield)

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self, call: pytest.CallInfo[None]) -> Generator[None, Any, Any]:
        """Keep the exception of a report. That of an aborted run is not worth formatting."""
        if call.excinfo is not None and self._loop.scheduler.ending is not None:
            call.excinfo = None
        tracer = sys.gettrace()
        sys.settrace(None)  # a traceback takes very many calls
        try:
            report = yield
        finally:
            sys.settrace(tracer)
        self._error = call.excinfo and call.excinfo.value
        return report

    # -- the verdict -------------------------------------------------------------------------------

    def _reported(self, report: pytest.TestReport) -> None:
        loop = self._loop
        scheduler = self._loop.scheduler
        error = self._error
        is_subtest = hasattr(report, "context")  # one that is expected to fail ends nothing
        if not is_subtest:
            loop.server_faults.is_in_fixture = report.when != "setup"
        fails = report.failed or (report.skipped and hasattr(report, "wasxfail") and not is_subtest)
        if fails and self._failure is None and scheduler.ending is None:
            if isinstance(error, asyncio.CancelledError) and _has_cancelled(loop):
                self._is_cancelled = True
            elif error is not None and _is_from_trio(error):
                scheduler.end(AbortReason(AbortKind.ESCAPED, "it runs on trio, and not on asyncio"))
            elif error is not None:
                phase = "" if report.when == "call" else f"the {report.when} of "
                loop.raised(f"{phase}{self._name}", error, handled=True)
            elif not str(report.longrepr).startswith("[XPASS(strict)]"):
                scheduler.end(AbortReason(AbortKind.RAISED, f"{self._name} failed", "failed"))
            ending: AbortReason | None = scheduler.ending
            if ending is not None and ending.kind is AbortKind.RAISED:  # the teardown still runs
                self._failure = ending
                scheduler.ending = None
                scheduler.fault_free = True
                self._outcome.assumption = self._timing.broken(error)
        self._error = None
        if self._failure is not None:  # this fails a test for its subtests
            self._config.hook.pytest_report_teststatus(report=report, config=self._config)
        if scheduler.ending is None:
            report.user_properties = [
                (name, value if _can_leave(value) else repr(value))
                for name, value in report.user_properties
            ]
            serialized = self._config.hook.pytest_report_to_serializable
            self._outcome.reports.append(serialized(config=self._config, report=report))

    def _conclude(self, reports: list[pytest.TestReport]) -> None:
        loop = self._loop
        scheduler = self._loop.scheduler
        if self._failure is None and self._is_cancelled:
            raise asyncio.CancelledError
        is_skipped = any(report.skipped for report in reports)
        if self._failure is None and is_skipped and not scheduler.taken and not scheduler.ending:
            self._failure = AbortReason(AbortKind.RAISED, f"{self._name} is skipped", "skipped")
        if self._failure is not None:
            scheduler.ending = self._failure
            self._outcome.is_reported = True
        elif is_async(self._item) and loop._made == self._tasks and not is_skipped:
            scheduler.end(AbortReason(AbortKind.ESCAPED, "it does not run on a loop of asyncio"))
        if scheduler.ending is not None:
            raise RunAborted

    @property
    def _name(self) -> str:
        return str(getattr(self._item, "originalname", self._item.name))


_CHANGED = "own_markers", "user_properties", "_report_sections"
"""The lists of an item to which a run adds."""


def _is_from_trio(error: BaseException) -> bool:
    modules = (frame.f_globals.get("__name__", "") for frame, _ in walk_tb(error.__traceback__))
    return any(module.startswith("trio.") for module in modules)


def _has_cancelled(loop: SimulatedLoop) -> bool:
    return any(decision.kind == CANCEL for decision, _ in loop.scheduler.taken)


def _can_leave(value: object) -> bool:
    with suppress(Exception):
        pickle.loads(pickle.dumps(value))
        return True
    return False
