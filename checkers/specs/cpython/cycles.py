"""Judges the graph of a complete search: claims of progress, and goals that must stay in reach."""

from __future__ import annotations

import heapq
from bisect import bisect_right
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cache, partial
from itertools import accumulate, pairwise, product
from typing import Any, NamedTuple

from quorate.language.base.graphs import depth_first
from quorate.language.base.kinds import Kind, PropertyKind
from quorate.language.machine import Machine, MachineState, Predicate, PropertyRule
from quorate.language.values.labels import Label, Trap, Trapped

from ...result import MAY_LIE_BEYOND, NEVER_TRUE
from ..automaton_products import EMPTY_CLAIM, Path, Step
from .search import CPythonStateSearch, EvidenceRun, PathToState
from .step_fairness import ClaimRaised, Obligation, neglected, obligations_of

Walk = list[Step]
"""Steps between states. Their edges are labels, and they request and grant nothing."""

_RAISE = "raise the bound, let the goal also be met at the bound"


class LivenessVerdict(NamedTuple):
    """A claim holds unless it has a `finding`, or a reason why it is `open`.

    `loop` counts the steps at the end of the finding's run that repeat for ever. The graph may
    have no counterexample to an open claim, which `is_unrefuted`, or one that `is_unconfirmed`.
    The finding is then only a cycle of views.
    """

    finding: EvidenceRun | None = None
    loop: int | None = None
    open: str = ""
    fair_run: bool | None = None
    remark: str = ""
    is_unrefuted: bool = False
    is_unconfirmed: bool = False


def answer(search: CPythonStateSearch, claim: PropertyRule) -> LivenessVerdict:
    """Judge a claim of progress or an `always_possible`. Raises LimitReached."""
    if claim.kind is PropertyKind.ALWAYS_POSSIBLE:
        return trapping(lambda: _in_reach(search, claim))
    if why := unfollowed(search.machine, claim):
        return LivenessVerdict(open=why)
    return trapping(lambda: _LivenessCheck(search, claim).answer())._replace(is_unrefuted=True)


def unfollowed(machine: Machine, claim: PropertyRule) -> str:
    """The reason, if there is one, why the labels of steps cannot tell a claim's obligations."""
    rules = [machine.rules.fairness[name] for name in claim.fairness]
    for (action, name), rule in product(sorted(machine.by_identity), rules):
        if action in rule.actions and (rule.per is None or name in rule.per):
            why = f"{rule.name} cannot follow the object {name} of {action} from state to state"
            return f"{why}; let the action take its index or key"
    return ""


def is_budget(machine: Machine, claim: PropertyRule, action: str) -> bool:
    """True if a `within` of an action only limits the environment, which need not act."""
    kind = machine.rules.actions[action].kind
    is_fair = any(action in machine.rules.fairness[name].actions for name in claim.fairness)
    return not is_fair and (kind.is_fault or kind is Kind.REQUEST)


def trapping(judge: Callable[[], LivenessVerdict]) -> LivenessVerdict:
    """The verdict of a judge, or the run to a claim or a fairness that has no value."""
    try:
        return judge()
    except ClaimRaised as failure:
        path = PathToState(failure.state, failure.beyond)
        return LivenessVerdict(EvidenceRun(failure.name, "trap", path, failure.trap))


def _where(
    search: CPythonStateSearch, claim: PropertyRule, function: Predicate | None, case: Sequence[Any]
) -> set[int]:
    """The states in which a method of a claim is true."""
    found = set()
    for at, state in enumerate(search.states):
        try:
            if search.machine.is_true(function, [state], case):
                found.add(at)
        except Trapped as trapped:
            raise ClaimRaised(claim.name, at, trapped.trap) from None
        search.require_limits()
    return found


def _in_reach(search: CPythonStateSearch, claim: PropertyRule) -> LivenessVerdict:
    if search.outside:
        return LivenessVerdict(open="states outside the constraint were not expanded")
    sources: list[list[int]] = [[] for _ in search.states]
    for at, edges in enumerate(search.edges or ()):
        for target, label in edges.steps:
            if label.action in claim.by:
                sources[target].append(at)

    able = set(depth_first(_where(search, claim, claim.function, ()), sources.__getitem__))
    if not (stuck := _where(search, claim, claim.when, ()) - able):
        return LivenessVerdict()
    edges_at = enumerate(search.edges or ())
    cut = {at for at, one in edges_at if any(step.label.action in claim.by for step in one.cut)}
    finding = EvidenceRun(claim.name, claim.kind.value, PathToState(min(stuck)))
    if min(stuck) in depth_first(cut, sources.__getitem__):
        finding = finding._replace(note=MAY_LIE_BEYOND, may_lie_beyond=True)
    return LivenessVerdict(finding)


class _LivenessCheck:
    """One claim of progress. A run ends in a strongly connected part, and may stutter anywhere."""

    def __init__(self, search: CPythonStateSearch, claim: PropertyRule) -> None:
        assert search.edges is not None
        self._search = search
        self._claim = claim
        self._edges = search.edges
        self._fairness = [search.machine.rules.fairness[name] for name in claim.fairness]
        self._names_actions = any(rule.actions for rule in self._fairness)
        has_formulas = any(rule.formula for rule in self._fairness)
        self._formulas = search.step_fairness if has_formulas else None
        self._obligations = cache(partial(obligations_of, rules=self._fairness))
        self._is_budget = partial(is_budget, search.machine, claim)
        self._settled = _where(search, claim, claim.once, ())
        self._enabled: list[frozenset[Obligation]] = []
        self._repeatable: list[dict[int, tuple[Label, frozenset[Obligation]]]] = []
        for at, edges in enumerate(self._edges):
            targets: dict[int, list[Label]] = {}
            for target, label in edges.steps:
                if target != at:
                    targets.setdefault(target, []).append(label)
            beyond = [one.label for one in edges.cut] + [one.label for one in edges.leaving]
            self._enabled.append(self._met_by(beyond, *targets.values()))
            repeatable = {
                target: (next(filter(self._repeats, labels)), self._met_by(labels))
                for target, labels in targets.items()
                if any(map(self._repeats, labels))
            }
            self._repeatable.append(repeatable)

    def _repeats(self, label: Label) -> bool:
        return not (self._claim.faults_stop and label.kind.is_fault)

    def _met_by(self, *groups: Iterable[Label]) -> frozenset[Obligation]:
        found: frozenset[Obligation] = frozenset()
        if not self._names_actions:
            return found
        for label in (one for group in groups for one in group):
            found = found | self._obligations(label) if found else self._obligations(label)
        return found

    def _enabled_in(self, at: int) -> frozenset[Obligation]:
        if self._formulas is None:
            return self._enabled[at]
        self._search.require_limits()
        return self._enabled[at] | self._formulas.enabled(at)

    def _met_on(self, steps: Sequence[tuple[int, int]]) -> frozenset[Obligation]:
        """The obligations that some steps meet, each of which is a pair of states."""
        met = frozenset[Obligation]().union(*(self._repeatable[at][to][1] for at, to in steps))
        if self._formulas is not None:
            for at, to in steps:
                self._search.require_limits()
                met = met.union(self._formulas.met(at, self._search.states[to], met))
        return met

    def answer(self) -> LivenessVerdict:
        """The verdict for all values of the parameters."""
        search = self._search
        claim = self._claim
        everything = set(range(len(search.states)))
        waits = claim.kind in (PropertyKind.EVENTUALLY, PropertyKind.LEADS_TO)
        bounds = {
            at
            for at, edges in enumerate(self._edges)
            if edges.leaving or not all(self._is_budget(one.label.action) for one in edges.cut)
        }
        hidden = not waits and bool(bounds or search.unexpanded)
        asked = False
        for case in claim.cases:
            unmet = everything - _where(search, claim, claim.function, case)
            asking = _where(search, claim, claim.when, case)
            asked = asked or bool(asking)
            if claim.kind is PropertyKind.EVENTUALLY:
                asking = set(search.initial)
            parents = self._waiting(asking & unmet, unmet) if waits else None
            inside = everything if claim.kind is PropertyKind.EVENTUALLY_ALWAYS else unmet
            fair = self._fair_parts(inside if parents is None else set(parents))
            if parts := [part for part in fair if part & unmet]:
                return self._lasso(parts, unmet, parents)
            hidden = hidden or not bounds.isdisjoint(parents or ())
        words = search.machine.conventions
        instead = f"or write {words.guard} if the protocol itself stops there"
        if hidden or (waits and self._begins_in(search.unexpanded)):
            about = f"and the claim is about all that follows; use {words.waiting_claims}"
            why = f"while the claim is waiting; {_RAISE}" if waits else about
            return LivenessVerdict(open=f"a bound cuts a run {why}, {instead}")
        if claim.kind is PropertyKind.LEADS_TO and (place := self._wait_at_bound(asked)):
            unseen = "and the search cannot see what follows"
            return LivenessVerdict(
                open=f"the claim starts waiting {place}, {unseen}; {_RAISE}, {instead}"
            )
        if not (bounds or any(self._fair_parts(everything))):
            advice = "weaken `once`, or leave the fairness that contradicts them out of `assuming`"
            advice = "weaken the fairness" if self._formulas else advice
            return LivenessVerdict(open=f"{EMPTY_CLAIM}; {advice}", fair_run=False)
        return LivenessVerdict(fair_run=True, remark="" if asked else NEVER_TRUE)

    def _wait_at_bound(self, asked: bool) -> str:
        machine = self._search.machine
        if self._begins_in(one.target for edges in self._edges for one in edges.leaving):
            return "at the constraint"
        lifted = {name for name in machine.rules.actions if not self._is_budget(name)}
        pairs = zip(self._search.states, self._edges, strict=True)
        cut = (state for state, edges in pairs if edges.cut)
        beyond = (one.target for state in cut for one in machine.steps(state, lifted=lifted))
        return "just beyond a `within`" if not asked and self._begins_in(beyond) else ""

    def _begins_in(self, states: Iterable[MachineState | Trap]) -> bool:
        """True if the claim would wait in one of some states that the search has not followed."""
        claim = self._claim
        is_true = self._search.machine.is_true
        try:
            return any(
                is_true(claim.when, [state], case) and not is_true(claim.function, [state], case)
                for state in states
                if not isinstance(state, Trap)
                for case in claim.cases
            )
        except Trapped:
            return True

    def _waiting(self, asking: set[int], unmet: set[int]) -> dict[int, Step | None]:
        """The states in which a wait may go on, nearest first, each with the step to it."""
        ends = list(accumulate(self._search.levels))
        queue: list[Any] = [(bisect_right(ends, at), at, -1, 0, None) for at in sorted(asking)]
        found: dict[int, Step | None] = {}
        while queue:
            depth, at, source, _, label = heapq.heappop(queue)
            if at not in found:
                found[at] = None if source < 0 else Step(source, label, at, 0, 0)
                for position, (target, label) in enumerate(self._edges[at].steps):
                    if target in unmet and target not in found:
                        heapq.heappush(queue, (depth + 1, target, at, position, label))
        return found

    def _fair_parts(self, states: set[int]) -> Iterator[set[int]]:
        """The largest sets among some states that a fair run can repeat for ever."""
        todo = [states & self._settled]
        while todo:
            inside = todo.pop()
            for part in components(inside, self._repeatable.__getitem__):
                self._search.require_limits()
                if len(part) == 1 and self._formulas and self._formulas.forbids_stuttering(*part):
                    continue
                steps = [(at, to) for at in part for to in self._repeatable[at] if to in part]
                owed = neglected(map(self._enabled_in, part), self._met_on(steps))
                if not owed:
                    yield part
                elif all(fairness.strong for fairness, _ in owed):
                    todo.append({at for at in part if owed.isdisjoint(self._enabled_in(at))})

    def _lasso(
        self, parts: list[set[int]], unmet: set[int], parents: dict[int, Step | None] | None
    ) -> LivenessVerdict:
        homes = {at: part for part in parts for at in part}
        parents = parents or {min(homes): None}
        entry = next(at for at in parents if at in homes)
        start, walk = path_to(entry, parents)
        round_trip = partial(self._round_trip, entry, homes[entry])
        loop = [] if entry in unmet else round_trip(lambda step: step.target in unmet)
        while owed := self._owed(entry, loop):
            loop += round_trip(partial(self._settles, min(owed, key=repr)))
        beyond = tuple((step.edge, self._search.states[step.target]) for step in (*walk, *loop))
        finding = EvidenceRun(self._claim.name, self._claim.kind.value, PathToState(start, beyond))
        return LivenessVerdict(finding, len(loop), fair_run=True)

    def _owed(self, entry: int, loop: Walk) -> frozenset[Obligation]:
        visited = [entry, *(step.target for step in loop)]
        return neglected(map(self._enabled_in, visited), self._met_on(list(pairwise(visited))))

    def _settles(self, owed: Obligation, step: Step) -> bool:
        pauses = not owed[0].strong and owed not in self._enabled_in(step.target)
        return pauses or owed in self._met_on([(step.source, step.target)])

    def _round_trip(self, entry: int, part: set[int], wanted: Callable[[Step], bool]) -> Walk:
        """A short way inside a part: from its entry, over a wanted step, and back."""

        def steps_from(at: int) -> Walk:
            steps = self._repeatable[at].items()
            return [Step(at, label, to, 0, 0) for to, (label, _) in steps if to in part]

        walk = walk_to(entry, steps_from, wanted)
        if walk[-1].target != entry:
            walk += walk_to(walk[-1].target, steps_from, lambda step: step.target == entry)
        return walk


def path_to(node: int, arrivals: Mapping[int, Step | None] | Sequence[Step | None]) -> Path:
    """The way to a node, from the step by which a search has come to each."""
    steps = []
    while step := arrivals[node]:
        steps.append(step)
        node = step.source
    return Path(node, steps[::-1])


def walk_to(
    start: int, steps_from: Callable[[int], Iterable[Step]], wanted: Callable[[Step], bool]
) -> list[Step]:
    """The fewest steps from a node that end with a wanted one, which has to be in reach."""
    arrivals: dict[int, Step | None] = {start: None}
    queue = deque([start])
    while True:
        for step in steps_from(queue.popleft()):
            if wanted(step):
                return [*path_to(step.source, arrivals).steps, step]
            if step.target not in arrivals:
                arrivals[step.target] = step
                queue.append(step.target)


def components(states: set[int], targets: Callable[[int], Iterable[int]]) -> Iterator[set[int]]:
    """The strongly connected components among some states (Tarjan 1972), without recursion."""
    low: dict[int, float] = {}
    stack: list[int] = []
    for root in sorted(states):
        if root in low:
            continue
        low[root] = 0
        stack.append(root)
        calls = [(root, 0, iter(targets(root)))]
        while calls:
            at, position, left = calls[-1]
            to = next((one for one in left if one in states), None)
            if to is None:
                calls.pop()
                if low[at] == position:
                    yield set(stack[position:])
                    low.update(dict.fromkeys(stack[position:], float("inf")))
                    del stack[position:]
                if calls:
                    low[calls[-1][0]] = min(low[calls[-1][0]], low[at])
            elif to in low:
                low[at] = min(low[at], low[to])
            else:
                low[to] = len(stack)
                calls.append((to, len(stack), iter(targets(to))))
                stack.append(to)
