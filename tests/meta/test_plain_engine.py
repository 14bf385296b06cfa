"""The plain engine runs none of the compiler's code, whatever its imports bring along."""

import sys

from quorate.checkers.specs.cpython.check import check
from quorate.checkers.specs.cpython.search import PythonSearchLimits
from quorate.language.cpython.machine import SpecMachine
from quorate.language.cpython.program import SpecProgram
from quorate.models.atomic_commit.two_phase import TwoPhaseCommit
from quorate.tests.meta.repository import COMPILER
from quorate.traces.trace import TraceMeta


def test_a_check_calls_nothing_of_the_compiler():
    modules = set()
    sys.setprofile(lambda frame, *_: modules.add(frame.f_globals.get("__name__", "")))
    try:
        machine = SpecMachine(SpecProgram(TwoPhaseCommit, {"rms": 2}, lambda *_: None), {})
        result = check(machine, TraceMeta("two-phase-commit"), None, PythonSearchLimits())
    finally:
        sys.setprofile(None)
    assert result.distinct_states == 56
    assert "quorate.models.atomic_commit.transaction" in modules
    assert [name for name in modules if COMPILER.match(name)] == []
