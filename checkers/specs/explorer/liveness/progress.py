"""Judges one batch of claims of progress.

A case *waits* from a state in which `when` is true until its goal is met. For `eventually`, `when`
is the start; for the two kinds with "always" it is true everywhere, and `eventually_always` never
stops waiting. A case fails if it waits in a fair loop, or stop, with a state that misses the goal.

NOTE(blurred): under symmetry, an obligation that names a node has no identity from one
representative to the next. Such obligations are ignored in loops, which can only add loops: if
there is none, there is none in the full graph. A stop is exact, since "no obligation is enabled"
names no node. If an answer would rest on such a loop, or if the cases name nodes themselves, the
claim is left to `followed.py`, which has to store the edges.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cached_property

from quorate.language.ir.bounds import bounds_of, without_bounds
from quorate.language.ir.nodes import Property, PropertyKind, SpecIR
from quorate.language.progress import assumed_fairness, is_budget

from ..bfs.search import initial_states
from ..calls import call_with_trap
from ..compiled import CompiledCheck, TooNarrow
from ..jit.native import compile_quickly
from ..kernels.graph import fields as f
from ..lowering.claims import Batch, FairActionRole, names_nodes, roles
from ..threads.workers import Words
from .lassos import LassoBuilder, LivenessStateEdges
from .stored_graph import LivenessGraph

WAITING_KINDS = (PropertyKind.EVENTUALLY, PropertyKind.LEADS_TO)
_FOR_EVER = (PropertyKind.ALWAYS_EVENTUALLY, PropertyKind.EVENTUALLY_ALWAYS)


@dataclass
class LivenessFinding:
    """The facts about a claim, over its cases so far.

    `cut` describes a bound that hides the answer. `fair_run`: a run satisfies the assumptions.
    `asked`: `when` is true somewhere on such a run; `arises`: in any stored state. If it is not,
    `arises_beyond` tells if a wait begins in a step that a `within` leaves out. `arises_outside`:
    one begins outside the constraint. If it `needs_renamings`, all facts about runs are still open.
    """

    lasso: tuple[list[Words], int] | None = None
    cut: str = ""
    fair_run: bool = False
    asked: bool = False
    arises: bool = False
    arises_beyond: bool = False
    arises_outside: bool = False
    needs_renamings: bool = False


def role_words(
    spec: SpecIR, every: Sequence[FairActionRole], role: FairActionRole, claims: Sequence[Property]
) -> list[int]:
    """The words of one of the spec's roles. Its masks have a bit for each of the claims."""

    def mask(test: Callable[[Property], bool]) -> int:
        return sum(1 << bit for bit, claim in enumerate(claims) if test(claim))

    row = [0] * f.ROLE_WORDS
    row[f.ROLE_OBLIGATION] = -1 if role.key else 0
    if role.is_transition:
        is_fault = role.action.kind.is_fault
        row[f.ROLE_CUTS] = mask(lambda claim: not is_budget(spec, claim, role.action))
    else:  # Its edges are faults unless another action has them too.
        is_fault = any(action.kind.is_fault for action in spec.actions)
    if is_fault and any(claim.faults_stop for claim in claims):
        row[f.ROLE_FAULT] = f.FAULT
    if (fairness := role.fairness) is not None:
        row[f.ROLE_CASES] = mask(lambda claim: fairness.name in claim.fairness)
        row[f.ROLE_STRONG] = int(fairness.strong)
        if row[f.ROLE_CASES]:
            row[f.ROLE_GROUP] = next(
                number
                for number, other in enumerate(every, 1)
                if other is role or (other.fairness is fairness and fairness.per is not None)
            )
    return row


def every_run_can_be_fair(spec: SpecIR, claim: Property) -> bool:
    """True if any run can go on fairly, by taking the obligation that has waited longest."""
    fairness = assumed_fairness(spec, claim)
    forced = any(one.action.kind.is_fault and one.fairness in fairness for one in roles(spec))
    can_be_taken = all(assumed.step is None for assumed in fairness)
    return can_be_taken and claim.once is None and not (claim.faults_stop and forced)


def cut_text(compiled: CompiledCheck, exits: LivenessStateEdges, number: int) -> str:
    """Describe the first cut of a state, which is the step of some number in its run."""
    role, bound = exits.cuts[0]
    step = f"step {number} ({roles(compiled.native.spec)[role].action.name})"
    if bound is None:
        return f"the constraint cuts a run at {step}"
    return f"a bound that leaves out {compiled.native.bounds[bound]} cuts a run at {step}"


class LivenessBatchCheck:
    """The judging of a batch. Raises all that the graph does."""

    def __init__(
        self, graph: LivenessGraph, compiled: CompiledCheck, number: int, batch: Batch
    ) -> None:
        self._graph = graph
        self._compiled = compiled
        self._batch = batch
        self._spec = compiled.native.spec
        self._roles = roles(self._spec)
        graph.stage = "progress"
        graph.put(f.ROLES, [word for role in self._roles for word in self._row(role)])
        graph.forget_edges()
        graph[f.FROM_START] = self._mask(lambda claim: claim.kind is PropertyKind.EVENTUALLY)
        graph[f.FAULT_FREE] = self._mask(lambda claim: claim.faults_stop)
        graph[f.BLURRED] = self._mask(self._blurred)
        graph[f.REGION] = f.SETTLED
        self._ask(self._mask(lambda claim: not self._is_for_each_node(claim)))
        if not graph.survey(number, ascending=not compiled.symmetric):
            self._components(one_is_enough=False)
        self._suspects = graph[f.FOUND_STAY] | graph[f.FOUND_LOOP]
        self._cuts = graph[f.FOUND_CUT]
        self._asked = graph[f.FOUND_ASKED]

    def judge(self, claim: Property, found: LivenessFinding) -> None:
        """Add the facts about this batch's cases of a claim."""
        own = self._mask(lambda other: other is claim)
        cases = [1 << bit for bit in range(f.BATCH) if own >> bit & 1]
        if not found.lasso and (refutation := self.refutation(claim, found)):
            lassos, prefix = refutation
            found.lasso = lassos.lasso(prefix)
        found.arises |= bool(own & self._asked)
        for case in cases:
            if not found.lasso and not found.cut:
                found.cut = self._cut(claim, case)
        if claim.kind is PropertyKind.LEADS_TO and not (found.lasso or found.cut):
            found.arises_outside |= bool(own & self._waits_outside)
            found.arises_beyond |= not found.arises and bool(own & self._waits_beyond(claim))
        if found.lasso or found.cut or found.asked or found.needs_renamings:
            return
        found.asked = bool(own & self._asked) and self._has_run(claim, own, found, anywhere=False)
        found.fair_run |= found.asked
        if not found.fair_run and claim.when is not None:
            found.fair_run = self._has_run(claim, own, found, anywhere=True)

    def refutation(
        self, claim: Property, found: LivenessFinding
    ) -> tuple[LassoBuilder, list[int]] | None:
        """The way into a counterexample to one of this batch's cases of a claim, if one is sure."""
        found.needs_renamings |= self._is_for_each_node(claim)
        suspects = self._mask(lambda other: other is claim) & self._suspects
        for case in (1 << bit for bit in range(f.BATCH) if suspects >> bit & 1):
            self._ask(case)
            lassos = LassoBuilder(self._graph, self._compiled, self._starts, case)
            if prefix := lassos.find_prefix(to_cut=False):
                if not self._blurred(claim) or lassos.may_stay(prefix[-1]):
                    return lassos, prefix
                found.needs_renamings = True
        return None

    # The question

    def _mask(self, test: Callable[[Property], object]) -> int:
        return sum(1 << bit for bit, (claim, _) in enumerate(self._batch) if test(claim))

    def _names_nodes(self, role: FairActionRole) -> bool:
        return self._compiled.symmetric and role.names_nodes

    def _is_for_each_node(self, claim: Property) -> bool:
        return self._compiled.symmetric and names_nodes(claim.parameters, claim.patterns)

    def _blurred(self, claim: Property) -> list[FairActionRole]:
        fairness = assumed_fairness(self._spec, claim)
        return [one for one in self._roles if one.fairness in fairness and self._names_nodes(one)]

    def _row(self, role: FairActionRole) -> list[int]:
        claims = [claim for claim, _ in self._batch]
        row = role_words(self._spec, self._roles, role, claims)
        if self._names_nodes(role):
            row[f.ROLE_GROUP] = 0
        return row

    def _ask(self, cases: int, *, hopeless: bool = False, anywhere: bool = False) -> None:
        """Pose cases: `hopeless` with the goal False, `anywhere` with `when` True."""
        graph = self._graph
        endless = self._mask(lambda claim: claim.kind is PropertyKind.EVENTUALLY_ALWAYS)
        graph[f.CASES] = cases
        graph[f.HOPELESS] = cases * hopeless
        graph[f.ENDLESS] = cases * hopeless | endless
        graph[f.ROOTED] = 0 if hopeless else self._mask(lambda claim: claim.kind in _FOR_EVER)
        graph[f.ALWAYS_ASKED] = cases * anywhere

    def _components(self, *, one_is_enough: bool) -> None:
        graph = self._graph
        graph[f.FOUND_STAY] = graph[f.FOUND_LOOP] = graph[f.FOUND_CUT] = 0
        graph.begin()
        graph.run("components", int(one_is_enough))

    # The answers

    @cached_property
    def _starts(self) -> dict[Words, Words]:
        functions = self._graph.search.functions
        found: dict[Words, Words] = {}
        for state in initial_states(functions.initial, functions.words)[0]:
            found.setdefault(self._compiled.canonical(state), state)
        return found

    def _cut(self, claim: Property, case: int) -> str:
        """Describe the nearest cut that hides the answer; empty if there is none."""
        graph = self._graph
        for_ever = claim.kind in _FOR_EVER
        for state in self._starts if graph[f.CONSTRAINT] else ():
            if not call_with_trap(graph[f.CONSTRAINT], state)[0]:
                marks, trap = call_with_trap(graph[f.CONDITIONS], state)
                if trap < 0:
                    raise TooNarrow
                if for_ever or trap or marks & marks >> f.ASKED & case:
                    return "the constraint cuts a run at its start"
        if not (self._may_be_cut(claim) if for_ever else case & self._cuts):
            return ""
        self._ask(case, hopeless=for_ever)
        lassos = LassoBuilder(graph, self._compiled, self._starts, case)
        prefix = lassos.find_prefix(to_cut=True)
        return cut_text(self._compiled, lassos.exits(prefix[-1]), len(prefix)) if prefix else ""

    @cached_property
    def _waits_outside(self) -> int:
        """The cases that begin to wait in a state outside the constraint."""
        search = self._graph.search
        if not search.figures.cut:
            return 0
        return self._beyond(search.functions.expand, search.functions.constraint)

    def _waits_beyond(self, claim: Property) -> int:
        """The cases that begin to wait after a step for which only budgets are bounds."""
        if not self._is_bounded(claim):
            return 0
        spec = without_bounds(self._spec, lambda action: not is_budget(self._spec, claim, action))
        unbounded = compile_quickly(spec, abstract=True, sites=self._compiled.native.sites)
        return self._beyond(unbounded.addresses["expand"], 0)

    def _beyond(self, expand: int, known: int) -> int:
        cases = self._graph.beyond(expand, known)
        if cases == f.ALL and self._compiled.native.sites:  # as after a trap
            raise TooNarrow
        return cases

    def _may_be_cut(self, claim: Property) -> bool:
        return bool(self._graph.search.figures.cut) or self._is_bounded(claim)

    def _is_bounded(self, claim: Property) -> bool:
        """False if the search's counters show that only budgets have left steps out."""
        figures = self._graph.search.figures
        left_out = dict(zip(self._compiled.native.bounds, figures.left_out, strict=False))
        return any(
            left_out[bound]
            for action in self._spec.actions
            if not is_budget(self._spec, claim, action)
            for bound in bounds_of(action.body)
        )

    def _has_run(
        self, claim: Property, cases: int, found: LivenessFinding, *, anywhere: bool
    ) -> bool:
        """True if a run satisfies the assumptions or leaves the bounds, after `when` was true."""
        graph = self._graph
        if every_run_can_be_fair(self._spec, claim):
            return graph.states > 0
        self._ask(cases, hopeless=True, anywhere=anywhere or claim.when is None)
        self._components(one_is_enough=True)
        if graph[f.FOUND_STAY] or graph[f.FOUND_CUT]:
            return True
        found.needs_renamings |= bool(graph[f.FOUND_LOOP] and self._blurred(claim))
        return bool(graph[f.FOUND_LOOP])
