"""Runs a function of the API in a fork, if the code that it tests is given by a name."""

from __future__ import annotations

import atexit
import contextlib
import functools
import importlib
import os
import sys
import traceback
import weakref
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, ParamSpec, TypeVar

from quorate.checkers.errors import SpecProblem
from quorate.language.base.diagnostics import SpecErrors
from quorate.support import keeper
from quorate.support.annotations import signature_of
from quorate.support.coverage_py.forks import add_measurements, take_measurements
from quorate.support.errors import UsageError
from quorate.support.limits import LimitReached
from quorate.support.results import CommandResult
from quorate.support.stalls import flush_streams
from quorate.support.system import fork_obstacle

from ..calls import errors_of_library
from ..catalog.imports import has_started_afresh, is_for_command, start_afresh
from ..catalog.objects import module_of
from ..observer import Observer, current_observer, observed_by
from ..programs import ending_programs
from ..progress import CallbackObserver
from ..results import Counterexample, Result
from . import pickling, relay
from .supervision import SupervisedFork

P = ParamSpec("P")
R = TypeVar("R", bound=CommandResult[Any])
Arguments = Mapping[str, Any]

_ENGINES = tuple(
    f"quorate.{folder}."
    for folder in ("api", "checkers", "harness", "language", "reports", "traces")
)
_EXPECTED = UsageError, SpecErrors, SpecProblem, LimitReached, KeyboardInterrupt
_wanted: list[str] = []
"""The modules that the last fork had to import. The next one inherits them."""


def is_name(code: object) -> bool:
    """True for code that is given by a path or a name."""
    return isinstance(code, str | os.PathLike)


def apart_if(
    names_code: Callable[[Arguments], bool], *, callbacks: tuple[str, ...] = ()
) -> Callable[[Callable[P, R]], Callable[P, R]]:
    """Decorate a function below `api_function`, so that it runs in a fork for some arguments.

    Its keywords `callbacks` are called in the caller's process. A command needs no further fork.
    """

    def decorate(function: Callable[P, R]) -> Callable[P, R]:
        signature = signature_of(function)

        @functools.wraps(function)
        def call(*args: P.args, **kwargs: P.kwargs) -> R:
            bound = signature.bind(*args, **kwargs)
            bound.apply_defaults()
            is_apart = is_for_command() or has_started_afresh()
            if is_apart or fork_obstacle() or not names_code(bound.arguments):
                return function(*args, **kwargs)
            # The caller expects to find an iterator used up.
            arguments = {
                name: list(value) if isinstance(value, Iterator) else value
                for name, value in bound.arguments.items()
            }
            result: R = _CallApart(function, arguments, callbacks).result()
            return result

        return call

    return decorate


class _CallApart:
    """One call, in both processes."""

    def __init__(
        self, function: Callable[..., Any], arguments: Arguments, callbacks: tuple[str, ...]
    ) -> None:
        self._function = function
        self._arguments = arguments
        self._callbacks = [name for name in callbacks if arguments[name] is not None]
        self._given = list(_specs_in(arguments.values()))
        self._answer: tuple[str, Callable[[], Any]] | None = None

    def result(self) -> Any:
        """Fork, and return what the function returns there, or raise what it raises."""
        _import_wanted()
        prepare_heap()
        keeper.family()  # Servers outlast the fork.
        with pickling.sharing(self._given):
            caller = os.getpid()
            fork = SupervisedFork()
            try:
                if fork.start():
                    self._serve(relay.Sender(fork.pipe))
                else:
                    fork.wait(self._receive)
            finally:
                if os.getpid() != caller:  # Whatever happens, a fork never returns to the caller.
                    os._exit(0)
                fork.close()
            if self._answer is None:
                raise fork.without_answer()
            kind, load = self._answer
            if kind == "error":
                raise load()
            return load()

    def _receive(self, message: bytes) -> None:
        kind, load = relay.received(message)
        if kind == "progress":
            relay.show_progress(load())
        elif kind == "modules":
            _wanted[:] = load()
        elif kind == "measurements":
            add_measurements(load())
        elif kind in self._callbacks:
            self._arguments[kind](load())
        elif self._answer is None:  # An interrupt may follow a result.
            self._answer = kind, load

    def _serve(self, sender: relay.Sender) -> None:
        """Do the work in the fork, and send its result or its error."""
        _forget_exit_functions()
        inherited = set(sys.modules)
        try:
            sender.send("result", self._work(sender))
        except BaseException as error:  # noqa: BLE001 - raised again in the parent
            if not isinstance(error, _EXPECTED):
                frames = "".join(traceback.format_tb(error.__traceback__))
                error.add_note(f"In the process that ran the code:\n{frames}")
            sender.send("error", error)
        sender.send("measurements", take_measurements())
        atexit._run_exitfuncs()
        new = (name for name in list(sys.modules) if name not in inherited)
        sender.send("modules", [name for name in new if name.startswith(_ENGINES)])
        flush_streams()

    def _work(self, sender: relay.Sender) -> Any:
        parts = (part for value in self._given for part in getattr(value, "__mro__", [value]))
        start_afresh(map(module_of, parts))
        observer = Observer()
        if isinstance(current_observer(), CallbackObserver):
            observer = CallbackObserver(functools.partial(sender.send, "progress"))
        relayed = {name: functools.partial(sender.send, name) for name in self._callbacks}
        with observed_by(observer), errors_of_library(), ending_programs():
            return self._function(**{**self._arguments, **relayed})


def _specs_in(values: Iterable[object]) -> Iterator[object]:
    """The classes of specs among some arguments, and the classes and claims behind traces."""
    for value in values:
        if isinstance(value, type):
            yield value
        elif isinstance(value, Result):
            yield from _specs_in(value.counterexamples)
        elif isinstance(value, Counterexample):
            yield from (*value.model.classes[:1], *value.model.outside.values())
        elif isinstance(value, list | tuple | set | frozenset):
            yield from _specs_in(value)


def _forget_exit_functions() -> None:
    """Keep the fork from cleaning up what is the caller's, such as a temporary folder."""
    atexit._clear()
    finalizers: Any = weakref.finalize
    finalizers._registry.clear()
    finalizers._registered_with_atexit = False


def prepare_heap() -> None:
    """Spare forks the search of a large heap, if this process has had to do with scheduled runs."""
    if intercepting := sys.modules.get("quorate.harness.event_loop.intercepting"):
        intercepting.search_before_forks()


def _import_wanted() -> None:
    """Load what the last fork has loaded. A process that makes only one call is spared that."""
    while _wanted:
        with contextlib.suppress(ImportError):
            importlib.import_module(_wanted.pop(0))
