"""Records which lines of some functions run, in any thread or fork."""

from __future__ import annotations

import copy
import inspect
import os
import sys
import threading
import traceback
import zlib
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, suppress
from enum import StrEnum
from functools import cache
from importlib.machinery import SourceFileLoader
from types import CodeType, FrameType, FunctionType, ModuleType
from typing import Any

from quorate.language.base.attributes import replaced
from quorate.language.base.diagnostics import read_source
from quorate.language.base.sources import nested
from quorate.support import heap
from quorate.support.files import from_here

from ..user_errors import is_own
from .modules import OURS
from .ownership import reachable_functions
from .probes import ProbedSource, Site, Switch, linked, probed_source, without_probes
from .summary import FileLines
from .table import SharedTable

__tracebackhide__ = True  # for pytest

CODE_LINES = "lines of the code"
_RAN = "lines that ran"
_BYTECODE_READERS = {"numba", "marshal"}  # They cannot handle a probe.
_PROCESS_STARTERS = {"subprocess", "multiprocessing", "ProcessPoolExecutor"}


class Gap(StrEnum):
    """The reasons for which lines may have run without a report."""

    BYTECODE = "{} imports a library that reads bytecode"
    CACHE = "a cache in {} already had answers"
    PROCESS = "{} may run code in another process"
    THREAD = "a thread of {} was already running"
    UNWATCHED = "a part of {} ran before it could be watched"


class ProbedFile(Switch):
    """The probes of a file. Each fires once, and again for as long as the recorder wants it.

    `armed` is `usual`, or else `alert` while the recorder waits for a step to reach the code.
    """

    def __init__(self, recorder: LineRecorder, file: str, sites: list[Site]) -> None:
        self._recorder = recorder
        self._file = file
        self.sites = sites
        self._is_new = [True] * len(sites)
        self.usual = self._is_new.copy()
        self.alert = self._is_new.copy()
        self.armed = self.usual
        self.passed = {}
        self.number = zlib.crc32(os.fsencode(file))

    def fire(self, number: int) -> None:
        """See `Switch`. Lines that only a simulated crash runs do not count."""
        if _is_unwound(sys.exception()):
            return
        if self._is_new[number]:
            for line in self.sites[number].lines:
                self._recorder.table.add(_RAN, self._file, line)
            self._is_new[number] = False
        self._recorder.reached(self, number, sys._getframe(1))

    def gathered(self, results: object) -> object:
        """See `Switch`."""
        self._recorder.gathered(results)
        return results

    def __reduce__(self) -> tuple[object, ...]:
        """A function that is pickled by value gets a switch that is off, and needs no Quorate."""
        self._recorder.note_gap(Gap.PROCESS, self._file)
        members = {"armed": bytes(len(self.sites)), "passed": {}, "gathered": copy.copy}
        return type, ("Off", (), members)


class LineRecorder:
    """Gives functions their probes until it is closed."""

    def __init__(self) -> None:
        self.table = SharedTable()
        self.probed: list[ProbedFile] = []
        self._originals: dict[FunctionType, CodeType] = {}
        self._copies: dict[str, dict[CodeType, CodeType]] = {}
        self._path: dict[int, set[int]] = {}

    def watch(self, functions: Iterable[FunctionType], topic: str = CODE_LINES) -> list[Site]:
        """Probe those functions whose source is at hand, and list their lines under a topic."""
        by_file = defaultdict(list)
        for function in functions:
            by_file[function.__code__.co_filename].append(function)
        is_adapters = topic != CODE_LINES
        sources = {}
        for file in by_file:
            with suppress(OSError, SyntaxError, ValueError, RecursionError):
                sources[file] = probed_source(file, read_source(file), is_adapters=is_adapters)
        for file, source in sources.items():
            if source.imports & _BYTECODE_READERS:
                self.note_gap(Gap.BYTECODE, file)
            if source.imports & _PROCESS_STARTERS and not is_adapters:
                self.note_gap(Gap.PROCESS, file)
        if self.table.notes(Gap.BYTECODE):  # It may be given the functions of any file.
            return []
        return [site for x in sources for site in self._watch(x, sources[x], by_file[x], topic)]

    def _watch(
        self, file: str, source: ProbedSource, functions: list[FunctionType], topic: str
    ) -> list[Site]:
        switch = ProbedFile(self, file, source.sites)
        self.probed.append(switch)
        watched: set[CodeType] = set()
        copies = self._copies.setdefault(file, {})
        for function in functions:
            plain = without_probes(function.__code__)  # It may stem from an earlier recording.
            if plain in source.copies:
                watched.update(nested(plain))
                self._originals.setdefault(function, function.__code__)
                function.__code__ = copies[plain] = linked(source.copies[plain], switch)
        if not watched.isdisjoint(_running_in_other_threads()):
            self.note_gap(Gap.THREAD, file)
        sites = [site for site in source.sites if site.function.code in watched]
        for site in sites:
            for line in site.lines:
                self.table.add(topic if site.function.is_expected else f"other {topic}", file, line)
        return sites

    def following_reloads(self) -> AbstractContextManager[None]:
        """Give a watched file its probes whenever it is imported again."""
        load = SourceFileLoader.get_code

        def get_code(loader: SourceFileLoader, fullname: str) -> CodeType | None:
            code = load(loader, fullname)
            if code is None or code.co_filename not in self._copies:
                return code
            return _with_copies(code, self._copies[code.co_filename])

        return replaced(SourceFileLoader, "get_code", get_code)

    def note_gap(self, gap: Gap, file: str) -> None:
        """Note that lines of the project may run unseen."""
        if is_own(file):
            self.table.note(gap, file)

    def gaps(self) -> str:
        """The reasons for which lines may have run unseen, each with its first file."""
        found = ((gap, file) for gap in Gap for (file,) in self.table.notes(gap)[:1])
        return "; ".join(gap.format(from_here(file)) for gap, file in found)

    def reached(self, file: ProbedFile, number: int, frame: FrameType) -> None:
        """Hear of a probe that has fired."""
        file.usual[number] = False

    def gathered(self, results: object) -> None:
        """Hear of results among which there may be exceptions."""

    def begin_path(self) -> None:
        """Forget the statements that have run so far."""
        self._path = {}
        self._skip_passed()

    def _skip_passed(self) -> None:
        for file in self.probed:
            if file.passed:
                file.passed = {}

    def _keep_passed(self) -> None:
        for file in self.probed:
            if passed := file.passed:
                file.passed = {}
                self._path.setdefault(file.number, set()).update([*passed])

    def path(self) -> int:
        """A number for the statements that have run since `begin_path`, and the repeated loops."""
        self._keep_passed()
        return hash(frozenset((file, frozenset(own)) for file, own in self._path.items()))

    def lines_ran(self) -> dict[str, set[int]]:
        """The lines that have run, by the files' full names."""
        return defaultdict(set, self.table.sets(_RAN))

    def files(self, topic: str = CODE_LINES) -> tuple[FileLines, ...]:
        """The lines so far. Stubs and functions that the import calls count only where they ran."""
        ran = self.lines_ran()
        executable = defaultdict(set, self.table.sets(topic))
        for file, lines in self.table.sets(f"other {topic}").items():
            executable[file] |= lines & ran[file]
        return tuple(
            FileLines(from_here(file), tuple(sorted(lines)), tuple(sorted(lines & ran[file])))
            for file, lines in sorted(executable.items())
            if lines
        )

    def close(self) -> None:
        """Give the functions their own code again."""
        for function, code in self._originals.items():
            function.__code__ = code


def _is_unwound(error: BaseException | None) -> bool:
    """True if Quorate unwinds dead code with an exception. Live code may close a generator."""
    if isinstance(error, GeneratorExit) and error.__traceback__ is not None:
        return bool(error.__traceback__.tb_frame.f_code.co_flags & inspect.CO_COROUTINE)
    return not isinstance(error, Exception) and type(error).__module__.startswith(OURS)


def _with_copies(code: CodeType, copies: dict[CodeType, CodeType]) -> CodeType:
    constants = (_with_copies(x, copies) if isinstance(x, CodeType) else x for x in code.co_consts)
    return copies.get(code) or code.replace(co_consts=tuple(constants))


def _running_in_other_threads() -> Iterator[CodeType]:
    for thread, innermost in sys._current_frames().items():
        if thread != threading.get_ident():
            yield from (frame.f_code for frame, _ in traceback.walk_stack(innermost))


def with_cached_answers(modules: list[ModuleType]) -> set[FunctionType]:
    """The functions that a call may not reach, since `functools` has kept their answers."""
    kind: type = type(cache(len))
    caches: list[Any] = [x for module in modules for x in vars(module).values() if type(x) is kind]
    return {one.__wrapped__ for one in caches if one.cache_info().currsize}


def functions_of(modules: list[ModuleType]) -> list[FunctionType]:
    """The functions of some modules, also those that only a registry or an object holds."""
    scopes = {id(vars(module)): vars(module) for module in modules}
    # The collector does not list objects that were frozen before a fork.
    found: list[object] = [*reachable_functions(modules)]
    if not all(module.__name__.startswith(OURS) for module in modules):
        found += heap.referrers(scopes.values())
    functions = dict.fromkeys(one for one in found if type(one) is FunctionType)
    return [function for function in functions if id(function.__globals__) in scopes]
