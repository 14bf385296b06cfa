"""The search of the plain engine: states level by level, with invariants, steps and refinements."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Hashable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple

from quorate.language.base.kinds import PropertyKind
from quorate.language.machine import (
    Image,
    Machine,
    MachineState,
    MachineStep,
    Predicate,
    PropertyRule,
    PrunedStep,
    Reduction,
    SearchFigures,
)
from quorate.language.semantics import WITNESSES
from quorate.language.values.labels import Label, Trap, Trapped
from quorate.support.limits import (
    NO_MEMORY,
    STOPS,
    Deadline,
    Limit,
    LimitReached,
    Stop,
    search_deadline,
)
from quorate.support.memory import free_memory
from quorate.support.system import peak_memory

from .step_fairness import StepFairness

OUTSIDE = -1
"""The number of a state outside the constraint."""

_RESERVE = 128 << 20  # bytes that are left for the result
_CHECK_EVERY = 0.2  # seconds between looks at the memory
_MANY_STARTS = 10_000  # initial states between looks at the limits


Images = tuple[Image, ...]
"""The image of a run under each refinement."""


class PythonSearchLimits(NamedTuple):
    """Limits of a search under CPython, in states, levels, seconds and bytes; None is no limit."""

    states: int | None = None
    depth: int | None = None
    seconds: float | None = None
    memory: int | None = None


class PathToState(NamedTuple):
    """A run to a stored state, and steps beyond it. Without a state, they are all of it."""

    state: int | None
    beyond: tuple[tuple[Label | None, MachineState], ...] = ()


class EvidenceRun(NamedTuple):
    """A run that decides a property. With a `trap`, that of the step `label` or of the property."""

    name: str
    kind: str
    path: PathToState | None
    trap: Trap | None = None
    label: Label | None = None
    note: str = ""
    may_lie_beyond: bool = False


@dataclass
class OutgoingEdges:
    """The steps out of one state: to stored states, out of the constraint, and up to a `within`.

    Under a reduction, `reached` has the state that each of the `steps` really leads to.
    """

    steps: list[tuple[int, Label]] = field(default_factory=list)
    leaving: list[MachineStep] = field(default_factory=list)
    cut: list[PrunedStep] = field(default_factory=list)
    reached: list[MachineState] = field(default_factory=list)


class CPythonStateSearch:
    """A search, which `run` makes. It finishes the level on which it finds something.

    States are numbered as they are met, once for each image that runs to them have. `edges` are
    kept only with `graph`. Under a `reduction`, the first state with a key stands for all.
    """

    def __init__(
        self,
        machine: Machine,
        names: Sequence[str],
        limits: PythonSearchLimits,
        *,
        deadlock: bool = False,
        graph: bool = False,
        reduction: Reduction | None = None,
    ) -> None:
        self.machine = machine
        self.limits = limits
        self.claims = [one for name, one in machine.rules.claims.items() if name in names]
        self.refinements = [name for name in machine.rules.refinements if name in names]
        self.deadlock = deadlock
        self.states: list[MachineState] = []
        self.reduction = reduction
        self.step_fairness = StepFairness(machine, self.states)
        self.initial: list[int] = []
        self.unexpanded: list[MachineState] = []
        """The initial states outside the constraint."""
        self.edges: list[OutgoingEdges] | None = [] if graph else None
        self.levels: list[int] = []
        self.generated = self.expanded = self.outside = 0
        self.is_out_of_memory = False
        self.coverage = dict.fromkeys(machine.rules.actions, 0)
        self.left_out: Counter[str] = Counter()
        self.failures: dict[str, EvidenceRun] = {}
        self.witnesses: dict[str, EvidenceRun] = {}
        self.watch: Callable[[CPythonStateSearch], None] | None = None
        self.on_tick: Callable[[], None] = lambda: None
        self.on_expanded: Callable[[int], None] = lambda _: None
        self.on_level: Callable[[], None] = lambda: None
        self.deadline = search_deadline(limits.seconds)
        self._next_check = Deadline(_CHECK_EVERY)
        self._numbers: dict[MachineState | tuple[MachineState, Images], int] = {}
        self._representatives: dict[Hashable, int] = {}
        self._parents: list[int | None] = []
        self._labels: list[Label | None] = []
        self._of_states = self._of(PropertyKind.ALWAYS, PropertyKind.SOMETIMES)
        self._of_steps = self._of(PropertyKind.STEP, PropertyKind.SOMETIMES_STEP)
        judges_steps = self._of_steps or self.refinements or machine.action_constraint
        self._only_states = not (graph or judges_steps)
        self._counts_states = machine.hooks.counts_states
        self._abstractions = {name: machine.tracker(name) for name in self.refinements}
        self._images: list[Images] = []
        self._free = free_memory()

    def _of(self, *kinds: PropertyKind) -> list[PropertyRule]:
        return [one for one in self.claims if one.kind in kinds]

    def run(self) -> str:
        """Search. Return the reason if a limit has ended it."""
        try:
            self._start()
            while self.expanded < len(self.states):
                self.levels.append(len(self.states) - self.expanded)
                self.on_level()
                if self.failures:
                    break
                if self.limits.depth is not None and len(self.levels) > self.limits.depth:
                    self.levels.pop()
                    return Stop.at(Limit.DEPTH, self.limits.depth)
                for number in range(self.expanded, len(self.states)):
                    self._expand(number)
                    self.expanded += 1
                    self.on_expanded(number)
                    if self.machine.hooks.expanded:
                        self.machine.hooks.expanded(self.figures())
                    self.require_limits()
        except STOPS as stop:
            self.levels += filter(None, [len(self.states) - sum(self.levels)])
            self.is_out_of_memory = Stop.of(stop).kind is Limit.MEMORY
            return Stop.of(stop)
        return ""

    def require_limits(self) -> None:
        """Raise LimitReached at a limit of states, time or memory."""
        limits = self.limits
        if limits.states is not None and len(self.states) > limits.states:
            raise LimitReached(Stop.at(Limit.STATES, limits.states))
        if limits.seconds is not None and self.deadline.is_over:
            raise LimitReached(Stop.at(Limit.TIME, limits.seconds))
        if self.watch is not None:
            self.watch(self)
        if self._next_check.is_over:
            self._next_check = Deadline(_CHECK_EVERY)
            free = free_memory()
            most = limits.memory or 0.8 * self._free
            if free < min(_RESERVE, self._free / 2) or self._free - free > most:
                raise LimitReached(f"{NO_MEMORY} at {peak_memory() >> 20:,} MiB", Limit.MEMORY)
            self.on_tick()

    def _start(self) -> None:
        cuts: list[PrunedStep] = []
        if self.watch is not None:
            self.watch(self)
        for state in self.machine.initial_states(cuts):
            self.generated += 1
            if self.generated % _MANY_STARTS == 0 or self._next_check.is_over:
                self.require_limits()
            elif self.watch is not None:
                self.watch(self)
            if isinstance(state, Trap):
                self._fail(EvidenceRun("", "trap", None, state))
                continue
            path = PathToState(None, ((None, state),))
            images = self._mapped(None, state, path)
            if ((state, images) if images else state) in self._numbers:
                if self._counts_states:
                    self._count(state)
                continue
            number = self._store(state, images, path)
            if number == OUTSIDE:
                self.unexpanded.append(state)
            elif number == len(self.initial):
                self.initial.append(number)
            for claim in self._of_steps:
                if claim.initially is not None:
                    self._judge(claim, [state], path, claim.initially)
        self.left_out.update(cut.beyond for cut in cuts)

    def _expand(self, number: int) -> None:
        state = self.states[number]
        edges = OutgoingEdges()
        steps = self.machine.steps(state, cuts=edges.cut)
        self.generated += len(steps)
        for step in steps:
            label = step.label
            target = step.target
            self.coverage[label.action] += 1
            if isinstance(target, Trap):
                self._fail(EvidenceRun("", "trap", PathToState(number), target, label))
                continue
            if self._counts_states and target in self._numbers:
                self._count(target)
            if self._only_states and target in self._numbers:
                continue
            path = PathToState(number, ((label, target),))
            images = self._mapped(number, target, path) if self.refinements else ()
            found = self._numbers.get((target, images) if images else target)
            if found is None:
                found = self._store(target, images, path)
            elif self.machine.action_constraint and found != OUTSIDE and not self._follows(path):
                self.outside += 1
                found = OUTSIDE
            for claim in self._of_steps:
                self._judge(claim, [state, target], path)
            if self.edges is not None and found == OUTSIDE:
                edges.leaving.append(step)
            elif self.edges is not None:
                edges.steps.append((found, label))
                if self.reduction is not None:
                    edges.reached.append(target)
        if edges.cut:
            self.left_out.update(one.beyond for one in edges.cut)
        if self.edges is not None:
            self.edges.append(edges)
        stuck = self.deadlock and not steps
        actions = self.machine.rules.actions
        if stuck and not (edges.cut and self.machine.steps(state, lifted=actions)):
            self._fail(EvidenceRun("deadlock", "deadlock", PathToState(number)))

    def _count(self, state: MachineState) -> None:
        """Show a known state to the constraint. A trap was noted when the state was new."""
        with suppress(Trapped):
            self.machine.allowed(state)

    def _store(self, state: MachineState, images: Images, path: PathToState) -> int:
        """Judge a new state, and give it a number."""
        number = len(self.states)
        failure = None
        is_followed = True
        try:
            if not self.machine.allowed(state):
                number = OUTSIDE
            elif self.machine.action_constraint and not self._follows(path):
                number = OUTSIDE
                is_followed = False  # Another step may still lead there.
        except Trapped as trapped:
            failure = EvidenceRun("the constraint", "trap", path, trapped.trap)
            number = OUTSIDE
        if self.reduction is not None and number != OUTSIDE:
            try:
                number = self._representatives.setdefault(self.reduction.key(state), number)
            except Trapped as trapped:
                failure = EvidenceRun("the view", "trap", path, trapped.trap)
            if number < len(self.states):
                return number
        for claim in self._of_states:
            self._judge(claim, [state], path)
        if failure is not None:
            self._fail(failure)
        if is_followed:
            self._numbers[(state, images) if images else state] = number
        if number == OUTSIDE:
            self.outside += 1
        else:
            self._parents.append(path.state)
            self._labels.append(path.beyond[0][0])
            self._images.append(images)
            self.states.append(state)
        return number

    def _follows(self, path: PathToState) -> bool:
        """False if the action constraint forbids the last step of a path."""
        if path.state is None:
            return True
        states = self.states[path.state], path.beyond[0][1]
        try:
            return self.machine.is_true(self.machine.action_constraint, states)
        except Trapped as trapped:
            label = path.beyond[0][0]
            self._fail(EvidenceRun("", "trap", PathToState(path.state), trapped.trap, label))
            return False

    def _judge(
        self,
        claim: PropertyRule,
        states: list[MachineState],
        path: PathToState,
        part: Predicate | None = None,
    ) -> None:
        wanted = claim.kind in WITNESSES
        try:
            if self.machine.is_true(part or claim.function, states) is wanted:
                found = self.witnesses if wanted else self.failures
                found.setdefault(claim.name, EvidenceRun(claim.name, claim.kind.value, path))
        except Trapped as trapped:
            self._fail(EvidenceRun(claim.name, "trap", path, trapped.trap))

    def _mapped(self, before: int | None, state: MachineState, path: PathToState) -> Images:
        """Judge the refinements on a step, or in an initial state."""
        if before is not None and state == self.states[before]:
            return self._images[before]
        found: list[Image] = []
        for at, (name, abstraction) in enumerate(self._abstractions.items()):
            earlier = None if before is None else self._images[before][at]
            try:
                image = abstraction(earlier, state)
            except Trapped as trapped:
                self._fail(EvidenceRun(name, "trap", path, trapped.trap))
                image = frozenset()
            else:
                if not image:
                    self._fail(EvidenceRun(name, "refinement", path))
            found.append(image)
        return tuple(found)

    def _fail(self, finding: EvidenceRun) -> None:
        if finding.trap and self.failures and not self.machine.conventions.reports_later_errors:
            return
        key = finding.name if finding.trap is None else f"{finding.name} {finding.trap.kind}"
        self.failures.setdefault(key, finding)

    def found_by(self) -> Counter[str]:
        """For each action, the number of states that it has reached first."""
        return Counter(label.action for label in self._labels if label)

    def figures(self) -> SearchFigures:
        """The levels and states so far."""
        count = len(self.states)
        waiting = count - self.expanded
        return SearchFigures(len(self.levels), count, self.generated, waiting, sum(self.levels[:1]))

    def detached(self, run: EvidenceRun) -> EvidenceRun:
        """The same run, without the numbers that its states have in this search."""
        if run.path is None or run.path.state is None:
            return run
        states, labels = self.run_along(run.path)
        steps = tuple(zip([None, *labels], states, strict=True))
        return run._replace(path=PathToState(None, steps))

    def run_along(self, path: PathToState) -> tuple[list[MachineState], list[Label]]:
        """The states of a path, and the labels between them."""
        steps = list(reversed(path.beyond))
        at = path.state
        while at is not None:
            steps.append((self._labels[at], self.states[at]))
            at = self._parents[at]
        return [state for _, state in steps[::-1]], [one for one, _ in steps[::-1] if one]
