"""A case: a subject's design or a mutant of it, the way to attach it, and the settings."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from functools import cached_property

from .designs import (
    CRASH,
    INVISIBLE,
    Design,
    Effect,
    Memory,
    Mistake,
    Mutation,
    mutated,
    reads,
)
from .drawing import (
    Subject,
)
from .search import RESULTS, Machine, Run, Truth, is_atomic, truth_about, unexplained_wipe
from .servers import Background, Style

PROGRAM = "PROGRAM"
SCHEDULED = "SCHEDULED"
NATIVE = "NATIVE"
"""A program as a native test is one: with pipes of its own, files and threads."""
ATTACHMENTS = ("IN_PROCESS", SCHEDULED, "PROCESS_NETWORK", "CLIENT_ONLY", PROGRAM)
SPLITS = Mistake.SPLIT_BY_CRASH, Mistake.SPLIT_BY_OVERLAP


class AdapterMistake(Enum):
    NEVER_CALLS = "never calls the code"
    LACKS_CASE = "lacks a case"
    PLAYS_STEP = "plays a step itself"
    HAS_GUARD = "has a guard itself"
    ECHOES = "echoes `after`"
    SWALLOWS = "swallows an exception"
    KEEPS_OBJECT = "keeps an object over a crash"
    DROPS_NEW_OBJECT = "restarts the code but uses the old object"


class AdapterStyle(Enum):
    """Unusual adapters that are right."""

    SAME_FILE = "has the code in its file"
    SUBCLASS = "inherits from code in its file"
    SOCKET = "has the code behind a socket"
    THREAD = "calls the code in a thread"
    FORKS = "copies its sessions"
    READS_AFTER = "reads `after` to learn the step"
    IGNORES_REFUSALS = "drops the code's refusals"
    SYSTEM = "is a System"


class Restart(Enum):
    IN_PLACE = "the code resets itself"
    NEW_OBJECT = "a new object gets the stored values"
    SHARED_DISK = "a new object gets the same disk"


@dataclass(frozen=True)
class Case:
    seed: int
    subject: Subject
    mutations: tuple[Mutation, ...]
    attachment: str
    style: Style
    reported: tuple[str, ...]
    """The variables that the adapter shows, and `RESULTS` if it passes results on."""
    command: str
    """`ci` or `conform`. Both run the same campaign, so a case takes only one of them."""
    keeps_trace: bool
    """True if the trace from before the repair is still in the folder that `ci` reads."""
    adapter: AdapterMistake | AdapterStyle | None = None
    target: str = ""
    """The step or the variable that the adapter's mistake is about."""
    restart: Restart = Restart.IN_PLACE
    names_network: bool = False

    def __str__(self) -> str:
        everything = (*self.subject.design.variables, RESULTS)
        facts = [
            "module" if self.subject.is_module else "class",
            " and ".join(map(str, self.mutations)) or "no mutation",
            *self.features,
            *([f"at {self.target}"] if self.target else []),
            self.attachment,
            self.command,
            *(f"hides {name}" for name in everything if name not in self.reported),
        ]
        return ", ".join(facts)

    @property
    def features(self) -> list[str]:
        """Its kinds of network, background work and adapter."""
        design = self.subject.design
        found = [f"network: {design.network.name}"] if design.has_network else []
        if self.style.background:
            found.append(f"background: {self.style.background.value}")
        if self.style.patrol is not None:
            found.append(f"timer: {'wipes a variable' if self.wiped else 'changes nothing'}")
        if self.adapter:
            found.append(
                f"{'wrong' if self.has_wrong_adapter else 'right'} adapter: {self.adapter.value}"
            )
        return found

    @property
    def wiped(self) -> set[str]:
        """The variables that a timer of the code empties."""
        return {effect.variable for effect in self.style.patrol or ()}

    @property
    def has_wrong_adapter(self) -> bool:
        return isinstance(self.adapter, AdapterMistake)

    @property
    def is_faultless(self) -> bool:
        """True if neither the code nor the adapter has a mistake, not even a harmless one."""
        is_exact = all(mutation.mistake in INVISIBLE for mutation in self.mutations)
        return is_exact and not (self.has_wrong_adapter or self.wiped)

    @property
    def hides_something(self) -> bool:
        return len(self.reported) <= len(self.subject.design.variables)

    @property
    def changes_hidden_state(self) -> bool:
        """True if a mutation is about a hidden variable, or in a step that changes no other."""
        effects = [part for m in self.mutations for part in (m.old, m.new)]
        for mutation in self.mutations:
            own = self.subject.design.step(mutation.step).effects
            if mutation.mistake in SPLITS or all(map(self._is_hidden, own)):
                effects += own
        return any(map(self._is_hidden, effects))

    def _is_hidden(self, effect: object) -> bool:
        return isinstance(effect, Effect) and effect.variable not in self.reported

    @property
    def is_split(self) -> bool:
        return any(mutation.mistake in SPLITS for mutation in self.mutations)

    @cached_property
    def code(self) -> Design:
        return mutated(self.subject.design, *self.mutations)

    @cached_property
    def truth(self) -> Truth:
        for variable in self.wiped:
            spec = Machine(self.subject.design)
            return Truth(None, unexplained_wipe(spec, variable, self.reported))
        return self._truth(self.mutations)

    @cached_property
    def culprits(self) -> set[str]:
        """The steps to blame: of each mutation that does harm alone, or else of all."""
        if self.wiped:
            return self.wiped
        harmful = self.mutations
        if len(harmful) > 1:
            harmful = [m for m in harmful if self._truth([m]).is_harmful] or harmful
        steps = {mutation.step for mutation in harmful}
        for mutation in harmful:
            if mutation.mistake is Mistake.FLAW_ON_DISK:
                steps.add(CRASH)
            if mutation.mistake is Mistake.FLAW_IN_RESULT:
                answering = [step for step in self.subject.design.steps if step.answer]
                variable = mutation.old.variable
                steps |= {step.name for step in answering if step.answer.variable == variable}
            if mutation.mistake is Memory.STALE_CACHE:
                for step in self.subject.design.steps:
                    if any(reads(part, mutation.old.variable) for part in step.conditions):
                        steps.add(step.name)
        return steps

    @cached_property
    def is_right(self) -> bool:
        """The search overlaps only two steps, so a split step has to be as good as atomic."""
        if self.is_split and self.style.background is Background.POOL_AND_TASK:
            return False  # The halves may come in either order, and the search knows only one.
        return not self.truth.is_harmful and is_atomic(self._machine(self.mutations))

    def has(self, flaw: Mutation, run: Run) -> bool:
        """True if the code has a flaw that shows along a run, or does there what the flaw does."""
        others = [
            m
            for m in self.mutations
            if (m.step, m.old, m.new) != (flaw.step, flaw.old, None)
            or isinstance(m.mistake, Memory)
        ]
        done = self._along(self.mutations, run)
        is_alike = done == self._along([flaw], run) != self._along((), run)
        return is_alike or done != self._along(others, run)

    def is_right_along(self, run: Run) -> bool:
        """Harmless code may still take a flawed step of a trace, and a replay may then say so."""
        return self.is_right and self._along(self.mutations, run) == self._along((), run)

    def _machine(self, mutations) -> Machine:
        return Machine(mutated(self.subject.design, *mutations), self.style)

    def _truth(self, mutations) -> Truth:
        return truth_about(self._machine(mutations), Machine(self.subject.design), self.reported)

    def _along(self, mutations, run: Run) -> list:
        seen = {*self.subject.design.variables, *self.reported}
        return self._machine(mutations).along(run, seen)
