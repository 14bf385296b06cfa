"""Runs `ci`, `conform` and `replay --fixed` on a case, and holds their results to three rules.

1. Code that can break a claim in the instance, or whose allowed steps visibly differ there, fails
   or has a doubt that names the step. A doubt about time does not count.
2. Right code never fails.
3. Code that has a flaw is never cleared of it.
"""

from __future__ import annotations

import math
import os
import re
import shutil
from collections.abc import Iterator
from contextlib import chdir, contextmanager
from dataclasses import dataclass
from enum import Enum
from pathlib import Path
from unittest.mock import patch

from quorate import api
from quorate.api import Status
from quorate.harness import plain
from quorate.support.omissions import OmissionKind
from quorate.tests.imports import forgetting

from .cases import Case
from .designs import Mistake, Mutation, mutated
from .drawing import Subject
from .projects import IMPLEMENTATION, model_name, write_code, write_spec
from .search import Move, Run
from .specs import FLAW

_TRACE_DIR = Path("quorate-traces")
_ABOUT_TIME = OmissionKind.CUT_SHORT, OmissionKind.UNTESTED_WORK
_OF_RESULTS = Mistake.WRONG_RESULT, Mistake.FLAW_IN_RESULT

# The truth is about one instance, and right code may be wrong in a larger one. So a campaign first
# does little work, and all in that instance. The rules are about the default amounts, which harmful
# code gets if it has slipped through.
_DEFAULT_COUNTS = ""
_SMALL_COUNTS = "runs=0,crashes=12,schedules=8"


class Ending(Enum):
    PASSED = "passes"
    DOUBTED = "has a doubt that names the step"
    UNDECIDED = "is undecided"
    FAILED = "fails"
    ERROR = "ends in an error"


@dataclass(frozen=True)
class Breach:
    rule: int
    command: str
    what: str
    said: str

    def __str__(self) -> str:
        return f"rule {self.rule}, {self.command}: {self.what}"


@dataclass(frozen=True)
class Finding:
    """The breaches of a case, and the way in which its campaign has ended."""

    case: Case
    ending: Ending
    breaches: tuple[Breach, ...]


@dataclass(frozen=True)
class SavedTrace:
    """A counterexample that `check` has saved, and the mutation of the design that it shows."""

    path: Path
    run: Run
    mistake: Mutation


class Project:
    """The project of a subject, with a trace of its flaw and one from before its repair."""

    def __init__(self, subject: Subject) -> None:
        self.subject = subject
        self.name = model_name(subject)
        design = subject.design
        write_spec(Path(), subject, mutated(design, subject.unrepaired))
        claim = design.claims[-1].name
        self.unrepaired = self._trace(subject.unrepaired, "before-repair", properties=[claim])
        write_spec(Path(), subject, design)
        if subject.lists_flaw:
            self.flawed = self._trace(subject.flaw, "flawed", instance=FLAW)
        else:
            claim = design.claims[0].name
            self.flawed = self._trace(subject.flaw, "flawed", flaws=[FLAW], properties=[claim])

    def _trace(self, mistake: Mutation, folder: str, **options) -> SavedTrace:
        options.setdefault("instance", "small")
        result = api.check(self.name, trace_dir=folder, workers=1, **options)
        assert result.status is Status.VIOLATED, f"{self.name}, {folder}: {result}"
        found = result.counterexamples[0]
        return SavedTrace(found.path, tuple(map(self._move, found.trace.labels)), mistake)

    def _move(self, label) -> Move:
        if not label.parameters:
            return Move(label.action)
        ((_, value),) = label.parameters
        if self.subject.is_module:
            value = plain(value)
            return Move(label.action, value if isinstance(value, str) else value["to"])
        return Move(label.action, getattr(value, "to", value).name)

    def attach(self, case: Case) -> None:
        write_code(Path(), case)
        shutil.rmtree(_TRACE_DIR, ignore_errors=True)
        if case.keeps_trace:
            _TRACE_DIR.mkdir()
            shutil.copy(self.unrepaired.path, _TRACE_DIR)

    def judge(self, case: Case) -> Finding:
        ending, said = self._campaign(case, _SMALL_COUNTS)
        may_yet_fail = ending is Ending.DOUBTED and case.is_split
        if case.truth.is_harmful and (may_yet_fail or ending in (Ending.PASSED, Ending.UNDECIDED)):
            ending, said = self._campaign(case, _DEFAULT_COUNTS)
        replayed = []
        if case.command == "ci" and self.subject.lists_flaw:
            replayed.append(self.flawed)
        if case.command == "ci" and case.keeps_trace:
            replayed.append(self.unrepaired)
        breaches = [
            *_campaign_breaches(case, ending, said, replayed),
            *self._replay_breaches(case, self.flawed, "replay of a flaw"),
            *self._replay_breaches(case, self.unrepaired, "replay from before a repair"),
        ]
        return Finding(case, ending, tuple(breaches))

    def _campaign(self, case: Case, counts: str) -> tuple[Ending, str]:
        self.attach(case)
        with patch.dict(os.environ, QUORATE_COUNTS=counts):
            return _ended(case, api.ci if case.command == "ci" else self._conform)

    def _conform(self) -> api.Result:
        return api.conform(self.name, workers=1, time_limit=math.inf)

    def _replay_breaches(self, case: Case, trace: SavedTrace, command: str) -> Iterator[Breach]:
        has_flaw = case.has(trace.mistake, trace.run)
        if not (has_flaw or case.is_right_along(trace.run)):
            return  # No rule says how this replay is to end.
        ending, said = _ended(
            case, lambda: api.replay(trace.path, against=IMPLEMENTATION, fixed=True), clears=True
        )
        if ending is Ending.ERROR or (ending is Ending.FAILED and not has_flaw):
            yield _breach(3 if has_flaw else 2, command, ending, said)
        elif has_flaw and ending is Ending.PASSED:
            yield Breach(3, command, "code with the flaw is cleared", said)
        elif has_flaw and ending is Ending.UNDECIDED and not case.hides_something:
            yield Breach(1, command, "code that shows the flaw is left undecided", said)


@contextmanager
def project_in(folder: Path, subject: Subject) -> Iterator[Project]:
    """Work in a new folder that has the project of a subject."""
    folder.mkdir(parents=True)
    with forgetting(folder.resolve()), chdir(folder):
        yield Project(subject)


def _campaign_breaches(
    case: Case, ending: Ending, said: str, traces: list[SavedTrace]
) -> Iterator[Breach]:
    if case.truth.is_harmful:
        if ending not in (Ending.FAILED, Ending.DOUBTED):
            yield _breach(1, case.command, ending, said)
        return
    is_right = case.is_right and all(case.is_right_along(trace.run) for trace in traces)
    if ending is Ending.ERROR or (ending is Ending.FAILED and is_right):
        yield _breach(2, case.command, ending, said)
    elif is_right and "THE CODE BREAKS A CLAIM" in said:
        yield Breach(2, case.command, "right code is said to break a claim", said)


def _breach(rule: int, command: str, ending: Ending, said: str) -> Breach:
    code = {1: "harmful code", 2: "right code", 3: "code with the flaw"}[rule]
    return Breach(rule, command, f"{code} {ending.value}", said)


def _ended(case: Case, command, *, clears: bool = False) -> tuple[Ending, str]:
    """Run a command. If its pass `clears` the code, no doubt makes up for that."""
    try:
        result = command()
    except Exception as error:  # noqa: BLE001 - one case must not end a run of thousands
        return Ending.ERROR, repr(error)
    said = str(result)
    if result.status is Status.VIOLATED:
        return Ending.FAILED, said
    if result.status not in (Status.HOLDS, Status.INCONCLUSIVE):
        return Ending.ERROR, said
    if not clears and _names_a_culprit(case, result):
        return Ending.DOUBTED, said
    return Ending.PASSED if result.status is Status.HOLDS else Ending.UNDECIDED, said


def _names_a_culprit(case: Case, result: api.Result) -> bool:
    general = [*_ABOUT_TIME]
    if not case.changes_hidden_state:  # That doubt names steps for another reason.
        general.append(OmissionKind.HIDDEN_STATE)
    if not any(mutation.mistake in _OF_RESULTS for mutation in case.mutations):
        general.append(OmissionKind.UNCOMPARED_RESULT)
    doubts = [doubt for doubt in result.doubts if doubt.kind not in general]
    words = {word for doubt in doubts for word in re.findall(r"\w+", str(doubt))}
    return bool(words & case.culprits)
