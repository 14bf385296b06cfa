"""Ranks the statements of a step that was interrupted at an await, by a fault or by another step.

Two statements are compared in the innermost call that leads to both. That is the handler which put
them in this order, and not a helper that each of them passes.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import IntEnum, auto
from itertools import dropwhile, pairwise, product
from operator import itemgetter

from quorate.harness.event_loop.servers.connections import Happening, LogEntry, RoundTrip

from .dependencies import RunDependencies
from .statements import Execution


def around_fault(run: Sequence[Execution]) -> Iterator[Execution]:
    """Yield the tasks that nobody awaited, the effects before the last await, and that await."""
    flow = RunDependencies(run)
    yield from (one for one in reversed(run) if one.starts_task and not one.statement.awaits)
    lines = list[Execution]()
    for wait in [one for one in run if one.statement.awaits][-1:] or run[-1:]:
        earlier = [one for one in reversed(run) if one not in wait.stack]
        writes = [one for one in earlier if one.changes]
        writes = writes or [one for one in earlier if one.has_effect]
        for effect in (*writes, *(one for one in earlier if one.statement.awaits)):
            first, second = _in_one_call(effect, wait)
            # Their caller may have chosen a write that can tear.
            lines += filter(None, (first, second, first.caller))
        lines.append(wait)
    yield from (one for one in map(flow.outside, lines) if not one.statement.is_block)


def around_lost_answer(run: Sequence[Execution], log: Sequence[LogEntry]) -> Iterator[Execution]:
    """Yield the commits after a lost answer, the last effect after it, and its own commit."""
    since = dropwhile(lambda entry: entry.kind is not Happening.ANSWER_LOST, log)
    commits = [entry.trip for entry in since if entry.trip and entry.trip.request.commits]
    lines = [(trip.file, trip.line) for trip in commits]
    flow = RunDependencies(run)
    by_line = {(done.visit.code.co_filename, done.visit.line): done for done in run}
    yield from map(flow.outside, filter(None, map(by_line.get, lines[1:])))
    lost = by_line.get(lines[0]) if lines else None
    later = run[run.index(lost) + 1 :] if lost else run
    yield from [done for done in reversed(later) if done.has_effect][:1]
    yield from flow.outside(lost).stack if lost else ()


def around_race(run: Sequence[Execution], log: Sequence[LogEntry]) -> list[Execution]:
    """The suspects of a race. If the steps write no attribute, their state is on a server."""
    in_memory = around_overtaking(run)
    on_server = list(_overtaken_requests(run, log))
    if any(one.statement.attributes for one in run):
        return in_memory + on_server
    return on_server + in_memory


def _overtaken_requests(run: Sequence[Execution], log: Sequence[LogEntry]) -> Iterator[Execution]:
    """Yield the requests of the steps that another's commit has overtaken on a server.

    The first request of each comes first, since a lock belongs there. The others follow from the
    last, which has acted on what the step had read.
    """
    flow = RunDependencies(run)
    answered = (entry.trip for entry in log if entry.kind is Happening.ANSWERED)
    trips = [trip for trip in answered if trip and not trip.is_observers]
    positions: dict[str, list[int]] = {}
    for at, trip in enumerate(trips):
        positions.setdefault(trip.actor, []).append(at)
    for actor, own in positions.items():
        meanwhile = trips[own[0] : own[-1]]
        if any(trip.request.commits and trip.actor != actor for trip in meanwhile):
            senders = filter(None, (_sender(trips[at], run) for at in own))
            requests = [flow.outside(one) for one in senders if not flow.is_plumbing(one)]
            yield from requests[:1]
            yield from reversed(requests[1:])


def _sender(trip: RoundTrip, run: Sequence[Execution]) -> Execution | None:
    """An execution of the innermost statement around the line of a request."""
    around = (
        one
        for one in run
        if one.statement.file == trip.file
        and one.statement.node.lineno <= trip.line <= (one.statement.node.end_lineno or 0)
    )
    return max(around, key=lambda one: one.statement.node.lineno, default=None)


def around_overtaking(run: Sequence[Execution]) -> list[Execution]:
    """The accesses that conflict where a task has waited and another has run, best first.

    If some lie outside every `with`, only those are named: the others may be under a lock.
    """
    flow = RunDependencies(run)
    tasks: dict[int, list[int]] = {}
    for at, one in enumerate(run):
        tasks.setdefault(one.visit.task, []).append(at)
    suspects = list[tuple[_Role, Execution]]()
    for places in tasks.values():
        own = [run[at] for at in places]
        # A task that ends with an await runs no statement after it.
        resumptions = [*places, len(run)] if own[-1].statement.awaits else places
        for number, (left, resumed) in enumerate(pairwise(resumptions), 1):
            if between := run[left + 1 : resumed]:
                suspects += _overtaken(flow, own[:number], between, own[number:])
    suspects.sort(key=itemgetter(0))
    lines = [x for role, x in suspects if role is _Role.USELESS_LOCK or not flow.is_plumbing(x)]
    lines = lines or [flow.outside(x) for x in run if x.changes and not flow.is_plumbing(x)]
    # If a line also runs under a lock, the mistake is in the caller that takes none.
    protected = {one.statement for one in run if one.is_within_block}
    exposed = (
        next((call for call in one.stack if call.statement not in protected), one)
        for one in lines
        if not one.is_within_block
    )
    return [*exposed] or lines


class _Role(IntEnum):
    """The part of a line in a race, the most telling first."""

    USELESS_LOCK = auto()
    STALE_VALUE = auto()
    STALE_CHECK = auto()
    CONFLICT = auto()
    LATE_WRITE = auto()


def _overtaken(
    flow: RunDependencies,
    before: Sequence[Execution],
    between: Sequence[Execution],
    after: Sequence[Execution],
) -> Iterator[tuple[_Role, Execution]]:
    """Yield the suspects of one wait of a task, during which the executions `between` have run."""
    wait = flow.outside(before[-1])
    effects = [one for one in after if one.has_effect or one.has_raised]
    last = after[-1] if after else wait
    write = flow.outside(min(effects, key=lambda one: not one.changes, default=last))
    conflicts = [
        (own, other)
        for own, other in product((*before, *after), between)
        if _reads_from(own, other) or _reads_from(other, own)
    ]
    overwritten = {own for own, other in conflicts if _reads_from(own, other)}
    checks = (check for effect in effects for check in flow.guards(effect))
    for role, users in (_Role.STALE_VALUE, effects), (_Role.STALE_CHECK, checks):
        for read in flow.slice(users):
            # The result of an await may come from a database, in which we see no write.
            has_result = read.results or read.statement.writes - read.statement.attributes
            is_fetched = read.statement.awaits and has_result
            if read in before and (read in overwritten or is_fetched):
                yield role, _in_one_call(flow.outside(read), write)[0]
    for own, other in conflicts:
        for access in _in_one_call(flow.outside(own), write)[0], flow.outside(other):
            yield from ((_Role.CONFLICT, x) for x in access.stack if x is access or x.starts_task)
        if shared := wait.locks & other.locks:  # The lock has not kept them apart.
            yield from ((_Role.USELESS_LOCK, one) for one in before if one.statement.lock in shared)
    if effects:
        yield _Role.LATE_WRITE, _in_one_call(write, wait)[0]


def _reads_from(reader: Execution, writer: Execution) -> bool:
    return bool(reader.statement.reads & writer.statement.attributes)


def _in_one_call(first: Execution, second: Execution) -> tuple[Execution, Execution]:
    """The lines that lead to two executions, in the innermost call that has both."""
    pairs = ((one, other) for one in first.stack for other in second.stack)
    shared = (pair for pair in pairs if pair[0].visit.frame == pair[1].visit.frame)
    return next(shared, (first.stack[-1], second.stack[-1]))
