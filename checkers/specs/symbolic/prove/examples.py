"""Finds the smallest concrete counterexample to a failed proof.

Where Z3 says that something can go against a claim, it has a structure that no state of the spec
need be like: functions may lack values there, and guards may have been left out. So the same is
asked of instances, the smallest first. Their formulas say exactly what the spec does, and the
reference confirms the answers.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from quorate.checkers.result import CheckResult, PropertyVerdict, SolverQuery, Violation
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.evaluation.traps import ASSERTIONS
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, Limit

from ...confirmation import TraceConfirmer
from .. import bmc
from ..conjuncts import PropertyConjunct, conjuncts
from ..queries import SolverAnswer
from ..steps import InductionFailure, InductionStepChecker, unproved
from ..unrolling import TransitionUnrolling
from .crosscheck import exceptions
from .evidence import explored
from .generalizing import Build
from .obligations import ProofGoal

SECONDS = 30.0
"""For all instances together."""
MOST = 4
"""The largest node set or parameter tried. Most failures show in small sizes."""


@dataclass
class SmallCounterexampleFinder:
    """Looks for what goes against claims of a proof of `items`, in instances of other `sizes`.

    `found` has a run or a step for each property, `shown` the claims that something goes against;
    `seen` are the sizes of the instances in which nothing more does. Sizes go up to `MOST`, or to
    the number of elements that the spec has `counted`.
    """

    build: Build
    sizes: Mapping[str, int]
    items: Sequence[PropertyConjunct]
    engine: str
    deadline: Deadline
    queries: list[SolverQuery]
    found: dict[str, Violation] = field(default_factory=dict)
    shown: set[ProofGoal] = field(default_factory=set)
    seen: list[Mapping[str, int]] = field(default_factory=list)
    counted: int = 0
    _stepped: bool = False  # a conjunct was looked at; assertions are only explored

    def find(self, claims: Sequence[ProofGoal]) -> None:
        """Go through instances until there is something for each property; raises LimitReached."""
        left = self.deadline.check()
        deadline = Deadline(SECONDS if left is None else min(left, SECONDS))
        for sizes in self._smallest_first():
            claims = [claim for claim in claims if claim.item.item.name not in self.found]
            if not claims:
                return
            try:
                instance = self.build(sizes)
                self._find(instance, claims, deadline)
            except (UsageError, SpecErrors):
                continue  # sizes that the spec does not allow, or types too large for formulas
            except Limit.TIME.reached():
                self.deadline.check()
                return
            self.seen.append(sizes)

    def lines(self) -> Iterator[str]:
        """Describe the failed claims for which no small counterexample was found."""
        if self.seen and not self.found and self._stepped:
            shown = ", ".join(f"{name}={value}" for name, value in self.seen[-1].items())
            yield (
                f"unproved conjuncts are kept in {len(self.seen)} small instances (up to {shown}):"
                " only larger ones can break them, or the logic over-approximates the spec"
            )

    def _smallest_first(self) -> Iterator[Mapping[str, int]]:
        most = max(MOST, self.counted)
        choices = [sorted({*range(1, most + 1), size}) for size in self.sizes.values()]
        for sizes in sorted(itertools.product(*choices), key=lambda sizes: (sum(sizes), sizes)):
            yield dict(zip(self.sizes, sizes, strict=True))

    def _find(self, instance: Instance, claims: Sequence[ProofGoal], deadline: Deadline) -> None:
        """Look for counterexamples to the claims in one instance."""
        by_name = {item.name: item for item in instance.ir.properties}
        items = tuple(by_name[name] for name in dict.fromkeys(i.item.name for i in self.items))
        if any(one.item.item.name == ASSERTIONS for one in claims):
            result = explored(instance, [], deadline.check())
            self._note(instance, result, [ASSERTIONS])
            claims = [one for one in claims if one.item.item.name != ASSERTIONS]
            if not claims:
                return
        confirmed = TraceConfirmer(instance, self.engine, items)
        self._stepped = True
        queries: list[SolverQuery] = []
        try:
            self._starts(instance, [one for one in claims if not one.action], deadline, queries)
            parts = [part for item in items for part in conjuncts(item)]
            formulas = TransitionUnrolling(instance, deadline, queries)
            steps = InductionStepChecker(formulas, parts, confirmed)
            broken = self._broken(steps, [one for one in claims if one.action])
        finally:
            sizes = ", ".join(f"{name}={value}" for name, value in instance.parameters.items())
            self.queries += [replace(q, purpose=f"with {sizes}: {q.purpose}") for q in queries]
        if broken:
            self._judge(broken, confirmed, deadline)

    def _judge(
        self, broken: Sequence[InductionFailure], confirmed: TraceConfirmer, deadline: Deadline
    ) -> None:
        """Explore the small instance to see if a violation is reachable."""
        names = [item.name for item in confirmed.properties]
        result = explored(confirmed.instance, names, deadline.check())
        self._note(confirmed.instance, result, names)
        for one in broken:
            name = one.conjunct.item.name
            if name not in self.found:
                # Where no run breaks it, no run leads to a state out of which a step does.
                holds = result.properties[name] is PropertyVerdict.HOLDS
                self.found[name] = unproved(one, confirmed, unreachable=holds)

    def _note(self, instance: Instance, result: CheckResult, names: Sequence[str]) -> None:
        """Keep a search's runs that break these properties, or end in an exception."""
        found = (one for one in result.violations if one.property in names)
        self.found |= {one.property: one for one in (*found, *exceptions(instance, result))}

    def _starts(
        self,
        instance: Instance,
        claims: Sequence[ProofGoal],
        deadline: Deadline,
        queries: list[SolverQuery],
    ) -> None:
        """Initial states in which conjuncts fail."""
        names = {claim.item.item.name for claim in claims}
        if not names:
            return
        result = bmc.search_levels(instance, sorted(names), 1, deadline.check()).ended()
        queries += result.proof.queries
        self.found |= {v.property: v for v in result.violations if v.property in names}
        self.shown |= {one for one in claims if one.item.item.name in self.found}

    def _broken(
        self, steps: InductionStepChecker, claims: Sequence[ProofGoal]
    ) -> list[InductionFailure]:
        """A step for each property that actions break."""
        found: dict[str, InductionFailure] = {}
        actions = [action.name for action in steps.confirmed.instance.ir.actions]
        for claim in claims:
            if claim.action not in actions:  # These sizes may decide an action, or a conjunct.
                continue
            action = actions.index(claim.action)
            name = claim.item.item.name
            own = [place for place, part in enumerate(steps.parts) if part.item.name == name]
            same = [place for place in own if steps.parts[place].span == claim.item.span]
            for place in same or own:
                if steps.breaks(action, place) is SolverAnswer.SAT:
                    self.shown.add(claim)
                    if name not in found:
                        found[name] = steps.shown(action, place)
                    break
        return list(found.values())
