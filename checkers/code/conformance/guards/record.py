"""Keeps what the code has done at the guards of one instance, and gives the verdicts."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

from quorate.language.guards import Guard
from quorate.support.omissions import Omission, OmissionKind

from ..result import DivergenceGroup
from ..tested_guards import GuardVerdict, TestedGuard
from .findings import assumed_guards, finding_of, waiting_guards
from .graph import ASSERTION, Edge, Reaction, UnguardedGraph
from .needed import GuardNeeds


@dataclass(frozen=True)
class GuardCoverage:
    """The guards of an instance, the findings, and what was left out. `steps` is the cost."""

    guards: tuple[TestedGuard, ...] = ()
    findings: tuple[DivergenceGroup, ...] = ()
    omissions: tuple[Omission, ...] = ()
    steps: int = 0
    is_late: bool = False


class GuardRecord:
    """The evidence on each guard.

    The `missing` ones have the claim that broke, and the `undecided` ones a reason. The code has
    taken a step without those that it `lacked`. It `is_followed` if all that follows was tried.
    """

    def __init__(self, graph: UnguardedGraph, needs: GuardNeeds) -> None:
        self._graph = graph
        self.needs = needs
        self.missing: dict[Guard, str] = {}
        self.undecided: dict[Guard, str] = {}
        self.lacked: dict[Guard, None] = {}
        self.is_late = needs.is_late
        self.is_sample = not graph.is_whole
        self.is_followed = False
        self._failed: dict[Guard, str] = {}
        self._refusals = Counter[Guard]()
        self._findings: list[DivergenceGroup] = []

    def note(self, run: list[Edge], *, is_new: bool = True) -> None:
        """Take note of the reaction to the last step of a run."""
        edge = run[-1]
        assert edge.seen is not None
        match edge.seen.reaction:
            case Reaction.REFUSED if is_new:
                self._refusals.update(edge.dropped)
            case Reaction.TAKEN | Reaction.UNSEEN:
                self.lacked |= dict.fromkeys(sorted(edge.dropped, key=_in_order))
            case Reaction.FAILED:
                self.note_failure(run, edge.seen.because)

    def note_failure(self, run: list[Edge], why: str) -> None:
        """Take note that the code could not be asked for a run."""
        for guard in _guards_of(run):
            self._failed.setdefault(guard, why)

    def judge(self, run: list[Edge]) -> None:
        """Judge a run at whose end a claim seems to be false in the code's state."""
        seen = run[-1].seen
        assert seen is not None
        assert seen.broken is not None
        claim, hidden, raises = seen.broken
        is_guessed = any(edge.reaction is Reaction.UNSEEN for edge in run)
        if claim == ASSERTION:
            self.leave_undecided(run, "the code takes the step, and an assertion fails")
        elif raises:
            self.leave_undecided(run, f"the code takes the step, and {claim} then raises an error")
        elif hidden:
            why = f"{claim} may be broken, but the adapter does not show {', '.join(hidden)}"
            self.leave_undecided(run, why)
        elif is_guessed and self._graph.rule.assumptions.entries:
            self.leave_undecided(run, f"{claim} breaks, unless a hidden variable rules the run out")
        elif reason := self._uncertainty(run):
            self.leave_undecided(run, f"the code takes the step and breaks {claim}, but {reason}")
        else:
            self._findings.append(finding_of(self._graph, self._graph.rule.instance, run))
            self.missing |= dict.fromkeys(_guards_of(run), claim)

    def _uncertainty(self, run: list[Edge]) -> str:
        """The reason, if there is one, why the code may never meet a run outside the test."""
        graph = self._graph
        if any(edge.dropped and graph.alternatives(edge) for edge in run):
            return "the adapter may have forced a choice that the code would not make"
        return next(filter(None, map(graph.rule.uncertainty, _guards_of(run))), "")

    def leave_undecided(self, run: list[Edge], why: str) -> None:
        """Give the guards that a run drops no verdict, unless they turn out to be missing."""
        for guard in _guards_of(run):
            self.undecided.setdefault(guard, why)

    def coverage(self, steps: int) -> GuardCoverage:
        """The verdict on each guard that is needed, or that the code may lack to its harm."""
        graph = self._graph
        every = {*self.needs.needed, *self.needs.withheld, *self.missing, *self.undecided}
        every.update(self._unfollowed())
        guards = [self._tested(guard) for guard in sorted(every, key=_in_order)]
        waiting = sorted((graph.rule.waiting | graph.rule.routing) - every, key=_in_order)
        omissions = list(self._limits())
        return GuardCoverage(
            guards=(*guards, *assumed_guards(graph.rule), *waiting_guards(graph.rule, waiting)),
            findings=tuple(self._findings),
            omissions=tuple(omissions),
            steps=steps,
            is_late=self.is_late,
        )

    def _unfollowed(self) -> list[Guard]:
        """The guards that the code lacks, if not all that can come of it is known."""
        lacked = [guard for guard in self.lacked if not self._graph.rule.is_bound(guard)]
        failed = [guard for guard in self._failed if guard not in self.needs.unneeded]
        if self.is_followed or self.is_late:
            return [guard for guard in lacked if guard in failed]
        return [guard for guard in lacked if guard not in self.needs.unneeded]

    def _tested(self, guard: Guard) -> TestedGuard:
        needed = self.needs.needed.get(guard)
        withheld = self.needs.withheld.get(guard, "")
        because = ""
        if guard in self.missing:
            verdict = GuardVerdict.MISSING
        elif guard in self.needs.withheld:
            verdict = GuardVerdict.UNDECIDED
            because = f"the code was not asked, since {self._graph.rule.doubt(guard)}"
        elif because := self.undecided.get(guard) or self._failed.get(guard, ""):
            verdict = GuardVerdict.UNDECIDED
        elif guard in self.lacked and self.is_followed:
            verdict = GuardVerdict.HARMLESS
        elif guard in self.lacked:
            verdict = GuardVerdict.UNDECIDED
            because = "the code takes the step without it, and not all that follows was tried"
        elif self._refusals[guard]:
            verdict = GuardVerdict.KEPT
        elif self.is_late:
            verdict = GuardVerdict.UNTRIED
        else:
            verdict = GuardVerdict.UNDECIDED
            because = "the code was not asked for the step"
        return TestedGuard(
            action=guard.action,
            condition=guard.text,
            verdict=verdict,
            claim=self.missing.get(guard) or (needed.claim if needed else withheld),
            place=guard.place,
            refusals=self._refusals[guard],
            because=because,
        )

    def _limits(self) -> Iterator[Omission]:
        rule = self._graph.rule
        if self.is_sample:
            yield OmissionKind.OTHER_GUARDS.of("guards in other states than a sample")
        awaited = (x.reads & rule.network.receipt(x.action).variables for x in rule.waiting)
        yield from OmissionKind.NETWORK_GUARD.each(sorted(set[str]().union(*awaited)))
        yield from OmissionKind.DOWNTIME_GUARD.each(sorted(rule.up))
        for guard in self.lacked:
            is_listed = (
                guard in self.needs.needed or guard in self.missing or guard in self.undecided
            )
            if not is_listed:
                yield OmissionKind.IGNORED_GUARD.of(f"`{guard.action}: {guard.text}`")


def _guards_of(run: list[Edge]) -> list[Guard]:
    return [guard for edge in run for guard in sorted(edge.dropped, key=_in_order)]


def _in_order(guard: Guard) -> tuple[str, int, str, str]:
    return guard.place.file, guard.place.line, guard.action, guard.text
