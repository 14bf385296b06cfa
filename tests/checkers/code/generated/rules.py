"""Runs `ci`, `conform` and `replay --fixed` on a case, and holds their results to these rules.

1. Code that can break a claim in the instance, or whose allowed steps visibly differ there, fails
   or has a doubt that names the step, or the variable that a timer wipes. A doubt about the time
   limit does not count.
2. Right code never fails.
3. Code that has a flaw is never cleared of it.
4. No run during which the code has logged a state that breaks a claim has status 0: not `ci`,
   `conform`, `check_code` or `replay --fixed`. Only `conform`, which is no gate, may pass if the
   adapter keeps that state from it, and a doubt names the mistake. No such run ends in silence.
5. A wrong adapter fails, or has a doubt that names its mistake. Calling no code never passes.
6. Faultless code with a right adapter has only the doubts that are true of its setup. An object
   that resets itself does outlive its crash, and may be named for that. So may what the adapter
   does not show, and the guess of a network or a receiver that the project does not declare.
   A program that has no other files may be named for writing our log.
7. A campaign that does not fail reports a line as run if the code has logged it, and otherwise as
   not run. If the code is elsewhere, or its adapter says so, it may say that it saw no lines.
8. Renaming the project's words keeps the verdict, or the output names the guess: see `../renamed/`.
"""

from __future__ import annotations

import math
import os
import re
import shutil
from collections.abc import Iterable, Iterator
from contextlib import chdir, contextmanager
from dataclasses import dataclass
from enum import Enum
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

from quorate import api
from quorate.api import Status
from quorate.harness import plain
from quorate.language.roles.table import Role
from quorate.support.omissions import Omission, OmissionKind
from quorate.tests.checkers.code.renamed.renamer import read_project
from quorate.tests.checkers.code.renamed.rule import Verdict, both_styles, comparisons
from quorate.tests.imports import forgetting

from .adapters import code_file
from .cases import SCHEDULED, AdapterMistake, AdapterStyle, Case, Restart
from .designs import Mistake, Mutation, mutated
from .drawing import Subject
from .logs import LOG, logging_lines, read_log
from .projects import IMPLEMENTATION, model_name, write_code, write_spec
from .search import RESULTS, Move, Run
from .specs import FLAW

_TRACE_DIR = Path("quorate-traces")
_BREAKS_A_CLAIM = "the code breaks a claim"
_OUTLIVED = "outlived the crash"
_OF_RESULTS = Mistake.WRONG_RESULT, Mistake.FLAW_IN_RESULT

# The truth is about one instance, and right code may be wrong in a larger one. So a campaign first
# does little work, and all in that instance. The rules are about the default amounts, which harmful
# code gets if it has slipped through.
_DEFAULT_COUNTS = ""
_SMALL_COUNTS = "runs=0,crashes=12,schedules=8"
_FEW_GUARD_STEPS = ",guard_steps=300"


class Ending(Enum):
    PASSED = "passes"
    DOUBTED = "has a doubt that names the step"
    UNDECIDED = "is undecided"
    FAILED = "fails"
    ERROR = "ends in an error"


_ENDINGS = {
    Verdict.PASSED: Ending.PASSED,
    Verdict.DOUBTED: Ending.PASSED,
    Verdict.INCONCLUSIVE: Ending.UNDECIDED,
    Verdict.FAILED: Ending.FAILED,
    Verdict.ERROR: Ending.ERROR,
}


@dataclass(frozen=True)
class Outcome:
    """The end of a command. It has no result if it has raised an exception."""

    ending: Ending
    said: str
    result: api.Result | None = None

    @property
    def doubts(self) -> tuple[Omission, ...]:
        return () if self.result is None else tuple(self.result.doubts)

    @property
    def holds(self) -> bool:
        return self.result is not None and self.result.status is Status.HOLDS

    @property
    def is_silent(self) -> bool:
        """True if it neither fails nor points at the mistake."""
        return self.ending in (Ending.PASSED, Ending.UNDECIDED)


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
        LOG.write_bytes(b"")
        shutil.rmtree(_TRACE_DIR, ignore_errors=True)
        if case.keeps_trace:
            _TRACE_DIR.mkdir()
            shutil.copy(self.unrepaired.path, _TRACE_DIR)

    def judge(self, case: Case, *, fast: bool = False) -> Finding:
        """With `fast`, the first campaign also asks for only a few forbidden steps."""
        amounts = [_SMALL_COUNTS + _FEW_GUARD_STEPS] if fast else []
        breaches = []
        for counts in *amounts, _SMALL_COUNTS, _DEFAULT_COUNTS:
            outcome = self._campaign(case, counts)
            breaches = breaches or list(_log_breaches(case, outcome))
            if _is_settled(case, outcome, counts):
                break
        replayed = []
        if case.command == "ci" and self.subject.lists_flaw:
            replayed.append(self.flawed)
        if case.command == "ci" and case.keeps_trace:
            replayed.append(self.unrepaired)
        breaches += [
            *_campaign_breaches(case, outcome, replayed),
            *_false_doubts(case, case.command, outcome),
            *self._replay_breaches(case, self.flawed, "replay of a flaw"),
            *self._replay_breaches(case, self.unrepaired, "replay from before a repair"),
        ]
        return Finding(case, outcome.ending, tuple(breaches))

    def _campaign(self, case: Case, counts: str) -> Outcome:
        self.attach(case)
        with patch.dict(os.environ, QUORATE_COUNTS=counts):
            return _ended(case, api.ci if case.command == "ci" else self._conform)

    def _conform(self) -> api.Result:
        return api.conform(self.name, workers=1, time_limit=math.inf)

    def _replay_breaches(self, case: Case, trace: SavedTrace, command: str) -> Iterator[Breach]:
        LOG.write_bytes(b"")
        outcome = _ended(
            case, lambda: api.replay(trace.path, against=IMPLEMENTATION, fixed=True), clears=True
        )
        yield from _passes_over_violations(case, command, outcome)
        has_flaw = case.has(trace.mistake, trace.run)
        if not has_flaw and (case.has_wrong_adapter or not case.is_right_along(trace.run)):
            return  # No other rule says how this replay is to end.
        ending = outcome.ending
        said = outcome.said
        yield from _false_doubts(case, command, outcome)
        if case.has_wrong_adapter and ending is not Ending.ERROR:
            if outcome.holds:
                yield Breach(3, command, "code with the flaw is cleared by its adapter", said)
        elif ending is Ending.ERROR or (ending is Ending.FAILED and not has_flaw):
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


def judge_renamed(case: Case) -> Finding:
    """Judge by rule 8 alone."""
    with TemporaryDirectory() as name:
        folder = Path(name)
        write_spec(folder, case.subject, case.subject.design)
        write_code(folder, case)
        files = read_project(folder)
    amounts = _SMALL_COUNTS + _FEW_GUARD_STEPS, _DEFAULT_COUNTS
    renamings = both_styles(files, case.seed)
    found = list(comparisons(files, renamings, is_right=case.is_faultless, amounts=amounts))
    breaches = (Breach(8, "ci", str(x), x.details) for x in found if x.is_breach)
    return Finding(case, _ENDINGS[found[0].before.verdict], tuple(breaches))


def _is_settled(case: Case, outcome: Outcome, counts: str) -> bool:
    """False if the case needs a campaign with more work."""
    had_few_steps = counts.endswith(_FEW_GUARD_STEPS)
    if case.has_wrong_adapter:
        return not (outcome.is_silent and had_few_steps)
    if not case.truth.is_harmful:
        return True
    if outcome.ending is Ending.DOUBTED:  # The doubt may be due to the small amounts.
        is_unsure = any(doubt.kind is OmissionKind.UNTESTED_GUARD for doubt in outcome.doubts)
        return not (case.is_split or (had_few_steps and is_unsure))
    return not outcome.is_silent


def _passes_over_violations(case: Case, command: str, outcome: Outcome) -> Iterator[Breach]:
    violations = read_log(case.subject.design).violations
    if not (violations and outcome.holds):
        return
    is_kept_from_us = case.hides_something or case.has_wrong_adapter
    if command == "conform" and is_kept_from_us and outcome.ending is Ending.DOUBTED:
        if not outcome.result.as_gate():
            return
        command = "check_code"  # It is `conform`, taken as a gate.
    said = f"{violations}\n{outcome.said}"
    yield Breach(4, command, "code that broke a claim has status 0", said)


def _log_breaches(case: Case, outcome: Outcome) -> Iterator[Breach]:
    yield from _passes_over_violations(case, case.command, outcome)
    log = read_log(case.subject.design)
    is_named = _BREAKS_A_CLAIM in outcome.said or log.violations.keys() & _words(outcome.doubts)
    if log.violations and outcome.ending is Ending.UNDECIDED and not is_named:
        what = f"code that broke a claim in the campaign {outcome.ending.value}"
        yield Breach(4, case.command, what, f"{log.violations}\n{outcome.said}")
    if outcome.result is not None and outcome.ending not in (Ending.FAILED, Ending.ERROR):
        for what, lines in _misreported(case, outcome.result, log.lines).items():
            if lines:
                yield Breach(7, case.command, what, f"{sorted(lines)}\n{outcome.said}")


def _misreported(case: Case, result: api.Result, logged: frozenset[int]) -> dict[str, set[int]]:
    name = code_file(case)
    known = logging_lines(Path(name).read_text(encoding="utf-8"))
    records = list(_evidence_in(result.document()))
    files = [file for record in records for file in record["files"] if file["file"] == name]
    ran = {line for file in files for line in file["ran"]}
    missed = {line for file in files for line in file["missed"]}
    found = {"lines that never ran are said to have run": (ran & known) - logged}
    # The code also logs during the replays of `ci`, whose lines do not count.
    if case.command == "conform" or not (case.subject.lists_flaw or case.keeps_trace):
        found["lines that ran are said not to have run"] = missed & logged
    is_here = (
        case.attachment in ("IN_PROCESS", SCHEDULED) and case.adapter is not AdapterStyle.SOCKET
    )
    if is_here or not any(record["unseen"] for record in records):
        found["lines are left out"] = known - ran - missed
    return found


def _evidence_in(document: object) -> Iterator[dict]:
    """The records of the lines that ran, wherever the JSON of a command has them."""
    match document:
        case {"files": _, "unseen": _}:
            yield document
        case dict():
            yield from _evidence_in(list(document.values()))
        case list():
            for part in document:
                yield from _evidence_in(part)


def _false_doubts(case: Case, command: str, outcome: Outcome) -> Iterator[Breach]:
    if not case.is_faultless:
        return
    doubts = [doubt for doubt in outcome.doubts if doubt.kind is not OmissionKind.UNFINISHED_WORK]
    hidden = {*case.subject.design.variables, RESULTS} - {*case.reported}
    doubts = [doubt for doubt in doubts if not _is_about(doubt, hidden)]
    if case.restart is Restart.IN_PLACE and case.adapter is not AdapterStyle.SOCKET:
        doubts = [doubt for doubt in doubts if _OUTLIVED not in doubt.detail]
    undeclared = [Role.RECEIVERS] if case.names_network else [Role.RECEIVERS, Role.NETWORK]
    guessed = tuple(role.noun for role in undeclared)
    doubts = [doubt for doubt in doubts if not doubt.subject.endswith(guessed)]
    doubts = [doubt for doubt in doubts if doubt.subject != f"it writes {LOG} outside its folder"]
    for kind in sorted({doubt.kind.name for doubt in doubts}):
        yield Breach(6, command, f"faultless code has the doubt {kind}", outcome.said)


def _is_about(doubt: Omission, hidden: set[str]) -> bool:
    """True if it says no more than that the adapter does not show some things."""
    if doubt.kind is OmissionKind.UNCOMPARED_RESULT and RESULTS in hidden:
        return True
    return doubt.kind is OmissionKind.HIDDEN_STATE and hidden.issuperset(doubt.subjects)


def _campaign_breaches(case: Case, outcome: Outcome, traces: list[SavedTrace]) -> Iterator[Breach]:
    ending = outcome.ending
    said = outcome.said
    if case.has_wrong_adapter:
        if case.adapter is AdapterMistake.NEVER_CALLS and outcome.holds:
            ending = Ending.PASSED
        if ending not in (Ending.FAILED, Ending.DOUBTED):
            yield _breach(5, case.command, ending, said)
        return
    if case.truth.is_harmful:
        if ending not in (Ending.FAILED, Ending.DOUBTED):
            yield _breach(1, case.command, ending, said)
        return
    is_right = case.is_right and all(case.is_right_along(trace.run) for trace in traces)
    if ending is Ending.ERROR or (ending is Ending.FAILED and is_right):
        yield _breach(2, case.command, ending, said)
    elif is_right and _BREAKS_A_CLAIM in said:
        yield Breach(2, case.command, "right code is said to break a claim", said)


def _breach(rule: int, command: str, ending: Ending, said: str) -> Breach:
    code = {1: "harmful code", 2: "right code", 3: "code with the flaw", 5: "a wrong adapter"}[rule]
    return Breach(rule, command, f"{code} {ending.value}", said)


def _ended(case: Case, command, *, clears: bool = False) -> Outcome:
    """Run a command. If its pass `clears` the code, no doubt makes up for that."""
    try:
        result = command()
    except Exception as error:  # noqa: BLE001 - one case must not end a run of thousands
        return Outcome(Ending.ERROR, repr(error))
    names_the_mistake = _names_the_adapter if case.has_wrong_adapter else _names_a_culprit
    if result.status is Status.VIOLATED:
        ending = Ending.FAILED
    elif result.status not in (Status.HOLDS, Status.INCONCLUSIVE):
        ending = Ending.ERROR
    elif not clears and names_the_mistake(case, result):
        ending = Ending.DOUBTED
    else:
        ending = Ending.PASSED if result.status is Status.HOLDS else Ending.UNDECIDED
    return Outcome(ending, str(result), result)


def _names_the_adapter(case: Case, result: api.Result) -> bool:
    if case.adapter is AdapterMistake.NEVER_CALLS and "no step ran any of the code" in str(result):
        return True
    names = {case.target}
    doubts = [doubt for doubt in result.doubts if doubt.kind is not OmissionKind.UNFINISHED_WORK]
    if case.adapter is AdapterMistake.SWALLOWS:
        names = {"TypeError"}
    if case.adapter in (AdapterMistake.KEEPS_OBJECT, AdapterMistake.DROPS_NEW_OBJECT):
        names.add("Server")
    return bool(names & _words(doubts))


def _names_a_culprit(case: Case, result: api.Result) -> bool:
    general = [OmissionKind.UNFINISHED_WORK, OmissionKind.GUESSED_ROLE]
    if not case.changes_hidden_state:  # That doubt names steps for another reason.
        general.append(OmissionKind.HIDDEN_STATE)
    if not any(mutation.mistake in _OF_RESULTS for mutation in case.mutations):
        general.append(OmissionKind.UNCOMPARED_RESULT)
    doubts = [doubt for doubt in result.doubts if doubt.kind not in general]
    doubts = [doubt for doubt in doubts if _OUTLIVED not in doubt.detail]
    return bool(_words(doubts) & case.culprits)


def _words(doubts: Iterable[Omission]) -> set[str]:
    return {word for doubt in doubts for word in re.findall(r"\w+", str(doubt))}
