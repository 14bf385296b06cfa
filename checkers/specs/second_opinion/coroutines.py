"""Holds the actions that processes have become against the author's own coroutines.

A coroutine cannot be copied. So each step is taken on a new spec, after a replay of the run before.
"""

from __future__ import annotations

import contextlib
import inspect
import random
import re
import time
from collections import deque
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any, NamedTuple

from quorate.language.base.failures import ActionDisabled
from quorate.language.base.kinds import TrapKind
from quorate.language.cpython.arguments import Binding
from quorate.language.cpython.choices import ChoiceScript
from quorate.language.cpython.failures import trap_of
from quorate.language.cpython.machine import SpecMachine
from quorate.language.cpython.rules import ActionRule
from quorate.language.cpython.snapshots import Places, Snapshot, SnapshotReader
from quorate.language.declare.declarations import StepContext, running
from quorate.language.declare.processes import START, ProcessTable, expansion_of
from quorate.language.machine import MachineStep
from quorate.language.values.labels import Label, Trap
from quorate.support.limits import CANCELLATIONS
from quorate.traces.formatting import show_briefly, step_text
from quorate.traces.trace import Trace

from ...result import CoroutineOpinion

_BY_LEVELS = 0.6  # of the time; random runs get the rest
_LONGEST_RUN = 100
_MOST_EXITS = 50  # points that a discarded coroutine may still reach in its `finally` blocks
_OF_THE_STATE = TrapKind.BOUND, TrapKind.LIMIT  # failures that a coroutine's locals do not have

Who = tuple[str, tuple[Any, ...]]
"""The name of a process, and the arguments of an instance."""


class _Visit(NamedTuple):
    """A state of the actions, and the step that has led to it with its `script` of choices."""

    snapshot: Snapshot
    before: _Visit | None = None
    rule: ActionRule | None = None
    binding: Binding = ()
    script: tuple[int, ...] = ()


class _Mismatch(Exception):
    """The coroutines and the actions differ. The argument says how."""


class _Discarded(BaseException):
    """Ends a coroutine. Unlike `GeneratorExit`, it also ends helpers whose `finally` waits."""


def _value(machine: SpecMachine, snapshot: Snapshot, name: str) -> Any:
    at = list(machine.program.variables).index(name)
    return machine.objects.value(snapshot[at], snapshot, at)


class _World:
    """A live spec in an initial state, whose processes are coroutines.

    The variables of the processes are there only for code that looks at them, such as `at`.
    """

    def __init__(self, machine: SpecMachine, start: Snapshot) -> None:
        self._machine = machine
        self._names = list(machine.program.variables)
        self._expansion = expansion_of(machine.program.spec)
        self._live, self._thawing = machine.objects.live(start)
        self._own = machine.objects.complete(self._live)
        tables = self._expansion.tables.values()
        self._owners = {action: one for one in tables for action in one.actions}
        self._generated = [self._names.index(name) for one in tables for name in one.variables]
        self._waiting: dict[Who, tuple[Any, Any] | None] = {}  # a coroutine and its point
        self._made: list[Any] = []
        self._hooks = {
            f"{one.name}_{name}": partial(self._move, one, name)
            for one in tables
            for name in ("stop", "reset")
        }

    def _move(self, table: ProcessTable, how: str, *given: Any, **named: Any) -> None:
        arguments = (*given, *(named[name] for name in table.parameters[len(given) :]))
        getattr(type(self._live), f"{table.name}_{how}")(self._live, *arguments)
        self._waiting[table.name, arguments] = None
        if how == "reset":
            del self._waiting[table.name, arguments]

    def _instance(self, who: Who) -> tuple[Any, Any] | None:
        if who not in self._waiting:
            made = getattr(self._live, who[0])(*who[1])
            self._made.append(made)
            self._waiting[who] = made, made.send(None) if who[0] in self._expansion.primed else None
        return self._waiting[who]

    def take(self, rule: ActionRule, binding: Binding, script: ChoiceScript) -> Who | None:
        """Take a step, and return the instance if it is one of a process. Raises what it raises."""
        arguments = self._arguments(binding)
        objects = self._machine.objects
        table = self._owners.get(rule.name)
        self._own.update(self._hooks)
        with contextlib.ExitStack() as stack:
            stack.callback(lambda: [self._own.pop(name) for name in self._hooks])
            stack.enter_context(running(script))
            if objects.store.holds_library:
                copies = objects.copies(self._live, self._thawing)
                stack.enter_context(copies.made(self._machine.files))
            if table is None:
                rule.function(self._live, *arguments)
                return None
            self._resume((table.name, arguments))
        return table.name, arguments

    def _arguments(self, binding: Binding) -> tuple[Any, ...]:
        """The objects of a binding. One that the state has is found by its place there."""
        reader = SnapshotReader((), self._live, None)
        store = self._machine.objects.store
        if any(one.linked for one in binding):
            places: Places = {0: (None, -1, 0)}
            store.begin(self._live, places)
            for at, name in enumerate(self._names):
                store.variable(at, self._own.get(name))
            for one, at, _ in places.values():
                reader.objects.setdefault(at, []).append(one)
        return tuple(map(reader.one, binding))

    def _resume(self, who: Who) -> None:
        waiting = self._instance(who)
        if waiting is None or (waiting[1] and waiting[1].until and not waiting[1].until()):
            raise ActionDisabled
        try:
            after = waiting[0], waiting[0].send(None)
        except StopIteration:
            after = None
        if self._waiting.get(who) is waiting:  # It has not stopped or reset itself.
            self._waiting[who] = after

    def follow(self, before: Snapshot, after: Snapshot) -> None:
        """Give the variables of the processes the values that the actions have given them."""
        reader = SnapshotReader(after, self._live, None)
        for at in self._generated:
            if after[at] is not before[at]:
                self._own[self._names[at]] = reader.variable(at)

    def distance(self, step: MachineStep) -> int:
        """The number of variables in which it is not exactly the end of a step."""
        if isinstance(step.target, Trap):
            return len(self._names)
        real = self._machine.objects.snapshot(self._live)
        return sum(own is not theirs for own, theirs in zip(real, step.target, strict=True))

    def difference(self, target: Snapshot, who: Who | None) -> str:
        """The first thing in which it differs from a state of the actions; empty if none."""
        objects = self._machine.objects
        real = objects.snapshot(self._live)
        pairs = [
            (name, objects.value(real[at], real, at), objects.value(target[at], target, at))
            for at, name in enumerate(self._names)
            if real[at] is not target[at] and at not in self._generated
        ]
        pairs += self._of_instance(target, who) if who else ()
        for name, own, theirs in pairs:
            if own != theirs:
                return f"{name} is {show_briefly(own)}, and not {show_briefly(theirs)}"
        return ""

    def _of_instance(self, target: Snapshot, who: Who) -> Iterator[tuple[str, Any, Any]]:
        objects = self._machine.objects
        table = self._expansion.tables[who[0]]
        state = {name: _value(self._machine, target, name) for name in table.variables}
        place = table.places[table.read(state, who[1])]
        waiting = self._instance(who)
        name = "ended" if waiting is None else START if waiting[1] is None else waiting[1].name
        if name or not re.search(r"point\d+$", place.name):
            yield f"the point of {table.name}", name, place.name
        for local, value in inspect.getcoroutinelocals(waiting[0]).items() if waiting else ():
            if local in place.locals and (kept := table.read(state, who[1], local)) is not None:
                yield f"the local {local}", objects.view(value), kept

    def close(self) -> None:
        """End the coroutines. Their `finally` blocks run on a spec that is no longer needed."""
        with running(StepContext(lambda options: options[0])):
            for one in self._made:
                for _ in range(_MOST_EXITS):
                    if one.cr_frame is None:
                        break
                    with contextlib.suppress(BaseException):
                        one.throw(_Discarded)


class CoroutineCrossCheck:
    """Compares the steps of a machine with those of the real coroutines of its spec."""

    def __init__(self, machine: SpecMachine) -> None:
        self._machine = machine
        tables = expansion_of(machine.program.spec).tables
        self._owners = {action: one for one in tables.values() for action in one.actions}
        self._compared: set[Snapshot] = set()
        self._whole = False

    def searched(self, seconds: float) -> CoroutineOpinion:
        """Compare level by level for some processor time. When it runs short, take random runs."""
        return self._opinion(partial(self._search, time.thread_time(), seconds))

    def followed(self, trace: Trace, *, fails: bool) -> CoroutineOpinion:
        """Compare the steps of a trace and, if a step `fails` after it, those out of its end."""
        return self._opinion(partial(self._follow, trace, fails=fails))

    def _opinion(self, work: Callable[[], None]) -> CoroutineOpinion:
        with self._machine.entered():
            try:
                work()
            except _Mismatch as differs:
                return CoroutineOpinion(len(self._compared), difference=str(differs))
        return CoroutineOpinion(len(self._compared), self._whole)

    def _starts(self) -> list[_Visit]:
        found = self._machine.initial_states()
        return [_Visit(one) for one in dict.fromkeys(found) if not isinstance(one, Trap)]

    def _search(self, begun: float, seconds: float) -> None:
        starts = self._starts()
        todo = deque(starts)
        seen = {one.snapshot for one in starts}
        while todo and time.thread_time() - begun < _BY_LEVELS * seconds:
            for one in self._successors(todo.popleft()):
                if one.snapshot not in seen:
                    seen.add(one.snapshot)
                    todo.append(one)
        self._whole = not todo
        chance = random.Random(0)
        while todo and time.thread_time() - begun < seconds:
            options = starts
            for _ in range(_LONGEST_RUN):
                if options and time.thread_time() - begun < seconds:
                    visit = chance.choice(options)
                    options = [o for o in self._successors(visit) if o.snapshot != visit.snapshot]

    def _follow(self, trace: Trace, *, fails: bool) -> None:
        visits = self._starts()
        for state, label in zip(trace.states, (*trace.labels, None), strict=True):
            here = {
                one.snapshot: one
                for one in visits
                if state == tuple(_value(self._machine, one.snapshot, v) for v in trace.variables)
            }
            if label or fails:
                visits = [one for visit in here.values() for one in self._successors(visit, label)]

    def _successors(self, visit: _Visit, only: Label | None = None) -> list[_Visit]:
        """Compare the steps out of a state inside the constraint, and return their ends."""
        machine = self._machine
        found = list[_Visit]()
        self._compared.add(visit.snapshot)
        if not machine.allowed(visit.snapshot):
            return found
        for rule in machine.rules.actions.values():
            if only is None or rule.name == only.action:
                for binding in machine.arguments(rule).bindings(visit.snapshot):
                    if self._is_due(visit.snapshot, rule, binding):
                        found += self._compare(visit, rule, binding)
        return found

    def _is_due(self, snapshot: Snapshot, rule: ActionRule, binding: Binding) -> bool:
        """False for an action of an instance that waits elsewhere, or whose node is down."""
        if (table := self._owners.get(rule.name)) is None:
            return True
        read = partial(_value, self._machine, snapshot)
        arguments = tuple(self._machine.objects.value(one, snapshot) for one in binding)
        counter = table.read({table.variable(): read(table.variable())}, arguments)
        hosts = expansion_of(self._machine.program.spec).hosts[table.name]
        is_up = all(read(variable)[arguments[at]] for variable, at in hosts)
        return is_up and table.places[counter].action == rule.name

    def _compare(self, visit: _Visit, rule: ActionRule, binding: Binding) -> Iterator[_Visit]:
        """Pair the ends of one step on both sides."""
        steps = self._machine.taken(rule, visit.snapshot, binding)
        ends = (one.target for one in steps)
        if any(isinstance(one, Trap) and one.kind in _OF_THE_STATE for one in ends):
            return
        script = ChoiceScript(self._machine.objects)
        left = list(steps)
        while steps or rule.name in self._owners:
            with contextlib.closing(self._replayed(visit)) as world:
                if step := self._paired(world, rule, binding, script, steps):
                    left = [one for one in left if one.label != step.label]
                    if not isinstance(step.target, Trap):
                        taken = tuple(script.script)
                        yield _Visit(step.target, visit, rule, binding, taken)
            if not script.advance():
                break
        for one in left:
            raise _Mismatch(f"{step_text(one.label)} is not possible in the real coroutines")

    def _paired(
        self,
        world: _World,
        rule: ActionRule,
        binding: Binding,
        script: ChoiceScript,
        steps: list[MachineStep],
    ) -> MachineStep | None:
        """Take a step with some choices. Return that of the actions, or None if neither has one."""
        script.stopped = None
        who = None
        failure = None
        try:
            who = world.take(rule, binding, script)
        except ActionDisabled:
            return None
        except (*CANCELLATIONS, MemoryError):
            raise
        except BaseException as error:  # noqa: BLE001 - the spec's own failure
            failure = trap_of(error, self._machine.files).message
        if script.stopped:
            return None
        told = "is possible"
        alike = [one for one in steps if one.label.choices == tuple(script.chosen)]
        # Several ends differ in the order of a dict, or in which of equal objects was chosen.
        for step in sorted(alike, key=world.distance) if alike[1:] and not failure else alike:
            if isinstance(step.target, Trap):
                told = "" if failure else f"does not fail ({step.target.message})"
            elif failure:
                told = f"fails ({failure})"
            elif told := world.difference(step.target, who):
                told = f"ends where {told}"
            if not told:
                return step
        raise _Mismatch(f"in the real coroutines, {rule.name} {told}")

    def _replayed(self, visit: _Visit) -> _World:
        path = [visit]
        while path[-1].before is not None:
            path.append(path[-1].before)
        world = _World(self._machine, path.pop().snapshot)
        for one in reversed(path):
            assert one.rule is not None
            assert one.before is not None
            script = ChoiceScript(self._machine.objects)
            script.script = list(one.script)
            world.take(one.rule, one.binding, script)
            world.follow(one.before.snapshot, one.snapshot)
        return world
