"""Judges the state after a fault within a step: the step has happened wholly, or not at all.

A fault may still swallow a message or an answer. That is no half of a step, since the spec's
message may wait for ever as well, and a client that hears nothing knows nothing.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice
from operator import methodcaller

from .....harness.lockstep.torn_steps import holds_message
from .....language.cpython.views import as_viewed
from .....language.instance import Instance
from .....language.ir.nodes import Assign, For, If, Kind, Mutate, PropertyKind, Require, SpecIR
from .....language.ir.walk import state_read, statements_of
from .....language.retries import AutoCapacityEvaluator
from .....language.values.core import FrozenBag, State, Value
from .....language.values.domains import is_value
from .....language.values.labels import Label, Trap, Trapped
from .....traces.differences import FieldDiff, differences, filled, state_differences
from .....traces.display.events import message_of
from .....traces.partial_states import IGNORE, Named
from ....specs.stateful.code import CompiledCodeTrapped
from ....specs.stateful.stepper import CompiledStepper

_SAFETY = PropertyKind.ALWAYS, PropertyKind.STEP
_ONWARD = 30_000  # states that are searched from half a step


class HarmSearch:
    """Searches the spec from states that it cannot reach itself, for a violated property."""

    def __init__(self, instance: Instance) -> None:
        claims = tuple(one for one in instance.ir.properties if one.kind in _SAFETY)
        self._code = CompiledStepper(
            instance, replace(instance.ir, properties=claims, refinements=())
        )
        self._exact = AutoCapacityEvaluator(instance, instance)

    def finds_harm(self, starts: Sequence[State]) -> bool:
        """True if a property fails near one of the states, or the spec cannot go on."""
        code = self._code
        states = list(dict.fromkeys(map(code.pack, starts)))
        seen = set(states)
        for state in islice(states, _ONWARD):
            try:
                actions = range(len(code.ir.actions)) if code.allowed(state) else ()
                ends = [code.plain(one) for at in actions for one in code.expand(state, at)]
                if code.in_state(state) or any(code.on_step(state, one) for one in ends):
                    return True
            except CompiledCodeTrapped as trapped:
                if not trapped.of_step or self._fails(code.unpack(state)):
                    return True
                continue  # Compiled code only has no room for what follows.
            states += (fresh := [one for one in dict.fromkeys(ends) if one not in seen])
            seen.update(fresh)
        return False

    def _fails(self, state: State) -> bool:
        steps = self._exact(methodcaller("successors", state))
        return any(isinstance(one.target, Trap) for one in steps)


class AtomicityJudge:
    """Compares the state after a fault in a `step` with the spec's. `messages` are the network.

    The message that the step takes may stay there. It is an argument that was there `before`.
    """

    def __init__(
        self, instance: Instance, step: Label, messages: Collection[str], before: Named
    ) -> None:
        self._instance, self._messages = instance, messages
        taken = message_of(step) or (step.parameters[-1][1] if step.parameters else None)
        is_message = step.kind is Kind.DELIVER or any(
            holds_message(before[name], taken) for name in self.networks()
        )
        self._taken = [taken] if is_message else []

    def differences(
        self, expected: Named, shown: Named, free: Collection[str] = (), exact: Collection[str] = ()
    ) -> tuple[FieldDiff, ...]:
        """The differences, but for lost messages and `free` variables, unless those are `exact`."""
        lost = (
            n
            for n in self._messages
            if n in expected and self._lacks(expected[n], shown.get(n, IGNORE))
        )
        left_out = {*free, *lost}.difference(exact)
        return state_differences({n: v for n, v in expected.items() if n not in left_out}, shown)

    def networks(self) -> set[str]:
        """The variables that deliveries take messages from. Others may be tables, as an outbox."""
        instance, messages = self._instance, {*self._messages}
        if len(messages) < 2 or not instance.compiled:
            return messages
        bodies = (one.body for one in instance.ir.actions if one.kind is Kind.DELIVER)
        guards = (one for body in bodies for one in statements_of(body) if isinstance(one, Require))
        return messages & state_read(tuple(guards)) or messages

    def unrecorded(self, done: Named, undone: Named, shown: Named) -> set[str]:
        """The history variables that miss the step, if the invariants hold without it too."""
        ir = self._instance.ir
        history = _history(ir) if self._instance.compiled else set()
        old = {n for n in history if not any(differences(undone[n], shown.get(n, IGNORE), n))}
        state = tuple((undone if name in old else done)[name] for name in done)
        claims = (one.name for one in ir.properties if one.kind is PropertyKind.ALWAYS)
        with suppress(Trapped):
            if not old or all(self._instance.evaluator().holds(one, state) for one in claims):
                return old
        return set()

    def half(self, undone: Named, shown: Named) -> Named | None:
        """The code's state in the spec's values, if properties read all that it has written."""
        ir, universe = self._instance.ir, self._instance.universe
        written = {name for name in undone if self.differences({name: undone[name]}, shown)}
        if not written <= _claimed(ir) - {*self._messages}:
            return None
        with suppress(TypeError):  # The adapter hides a part of it.
            part = {name: filled(undone[name], shown[name]) for name in written}
            if all(is_value(one, ir.variable(name).type, universe) for name, one in part.items()):
                return {**undone, **part}
        return None

    def _lacks(self, ours: Value, theirs: Value) -> bool:
        """True if the code's network has no message beyond the spec's and that of the step."""
        if not any(differences(ours, theirs, "")):
            return True
        if isinstance(ours, Mapping) and isinstance(theirs, Mapping):
            if isinstance(ours, FrozenBag):
                return self._is_part(Counter(dict(ours)).elements(), Counter(theirs).elements())
            return all(self._lacks(ours.get(key, ()), one) for key, one in theirs.items())
        is_collection = isinstance(theirs, frozenset | set | tuple | list | deque)
        return is_collection and isinstance(ours, frozenset | tuple) and self._is_part(ours, theirs)

    def _is_part(self, ours: Iterable[Value], theirs: Iterable[Value]) -> bool:
        left = [*ours, *self._taken]
        for one in map(as_viewed, theirs):
            like = (at for at, other in enumerate(left) if not any(differences(other, one, "")))
            if (at := next(like, None)) is None:
                return False
            del left[at]
        return True


def _history(ir: SpecIR) -> set[str]:
    """The variables that only record what has happened: properties read them, and no step does."""
    return _claimed(ir).difference(*_reads(ir))


def _claimed(ir: SpecIR) -> set[str]:
    claims = (one for one in ir.properties if one.kind in _SAFETY)
    return set(state_read(tuple(one.predicate for one in claims)))


def _reads(ir: SpecIR) -> Iterator[frozenset[str]]:
    for statement in (one for action in ir.actions for one in statements_of(action.body)):
        match statement:
            case Assign(place=place) | Mutate(place=place):
                yield state_read(statement) - {place.var}
            case If(head) | For(head):
                yield state_read(head)
            case _:
                yield state_read(statement)
