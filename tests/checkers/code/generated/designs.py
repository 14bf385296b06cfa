"""Small designs as data, and the changes that turn one into another.

A design has sets of items, a counter and a network. Each step but the crash is about one item.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import Enum

COUNT = "count"
NETWORK = "network"
CRASH = "reboot"
HIGHEST_COUNT = 2
SHADOW = "shadow"
"""A set that only the code has, as a second copy of another one. No adapter reports it."""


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
class Either:
    options: tuple[Condition, ...]


Condition = Member | NoOther | Below | Either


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

    @property
    def has_network(self) -> bool:
        return any(step.kind == "deliver" for step in self.steps)

    @property
    def variables(self) -> tuple[str, ...]:
        network = (NETWORK,) if self.has_network else ()
        return (*self.sets, COUNT, *network)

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


Part = Condition | Effect | Answer


@dataclass(frozen=True)
class Mutation:
    """A change of one step, in which `new` takes the place of `old`. None stands for nothing."""

    mistake: Mistake
    step: str
    old: Part | None = None
    new: Part | None = None
    pause: int | None = None

    def __str__(self) -> str:
        return f"{self.mistake.value} in {self.step}"


def mutated(design: Design, *mutations: Mutation) -> Design:
    """A design with some mutations, each of another step."""
    for mutation in mutations:
        if mutation.mistake in (Mistake.FLAW_ON_DISK, Mistake.FLAW_IN_RESULT):
            design = _with_shadow(design, mutation)
        else:
            design = design.with_step(_changed(design.step(mutation.step), mutation))
    return design


def _changed(step: Step, mutation: Mutation) -> Step:
    def swapped(parts):
        kept = (mutation.new if part == mutation.old else part for part in parts)
        return tuple(filter(None, kept))

    if mutation.pause is not None:
        return replace(step, pause=mutation.pause)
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
        if step.name == mutation.step:
            copied.remove(mutation.old)
        effects = [*step.effects, *(replace(effect, variable=SHADOW) for effect in copied)]
        answer = step.answer
        if mutation.mistake is Mistake.FLAW_ON_DISK and step.name == CRASH:
            effects.append(Effect(Verb.COPY, variable, SHADOW))
        if mutation.mistake is Mistake.FLAW_IN_RESULT and answer and answer.variable == variable:
            answer = replace(answer, variable=SHADOW)
        steps.append(replace(step, effects=tuple(effects), answer=answer))
    return replace(design, sets=(*design.sets, SHADOW), steps=tuple(steps))
