"""Follows paths by the texts of their steps, which still mean the same after the spec is edited."""

from __future__ import annotations

import contextlib
import hashlib
import re
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache
from itertools import chain

from quorate.language.base.kinds import PropertyKind, TrapKind
from quorate.language.evaluation.traps import ASSERTIONS
from quorate.language.instance import Instance
from quorate.language.outline import judges_start
from quorate.language.values.core import State
from quorate.language.values.labels import Transition, Trap, Trapped
from quorate.support.errors import UsageError
from quorate.support.files import encodable
from quorate.support.limits import Deadline, LimitReached
from quorate.traces.claims.properties import property_values
from quorate.traces.formatting import show, step_text
from quorate.traces.trace import Trace, TraceMeta, TrapStep

SMALL = 150
"""States of a graph that is drawn whole."""
DEADLOCK = "deadlock"
SOUGHT = {
    PropertyKind.ALWAYS: False,
    PropertyKind.STEP: False,
    PropertyKind.SOMETIMES: True,
    PropertyKind.SOMETIMES_STEP: True,
}
"""The kinds of property that can be searched for, with the value that ends the search."""


@dataclass(frozen=True)
class NamedPath:
    """A path: the number of its first state among the initial ones, and the names of its steps."""

    start: int = 0
    steps: tuple[str, ...] = ()

    def then(self, *names: str) -> NamedPath:
        """The path with further steps."""
        return NamedPath(self.start, (*self.steps, *names))

    def first(self, count: int) -> NamedPath:
        """The beginning of the path."""
        return NamedPath(self.start, self.steps[:count])


def text_of(name: str) -> str:
    """The name of a step for a reader, without the digest of its effect."""
    return re.sub(r" #[0-9a-f]+$", "", name)


def _digest(parts: Iterable[str]) -> str:
    return hashlib.sha256(encodable("\n".join(sorted(parts))).encode()).hexdigest()[:8]


class StateNavigator:
    """The states of an instance. Paths may also begin at `origin`. Raises OutOfCapacity."""

    def __init__(self, instance: Instance, origin: State | None = None) -> None:
        self.instance = instance
        self.ir = instance.ir
        self.semantics = instance.evaluator()
        self._initial = initial = self.semantics.initial_states()
        states = [one for one in (origin, *initial) if not (one is None or isinstance(one, Trap))]
        self.starts: list[State] = list(dict.fromkeys(states))
        if not self.starts:
            why = next((f": {one.message}" for one in initial if isinstance(one, Trap)), "")
            raise UsageError(f"{instance.name} has no initial state{why}")
        self.undefined: dict[str, str] = {}
        """The properties that had no value in some state of a search, each with a reason."""
        self.moves = lru_cache(maxsize=2048)(self._moves)

    def _moves(self, state: State) -> dict[str, Transition]:
        """The steps out of a state by name: their text, and their effect where the text is shared.

        `Put(k)` may choose one of three values. A position among those steps would mean another
        one after an edit of the spec, so each is named by a digest of what it writes.
        """
        steps = dict.fromkeys(self.semantics.successors(state) if self.goes_on(state) else ())
        texts = [encodable(step_text(step.label)) for step in steps]
        times = Counter(texts)
        found: dict[str, Transition] = {}
        for text, step in zip(texts, steps, strict=True):
            name = text if times[text] == 1 else self._full_name(text, state, step)
            while name in found:  # Nothing that a reader sees tells these two apart.
                name += "0"
            found[name] = step
        return found

    def _full_name(self, text: str, state: State, step: Transition) -> str:
        if isinstance(step.target, Trap):
            return f"{text} #{_digest([step.target.message])}"
        values = zip(self.ir.variables, state, step.target, strict=True)
        written = (f"{variable.name}={show(new)}" for variable, old, new in values if old != new)
        return f"{text} #{_digest(written)}"

    def move(self, state: State, name: str) -> Transition | None:
        """The step of a name. An edit may have removed the others that shared its text."""
        moves = self.moves(state)
        text = text_of(name)
        if text in moves and self._full_name(text, state, moves[text]) == name:
            return moves[text]
        return moves.get(name)

    def start_mark(self, start: int) -> str:
        """A digest of a first state, by which it is found again after an edit of the spec."""
        values = zip(self.ir.variables, self.starts[start % len(self.starts)], strict=True)
        return _digest(f"{variable.name}={show(value)}" for variable, value in values)

    def marked_start(self, mark: str, start: int) -> int | None:
        """The number of the first state with a mark, which was `start`; None if it is gone."""
        numbers = chain([start % len(self.starts)], range(len(self.starts)))
        return next((number for number in numbers if self.start_mark(number) == mark), None)

    def goes_on(self, state: State) -> bool:
        """False if the spec's constraint ends all runs in a state."""
        with contextlib.suppress(Trapped):
            return self.semantics.allowed(state)
        return False

    def follow(self, path: NamedPath, meta: TraceMeta) -> Trace:
        """The run along a path, as far as the spec has its steps. It claims what it violates."""
        states = [self.starts[path.start % len(self.starts)]]
        labels = []
        trap = None
        for name in path.steps:
            step = self.move(states[-1], name)
            if step is None:
                break
            if isinstance(step.target, Trap):
                trap = TrapStep(step.label, step.target)
                break
            states.append(step.target)
            labels.append(step.label)
        variables = tuple(one.name for one in self.ir.variables)
        name, kind = next(iter(self.violated(states[-2:]).items()), ("", ""))
        if trap is not None:
            asserted = trap.trap.kind is TrapKind.ASSERT
            name, kind = (ASSERTIONS, "assertion") if asserted else ("bounds", "bounds")
        meta = replace(meta, property=name, property_kind=kind, trap=trap)
        return Trace(variables, tuple(states), tuple(labels), meta)

    def violated(self, states: Sequence[State]) -> dict[str, str]:
        """The properties, with their kinds, that a state violates, or the step to a second one."""
        run = Trace((), tuple(states), (), TraceMeta(""))
        kinds: tuple[str, ...] = (
            ("always", "step", "refinement") if len(states) > 1 else ("always",)
        )
        if len(states) == 1 and states[0] in self._initial:
            kinds += ("step",)  # Such a claim may say what holds initially.
        ir = self.ir if self.instance.compiled else replace(self.ir, refinements=())
        found = property_values(run, self.semantics, ir, self.instance.universe)
        false = (one for one in found if one.kind in kinds and one.values[-1] is False)
        return {one.name: one.kind for one in false}

    def path_of(self, trace: Trace) -> tuple[NamedPath, int | None]:
        """The path of a trace, and the first of its steps that the spec does not take."""
        steps = list(map(Transition, trace.labels, trace.states[1:]))
        steps += [Transition(trap.label, trap.trap)] if (trap := trace.meta.trap) else []
        names = []
        lost = []
        for number, (state, step) in enumerate(zip(trace.states, steps, strict=False), start=1):
            same = (
                name
                for name, one in self.moves(state).items()
                if one.label.is_told_as(step.label)
                and (one.target == step.target or isinstance(step.target, Trap))
            )
            name = next(same, None)
            names.append(name or encodable(step_text(step.label)))
            # A counterexample may end with a step beyond a bound, which is no move.
            if name is None and not self._is_cut(state, step):
                lost.append(number)
        return NamedPath(self.starts.index(trace.states[0]), tuple(names)), min(lost, default=None)

    def _is_cut(self, state: State, step: Transition) -> bool:
        return self.goes_on(state) and step in self.semantics.taken(state, step.label)

    def reached(self, roots: dict[State, NamedPath]) -> Iterator[tuple[State, NamedPath]]:
        """Yield the states that `roots` lead to, nearest first, each with a shortest path."""
        seen = set(roots)
        queue = deque(roots.items())
        yield from roots.items()
        while queue:
            state, path = queue.popleft()
            for name, step in self.moves(state).items():
                if not isinstance(step.target, Trap) and step.target not in seen:
                    seen.add(step.target)
                    queue.append((step.target, path.then(name)))
                    yield queue[-1]

    @property
    def roots(self) -> dict[State, NamedPath]:
        """The first states, with their paths."""
        return {state: NamedPath(number) for number, state in enumerate(self.starts)}

    @property
    def initial(self) -> dict[State, NamedPath]:
        """The first states that the spec has. That of a failed proof may not be among them."""
        own = set(self._initial)
        return {state: path for state, path in self.roots.items() if state in own}

    @cached_property
    def whole(self) -> dict[State, NamedPath] | None:
        """All states, unless there are more than `SMALL`."""
        found = dict(zip(range(SMALL + 1), self.reached(self.roots), strict=False))
        return dict(found.values()) if len(found) <= SMALL else None

    def shortest(
        self, roots: dict[State, NamedPath], goal: str, seconds: float
    ) -> NamedPath | None:
        """A shortest path to where a property has its `SOUGHT` value, or to a deadlock.

        None if there is none. Raises LimitReached with the number of states that were seen.
        """
        deadline = Deadline(seconds)
        kind = next((one.kind for one in self.ir.properties if one.name == goal), None)
        if any(claim.name == goal for claim in filter(judges_start, self.ir.properties)):
            for state, path in roots.items():
                if not (path.steps or self._value(goal, state)):
                    return path
        for count, (state, path) in enumerate(self.reached(roots)):
            if deadline.is_over:
                raise LimitReached(done=count)
            if kind is None:
                if self.goes_on(state) and not (self.moves(state) or self.semantics.cut(state)):
                    return path
            elif kind.of_steps:
                for name, step in self.moves(state).items():
                    if isinstance(step.target, Trap):
                        continue
                    if self._value(goal, state, step.target) is SOUGHT[kind]:
                        return path.then(name)
            elif self._value(goal, state) is SOUGHT[kind]:
                return path
        return None

    def _value(self, name: str, state: State, after: State | None = None) -> bool:
        """The value of a property; False where it has none, as of `held[n]` without that key."""
        try:
            return self.semantics.holds(name, state, after)
        except Trapped as trapped:
            self.undefined.setdefault(name, trapped.trap.message)
            return False
