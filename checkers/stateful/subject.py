"""What a test of a spec is about, and what it tells when it fails."""

from __future__ import annotations

import dataclasses
import inspect
import re
import shlex
from pathlib import Path

from ...language.instance import Instance
from ...traces import itf
from ...traces.code import as_code
from ...traces.trace import Outcome, Trace
from ..result import Reach, Violation
from .atlas import Atlas
from .findings import CONFORMANCE, Against, Findings
from .search import LENGTH, judged
from .stepper import Stepper
from .walk import Walk, Walker


class Violated(AssertionError):
    """A run of the spec violates a property; the message tells how, as code."""


class Diverged(AssertionError):
    """The implementation does not do what the spec does; the message tells when, as code."""


class Found(BaseException):
    """Carries what was found past Hypothesis, and so ends the test.

    A run is cut down here (`walk.shortened`) in less than a second. Hypothesis, which would run the
    test some hundred times to do so, mostly leaves more steps.
    """

    def __init__(self, failure: Violated | Diverged) -> None:
        super().__init__(str(failure))
        self.failure = failure


class PoorReach(UserWarning):
    """A test has passed, but has seen little."""


class Subject:
    """An instance that is tested by runs that somebody else draws, and perhaps an implementation.

    Counterexamples are saved in `folder`; None: they are not. Raises SpecErrors.
    """

    def __init__(self, instance: Instance, against: Against | None, folder: Path | None) -> None:
        ir, _ = judged(instance.ir)
        self.instance = instance
        self.stepper = Stepper(instance, ir)
        self.walker = Walker(self.stepper, LENGTH)
        self.atlas = Atlas(self.stepper)
        self._findings = Findings(instance, ir, self.walker, against)
        self._against = against
        self._folder = folder
        self._undecided = ""

    def judge(self, walk: Walk) -> None:
        """Raise Found where a run violates something."""
        if walk.finding is not None:
            raise Found(Violated(self._told(self._findings.violated(walk, walk.finding))))

    def finish(self, walk: Walk) -> None:
        """Take in a run that violates nothing, and have the implementation take it.

        Raises Found where that does otherwise, UsageError for a wrong adapter.
        """
        self.atlas.note(walk, 0)
        if self._against is None:
            return
        result = self._findings.followed(walk)
        if result.outcome is Outcome.INCONCLUSIVE:
            self._undecided = f"the implementation was not compared to the end: {result.reason}"
        elif result.outcome is not Outcome.REPRODUCED:
            raise Found(Diverged(self._told(self._findings.parted(walk, result))))

    def reach(self) -> Reach:
        """How far the runs got; that more runs would see more is no news in a test."""
        reach = self.atlas.reach()
        names = [action.name for action in self.instance.ir.actions]
        idle = [name for number, name in enumerate(names) if not self.atlas.taken[number]]
        told = [one for one in reach.warnings if "more runs" not in one]
        if idle:
            told.insert(0, f"never taken: {', '.join(idle)}")
        if self._undecided:
            told.insert(0, self._undecided)
        return dataclasses.replace(reach, warnings=(*self._findings.unseen(), *told))

    def _told(self, found: Violation) -> str:
        """What went wrong, as code, and as a command."""
        assert found.trace is not None, "a walk is one"
        lines = [found.message, "", as_code(found.trace, self.instance)]
        path = self._saved(found, found.trace)
        if path is not None:
            against = " --against path/to/adapter.py:NAME" if found.kind == CONFORMANCE else ""
            lines += ["", f"replay: quorate replay {shlex.quote(str(path))}{against}"]
        return "\n".join(lines)

    def _saved(self, found: Violation, trace: Trace) -> Path | None:
        """Where the trace is; None where it is not wanted, or nobody else could find its spec."""
        name = _place(self.instance.spec)
        if self._folder is None or name is None:
            return None
        file = re.sub(r"[^\w=-]+", "-", f"{self.instance.name}.{found.property}")
        path = self._folder / f"{file}.itf.json"
        path.parent.mkdir(parents=True, exist_ok=True)
        meta = dataclasses.replace(trace.meta, model=name)
        trace = dataclasses.replace(trace, meta=meta)
        itf.write(trace, path, self.instance.ir, self.instance.universe)
        return path


def _place(spec: type | None) -> str | None:
    """What a spec is called on the command line: `file.py:Class` below here, else a module."""
    if spec is None or "." in spec.__qualname__:
        return None
    file = Path(inspect.getfile(spec)).resolve()
    here = Path.cwd().resolve()
    place = str(file.relative_to(here)) if file.is_relative_to(here) else spec.__module__
    return f"{place}:{spec.__name__}"
