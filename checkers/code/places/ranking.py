"""Ranks the statements of a run whose last step diverges.

Suspicion begins at the symptoms: a write that differs, an exception, a branch at which the step
parts from agreeing steps with the same effect. It spreads backwards from there. Statements that
agreeing steps also run count for less. The weights only order the statements; `benchmarks/mistakes`
measures a change.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass

from quorate.harness.lockstep.line_tracing import LineTrace, Mismatch, mismatches
from quorate.language.ir.nodes import Kind
from quorate.traces.partial_states import Named

from .dependencies import RunDependencies, Weighted
from .statements import Execution, Statement

_MOST = 3000  # executions at the end of a run


@dataclass(frozen=True)
class AgreeingStep:
    """A step in which the code did what the spec does."""

    action: str
    before: Named
    after: Named
    executions: list[Execution]


def ranked(
    run: Sequence[Execution], failed: LineTrace, agreeing: Sequence[AgreeingStep]
) -> list[Execution]:
    """The executions of a run, the most suspicious first."""
    symptoms = _Symptoms(run := run[-_MOST:], failed, agreeing)
    usual = _shares(agreeing)
    found = *symptoms.flow.spread(symptoms.wrong_statements()), *symptoms.neighbours()
    weighted = (
        (x, weight * (1 - 0.25 * usual[x.statement]) * (0.7 if x.statement.is_bare_jump else 1))
        for x, weight in found
    )
    return symptoms.flow.best_first(weighted, lambda one: one.step)


def _shares(agreeing: Sequence[AgreeingStep]) -> dict[Statement, float]:
    """For each statement, the greatest share of one action's agreeing steps that have run it."""
    steps = Counter(one.action for one in agreeing)
    ran = Counter((x, y.action) for y in agreeing for x in {z.statement for z in y.executions})
    found = defaultdict[Statement, float](float)
    for (statement, action), times in ran.items():
        found[statement] = max(found[statement], times / (steps[action] + 1))
    return found


class _Symptoms:
    """The evidence about a run."""

    def __init__(
        self, run: Sequence[Execution], failed: LineTrace, agreeing: Sequence[AgreeingStep]
    ) -> None:
        self._run = run
        self._failed = failed
        self.step = len(failed.visits)
        self._own = [one for one in run if one.step == self.step]
        self._all = [*(x for one in agreeing for x in one.executions), *run]
        alike = [x for x in agreeing if failed.label and x.action == failed.label.action]
        wanted = _effect(failed.before, failed.expected)
        same = (one for one in alike if _effect(one.before, one.after) == wanted)
        self._paths = [_decisions(one.executions) for one in same]
        decisions = _decisions(self._own).items()
        self._confirmed = {one for key, one in decisions if any(key in x for x in self._paths)}
        self.flow = RunDependencies(run, self._all[: -len(self._own) or None])
        self._wrong = mismatches(failed.expected, failed.shown)
        self._due = mismatches(failed.expected, failed.before)
        self._writes = [one for one in self._own if one.changes & self._wrong]
        written = {x.field for one in self._writes for x in one.changes & self._wrong}
        self._unwritten = {one.variable for one in self._wrong if one.field not in written}
        self._raised = [one for one in self._own if one.has_raised and failed.has_failed][-1:]

    def wrong_statements(self) -> Weighted:
        """Yield the executions that went wrong, by themselves or through what they were given."""
        yield from self._partings()
        yield from ((one, 1.2) for one in self._raised)
        if not (self._wrong or self._raised):  # It is the answer, or an effect that is not shown.
            ends = {one.visit.frame: one for one in self._own if one.caller is None}
            yield from ((one, 1) for one in ends.values())
        for at, write in enumerate(self._writes):
            weight = (0.55 if at else 1) * (0.75 if self._unwritten else 1)
            yield write, 1.15 * weight
            for far, one in enumerate(self.flow.guards(write) if self._is_extra(write) else ()):
                yield one, weight * (0.7 if one in self._confirmed else 1.2) * 0.9**far
        if self._unwritten:
            yield from self._idle()

    def _partings(self) -> Weighted:
        """Yield the branches at which agreeing steps with the expected effect go another way."""
        own = _decisions(self._own)
        for path in self._paths:
            branches = {branch for branch, _ in path}
            for decision in [x for x in own if x not in path and x[0] in branches][:1]:
                yield own[decision], 0.6 if own[decision] in self._confirmed else 1.3

    def _is_extra(self, write: Execution) -> bool:
        """True for a write where the spec has none, as opposed to one of a wrong value."""
        wrong = write.changes & self._wrong
        due = {one.field for one in self._due if not one.is_element or one in self._wrong}
        return not due & _fields(wrong)

    def _idle(self) -> Weighted:
        """Yield the writes that changed nothing though they should, and branches that skip."""
        writers = (x for x in self._all if self._unwritten & {y.variable for y in x.changes})
        known = {name for one in writers for name in one.statement.attributes}
        known = known or {f".{x}{name}" for name in self._unwritten for x in ("", "_")}
        writes = [one for one in self._own if one.statement.attributes & known]
        yield from ((one, 1 if one is writes[-1] else 0.8) for one in writes)
        for (branch, following), one in _decisions(self._own).items():
            if branch.skips(following):
                yield one, 0.6 if one in self._confirmed else 0.95

    def neighbours(self) -> Weighted:
        """Yield the executions beside which a statement may be missing."""
        yield from ((one, 0.2) for one in self._own)
        if self._unwritten or not self._wrong:  # a write, beside the other effects
            effects = (one for one in self._own if one.has_effect)
            for one in (*effects, *self._own[-1:]):
                weight = 0.8 if self._unwritten else 0.4
                yield from ((self.flow.deciding(one), weight), (one, 0.9 * weight))
        for wrong in [*self._raised, *filter(self._is_extra, self._writes)][:1]:  # a guard
            frames = {one.visit.frame for one in wrong.stack}
            body = (x for x in self._own if x.visit.frame in frames and not x.statement.is_block)
            yield next(body, wrong), 0.75
        yield from self._earlier()

    def _earlier(self) -> Weighted:
        """Yield the latest earlier write of what differs, and the awaits around it, run or not.

        They should have kept the value in some place that the adapter hides, such as a disk.
        """
        label = self._failed.label
        restarts = label is not None and label.kind in (Kind.CRASH, Kind.RESTART)
        weight = 1 if restarts else 0.45
        fields = _fields(self._wrong)
        variables = {one.variable for one in self._wrong}
        earlier = [one for one in self._run if one.step < self.step]
        writes = [one for one in earlier if _fields(one.changes) & fields]
        writes = writes or [x for x in earlier if any(y.variable in variables for y in x.changes)]
        if not writes and (restarts or not self._writes):
            writes = [x for x in earlier if x.changes]
        for write in writes[-1:]:
            frames = {one.visit.frame for one in write.stack}
            near = [x for x in earlier if x.visit.frame in frames and x.step == write.step]
            effects = [x for x in near if x.has_effect]
            stores = [x for x in near if x.statement.awaits and x not in write.stack]
            skipped = [x for (y, to), x in _decisions(near).items() if y.skips_await(to)]
            shares = (skipped, 1), (stores, 0.9), ([write], 0.9), (effects[:1] + effects[-1:], 0.75)
            for some, share in shares:
                yield from ((self.flow.outside(one), weight * share) for one in some)


def _fields(found: frozenset[Mismatch]) -> set[str]:
    return {one.field for one in found}


def _effect(before: Named, after: Named) -> set[tuple[str, bool, str]]:
    """The variables that a step changes, with the classes of the records that come and go."""
    found = mismatches(after, before)
    return {(x.variable, x.is_lacking, x.value[: x.value.find("(") + 1]) for x in found}


def _decisions(step: Sequence[Execution]) -> dict[tuple[Statement, Statement | None], Execution]:
    """Each branch of a step with the statement that followed it."""
    following: dict[int, Statement] = {}
    found = []
    for one in reversed(step):
        if one.statement.is_branch and not one.statement.is_loop:
            found.append(((one.statement, following.get(one.visit.frame)), one))
        following[one.visit.frame] = one.statement
    return dict(reversed(found))
