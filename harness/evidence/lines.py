"""Records which lines of some functions run, in any thread or fork."""

from __future__ import annotations

import gc
import sys
from collections import defaultdict
from collections.abc import Iterable
from types import CodeType, FrameType, FunctionType, ModuleType

from quorate.language.base.diagnostics import read_source
from quorate.language.cpython.reachable_code import nested
from quorate.support.files import from_here

from .modules import OURS
from .ownership import reachable_functions
from .probes import Site, Switch, linked, probed_source
from .summary import FileLines
from .table import SharedTable

__tracebackhide__ = True  # for pytest

CODE_LINES = "lines of the code"
_RAN = "lines that ran"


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

    def fire(self, number: int) -> None:
        """See `Switch`."""
        if self._is_new[number]:
            for line in self.sites[number].lines:
                self._recorder.table.add(_RAN, self._file, line)
            self._is_new[number] = False
        self._recorder.reached(self, number, sys._getframe(1))

    def gathered(self, results: object) -> object:
        """See `Switch`."""
        self._recorder.gathered(results)
        return results


class LineRecorder:
    """Gives functions their probes until it is closed."""

    def __init__(self) -> None:
        self.table = SharedTable()
        self.probed: list[ProbedFile] = []
        self._originals: dict[FunctionType, CodeType] = {}

    def watch(self, functions: Iterable[FunctionType], topic: str = CODE_LINES) -> list[Site]:
        """Probe those functions whose source is at hand, and list their lines under a topic."""
        by_file = defaultdict(list)
        for function in functions:
            by_file[function.__code__.co_filename].append(function)
        return [site for file in by_file for site in self._watch(file, by_file[file], topic)]

    def _watch(self, file: str, functions: list[FunctionType], topic: str) -> list[Site]:
        try:
            source = probed_source(file, read_source(file), is_adapters=topic != CODE_LINES)
        except (OSError, SyntaxError, ValueError, RecursionError):
            return []
        switch = ProbedFile(self, file, source.sites)
        self.probed.append(switch)
        watched: set[CodeType] = set()
        for function in functions:
            if (copy := source.copies.get(function.__code__)) is not None:
                watched.update(nested(function.__code__))
                self._originals[function] = function.__code__
                function.__code__ = linked(copy, switch)
        sites = [site for site in source.sites if site.function.code in watched]
        for site in sites:
            for line in site.lines:
                self.table.add(topic if site.function.is_expected else f"other {topic}", file, line)
        return sites

    def reached(self, file: ProbedFile, number: int, frame: FrameType) -> None:
        """Hear of a probe that has fired."""
        file.usual[number] = False

    def gathered(self, results: object) -> None:
        """Hear of results among which there may be exceptions."""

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


def functions_of(modules: list[ModuleType]) -> list[FunctionType]:
    """The functions of some modules, also those that only a registry or an object holds."""
    scopes = {id(vars(module)): vars(module) for module in modules}
    # The collector does not list objects that were frozen before a fork.
    found: list[object] = [*reachable_functions(modules)]
    if not all(module.__name__.startswith(OURS) for module in modules):
        found += gc.get_referrers(*scopes.values())
    functions = dict.fromkeys(one for one in found if type(one) is FunctionType)
    return [function for function in functions if id(function.__globals__) in scopes]
