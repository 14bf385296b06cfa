"""Small designs as data, and the changes that turn one into another.

A design has sets of items, a counter and a network. Each step but the crash is about one item.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import Enum

from .networks import SET, Network

COUNT = "count"
NETWORK = "network"
CRASH = "reboot"
LOSE = "lose"
HIGHEST_COUNT = 2
SHADOW = "shadow"
"""A set that only the code has, as a second copy of another one. No adapter reports it."""
ONCE = "once"
TWICE = "twice"
"""Sets that only the code has: the items for which some step has come once, and twice."""
TALLY = "tally"
"""A counter that only the code has."""


@dataclass(frozen=True)
class Member:
    """The item is in a set, or is not."""

    variable: str
    is_in: bool = True


@dataclass(frozen=True)
class NoOther:
    """No other item is in a set."""

    variable: str


@dataclass(frozen=True)
class Below:
    """The counter is below a limit."""

    limit: int


@dataclass(frozen=True)
class Tallied:
    """The code's own counter has reached the highest count."""


@dataclass(frozen=True)
class Either:
    options: tuple[Condition, ...]


Condition = Member | NoOther | Below | Tallied | Either


class Verb(Enum):
    """ADD to the network sends a message. RAISE stops at the highest count."""

    ADD = "add"
    REMOVE = "remove"
    CLEAR = "clear"
    RAISE = "raise"
    COPY = "copy"


@dataclass(frozen=True)
class Effect:
    verb: Verb
    variable: str
    source: str = ""
    """The variable that COPY reads."""
    only_if: Condition | None = None


@dataclass(frozen=True)
class Answer:
    """The result of a step: the counter or the size of a set after its effects, plus `offset`."""

    variable: str
    offset: int = 0


@dataclass(frozen=True)
class Step:
    """A step. Each guard is a conjunction, and no two effects change the same variable.

    `kind` is the name of a decorator. A `deliver` also takes its message out of the network.
    """

    name: str
    kind: str
    guards: tuple[tuple[Condition, ...], ...]
    effects: tuple[Effect, ...]
    answer: Answer | None = None
    pause: int | None = None
    """In code, the number of effects that come before a wait. With 0, other steps run in it."""
    early_effects: tuple[Effect, ...] = ()
    """In code, effects ahead of the guards, which a refused step has too."""

    @property
    def takes_message(self) -> bool:
        return self.kind in ("deliver", "drop")

    @property
    def conditions(self) -> tuple[Condition, ...]:
        return tuple(condition for guard in self.guards for condition in guard)


@dataclass(frozen=True)
class Claim:
    """An invariant: the condition is true for each item."""

    name: str
    condition: Condition


@dataclass(frozen=True)
class Design:
    items: tuple[str, ...]
    sets: tuple[str, ...]
    steps: tuple[Step, ...]
    claims: tuple[Claim, ...] = ()
    network: Network = SET
    counters: tuple[str, ...] = (COUNT,)

    @property
    def has_crash(self) -> bool:
        return any(step.name == CRASH for step in self.steps)

    @property
    def own_steps(self) -> list[Step]:
        """The steps that are no faults."""
        return [step for step in self.steps if step.name not in (CRASH, LOSE)]

    @property
    def has_network(self) -> bool:
        return any(step.kind == "deliver" for step in self.steps)

    @property
    def variables(self) -> tuple[str, ...]:
        network = (NETWORK,) if self.has_network else ()
        return (*self.sets, *self.counters, *network)

    def step(self, name: str) -> Step:
        return next(step for step in self.steps if step.name == name)

    def with_step(self, changed: Step) -> Design:
        steps = (changed if step.name == changed.name else step for step in self.steps)
        return replace(self, steps=tuple(steps))


class Mistake(Enum):
    GUARD_DROPPED = "guard dropped"
    GUARD_WEAKENED = "guard weakened"
    EFFECT_DROPPED = "effect dropped"
    EFFECT_CHANGED = "effect changed"
    WRONG_RESULT = "wrong result"
    LOST_IN_CRASH = "variable lost in a crash"
    SPLIT_BY_CRASH = "step split by a crash"
    SPLIT_BY_OVERLAP = "step split by an overlap"
    FLAW_ON_DISK = "flaw that shows after a crash"
    FLAW_IN_RESULT = "flaw that shows in a result"


class Memory(Enum):
    """State that the spec lacks, and the code's use of it. The first two change no behaviour."""

    STATISTICS = "counter that nothing reads"
    CACHE = "cache that guards read"
    STALE_CACHE = "cache left stale"
    GUARD_COUNTS = "guard that yields to a counter"
    GUARD_AFTER_REPEAT = "guard dropped after a repeat"
    GUARD_ON_RETRY = "guard dropped on a retry"
    EFFECT_AFTER_REPEAT = "effect dropped after a repeat"


INVISIBLE = Memory.STATISTICS, Memory.CACHE

Part = Condition | Effect | Answer


@dataclass(frozen=True)
class Mutation:
    """A change of one step, in which `new` takes the place of `old`. None stands for nothing."""

    mistake: Mistake | Memory
    step: str
    old: Part | None = None
    new: Part | None = None
    pause: int | None = None
    counted: str = ""
    """The step whose repeats the code remembers."""

    def __str__(self) -> str:
        return f"{self.mistake.value} in {self.step}"


def mutated(design: Design, *mutations: Mutation) -> Design:
    """A design with some mutations, each of another step."""
    for mutation in mutations:
        if mutation.mistake in (Mistake.FLAW_ON_DISK, Mistake.FLAW_IN_RESULT):
            design = _with_shadow(design, mutation)
        elif mutation.mistake in (Memory.CACHE, Memory.STALE_CACHE):
            design = _with_cache(design, mutation)
        elif mutation.counted:
            design = _with_history(design, mutation)
        else:
            design = design.with_step(_changed(design.step(mutation.step), mutation))
    return design


def _changed(step: Step, mutation: Mutation) -> Step:
    def swapped(parts):
        kept = (mutation.new if part == mutation.old else part for part in parts)
        return tuple(filter(None, kept))

    if mutation.pause is not None:  # An `old` effect moves to the front.
        effects = sorted(step.effects, key=lambda effect: effect != mutation.old)
        return replace(step, effects=tuple(effects), pause=mutation.pause)
    if mutation.old is None:
        return replace(step, effects=(*step.effects, mutation.new))
    if isinstance(mutation.old, Answer):
        return replace(step, answer=mutation.new)
    guards = tuple(filter(None, map(swapped, step.guards)))
    return replace(step, guards=guards, effects=swapped(step.effects))


def _with_shadow(design: Design, mutation: Mutation) -> Design:
    """Keep a second copy of a set, and drop an effect only from that copy.

    The copy is a disk, from which a crash restores the set, or a cache, which answers read.
    """
    variable = mutation.old.variable
    steps = []
    for step in design.steps:
        copied = [effect for effect in step.effects if effect.variable == variable]
        if step.name == mutation.step and mutation.mistake is not Memory.CACHE:
            copied.remove(mutation.old)
        effects = [*step.effects, *(replace(effect, variable=SHADOW) for effect in copied)]
        answer = step.answer
        if mutation.mistake is Mistake.FLAW_ON_DISK and step.name == CRASH:
            effects.append(Effect(Verb.COPY, variable, SHADOW))
        if mutation.mistake is Mistake.FLAW_IN_RESULT and answer and answer.variable == variable:
            answer = replace(answer, variable=SHADOW)
        steps.append(replace(step, effects=tuple(effects), answer=answer))
    return replace(design, sets=(*design.sets, SHADOW), steps=tuple(steps))


def _with_cache(design: Design, mutation: Mutation) -> Design:
    """Let guards read the second copy of a set."""

    def cached(condition: Condition) -> Condition:
        is_cached = reads(condition, mutation.old.variable)
        return replace(condition, variable=SHADOW) if is_cached else condition

    design = _with_shadow(design, mutation)
    for step in design.own_steps:
        guards = tuple(tuple(map(cached, guard)) for guard in step.guards)
        design = design.with_step(replace(step, guards=guards))
    return design


def reads(condition: Condition, variable: str) -> bool:
    """True if a condition is about this set alone."""
    return isinstance(condition, Member | NoOther) and condition.variable == variable


def _with_history(design: Design, mutation: Mutation) -> Design:
    """Count a step, in all or for each item, so that the mutation's new part can depend on that."""
    if mutation.old:
        design = design.with_step(_changed(design.step(mutation.step), mutation))
    if mutation.mistake in (Memory.STATISTICS, Memory.GUARD_COUNTS):
        design = replace(design, counters=(COUNT, TALLY))
        counting = (Effect(Verb.RAISE, TALLY),)
    else:
        design = replace(design, sets=(*design.sets, ONCE, TWICE))
        counting = Effect(Verb.ADD, TWICE, only_if=Member(ONCE)), Effect(Verb.ADD, ONCE)
    step = design.step(mutation.counted)
    if mutation.mistake in (Memory.STATISTICS, Memory.GUARD_ON_RETRY):
        return design.with_step(replace(step, early_effects=counting))
    return design.with_step(replace(step, effects=(*counting, *step.effects)))
