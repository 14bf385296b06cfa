"""Evaluates the methods of a spec that only look: properties, constraints and mappings."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Mapping, Sequence
from functools import cached_property, partial
from typing import Any, Self, TypeVar

from ..base.attributes import replaced
from ..base.kinds import TrapKind
from ..values.labels import Trap, Trapped
from .failures import trap_of
from .program import SpecProgram
from .rules import Function, is_always_true, only_asserts
from .runner import SpecCodeRunner
from .snapshots import Snapshot, SnapshotReader

R = TypeVar("R")
_Outcome = tuple[R | Trap, Sequence[SnapshotReader]]


class PropertyEvaluator(SpecCodeRunner):
    """The values of a program's properties in snapshots."""

    def allowed(self, state: Snapshot) -> bool:
        """The constraint. Raises `Trapped`."""
        constraints = self.rules.constraints
        return not constraints or all(self.is_true(one, [state]) for one in constraints.values())

    def is_true(
        self, function: Function | None, states: Sequence[Snapshot], arguments: Sequence[Any] = ()
    ) -> bool:
        """The truth of a method of the spec; True without one. Raises `Trapped`."""
        if function is None:
            return True
        return self._value(function, states, tuple(arguments), self._truth)

    def value_of(self, function: Function, state: Snapshot) -> object:
        """The result of a function of the spec in a state. Raises `Trapped`."""
        return self._value(function, [state], (), lambda _, value: value)

    def _truth(self, function: Function, value: object) -> bool:
        if value is not True and is_always_true(value):
            if isinstance(value, Coroutine):
                value.close()
            kind = type(value).__name__
            raise TypeError(f"{function.__name__}() returns a {kind}, which is always true")
        return bool(value) or (value is None and function in self._asserting)

    @cached_property
    def _asserting(self) -> set[Function]:
        return {one.function for one in self.rules.claims.values() if only_asserts(one.function)}

    @cached_property
    def _abstract(self) -> dict[SpecProgram, Self]:
        return {}

    def abstract(self, name: str, state: Snapshot) -> tuple[Self, Snapshot]:
        """The abstract spec of a refinement, and its state for a state. Raises `Trapped`."""
        return self._value(self.rules.refinements[name], [state], (), self._image)

    def _image(self, function: Function, live: Any) -> tuple[Self, Snapshot]:
        program = getattr(live, "_Spec__shape", None)
        if not isinstance(program, SpecProgram):
            raise TypeError(f"a refinement returns a spec, not {live!r}")
        if program not in self._abstract:
            self._abstract[program] = type(self)(program, {}, ordering=self.ordering)
        other = self._abstract[program]
        with replaced(other.objects.store, "apart", True):  # A mapping gives values.
            return other, other.objects.snapshot(live)

    def _value(
        self,
        function: Function,
        states: Sequence[Snapshot],
        arguments: Sequence[Any],
        finish: Callable[[Function, Any], R],
    ) -> R:
        whole = states[0] if len(states) == 1 else states[0] + states[1]
        remembers = self._remembers(whole)
        found: Any = self._memo.get((function, arguments), whole) if remembers else None
        if found is None:
            read = self.objects.read
            read.clear(fine=remembers and finish == self._truth)  # Other results are objects.
            found = self._in_any_order(partial(self._called, function, states, arguments, finish))
            if remembers:
                self._memo.put((function, arguments), whole, read.taken(), found)
        if isinstance(found, Trap):
            raise Trapped(found)
        return found  # type: ignore[no-any-return]

    def _in_any_order(self, call: Callable[..., _Outcome[R]]) -> R | Trap:
        found, thawings = call(None)
        if self.ordering and any(map(self._needs_trial, thawings)):
            tried = self._in_other_orders(lambda sets: call(sets)[0])
            if any(_seen(one) != _seen(found) for one in tried):
                return self._order_trap()
        return found

    def _called(
        self,
        function: Function,
        states: Sequence[Snapshot],
        arguments: Sequence[Any],
        finish: Callable[[Function, Any], R],
        sets: Mapping[type, type] | None,
    ) -> _Outcome[R]:
        run = self._run
        restored = [self.objects.live(one, sets, at * len(one)) for at, one in enumerate(states)]
        lives, thawings = zip(*restored, strict=True)
        run.stopped = None
        self._runs += 1
        try:
            with self.objects.read:
                found: R | Trap = finish(function, function(*lives, *arguments))
        except MemoryError:
            raise
        except self._failures as error:
            self.objects.read.widen()  # The message may show any object.
            found = trap_of(error, self.files)
        finally:
            self._runs += 1
        if run.sizes or run.stopped:
            run.rewind()
            message = f"{function.__name__}() chooses or has a guard, which only a step may"
            found = Trap(TrapKind.NARROW, function.__name__, message)
        return found, thawings


def _seen(result: object) -> object:
    if isinstance(result, tuple):
        return result[0].objects.state(result[1])
    return result.kind if isinstance(result, Trap) else result
