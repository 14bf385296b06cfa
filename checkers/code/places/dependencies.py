"""Follows suspicion backwards through a run, to what computed a value or made a decision.

Suspicion weakens at each statement that computes something. One that only passes values on gets
less of it, and so does a helper or a storage class that many writes pass.
"""

from __future__ import annotations

import heapq
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import count
from operator import itemgetter

from .statements import Execution, Statement

Weighted = Iterable[tuple[Execution, float]]

_LEAST = 0.1  # the weight below which suspicion spreads no further


class RunDependencies:
    """The dependencies within a run. `agreed` are executions of steps that did the right thing."""

    def __init__(self, run: Sequence[Execution], agreed: Sequence[Execution] = ()) -> None:
        self._run = run
        self._storage = _storage_in([*agreed, *run])
        self._helpers = _helpers_writes([*agreed, *run])
        self._branching = {one.visit.frame for one in run if one.statement.is_branch}
        self._usual = {(x.statement, y.statement) for x in agreed for y in x.sources.values()}

    def spread(self, symptoms: Weighted) -> Weighted:
        """Yield each execution with the greatest weight that reaches it from a symptom."""
        seen = set[Execution]()
        order = count()
        queue = sorted((-weight, next(order), one) for one, weight in symptoms)
        while queue:
            weight, _, one = heapq.heappop(queue)
            if one not in seen and -weight >= _LEAST:
                seen.add(one)
                own = 1 if one.statement.computes else 0.7
                yield one, -weight * own * (0.6 if one.statement in self._helpers else 1)
                for source, share in self._sources(one):
                    heapq.heappush(queue, (weight * share, next(order), source))

    def _sources(self, user: Execution) -> Weighted:
        """Yield the executions that another depends on, each with its share of the suspicion."""
        kept = 0.88 if user.statement.computes else 0.98
        if user.statement in self._storage:
            yield self.outside(user), 1
        for name, source in user.sources.items():
            if not name.startswith(".") or source.step == user.step:
                yield source, kept
            elif not source.step:  # the start of the session
                yield source, kept if source.derives_setting else 0.25
            elif source.changes:  # The adapter has confirmed that write.
                yield source, 0.25
            else:
                yield source, 0.52 if (user.statement, source.statement) in self._usual else 0.7
        if user.result is not None:
            yield user.result, 0.98
        for at, one in enumerate(self.guards(user)):
            yield one, 0.95 if user.statement.is_bare_jump and not (at or user.sources) else 0.45

    def outside(self, one: Execution) -> Execution:
        """An execution or, for one of a storage class, the line that called that class."""
        return next((x for x in one.stack if x.statement not in self._storage), one)

    def deciding(self, one: Execution) -> Execution:
        """An execution or, while its function decides nothing, the line that called that."""
        stack = self.outside(one).stack
        return next((x for x in stack if x.visit.frame in self._branching), stack[-1])

    def guards(self, guarded: Execution) -> Iterator[Execution]:
        """Yield the branches that let a statement or its callers run, the nearest first."""
        run = self._run
        for one in (one for one in self.outside(guarded).stack if one in run):
            earlier = (x for x in run[: run.index(one)] if x.visit.frame == one.visit.frame)
            found = {x.statement: x for x in earlier if x.statement.guards(one.statement)}
            yield from reversed(found.values())

    def best_first(self, weighted: Weighted, group: Callable[[Execution], int]) -> list[Execution]:
        """Order the statements by their greatest weights.

        Each further one of a group counts for less, so that other explanations get their turn.
        """
        plain = (
            (x, weight * (0.4 if x.statement in self._storage else 1)) for x, weight in weighted
        )
        groups: dict[int, list[Execution]] = {}
        scores: dict[Statement, tuple[Execution, float]] = {}
        for one, weight in sorted(plain, key=itemgetter(1), reverse=True):
            if one.statement not in scores:
                scores[one.statement] = one, weight * 0.9 ** len(groups.setdefault(group(one), []))
                groups[group(one)].append(one)
        return [one for one, _ in sorted(scores.values(), key=itemgetter(1), reverse=True)]


def _storage_in(found: Sequence[Execution]) -> set[Statement]:
    """The statements of classes such as a disk: others await them, and they await no others."""
    awaiting = {_owner(one) for one in found if one.statement.awaits}
    calls = {(_owner(x.caller), _owner(x)) for x in found if x.caller and not x.caller.starts_task}
    calls = {(outer, inner) for outer, inner in calls if outer != inner and inner in awaiting}
    lowest = {inner for _, inner in calls} - {outer for outer, _ in calls}
    return {one.statement for one in found if _owner(one) in lowest}


def _helpers_writes(found: Sequence[Execution]) -> set[Statement]:
    """The writes of functions that get arguments, decide nothing, and await or are shared."""
    calls = {(one.visit.code, one.caller.statement) for one in found if one.caller}
    callers = Counter(code for code, caller in calls if caller.passes_arguments)
    deciding = {one.visit.code for one in found if one.statement.is_branch}
    awaiting = {one.visit.code for one in found if one.statement.awaits}
    shared = {code for code, number in callers.items() if number > 1 or code in awaiting} - deciding
    return {one.statement for one in found if one.has_effect and one.visit.code in shared}


def _owner(one: Execution) -> tuple[str, str]:
    """The file and the class, or else the function."""
    return one.statement.file, one.visit.code.co_qualname.partition(".")[0]
