"""Ranks the statements of a step that was interrupted at an await, by a fault or by another step.

Two statements are compared in the innermost call that leads to both. That is the handler which put
them in this order, and not a helper that each of them passes.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise
from operator import itemgetter

from .ranking import Weighted
from .statements import Execution


def around_fault(run: Sequence[Execution]) -> Iterator[Execution]:
    """Yield the tasks that nobody awaited, the effects before the last await, and that await."""
    yield from (one for one in reversed(run) if one.starts_task and not one.statement.awaits)
    for wait in [one for one in run if one.statement.awaits][-1:] or run[-1:]:
        effects = [one for one in reversed(run) if one.has_effect or one.statement.awaits]
        for effect in sorted(effects, key=lambda one: not one.changes):
            if effect not in wait.stack:
                first, second = _in_one_call(effect, wait)
                # Their caller may have chosen a write that can tear.
                yield from filter(None, (first, second, first.caller))
        yield _handlers_await(wait, run)
        yield from (one for one in reversed(run) if one.statement.is_branch)


def around_overtaking(run: Sequence[Execution]) -> list[Execution]:
    """The executions of steps that overlapped, the most suspicious first."""
    weighted = [(one, 0.9) for one in run if one.has_raised and not one.statement.is_jump][-1:]
    weighted += [(one.stack[-1], 0.1) for one in reversed(run) if one.has_effect]
    tasks: dict[int, list[int]] = {}
    for at, one in enumerate(run):
        tasks.setdefault(one.stack[-1].visit.task, []).append(at)
    for places in tasks.values():
        own = [run[at] for at in places]
        for number, (left, resumed) in enumerate(pairwise(places), 1):
            if between := run[left + 1 : resumed]:
                weighted += _overtaken(own[:number], between, own[number:])
    return [one for one, _ in sorted(weighted, key=itemgetter(1), reverse=True)]


def _overtaken(
    before: Sequence[Execution], between: Sequence[Execution], after: Sequence[Execution]
) -> Weighted:
    """Yield the accesses that conflict across an await, the write after it, and the await."""
    wait, weight = before[-1], 0.6 if any(one.changes for one in between) else 0.3
    effects = sorted((one for one in after if one.has_effect), key=lambda one: not one.changes)
    for own in before:
        for other in between:
            is_stale = own.statement.reads & other.statement.attributes
            if is_stale or own.statement.attributes & other.statement.reads:
                first, awaiting = _in_one_call(own, wait)
                decides = (first if is_stale else other).statement.is_branch
                yield from ((first, 1 + 0.2 * decides), (awaiting, 0.7))
                yield first.stack[-1], 0.9  # a lock belongs around this line
                yield other.stack[-1], 0.72 + 0.1 * decides
                weight = 0.75
    wait = _handlers_await(wait, (*before, *after))
    for effect in [x for x in effects if wait not in x.stack][:1] or after[-1:]:
        awaiting, write = _in_one_call(wait, effect)
        yield from ((write, weight), (awaiting, weight * 0.95))
        for one in (one for one in before if one.visit.frame == write.visit.frame):
            if one.statement.is_branch or one.statement.awaits:
                yield one, weight * 0.9


def _handlers_await(wait: Execution, run: Sequence[Execution]) -> Execution:
    """An await or, for a function that only wraps that await, the line that called it."""
    for one in wait.stack:
        others = (x for x in run if x.visit.frame == one.visit.frame and x is not one)
        if any(x.statement.is_branch or x.statement.awaits for x in others):
            break
    return one


def _in_one_call(first: Execution, second: Execution) -> tuple[Execution, Execution]:
    """The lines that lead to two executions, in the innermost call that has both."""
    pairs = ((one, other) for one in first.stack for other in second.stack)
    shared = (pair for pair in pairs if pair[0].visit.frame == pair[1].visit.frame)
    return next(shared, (first.stack[-1], second.stack[-1]))
