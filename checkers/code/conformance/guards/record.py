"""Keeps what the code has done at the guards of one instance, and gives the verdicts."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import filterfalse

from quorate.harness.evidence.summary import Refuser, StepEvidence
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.harness.outside import note_limit
from quorate.harness.user_errors import Fate
from quorate.language.base.kinds import Kind
from quorate.language.guards import Guard
from quorate.language.instance_bounds import lacked_guard_limit
from quorate.support.omissions import Cause, Omission, OmissionKind
from quorate.traces.formatting import step_text

from ...judge.claims import broken_claim_doubt
from ...judge.reactions import ASSERTION, Reaction
from ..result import DivergenceGroup
from ..tested_guards import GuardVerdict, TestedGuard
from .findings import assumed_guards, fatal_step, finding_of, forbidden_change, waiting_guards
from .graph import Edge, UnguardedGraph, guards_of, in_order
from .needed import LEAST_STATES, GuardNeeds


@dataclass(frozen=True)
class GuardCoverage:
    """The guards of an instance, the findings, and what was left out. `steps` is the cost."""

    guards: tuple[TestedGuard, ...] = ()
    findings: tuple[DivergenceGroup, ...] = ()
    doubted: tuple[DivergenceGroup, ...] = ()
    omissions: tuple[Omission, ...] = ()
    steps: int = 0
    is_late: bool = False


class GuardRecord:
    """The evidence on each guard.

    `violations` are the runs that have broken a claim, and the `undecided` guards have a reason.
    The code has taken a step without those that it `lacked`. It `is_followed` if all that follows
    was tried.
    A forbidden step of the `blocking` actions has not returned. `misrouted` says what came of each
    guard that is guessed to route, unless the code has kept it.
    """

    def __init__(self, graph: UnguardedGraph, needs: GuardNeeds) -> None:
        self.graph = graph
        self.needs = needs
        self.steps = 0
        self.visible: set[str] = set()
        self.violations: dict[tuple[str, frozenset[Guard]], list[Edge]] = {}
        self.undecided: dict[Guard, str] = {}
        self.lacked: dict[Guard, None] = {}
        self.misrouted: dict[Guard, str] = {}
        self.blocking: set[str] = set()
        self.is_late = True
        self.is_sample = False
        self.is_followed = False
        self.is_asking_again = False
        self._changes: dict[Guard, tuple[Sequence[Edge], Edge]] = {}  # the plainest without each
        self._failed: dict[Guard, str] = {}
        self._unsteady: dict[Guard, str] = {}  # The code's reaction depends on its history.
        self._refusals = Counter[frozenset[Guard]]()
        self._played: dict[Guard, bool] = {}  # each true if the adapter declares that
        self._unasked: set[Edge] = set()  # steps that the adapter could have left to the code
        self._unweighed: set[Edge] = set()  # steps that it has refused, perhaps with good reason
        self._broken: dict[str, list[Edge]] = {}
        self._differing: list[Edge] = []  # a run of the spec that the code has not followed
        self.fates: dict[str, DivergenceGroup] = {}  # the first of each action

    @property
    def missing(self) -> dict[Guard, str]:
        """The guards that the code lacks to its harm, each with the claim that broke."""
        runs = self.violations.values()
        return {guard: run[-1].violation for run in runs for guard in guards_of(run)}

    def note_step(self, session: list[Edge]) -> None:
        """Note the latest step of a session. If it has broken a claim, the result will say so."""
        self.steps += 1
        seen = session[-1].seen
        if session[-1].is_surprising and all(map(self.graph.is_of_design, session)):
            self._differing = self._differing or list(session)
        if seen and seen.broken and seen.broken.is_broken:
            # Code that has queued a refused request takes two steps at once.
            may_queue = any(step.reaction is Reaction.REFUSED for step in session[:-1])
            if may_queue and self.graph.semantics.safety[seen.broken.name].of_steps:
                note_limit(OmissionKind.MERGED_STEPS, [seen.broken.name])
            else:
                self._broken.setdefault(seen.broken.name, list(session))

    def note_reaction(self, run: Sequence[Edge], step: Edge, evidence: StepEvidence) -> None:
        """Note the `step` that the code has made of the last edge of a run."""
        edge = run[-1]
        assert step.seen is not None
        if self.graph.is_of_design(edge):
            return
        if step.reaction is Reaction.FAILED:
            self.note_failure(run, step.seen.because)
        elif step.reaction is Reaction.REFUSED:
            is_asked = edge.label.action not in self.graph.background
            if is_asked and evidence.decided_by is Refuser.ADAPTER:
                self._played |= dict.fromkeys(edge.dropped, evidence.is_declared)
                if not evidence.is_declared:
                    self._note_unasked(run)
            elif edge.seen is None:
                self._refusals[edge.dropped] += 1
        elif edge.reaction is Reaction.REFUSED:
            self._note_unsteady([edge], f"it refuses the step, but not after {_steps(run[:-1])}")
        else:
            self.lacked |= dict.fromkeys(guards_of([edge]))
        edge.seen = step.seen
        edge.end = step.end
        edge.way = run[:-1]
        edge.is_closed |= bool(step.violation)

    def note_change(self, run: Sequence[Edge], step: Edge) -> None:
        """Note a run of the design whose last step is taken, although the code could refuse it.

        A bound is not up to the code, and neither is the order in which messages arrive.
        """
        rule = self.graph.rule
        network = rule.network.variables | rule.network.receipt(step.label.action).variables
        if any(x.reads and x.reads <= network and rule.uncertainty(x) for x in step.dropped):
            return
        for guard in filterfalse(rule.bounds.limits, guards_of([step])):
            known = self._changes.get(guard, (run, step))
            self._changes[guard] = min(
                known, (run, step), key=lambda x: (len(x[1].dropped), len(x[0]))
            )

    def note_misrouted(self, step: Edge, evidence: StepEvidence) -> None:
        """Note a step without guards that are guessed to route. Right code may never meet it."""
        for guard in guards_of([step]):
            if claim := step.violation:
                self.misrouted[guard] = f"the code lacks `{guard.name}`, and breaks {claim}"
            elif step.reaction is not Reaction.REFUSED or evidence.decided_by is Refuser.ADAPTER:
                self.misrouted[guard] = f"the code was not seen to keep `{guard.name}`"

    def _note_unasked(self, run: Sequence[Edge]) -> None:
        """Note a refusal by the adapter, unless the step may lack its message."""
        last = run[-1]
        awaited = self.graph.rule.network.receipt(last.label.action).variables
        if any(guard.reads & awaited for guard in last.dropped):
            return
        kinds = Counter(edge.label.kind for edge in run)
        is_up = (
            kinds[Kind.CRASH] <= kinds[Kind.RESTART] and kinds[Kind.PARTITION] <= kinds[Kind.HEAL]
        )
        if is_up:
            self._unasked.add(last)
        if not (is_up and last.source in self.graph.came):
            self._unweighed.add(last)

    def _blamed(self, edge: Edge) -> Collection[Guard]:
        """The false guards of a step that the code has never kept alone, or else all of them."""
        return [x for x in edge.dropped if not self._refusals[frozenset([x])]] or edge.dropped

    def _harmful(self, guard: Guard, spared: set[Edge]) -> int:
        """The number of steps that the code was `spared` for this guard, if they matter."""
        graph = self.graph
        edges = [x for x in graph.forbidden if x in spared and guard in self._blamed(x)]
        graph.tick = lambda: None
        found, is_complete = graph.search(edges, spared.__contains__, LEAST_STATES, of_code=False)
        return len(edges) if found or not is_complete else 0

    def _jointly_needed(self, spared: set[Edge]) -> set[Guard]:
        """The guards that matter in steps where several are false. None need be needed alone."""
        joint = set(guards_of(edge for edge in spared if len(edge.dropped) > 1))
        return {guard for guard in joint if self._harmful(guard, spared)}

    def note_failure(self, run: Sequence[Edge], why: str) -> None:
        """Note that the code could not be asked for a run."""
        run[-1].is_closed = True
        if self.is_asking_again:
            self._note_unsteady(run, f"in the run {_steps(run)}: {why}")
        else:
            self._failed = dict.fromkeys(guards_of(run), why) | self._failed

    def note_fate(
        self, run: list[Edge], refused: list[Edge], stopped: ReplayStopped, *, has_answered: bool
    ) -> None:
        """Note a program that has ended or hung in or after the last step of a run, if that is so.

        Blocking is a way to refuse. And after a forbidden step that it took, code may well fail.
        """
        if (fate := stopped.reason_parts.fate) is None:
            return
        last = run[-1]
        causes = [last] if last.dropped else refused[-1:]
        self.blocking.update(step.label.action for step in causes)
        self.leave_undecided(run, f"it {fate.value} after {_steps(run)}: {stopped.reason}")
        may_refuse = fate is Fate.HANGS and bool(last.dropped) and not has_answered
        if not may_refuse and all(map(self.graph.is_of_design, run[:-1])):
            found = fatal_step(self.graph, run, stopped, [] if last.dropped else refused)
            self.fates.setdefault(last.label.action, found)

    def note_aftereffect(self, session: list[Edge]) -> None:
        """Note a surprise at the end of a session, which does not come without its refusals."""
        last = session[-1]
        claim = last.violation
        refused = (step for step in session if step.reaction is Reaction.REFUSED)
        needed = self.needs.needed.keys() & guards_of(refused)
        if needed and claim in self._broken:
            why = f"the code refuses the step, but {claim} breaks later in the same session"
            self.undecided = dict.fromkeys(needed, why) | self.undecided
        elif last.reaction is Reaction.TAKEN:
            self._note_unsteady([last], "the code takes the step only after some refused ones")

    def note_hang(self, session: list[Edge], why: str) -> None:
        """Note that a call has not returned. The last forbidden step is taken to be the cause."""
        run = [step for step in session if step.reaction is not Reaction.REFUSED]
        self.blocking.update([step.label.action for step in run if step.dropped][-1:])
        self.leave_undecided(run, why)

    def _note_unsteady(self, run: Sequence[Edge], why: str) -> None:
        for guard in set(guards_of(run)) - self.needs.unneeded:
            self._unsteady.setdefault(guard, why)

    def objection(self, run: list[Edge]) -> str:
        """The reason, if there is one, why a run that ends in a violation is no finding."""
        seen = run[-1].seen
        assert seen is not None
        assert seen.broken is not None
        claim, holds, hidden = seen.broken
        is_guessed = any(edge.reaction is Reaction.UNSEEN for edge in run)
        if claim == ASSERTION:
            return "the code takes the step, and an assertion fails"
        if holds is None:
            return f"the code takes the step, and {claim} then raises an error"
        if hidden:
            return f"{claim} may be broken, but the adapter does not show {', '.join(hidden)}"
        if is_guessed and self.graph.rule.assumptions.entries:
            return f"{claim} breaks, unless a hidden variable rules the run out"
        if reason := self._uncertainty(run):
            return f"the code takes the step and breaks {claim}, but {reason}"
        return ""

    def _uncertainty(self, run: list[Edge]) -> str:
        """The reason, if there is one, why the code may never meet a run outside the test."""
        graph = self.graph
        if any(edge.dropped and graph.alternatives(edge) for edge in run):
            return "the adapter may have forced a choice that the code would not make"
        return next(filter(None, map(graph.rule.uncertainty, guards_of(run))), "")

    def leave_undecided(self, run: list[Edge], why: str) -> None:
        """Give the guards that a run drops no verdict, unless they turn out to be missing."""
        reasons = self._unsteady if self.is_asking_again else self.undecided
        for guard in guards_of(run):
            reasons.setdefault(guard, why)

    def coverage(self) -> GuardCoverage:
        """The verdict on each guard that is needed, or that the code may lack to its harm."""
        graph = self.graph
        every = {*self.needs.needed, *self.needs.withheld, *self.missing, *self.undecided}
        every.update(self._unfollowed(), self._unsteady)
        every |= self._jointly_needed(self._unasked)
        guards = [self._tested(guard) for guard in sorted(every, key=in_order)]
        waiting = sorted((graph.rule.waiting | graph.rule.routing) - every, key=in_order)
        findings = [finding_of(graph, run) for run in self.violations.values()]
        return GuardCoverage(
            guards=(*guards, *assumed_guards(graph.rule), *waiting_guards(graph.rule, waiting)),
            findings=(*findings, *self.fates.values()),
            doubted=tuple(
                forbidden_change(graph, guard, *self._changes[guard])
                for guard in sorted(self._changes.keys() - self.missing.keys(), key=in_order)
            ),
            omissions=(*self._other_doubts(), *self._limits(), *self._partly_assumed(guards)),
            steps=self.steps,
            is_late=self.is_late,
        )

    def _other_doubts(self) -> Iterator[Omission]:
        """The doubts about broken claims and differences that are no findings."""
        proved = {run[-1].violation for run in self.violations.values()}
        for claim, session in self._broken.items():
            if claim not in proved:
                yield broken_claim_doubt(claim, f"after {_steps(session)}")
        yield from self._guesses()
        if (run := self._differing) and not self.violations:
            subject = f"the code differs from the spec in {run[-1].label.action}"
            detail = f"in the run {_steps(run)}"
            doubt = OmissionKind.UNDECIDED_STEP.of(subject, detail, cause=Cause.GUESSED)
            yield replace(doubt, own_remedy="repair the code or the spec")

    def _guesses(self) -> Iterator[Omission]:
        """The doubts about names that have excused the code."""
        rule = self.graph.rule
        fields = [name for _, name in rule.guessed.values()]
        for guard, effect in self.misrouted.items():
            yield rule.instance.roles.doubt(*rule.guessed[guard], effect, fields)
        spared = (x for x in guards_of(self._unasked) if self.graph.excused.get(x))
        for guard in sorted({*self.lacked, *spared} - self.missing.keys(), key=in_order):
            claims = sorted(self.graph.excused.get(guard, ()))
            cause = "the code lacks" if guard in self.lacked else "only the adapter keeps"
            harm = f"without which {', '.join(claims)} breaks"
            effect = f"{cause} `{guard.name}`, {harm if claims else 'and was not followed past it'}"
            yield from rule.bounds.doubts_at(guard, claims, effect)

    def _unfollowed(self) -> list[Guard]:
        """The guards that the code lacks, if not all that can come of it is known."""
        lacked = [guard for guard in self.lacked if not self.graph.rule.bounds.limits(guard)]
        failed = [guard for guard in self._failed if guard not in self.needs.unneeded]
        if self.is_followed or self.is_late:
            return [guard for guard in lacked if guard in failed]
        return [guard for guard in lacked if guard not in self.needs.unneeded]

    def _tested(self, guard: Guard) -> TestedGuard:
        needed = self.needs.needed.get(guard)
        withheld = self.needs.withheld.get(guard, "")
        refusals = sum(times for guards, times in self._refusals.items() if guard in guards)
        because = ""
        if guard in self.missing:
            verdict = GuardVerdict.MISSING
        elif guard in self.needs.withheld:
            verdict = GuardVerdict.UNDECIDED
            because = f"the code was not asked, since {self.graph.rule.doubt(guard)}"
        elif because := self.undecided.get(guard) or self._failed.get(guard, ""):
            verdict = GuardVerdict.UNDECIDED
        elif guard in self.lacked and self.is_followed:
            verdict = GuardVerdict.HARMLESS
        elif guard in self.lacked:
            verdict = GuardVerdict.UNDECIDED
            because = "the code takes the step without it, and not all that follows was tried"
        elif guard in self._played and not self._refusals[frozenset([guard])]:
            verdict = GuardVerdict.PLAYED
            because = "the adapter refuses the step without asking the code"
        elif refusals:
            verdict = GuardVerdict.KEPT
        elif self.is_late:
            verdict = GuardVerdict.UNTRIED
        else:
            verdict = GuardVerdict.UNDECIDED
            because = "the code was not asked for the step"
        if guard in self._unsteady and verdict not in (
            GuardVerdict.MISSING,
            GuardVerdict.UNDECIDED,
        ):
            verdict = GuardVerdict.UNDECIDED
            because = self._unsteady[guard]
        return TestedGuard(
            action=guard.action,
            condition=guard.text,
            verdict=verdict,
            claim=self.missing.get(guard) or (needed.claim if needed else withheld),
            place=guard.place,
            refusals=refusals,
            because=because,
            is_declared=self._played.get(guard, False),
            played=self._harmful(guard, self._unasked) if guard in self._played else 0,
        )

    def _partly_assumed(self, guards: list[TestedGuard]) -> Iterator[Omission]:
        """The guards that seem tested, although the adapter has kept them in some states."""
        names = {guard.name for edge in self._unweighed for guard in self._blamed(edge)}
        names &= {x.name for x in guards} | {x.name for x in self._jointly_needed(self._unweighed)}
        for name in sorted(names - {guard.name for guard in guards if any(guard.omissions())}):
            where = "after a fault or a forbidden step, where the adapter refuses by itself"
            limit = OmissionKind.OTHER_GUARDS.of(f"the guard `{name}` {where}")
            yield replace(limit, own_remedy="let the code refuse the step")

    def _limits(self) -> Iterator[Omission]:
        rule = self.graph.rule
        if self.is_sample:
            yield OmissionKind.OTHER_GUARDS.of("guards in other states than a sample")
        awaited = (x.reads & rule.network.receipt(x.action).variables for x in rule.waiting)
        yield from OmissionKind.NETWORK_GUARD.each(sorted(set[str]().union(*awaited)))
        yield from rule.network.doubts({*rule.waiting, *self.needs.withheld, *self.undecided})
        yield from rule.routing_limits()
        yield from OmissionKind.DOWNTIME_GUARD.each(sorted(rule.up))
        for guard in filterfalse(self._changes.__contains__, self.lacked):
            if not (guard in self.needs.needed or guard in self.missing or guard in self.undecided):
                yield lacked_guard_limit(guard, self.graph.excused.get(guard, ()))


def _steps(run: Sequence[Edge]) -> str:
    return ", ".join(step_text(step.label) for step in run)
