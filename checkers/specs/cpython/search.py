"""The search of the plain engine: states level by level, with invariants, steps and refinements."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from ....language.base.kinds import PropertyKind
from ....language.cpython.abstraction import Image, RefinementTracker
from ....language.cpython.machine import MachineStep, PrunedStep, SpecMachine
from ....language.cpython.rules import PropertyRule
from ....language.cpython.snapshots import NestingError, Snapshot
from ....language.values.labels import Label, Trap, Trapped
from ....support.limits import Deadline, Limit, LimitReached
from ....support.memory import free_memory
from ....support.plurals import counted
from ....support.system import peak_memory
from ...result import INTERRUPTED

OUTSIDE = -1
"""The number of a state outside the constraint."""

NO_MEMORY = "the memory limit was reached"

_WANTED = PropertyKind.SOMETIMES, PropertyKind.SOMETIMES_STEP
_RESERVE = 128 << 20  # bytes that are left for the result
_CHECK_EVERY = 0.2  # seconds between looks at the memory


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
    beyond: tuple[tuple[Label | None, Snapshot], ...] = ()


class EvidenceRun(NamedTuple):
    """A run that decides a property. With a `trap`, that of the step `label` or of the property."""

    name: str
    kind: str
    path: PathToState | None
    trap: Trap | None = None
    label: Label | None = None
    note: str = ""


@dataclass
class OutgoingEdges:
    """The steps out of one state: to stored states, out of the constraint, and up to a `within`."""

    steps: list[tuple[int, Label]] = field(default_factory=list)
    leaving: list[MachineStep] = field(default_factory=list)
    cut: list[PrunedStep] = field(default_factory=list)


class CPythonStateSearch:
    """A search, which `run` makes. It finishes the level on which it finds something.

    States are numbered as they are met, once for each image that runs to them have. `edges` are
    kept only with `graph`.
    """

    def __init__(
        self,
        machine: SpecMachine,
        names: Sequence[str],
        limits: PythonSearchLimits,
        *,
        deadlock: bool = False,
        graph: bool = False,
    ) -> None:
        self.machine, self.limits = machine, limits
        self.claims = [one for name, one in machine.rules.claims.items() if name in names]
        self.refinements = [name for name in machine.rules.refinements if name in names]
        self.deadlock = deadlock
        self.states: list[Snapshot] = []
        self.initial: list[int] = []
        self.unexpanded: list[Snapshot] = []
        """The initial states outside the constraint."""
        self.edges: list[OutgoingEdges] | None = [] if graph else None
        self.levels: list[int] = []
        self.generated = self.expanded = self.outside = 0
        self.is_out_of_memory = False
        self.coverage = dict.fromkeys(machine.rules.actions, 0)
        self.left_out: Counter[str] = Counter()
        self.failures: dict[str, EvidenceRun] = {}
        self.witnesses: dict[str, EvidenceRun] = {}
        self.on_tick: Callable[[], None] = lambda: None
        self.deadline, self._next_check = Deadline(limits.seconds), Deadline(_CHECK_EVERY)
        self._numbers: dict[Snapshot | tuple[Snapshot, Images], int] = {}
        self._parents: list[int | None] = []
        self._labels: list[Label | None] = []
        self._of_states = self._of(PropertyKind.ALWAYS, PropertyKind.SOMETIMES)
        self._of_steps = self._of(PropertyKind.STEP, PropertyKind.SOMETIMES_STEP)
        self._only_states = not (graph or self._of_steps or self.refinements)
        self._abstractions = {name: RefinementTracker(machine, name) for name in self.refinements}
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
                if self.failures:
                    break
                if self.limits.depth is not None and len(self.levels) > self.limits.depth:
                    self.levels.pop()
                    return f"the limit of depth {self.limits.depth} was reached"
                for number in range(self.expanded, len(self.states)):
                    self._expand(number)
                    self.expanded += 1
                    self.require_limits()
        except (LimitReached, MemoryError, KeyboardInterrupt) as stop:
            self.levels += filter(None, [len(self.states) - sum(self.levels)])
            self.is_out_of_memory = isinstance(stop, MemoryError) or (
                isinstance(stop, LimitReached) and stop.limit is Limit.MEMORY
            )
            return reason_for(stop)
        return ""

    def require_limits(self) -> None:
        """Raise LimitReached at a limit of states, time or memory."""
        limits = self.limits
        if limits.states is not None and len(self.states) > limits.states:
            reason = f"the limit of {counted(limits.states, 'state')} was reached"
            raise LimitReached(reason, Limit.STATES)
        if limits.seconds is not None and self.deadline.is_over:
            raise LimitReached(f"the limit of {counted(limits.seconds, 'second')} was reached")
        if self._next_check.is_over:
            self._next_check, free = Deadline(_CHECK_EVERY), free_memory()
            most = limits.memory or 0.8 * self._free
            if free < min(_RESERVE, self._free / 2) or self._free - free > most:
                raise LimitReached(f"{NO_MEMORY} at {peak_memory() >> 20:,} MiB", Limit.MEMORY)
            self.on_tick()

    def _start(self) -> None:
        cuts: list[PrunedStep] = []
        for one in self.machine.initial_states(cuts):
            self.generated += 1
            if isinstance(one, Trap):
                self._fail(EvidenceRun("", "trap", None, one))
                continue
            path = PathToState(None, ((None, one),))
            images = self._mapped(None, one, path)
            if ((one, images) if images else one) not in self._numbers:
                number = self._store(one, images, path)
                self.initial += [number] if number != OUTSIDE else []
                self.unexpanded += [one] if number == OUTSIDE else []
        self.left_out.update(one.beyond for one in cuts)

    def _expand(self, number: int) -> None:
        state, edges = self.states[number], OutgoingEdges()
        steps = self.machine.steps(state, cuts=edges.cut)
        self.generated += len(steps)
        for step in steps:
            label, target = step.label, step.target
            self.coverage[label.action] += 1
            if isinstance(target, Trap):
                self._fail(EvidenceRun("", "trap", PathToState(number), target, label))
                continue
            if self._only_states and target in self._numbers:
                continue
            path = PathToState(number, ((label, target),))
            images = self._mapped(number, target, path) if self.refinements else ()
            found = self._numbers.get((target, images) if images else target)
            if found is None:
                found = self._store(target, images, path)
            for claim in self._of_steps:
                self._judge(claim, [state, target], path)
            if self.edges is not None and found == OUTSIDE:
                edges.leaving.append(step)
            elif self.edges is not None:
                edges.steps.append((found, label))
        if edges.cut:
            self.left_out.update(one.beyond for one in edges.cut)
        if self.edges is not None:
            self.edges.append(edges)
        stuck, actions = self.deadlock and not steps, self.machine.rules.actions
        if stuck and not (edges.cut and self.machine.steps(state, lifted=actions)):
            self._fail(EvidenceRun("deadlock", "deadlock", PathToState(number)))

    def _store(self, state: Snapshot, images: Images, path: PathToState) -> int:
        """Judge a new state, and give it a number."""
        for claim in self._of_states:
            self._judge(claim, [state], path)
        try:
            allowed = self.machine.allowed(state)
        except Trapped as trapped:
            self._fail(EvidenceRun("the constraint", "trap", path, trapped.trap))
            allowed = False
        number = len(self.states) if allowed else OUTSIDE
        self._numbers[(state, images) if images else state] = number
        self.outside += not allowed
        if allowed:
            self._parents.append(path.state)
            self._labels.append(path.beyond[0][0])
            self._images.append(images)
            self.states.append(state)
        return number

    def _judge(self, claim: PropertyRule, states: list[Snapshot], path: PathToState) -> None:
        wanted = claim.kind in _WANTED
        try:
            if self.machine.is_true(claim.function, states) is wanted:
                found = self.witnesses if wanted else self.failures
                found.setdefault(claim.name, EvidenceRun(claim.name, claim.kind.value, path))
        except Trapped as trapped:
            self._fail(EvidenceRun(claim.name, "trap", path, trapped.trap))

    def _mapped(self, before: int | None, state: Snapshot, path: PathToState) -> Images:
        """Judge the refinements on a step, or in an initial state."""
        if before is not None and state == self.states[before]:
            return self._images[before]
        found: list[Image] = []
        for at, (name, abstraction) in enumerate(self._abstractions.items()):
            earlier = None if before is None else self._images[before][at]
            try:
                image = abstraction.after(earlier, state)
            except Trapped as trapped:
                self._fail(EvidenceRun(name, "trap", path, trapped.trap))
                image = frozenset()
            else:
                if not image:
                    self._fail(EvidenceRun(name, "refinement", path))
            found.append(image)
        return tuple(found)

    def _fail(self, finding: EvidenceRun) -> None:
        key = finding.name if finding.trap is None else f"{finding.name} {finding.trap.kind}"
        self.failures.setdefault(key, finding)

    def run_along(self, path: PathToState) -> tuple[list[Snapshot], list[Label]]:
        """The states of a path, and the labels between them."""
        steps, at = list(reversed(path.beyond)), path.state
        while at is not None:
            steps.append((self._labels[at], self.states[at]))
            at = self._parents[at]
        return [state for _, state in steps[::-1]], [one for one, _ in steps[::-1] if one]


def reason_for(stop: BaseException) -> str:
    """The reason to give for an exception that has ended a search."""
    if isinstance(stop, LimitReached):
        return str(stop)
    if isinstance(stop, NestingError):
        return "the limit of objects inside one another was reached"
    return NO_MEMORY if isinstance(stop, MemoryError) else INTERRUPTED
