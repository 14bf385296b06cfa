"""Draws cases: a subject's design or a mutant of it, the way to attach it, and the settings."""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import cached_property, lru_cache
from random import Random

from .designs import (
    COUNT,
    CRASH,
    NETWORK,
    Design,
    Effect,
    Either,
    Mistake,
    Mutation,
    Verb,
    mutated,
)
from .drawing import (
    Subject,
    can_be_shadowed,
    conditions_of,
    dropped_effects,
    dropped_guards,
    effects_of,
    subject_of,
)
from .search import RESULTS, Machine, Run, Truth, is_atomic, truth_about
from .servers import Style

CASES_PER_SUBJECT = 25
"""Neighbouring seeds share a spec, which is then compiled once."""
PROGRAM = "PROGRAM"
SCHEDULED = "SCHEDULED"
ATTACHMENTS = ("IN_PROCESS", SCHEDULED, "PROCESS_NETWORK", "CLIENT_ONLY", PROGRAM)
_ATTACHMENT_WEIGHTS = (4, 1, 2, 2, 2)  # Scheduled code costs ten times as much as the rest.
_SPLITS = Mistake.SPLIT_BY_CRASH, Mistake.SPLIT_BY_OVERLAP
_SHADOWS = Mistake.FLAW_ON_DISK, Mistake.FLAW_IN_RESULT

_subject_of = lru_cache(maxsize=4)(subject_of)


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
    is_strict: bool
    keeps_trace: bool
    """True if the trace from before the repair is still in the folder that `ci` reads."""

    def __str__(self) -> str:
        everything = (*self.subject.design.variables, RESULTS)
        facts = [
            "module" if self.subject.is_module else "class",
            " and ".join(map(str, self.mutations)) or "no mutation",
            self.attachment,
            self.command,
            *(f"hides {name}" for name in everything if name not in self.reported),
            "strict" if self.is_strict else "not strict",
        ]
        return ", ".join(facts)

    @property
    def hides_something(self) -> bool:
        return len(self.reported) <= len(self.subject.design.variables)

    @property
    def changes_hidden_state(self) -> bool:
        """True if a mutation is about an effect on a variable that the adapter hides."""
        effects = [part for m in self.mutations for part in (m.old, m.new)]
        for mutation in self.mutations:
            if mutation.mistake in _SPLITS:
                effects += self.subject.design.step(mutation.step).effects
        return any(isinstance(e, Effect) and e.variable not in self.reported for e in effects)

    @property
    def is_split(self) -> bool:
        return any(mutation.mistake in _SPLITS for mutation in self.mutations)

    @property
    def code(self) -> Design:
        return mutated(self.subject.design, *self.mutations)

    @cached_property
    def truth(self) -> Truth:
        return self._truth(self.mutations)

    @cached_property
    def culprits(self) -> set[str]:
        """The steps to blame: of each mutation that does harm alone, or else of all."""
        harmful = [m for m in self.mutations if self._truth([m]).is_harmful] or self.mutations
        steps = {mutation.step for mutation in harmful}
        for mutation in harmful:
            if mutation.mistake is Mistake.FLAW_ON_DISK:
                steps.add(CRASH)
            if mutation.mistake is Mistake.FLAW_IN_RESULT:
                answering = [step for step in self.subject.design.steps if step.answer]
                variable = mutation.old.variable
                steps |= {step.name for step in answering if step.answer.variable == variable}
        return steps

    @property
    def is_right(self) -> bool:
        """The search overlaps only two steps, so a split step has to be as good as atomic."""
        return not self.truth.is_harmful and is_atomic(self._machine(self.mutations))

    def has(self, flaw: Mutation, run: Run) -> bool:
        """True if the code has a flaw that shows along a run, or does there what the flaw does."""
        others = [
            m for m in self.mutations if (m.step, m.old, m.new) != (flaw.step, flaw.old, None)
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


def case_of(seed: int, attachment: str | None = None) -> Case:
    """The case of a seed. `attachment` replaces the drawn one, if it can take the code."""
    subject = _subject_of(seed // CASES_PER_SUBJECT)
    random = Random(f"case {seed}")
    mutations = _mutations(random, subject)
    drawn = random.choices(ATTACHMENTS, weights=_ATTACHMENT_WEIGHTS)[0]
    attachment = attachment or drawn
    if any(mutation.mistake in _SPLITS for mutation in mutations):
        attachment = SCHEDULED
    reported = [*subject.design.variables, RESULTS]
    if random.random() < 0.2:
        reported.remove(random.choice(reported))
    is_async = attachment == SCHEDULED
    style = Style(
        is_async=is_async,
        raises=random.random() < 0.5,
        drops_refused=random.random() < 0.3,
        checks_network=random.random() < 0.5 or is_async or NETWORK not in reported,
    )
    return Case(
        seed=seed,
        subject=subject,
        mutations=mutations,
        attachment=attachment,
        style=style,
        reported=tuple(reported),
        command=random.choice(["ci", "conform", "conform"]),
        is_strict=random.random() < 0.5,
        keeps_trace=random.random() < 0.4,
    )


def _mutations(random: Random, subject: Subject) -> tuple[Mutation, ...]:
    if random.random() < 0.12:
        return ()
    groups = _groups(subject)
    relapses = _relapses(subject)
    is_relapse = random.random() < 0.35
    first = random.choice(relapses if is_relapse else random.choice(groups))
    if random.random() >= (0.5 if is_relapse else 0.2):
        return (first,)
    plain = [m for group in groups for m in group if m.mistake not in _SPLITS]
    others = [mutation for mutation in plain if mutation.step != first.step]
    if is_relapse:  # A difference of effects is sure to show, and so to come in between.
        others = [mutation for mutation in others if isinstance(mutation.old, Effect)] or others
    second = random.choice(others)
    return (second, first) if first.mistake in _SHADOWS else (first, second)


def _relapses(subject: Subject) -> list[Mutation]:
    """The ways for code to have a mistake of which there is a trace."""
    design = subject.design
    flaw = subject.flaw
    found = [flaw, subject.unrepaired]
    if can_be_shadowed(flaw, design):
        if any(step.name == CRASH for step in design.steps):
            found += [replace(flaw, mistake=Mistake.FLAW_ON_DISK)] * 2
        if any(step.answer and step.answer.variable == flaw.old.variable for step in design.steps):
            found += [replace(flaw, mistake=Mistake.FLAW_IN_RESULT)] * 2
    return found


@lru_cache(maxsize=4)
def _groups(subject: Subject) -> list[list[Mutation]]:
    """All other mutations, in groups that are drawn equally often."""
    design = subject.design
    weakened = _weakened(design)
    steps = [step for step in design.steps if step.name != CRASH]
    groups = [
        dropped_guards(design),
        weakened,
        _elusive(subject.seed, design, weakened),
        dropped_effects(design),
        _changed_effects(design),
        [
            Mutation(Mistake.WRONG_RESULT, step.name, step.answer, wrong)
            for step in steps
            if step.answer
            for wrong in _wrong_answers(design, step.answer)
        ],
        _splits(design),
    ]
    if len(steps) < len(design.steps):
        changed = {effect.variable for effect in design.step(CRASH).effects}
        kept = [name for name in (*design.sets, COUNT) if name not in changed]
        groups.append(
            [Mutation(Mistake.LOST_IN_CRASH, CRASH, new=Effect(Verb.CLEAR, name)) for name in kept]
        )
    return [group for group in groups if group]


def _splits(design: Design) -> list[Mutation]:
    """The harmful ways to split a step, and a few harmless ones."""
    steps = [step for step in design.steps if step.name != CRASH]
    splits = [Mutation(Mistake.SPLIT_BY_OVERLAP, step.name, pause=0) for step in steps]
    if len(steps) < len(design.steps):
        for step in steps:
            pauses = range(1, len(step.effects))
            splits += [Mutation(Mistake.SPLIT_BY_CRASH, step.name, pause=at) for at in pauses]

    def is_harmful(split: Mutation) -> bool:
        code = Machine(mutated(design, split), Style(is_async=True))
        return truth_about(code, Machine(design), design.variables).is_harmful

    return [split for place, split in enumerate(splits) if place % 6 == 1 or is_harmful(split)]


def _weakened(design: Design) -> list[Mutation]:
    return [
        replace(dropped, mistake=Mistake.GUARD_WEAKENED, new=Either((dropped.old, excuse)))
        for dropped in dropped_guards(design)
        for excuse in conditions_of(design)
        if excuse != dropped.old
    ]


def _elusive(seed: int, design: Design, weakened: list[Mutation]) -> list[Mutation]:
    """Weakened guards that stop each shortest counterexample of their guard, but no longer one."""
    shortest = {
        (dropped.step, dropped.old): Machine(mutated(design, dropped)).counterexample(design.claims)
        for dropped in dropped_guards(design)
    }
    needed = [mutation for mutation in weakened if shortest[mutation.step, mutation.old]]
    found = []
    for mutation in Random(seed).sample(needed, min(len(needed), 20)):
        run = Machine(mutated(design, mutation)).counterexample(design.claims)
        if run and len(run) > len(shortest[mutation.step, mutation.old]):
            found.append(mutation)
    return found


def _changed_effects(design: Design) -> list[Mutation]:
    found = []
    for step in design.steps:
        if step.name == CRASH:
            continue
        changed = {effect.variable for effect in step.effects}
        for old in step.effects:
            others = [new for new in effects_of(design) if new.variable not in changed]
            if old.verb is Verb.REMOVE:
                others += [Effect(Verb.CLEAR, old.variable)] * 3
            found += [Mutation(Mistake.EFFECT_CHANGED, step.name, old, new) for new in others]
    return found


def _wrong_answers(design: Design, answer) -> list:
    others = [name for name in (*design.sets, COUNT) if name != answer.variable]
    return [replace(answer, offset=1), *(replace(answer, variable=name) for name in others)]
