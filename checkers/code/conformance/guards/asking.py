"""Takes proposed runs on the code. Each step goes to the judge, and then into the record."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import closing, suppress
from dataclasses import replace
from functools import partial
from itertools import count

from quorate.harness.adapter import Control
from quorate.harness.lockstep.derived import ShownStep, truth_by_history
from quorate.harness.lockstep.runner import Runner
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.support.errors import UsageError
from quorate.support.processes import announce_finding
from quorate.support.shrinking import shrink
from quorate.traces.differences import state_differences, visible_variables
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import Named
from quorate.traces.trace import Outcome

from ...judge.reactions import Reaction, StepJudge, StepJudgement
from .graph import Edge, GivenUp, guards_of
from .record import GuardRecord

_SHRINKING = 100  # shorter runs that are tried for a finding
_OTHER_CHOICE = "on the way there, the code takes another outcome that the spec allows"


class GuardDriver:
    """Keeps a session of its runner while one run continues another.

    `asked` has all steps of the session, also refused ones, each with its judgement.
    """

    def __init__(self, record: GuardRecord, runner: Runner) -> None:
        self.asked: list[Edge] = []
        self._record = record
        self._graph = record.graph
        self._runner = runner
        self._path: list[Edge] = []  # the graph's edges for the steps that were taken
        self._state: int | None = None  # None if the session cannot go on
        self._is_unsure = False  # True if the adapter hides what the code has chosen last

    def take_all(self, runs: Iterable[Sequence[Edge]]) -> None:
        """Take runs. An empty one ends the session."""
        self._graph.tick = self._tick
        with closing(self), suppress(GivenUp):
            for run in runs:
                self._tick()
                if run:
                    self._take(run)
                else:
                    self.close()

    def _tick(self) -> None:
        self._runner.calls.number += 1  # This time is not that of a call which hangs.
        if self._runner.given_up:
            raise GivenUp

    def close(self) -> None:
        """End the session."""
        self._state = None
        with suppress(UsageError):
            self._runner.end()

    def _take(self, run: Sequence[Edge]) -> None:
        """Take a run, and note what comes of its last step.

        A refusal may leave a trace that no state shows, as in a counter of the adapter. So a
        surprise after one is a finding only if a new session has it too.
        """
        failure = self._follow(run)
        if failure == _OTHER_CHOICE:
            run[-1].is_closed = True
            return
        if run[-1].dropped & self._graph.rule.guessed.keys():
            if not failure:
                self._record.note_misrouted(self.asked[-1], self._runner.session.evidence)
            return
        first = self.asked
        has_refused = any(step.reaction is Reaction.REFUSED for step in first[:-1])
        has_broken = any(step.seen and step.seen.broken for step in first[-1:])
        if has_refused and (failure or has_broken or first[-1].is_surprising):
            self.close()
            failure = self._follow(run)
            if not (failure or self.asked[-1].is_surprising):
                self._record.note_aftereffect(first)
        if failure:
            self._record.note_failure(run, failure)
        else:
            self._record.note_reaction(run, self.asked[-1], self._runner.session.evidence)
            if self._has_left_design(run):
                self._record.note_change(run, self.asked[-1])
        if self.asked and self.asked[-1].violation:
            self._conclude(self.asked)

    def _has_left_design(self, run: Sequence[Edge]) -> bool:
        """True if the last step of a run is its first forbidden one, and the code has taken it.

        A step may be forbidden only for an argument that the code never gets, such as a quorum.
        The code has then been asked for an allowed step.
        """
        graph = self._graph
        step = self.asked[-1]
        is_first = bool(step.dropped) and all(map(graph.is_of_design, run[:-1]))
        is_played = self._runner.session.evidence.is_declared
        if is_played or not is_first or step.reaction is not Reaction.TAKEN:
            return False
        allowed = (x.label for x in graph.edges(step.source) if not x.dropped)
        alike = (label for label in allowed if label.action == step.label.action)
        return not any(self._runner.session.are_alike(step.label, label) for label in alike)

    def _follow(self, run: Sequence[Edge]) -> str:
        """Ask for the steps of a run. Return the reason if the code does not come to the last."""
        at = len(self._path)
        goes_on = self._path == run[:-1][:at] and self._state == run[at].source
        if not goes_on and (failure := self._begin(run[0].source)):
            return failure
        for edge in run[len(self._path) :]:
            if self._is_unsure:
                return _OTHER_CHOICE
            if self._state != edge.source:
                last = self.asked[-1]
                differs = f"on the way there, it differs at {step_text(last.label)}"
                return differs if last.dropped or last.is_surprising else _OTHER_CHOICE
            self._ask(edge)
        return ""

    def _conclude(self, run: list[Edge]) -> None:
        """Make a finding of a run that ends in a violation, and shrink it."""
        if why := self._record.objection(run):
            self._record.leave_undecided(run, why)
            return
        announce_finding(f"{run[-1].violation} is broken after {step_text(run[-1].label)}")
        attempts = count()

        def tried(steps: tuple[Edge, ...]) -> tuple[Edge, ...] | None:
            if next(attempts) > _SHRINKING or not self._repeats(run, steps):
                return None
            self._record.violations[run[-1].violation, frozenset(guards_of(run))] = self.asked
            return tuple(self.asked)

        if again := tried(tuple(run)):
            shrink(again, tried)
        else:
            self._record.leave_undecided(run, f"{run[-1].violation} broke in only one of two runs")

    def _repeats(self, run: list[Edge], steps: Iterable[Edge]) -> bool:
        """True if some steps of a run break its claim in a new session, and drop no other guard."""
        guards = set(guards_of(run))
        self._begin(run[0].source)
        for step in steps:
            edge = None if self._state is None else self._graph.like(step, self._state)
            if edge is None or not edge.dropped <= guards:
                return False
            if self._graph.is_unsent([*self._path, edge], self._record.visible):
                return False
            if not self._ask(edge).has_moved:
                return False
            if self.asked[-1].violation == run[-1].violation:
                return not self._record.objection(self.asked)
        return False

    def _begin(self, start: int) -> str:
        """Start a session. Return the reason if that fails."""
        self.close()
        self.asked = []
        self._path = []
        self._is_unsure = False
        try:
            self._runner.start(self._graph.for_adapter(start))
        except (ReplayStopped, UsageError) as error:
            return f"the session does not start: {error}"
        self._state = start
        return ""

    def _ask(self, edge: Edge) -> StepJudgement:
        """Ask for a step out of the session's state. No step reaches the code in another way."""
        self._tick()
        self.asked.append(step := replace(edge, seen=None))
        try:
            edge, seen = self._judged(edge)
            step = self.asked[-1] = replace(edge, seen=seen)
        except (ReplayStopped, UsageError) as error:
            step.seen = seen = StepJudgement(Reaction.FAILED, because=str(error))
            if isinstance(error, ReplayStopped):
                self._note_fate(edge, error, has_answered=True)
        can_go_on = seen.can_go_on and seen.broken is None
        self._state = step.end = self._graph.number(seen.values) if can_go_on else None
        self._record.note_step(self.asked)
        self._tick()
        if seen.has_moved:
            self._path.append(edge)
        return seen

    def _judged(self, edge: Edge) -> tuple[Edge, StepJudgement]:
        """Return the outcome that the code has taken for an edge, and the judgement."""
        graph = self._graph
        ends = edge.source, edge.source if edge.target is None else edge.target
        label = graph.forms.label(edge.label)
        before, after = map(graph.for_adapter, ends)
        stopped, shown = self._runner.ask(label, before, after, forbidden=bool(edge.dropped))
        if stopped and not stopped.is_refusal:
            self._note_fate(edge, stopped, has_answered=False)
            reaction = Reaction.REFUSED if stopped.partly else Reaction.FAILED
            return edge, self._judge_of(edge, shown).broken_off(reaction, shown, stopped.reason)
        self._record.visible = visible_variables(graph.named(ends[1]), shown)
        if not stopped and (undone := self._undone_effect(edge, shown)):
            seen = self._judge_of(edge, undone).judge(undone, has_refused=False)
            return edge, replace(seen, can_go_on=False)
        fitting = [edge] if stopped else graph.fitting(edge, shown, self._runner.session.result)
        edge = fitting[0]
        self._is_unsure = bool(graph.choices and fitting[1:])
        seen = self._judge_of(edge, shown).judge(shown, has_refused=stopped is not None)
        if stopped and stopped.outcome is Outcome.RAISED and not seen.has_moved:
            return edge, replace(seen, can_go_on=False)
        return edge, seen

    def _undone_effect(self, edge: Edge, shown: Named) -> Named | None:
        """The state in which a forbidden step had its effect, before background work hid that."""
        graph = self._graph
        if not edge.dropped or edge.target is None or not graph.with_background(edge, shown):
            return None
        before = graph.named(edge.source)
        after = {name: x for name, x in graph.named(edge.target).items() if x != before[name]}
        passed = (section.shown for section in self._runner.session.sections)
        effects = (state for state in passed if after and not state_differences(after, state))
        return next((state for state in effects if not graph.with_background(edge, state)), None)

    def _note_fate(self, edge: Edge, stopped: ReplayStopped, *, has_answered: bool) -> None:
        refused = [step for step in self.asked if step.reaction is Reaction.REFUSED]
        self._record.note_fate([*self._path, edge], refused, stopped, has_answered=has_answered)

    def _judge_of(self, edge: Edge, shown: Named) -> StepJudge:
        graph = self._graph
        network = graph.rule.network
        return StepJudge(
            semantics=graph.semantics,
            before=graph.states[edge.source],
            after=None if edge.target is None else graph.states[edge.target],
            trap=graph.trap_of(edge),
            is_forbidden=bool(edge.dropped),
            claims=graph.counting(graph.claims, [*self._path, edge]),
            false_after=graph.false_claims(edge),
            messages=network.variables | network.receipt(edge.label.action).variables,
            instead=partial(graph.states_instead, edge, shown),
            decide=partial(self._holds_in_code, edge),
            may_run_on=self._runner.setup.adapter.control is Control.SCHEDULED,
        )

    def _holds_in_code(self, edge: Edge, name: str, shown: Named) -> bool | None:
        """Decide a claim that reads hidden variables, by the session or by the code's history."""
        if (violates := self._runner.session.violates(name)) is not None:
            return not violates
        steps = [*self._path, edge]
        labels = [None, *(step.label for step in steps)]
        earlier = (self._graph.named(step.source) for step in steps)
        states = [*({key: state[key] for key in self._record.visible} for state in earlier), shown]
        history = map(ShownStep, labels, states)
        return truth_by_history(self._graph.rule.instance, history, [name]).get(name)
