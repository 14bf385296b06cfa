"""The spec and implementation under a Hypothesis test, and the test's failure reports."""

from __future__ import annotations

import dataclasses
import inspect
import re
import shlex
from pathlib import Path

from quorate.language.base.sources import in_notebook
from quorate.language.instance import Instance
from quorate.support.omissions import sentences
from quorate.traces import itf
from quorate.traces.claims.lassos import finite_runs_note
from quorate.traces.display.code import as_code
from quorate.traces.itf.files import render_json, write_atomically
from quorate.traces.itf.keeping import free_path
from quorate.traces.trace import Outcome, Trace

from ...result import RandomSearchCoverage, Violation
from ..string_coverage import untried_in
from .coverage import AbstractStateCoverage, never_taken, poor_sample
from .findings import CONFORMANCE, FailureShrinker, ImplementationUnderTest
from .search import LENGTH, judged
from .stepper import CompiledStepper
from .walk import RandomWalk, RandomWalker


class PropertyViolated(AssertionError):
    """A run violates a property. The message shows the run as Python code."""


class ImplementationDiverged(AssertionError):
    """The implementation diverges from the spec. The message shows the run as Python code."""


class UnshrunkFailure(BaseException):
    """Carries a failure past Hypothesis, bypassing its shrinker.

    `walk.shortened` takes under a second. Hypothesis would rerun the test hundreds of times and
    usually leave a longer run.
    """

    def __init__(self, failure: PropertyViolated | ImplementationDiverged) -> None:
        super().__init__(str(failure))
        self.failure = failure


class PoorCoverageWarning(UserWarning):
    """A test passed with poor coverage."""


class HypothesisTarget:
    """An instance, and optionally an implementation, tested with runs that Hypothesis draws.

    Counterexamples are saved in `folder` unless it is None. Raises SpecErrors.
    """

    def __init__(
        self, instance: Instance, against: ImplementationUnderTest | None, folder: Path | None
    ) -> None:
        ir, _ = judged(instance.ir)
        self.instance = instance
        self.stepper = CompiledStepper(instance, ir)
        self.walker = RandomWalker(self.stepper, LENGTH)
        self.coverage = AbstractStateCoverage(self.stepper)
        self._findings = FailureShrinker(instance, ir, self.walker, against)
        self._against = against
        self._folder = folder
        self._undecided = ""

    def judge(self, walk: RandomWalk) -> None:
        """Raise UnshrunkFailure where a run violates something."""
        if walk.finding is not None:
            found = self._findings.violated(walk, walk.finding)
            raise UnshrunkFailure(PropertyViolated(self._told(found)))

    def finish(self, walk: RandomWalk) -> None:
        """Record a passing run and replay it on the implementation.

        Raises UnshrunkFailure on a divergence, and UsageError if the adapter fails.
        """
        self.coverage.note(walk, 0)
        if self._against is None:
            return
        result = self._findings.followed(walk)
        if result.outcome is Outcome.INCONCLUSIVE:
            self._undecided = f"the implementation was not compared to the end: {result.reason}"
        elif result.outcome is not Outcome.REPRODUCED:
            found = self._findings.parted(walk, result)
            raise UnshrunkFailure(ImplementationDiverged(self._told(found)))

    def reach(self) -> RandomSearchCoverage:
        """Summarise the coverage, without the advice to take more runs."""
        reach = self.coverage.reach()
        names = [action.name for action in self.instance.ir.actions]
        idle = [name for number, name in enumerate(names) if not self.coverage.taken[number]]
        told = [*poor_sample(reach, more_runs=False), *never_taken(reach.missed, reach.branches)]
        told += [f"not checked: {note}" for note in finite_runs_note(self.instance.ir)]
        told += sentences(untried_in(self.instance))
        if idle:
            told.insert(0, f"never taken: {', '.join(idle)}")
        if self._undecided:
            told.insert(0, self._undecided)
        return dataclasses.replace(reach, warnings=(*sentences(self._findings.unseen()), *told))

    def _told(self, found: Violation) -> str:
        """Format a failure as Python code and a replay command."""
        assert found.trace is not None, "a walk is one"
        lines = [found.message, "", as_code(found.trace, self.instance)]
        path = self._saved(found, found.trace)
        if path is not None:
            against = " --against path/to/adapter.py:NAME" if found.kind == CONFORMANCE else ""
            lines += ["", f"replay: quorate replay {shlex.quote(str(path))}{against}"]
        return "\n".join(lines)

    def _saved(self, found: Violation, trace: Trace) -> Path | None:
        """Save the trace and return its path; None if saving is off or the spec is local."""
        name = _place(self.instance.spec)
        if self._folder is None or name is None:
            return None
        file = re.sub(r"[^\w=-]+", "-", f"{self.instance.name}.{found.property}")
        path = self._folder / f"{file}.itf.json"
        meta = dataclasses.replace(trace.meta, model=name)
        trace = dataclasses.replace(trace, meta=meta)
        text = render_json(itf.encode(trace, self.instance.ir, self.instance.universe))
        path = free_path(path, text)
        write_atomically(path, text)
        return path


def _place(spec: type | None) -> str | None:
    """Name a spec for the command line: by file under the working directory, else by module."""
    if spec is None or "." in spec.__qualname__ or in_notebook(spec):
        return None
    file = Path(inspect.getfile(spec)).resolve()
    here = Path.cwd().resolve()
    place = str(file.relative_to(here)) if file.is_relative_to(here) else spec.__module__
    return f"{place}:{spec.__name__}"
