"""Crashes a program after steps that it has refused, if those have changed its files."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from quorate.harness.adapter import StepRefused
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.harness.outside import note_limit
from quorate.harness.programs.session import FAILURES
from quorate.harness.user_errors import RemoteException
from quorate.language.base.kinds import Kind
from quorate.language.values.labels import Label
from quorate.support.omissions import OmissionKind
from quorate.traces.formatting import step_text

from ..runner.cases import OverlapCase
from .runs import Failure, ProgramSubjects

_ASKED = 2  # forbidden steps in one case


def after_refusals(
    subjects: ProgramSubjects, case: OverlapCase, spared: set[str]
) -> Failure | None:
    """Ask for forbidden steps in place of a case's own. An action that fails is then `spared`.

    Whatever else comes of such a step is left to the tests of guards.
    """
    start = case.states[-1]
    for label in _forbidden(subjects, case, spared):
        text = f"{case.fault_text} comes after the refusal of {step_text(label)}, which has written"
        with suppress(*FAILURES), subjects.run(case) as run:
            run.watcher.watch()
            try:
                run.session.apply(*subjects.paths.lane(start, [label])[0])
                continue
            except StepRefused:
                run.watcher.look()
            except RemoteException:
                spared.add(label.action)
                continue
            if not (any(point.text for point in run.watcher.points) and run.observe()):
                continue
            try:
                run.recover(subjects.paths.lane(start, case.then), 0)
                for step in case.then:
                    run.history.add_answered(step)
                judgement = run.observe()
            except FAILURES as error:
                return Failure.of(case, f"{text}, and", error)
            if judgement.is_undecided:
                note_limit(OmissionKind.UNJUDGED_STATE, [label.action])
            elif not judgement:
                return run.failure(case, text, judgement)
    return None


def _forbidden(subjects: ProgramSubjects, case: OverlapCase, spared: set[str]) -> Iterator[Label]:
    """Some steps that the way to a case has disabled, those of the case's own action first."""
    paths = subjects.paths
    start = case.states[-1]
    earlier = {label: None for state in case.states[-2::-1] for label, _ in paths.successors(state)}
    taken = {*case.labels}
    own = case.steps[0].action
    found = 0
    for label in sorted(earlier, key=lambda label: (label.action != own, label in taken)):
        if label.kind in (*BY_ENVIRONMENT, Kind.DELIVER) or label.action in spared:
            continue
        if paths.taken(start, [label]) or subjects.is_past_bound(start, label):
            continue
        if subjects.trusted.admit(start, ((label,),)):
            yield label
            if (found := found + 1) == _ASKED:
                return
