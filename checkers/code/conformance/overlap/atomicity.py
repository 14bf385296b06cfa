"""Judges the state after a fault within a step: the step has happened wholly, or not at all.

A fault may still swallow a message or an answer. That is no half of a step, since the spec's
message may wait for ever as well, and a client that hears nothing knows nothing.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress

from .....language.cpython.views import as_viewed
from .....language.instance import Instance
from .....language.ir.nodes import Assign, For, If, Mutate, PropertyKind, SpecIR
from .....language.ir.walk import state_read, statements_of
from .....language.values.core import FrozenBag, Value
from .....language.values.labels import Label, Trapped
from .....traces.differences import FieldDiff, differences, state_differences
from .....traces.display.events import message_of
from .....traces.partial_states import IGNORE, Named


class AtomicityJudge:
    """Compares the state after a fault in a `step` with the spec's. `messages` are the network."""

    def __init__(self, instance: Instance, step: Label, messages: Collection[str]) -> None:
        self._instance, self._messages = instance, messages
        self._taken = message_of(step) or (step.parameters[-1][1] if step.parameters else None)

    def differences(
        self, expected: Named, shown: Named, free: Collection[str] = ()
    ) -> tuple[FieldDiff, ...]:
        """The differences, but for lost messages and for the `free` variables."""
        lost = (
            n
            for n in self._messages
            if n in expected and self._lacks(expected[n], shown.get(n, IGNORE))
        )
        left_out = {*free, *lost}
        return state_differences({n: v for n, v in expected.items() if n not in left_out}, shown)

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
        left = [*ours, self._taken]
        for one in map(as_viewed, theirs):
            like = (at for at, other in enumerate(left) if not any(differences(other, one, "")))
            if (at := next(like, None)) is None:
                return False
            del left[at]
        return True


def _history(ir: SpecIR) -> set[str]:
    """The variables that only record what has happened: properties read them, and no step does."""
    claimed = state_read(tuple(one.predicate for one in ir.properties))
    return set(claimed).difference(*_reads(ir))


def _reads(ir: SpecIR) -> Iterator[frozenset[str]]:
    for statement in (one for action in ir.actions for one in statements_of(action.body)):
        match statement:
            case Assign(place=place) | Mutate(place=place):
                yield state_read(statement) - {place.var}
            case If(head) | For(head):
                yield state_read(head)
            case _:
                yield state_read(statement)
