"""Runs a divergence again under a tracer, and agreeing steps to compare it with."""

from __future__ import annotations

import asyncio
import linecache
import re
import sys
import threading
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import nullcontext, suppress
from dataclasses import dataclass, replace
from functools import cache, partial
from itertools import chain, product
from random import Random
from types import CodeType
from typing import TypeVar, cast

from quorate.harness.adapter import AnyAdapter, Control, is_threaded
from quorate.harness.event_loop.intercepting import intercepting
from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.harness.event_loop.schedule import LOST_ANSWER
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.harness.event_loop.servers.connections import LogEntry
from quorate.harness.evidence.ownership import ImplementationCode
from quorate.harness.lockstep.line_tracing import (
    ExecutedLine,
    LineEventKind,
    LineTrace,
    LineTracer,
    mismatches,
    trace_code_lines,
)
from quorate.language.base.source_maps import original_line
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.files import from_here
from quorate.support.limits import Deadline, LimitReached
from quorate.support.omissions import CodeLine
from quorate.support.processes import CannotFork, ForkPool, ProcessDied
from quorate.traces.claims.disabled import FalseGuard, false_guards
from quorate.traces.trace import StepOverlap, Trace, stored

from ..conformance.runner.cases import LabelFollower
from ..conformance.runner.scheduled import lane_name
from ..conformance.saved_cases import tester_of
from ..interleaving.result import SavedSchedule
from ..interleaving.running import run
from ..interleaving.search import run_silenced
from .interruptions import around_fault, around_lost_answer, around_race
from .ranking import AgreeingStep, FailingStep, MissingCode, RefusedStep, Suspect, ranked
from .statements import executions

T = TypeVar("T")
_Filter = Callable[[Label], bool]

_NAMED = 3
_CALLERS = 4
_WALKS = 20  # in each instance
_LENGTH = 8  # steps after the part of the trace that is kept
_ENOUGH = 30  # agreeing steps of the action
_FEW = 5
_ALIKE = 12  # forbidden steps with the same false guards: a weak check refuses only some
_UNLIKE = 2  # forbidden steps for each other set of false guards
_RUN = 20.0  # real seconds for a run on the scheduled loop
_MOST = 300  # executions of steps that overlap
_SECONDS = 5.0  # for code that really sleeps


@dataclass
class DivergenceLocator:
    """Finds the lines of an implementation that are most likely to be wrong."""

    instance: Instance
    adapter: AnyAdapter
    flaws: tuple[str, ...]
    code: ImplementationCode

    def __post_init__(self) -> None:
        self._is_wanted = cache(self.code.owns)
        self._has_traced = False

    def traced(self, trace: Trace, is_watched: _Filter = lambda _: False) -> LineTrace:
        """Follow a trace. The adapter's lines count only if the code has none."""
        about = trace, self.adapter, self.instance, self.flaws
        found = trace_code_lines(*about, self._is_wanted, is_watched)
        if not (self._has_traced or found.start or any(found.visits)):
            self._is_wanted = cache(self.code.is_in_session)
            found = trace_code_lines(*about, self._is_wanted, is_watched)
        self._has_traced = True
        return found

    def suspects(self, trace: Trace, instances: Iterable[Instance]) -> tuple[CodeLine, ...]:
        """The lines to look at, best first. Agreeing steps are taken from the instances in turn."""
        if self.adapter.control not in (Control.IN_PROCESS, Control.SCHEDULED):
            return ()
        if trace.meta.overlap is not None:
            filters = self.code.owns, self.code.is_in_session  # The session may be all the code.
            lines = (_apart(partial(self._interrupted, trace, one)) for one in filters)
            return next(filter(None, lines), ())

        def compared(watching: bool) -> tuple[CodeLine, ...] | None:
            # Once for all runs, since it looks at every object of the process.
            with intercepting() if self.adapter.control is Control.SCHEDULED else nullcontext():
                return self._compared(trace, instances, watching=watching)

        found = (_apart(partial(compared, one)) for one in (True, False))
        return next((one for one in found if one is not None), ())

    def _compared(
        self, trace: Trace, instances: Iterable[Instance], *, watching: bool
    ) -> tuple[CodeLine, ...] | None:
        """Rank the lines of the step that fails. None if watching its writes blocks the code."""
        failed = self.traced(trace, lambda _: watching)
        if failed.is_blocked:
            return None
        run = executions([failed.start, *failed.visits])
        failing = _failing_step(failed)
        if not (failed.label and any(failed.visits)) or trace.meta.processes:
            return named(ranked(run, failing))
        known = path_like(trace, trace.states, trace.labels[: len(failed.visits) - 1])
        others = iter(instances)
        instance = next(others, self.instance)
        agreeing = self._agreeing_steps(chain([instance], others), known, failing.action, watching)
        before = tuple(failed.before[variable] for variable in trace.variables)
        if not (guards := _false_guards(instance, before, failed.label)):
            return named(ranked(run, failing, agreeing))
        words = {word for guard in guards for word in re.findall(r"\w+", _wording(guard))}
        failing = replace(failing, unchecked=frozenset(words.intersection(trace.variables)))
        # These come last, since a forbidden step may leave a global lock held.
        attempts = _forbidden_steps(instance, known, failed.label, guards)
        return named(ranked(run, failing, agreeing, [*self._refused_steps(attempts)]))

    def _agreeing_steps(
        self, instances: Iterable[Instance], known: Trace, action: str, watching: bool
    ) -> list[AgreeingStep]:
        """Take random walks, until enough steps of an action have agreed with the spec."""
        agreeing = list[AgreeingStep]()
        deadline = Deadline(_SECONDS)
        for instance in instances:
            for walk in _walks_to(instance, known, action):
                seen = self.traced(walk, lambda label: watching and label.action == action)
                agreeing += _agreeing(walk, seen)
                if deadline.is_over or _count(agreeing, action) >= _ENOUGH:
                    break
            if deadline.is_over or _count(agreeing, action) >= _FEW:
                break
        return agreeing

    def _refused_steps(self, attempts: Iterable[tuple[bool, Trace]]) -> Iterator[RefusedStep]:
        """Ask for other forbidden steps of an action, to learn which check serves which guard."""
        deadline = Deadline(_SECONDS)
        for is_alike, attempt in attempts:
            seen = self.traced(attempt)
            last = len(attempt.states)
            if len(seen.visits) == last and (seen.has_failed or seen.agrees):
                found = executions([seen.start, *seen.visits])
                yield RefusedStep(is_alike, [one for one in found if one.step == last])
            if deadline.is_over:
                return

    def _interrupted(
        self, trace: Trace, is_wanted: Callable[[CodeType], bool]
    ) -> tuple[CodeLine, ...]:
        overlap = trace.meta.overlap
        assert overlap is not None
        tracer = LineTracer(self.adapter, cache(is_wanted))
        tester = tester_of(trace, self.instance, tracer, self.flaws)
        tester.prepare(trace)
        saved = SavedSchedule.of(overlap.schedule)
        visits = list[ExecutedLine]()
        log: list[LogEntry] = []
        earlier = [0]  # entries of the log

        async def program() -> None:
            loop = cast(SimulatedLoop, asyncio.get_running_loop())
            loop.servers.log = log
            outer = loop.before_turn
            phases = [visits]

            def before_turn() -> None:
                if outer is not None:
                    outer()
                if overlap.fault and _is_interrupted(overlap, loop):
                    tracer.record(None)
                elif phases and not loop.scheduler.fault_free:  # The earlier steps are over.
                    tracer.record(phases.pop(), trace.named(-1))
                    earlier.append(len(log))

            loop.before_turn = before_turn
            await tester.overlap()

        with intercepting():
            threading.settrace(tracer.entered)
            sys.settrace(tracer.entered)
            run(
                program,
                DelayChooser(saved.schedule),
                patience=saved.patience,
                limit=_RUN,
                preemptive=is_threaded(self.adapter),
            )
            sys.settrace(None)
        found = [x for x in executions([visits]) if x.visit.code.co_name != "__init__"][-_MOST:]
        if overlap.fault == LOST_ANSWER:
            return named(around_lost_answer(found, log))
        if overlap.fault:
            return named(around_fault(found))
        return named(around_race(found, log[earlier[-1] :]))


def _is_interrupted(overlap: StepOverlap, loop: SimulatedLoop) -> bool:
    """True once the fault has come, or a second step has begun while the first is held for it."""
    if overlap.fault == LOST_ANSWER:  # The mistake is in what the step does afterwards.
        return bool(loop.scheduler.taken) and loop.scheduler.fault_free
    names = {getattr(one, "label", None) for one in asyncio.all_tasks(loop)}
    is_held = bool(overlap.lanes[1:]) and lane_name(overlap.lanes, 1) in names
    return is_held or any(one.kind == overlap.fault for one, _ in loop.scheduler.taken)


def _apart(work: Callable[[], T]) -> T | None:
    """Do work in a fork: reading the state within a step may leave a lock taken, or crash."""
    pool = ForkPool(time_limit=lambda _: 3 * _RUN)
    with suppress(ProcessDied, LimitReached, CannotFork):
        (finished,) = pool.run(partial(run_silenced, lambda _: work()), [None])
        return finished.result()
    return None


def _agreeing(walk: Trace, seen: LineTrace) -> Iterator[AgreeingStep]:
    found = executions([seen.start, *seen.visits])
    for at in range(len(seen.visits) - (not seen.agrees)):
        own = [one for one in found if one.step == at + 1]
        due = mismatches(walk.named(at + 1), walk.named(at))
        yield AgreeingStep(walk.labels[at].action, due, own)


def _failing_step(failed: LineTrace) -> FailingStep:
    label = failed.label
    return FailingStep(
        number=len(failed.visits),
        action=label.action if label else "",
        due=mismatches(failed.expected, failed.before),
        wrong=mismatches(failed.expected, failed.shown),
        has_failed=failed.has_failed,
        restarts=label is not None and label.kind in (Kind.CRASH, Kind.RESTART),
    )


def _count(steps: Iterable[AgreeingStep], action: str) -> int:
    return sum(one.action == action for one in steps)


def path_like(trace: Trace, states: Sequence[State], labels: Sequence[Label]) -> Trace:
    """A trace of the same spec that only has to be followed: no pending work is waited for."""
    meta = replace(trace.meta, property="agreement", forbidden=None, overlap=None, trap=None)
    return Trace(trace.variables, tuple(states[: len(labels) + 1]), tuple(labels), meta)


def _walks(instance: Instance, known: Trace, action: str) -> Iterator[tuple[int, Trace]]:
    """Yield random walks that prefer an action, each with the number of steps kept of a trace."""
    chance = Random(0)
    paths = LabelFollower(instance)
    successors = cache(paths.successors)
    if (parameters := stored(instance.parameters)) != known.meta.parameters:
        meta = replace(known.meta, parameters=parameters)
        # An attribute is a variable in one instance, and a parameter in one that gives it a value.
        variables = tuple(one.name for one in instance.ir.variables)
        known = Trace(variables, (paths.starts()[0],), (), meta)
    for _ in range(_WALKS):
        kept = chance.randint(0, len(known.labels))
        states = [*known.states[: kept + 1]]
        labels = [*known.labels[:kept]]
        try:
            while len(labels) < kept + _LENGTH and (steps := successors(states[-1])):
                wanted = [one for one in steps if one[0].action == action]
                label, state = chance.choice(wanted if wanted and chance.random() < 0.5 else steps)
                labels.append(label)
                states.append(state)
        except LimitReached:
            return
        yield kept, path_like(known, states, labels)


def _walks_to(instance: Instance, known: Trace, action: str) -> Iterator[Trace]:
    """Yield walks that end with an action."""
    for kept, walk in _walks(instance, known, action):
        numbered = enumerate(walk.labels, 1)
        if ends := [at for at, label in numbered if at > kept and label.action == action]:
            yield path_like(walk, walk.states, walk.labels[: ends[-1]])


def _false_guards(instance: Instance, state: State, label: Label) -> tuple[FalseGuard, ...]:
    """The guards that forbid a step. Empty if the spec has the step."""
    action = next((action for action in instance.ir.actions if action.name == label.action), None)
    if action is None or LabelFollower(instance).taken(state, [label]):
        return ()
    return false_guards(action, label, state, instance.ir, instance.universe)


def _wording(guard: FalseGuard) -> str:
    """The text of a guard, and the fields that it reads through helpers."""
    return " ".join((guard.text, *(name for name, _ in guard.values)))


def _forbidden_steps(
    instance: Instance, known: Trace, forbidden: Label, unchecked: Iterable[FalseGuard]
) -> Iterator[tuple[bool, Trace]]:
    """Yield walks that end in a forbidden step of the same action, a few for each guard.

    One comes with True if no guard is false but those that are `unchecked`.
    """
    alike = {(guard.span, guard.text) for guard in unchecked}
    walks = [walk for _, walk in _walks(instance, known, forbidden.action)]
    taken = (label for walk in walks for label in walk.labels if label.action == forbidden.action)
    labels = [*dict.fromkeys((forbidden, *taken))][:_FEW]
    ways = {walk.states[at]: (walk, at) for walk in walks for at in range(len(walk.states))}
    asked = Counter[frozenset[object]]()
    for (state, (walk, at)), label in product(ways.items(), labels):
        guards = frozenset((x.span, x.text) for x in _false_guards(instance, state, label))
        is_alike = guards <= alike
        asked[guards] += 1
        if guards and asked[guards] <= (_ALIKE if is_alike else _UNLIKE):
            way = path_like(walk, walk.states, walk.labels[:at])
            yield is_alike, replace(way, meta=replace(way.meta, forbidden=label))


def named(suspects: Iterable[Suspect]) -> tuple[CodeLine, ...]:
    """The first few different places, each with the calls that led there."""
    found: dict[tuple[str, int], CodeLine] = {}
    for suspect in suspects:
        one = suspect.within if isinstance(suspect, MissingCode) else suspect
        first, *callers = (_line(x.visit, x.statement.line) for x in one.stack[: _CALLERS + 1])
        if isinstance(suspect, MissingCode):
            first = replace(_line(one.visit, one.visit.code.co_firstlineno), missing=suspect.what)
        found.setdefault((first.file, first.line), replace(first, callers=tuple(callers)))
        if len(found) == _NAMED:
            break
    return tuple(found.values())


def entered(visits: Sequence[ExecutedLine]) -> tuple[CodeLine, ...]:
    """The functions that a step calls or resumes, but for special methods."""
    entries = (one for one in visits if one.how in (LineEventKind.CALLED, LineEventKind.RESUMED))
    lines = (_line(one, one.line) for one in entries if not one.code.co_name.startswith("__"))
    return tuple(dict.fromkeys(lines))


def _line(visit: ExecutedLine, number: int) -> CodeLine:
    file = visit.code.co_filename
    while (text := linecache.getline(file, number).strip()).startswith("@"):
        number += 1
    file, line = original_line(file, number)
    return CodeLine(from_here(file), line, visit.code.co_name, text)
