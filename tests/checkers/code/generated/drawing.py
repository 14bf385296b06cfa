"""Draws designs that hold, each with a flaw and with a condition that was added as a repair."""

from __future__ import annotations

from dataclasses import dataclass, replace
from itertools import combinations, islice, product
from random import Random

from .designs import (
    COUNT,
    CRASH,
    HIGHEST_COUNT,
    LOSE,
    NETWORK,
    Answer,
    Below,
    Claim,
    Condition,
    Design,
    Effect,
    Either,
    Member,
    Mistake,
    Mutation,
    NoOther,
    Step,
    Verb,
    mutated,
)
from .networks import LOSSY, NETWORKS, SET, Network
from .search import RESULTS, Machine, Run

FIRST_VARIED = 200
"""Subjects before this one have a set for a network, and only plain code and adapters."""
SETS = ("red", "green", "blue", "amber")
_STEP_NAMES = ("enrol", "ship", "trim", "settle", "revoke")
_FEWEST_STATES = 5
_MOST_STATES = 40
_MOST_FLAWED_STATES = 150

# Each seed has a theme: where its flaw is, and what the flaw's counterexample must have.
_THEMES = ("guard", "crash", "result", "late", "effect")


@dataclass(frozen=True)
class Subject:
    """A design with its history. `flaw` breaks the first claim, and `unrepaired` the last."""

    seed: int
    design: Design
    states: int
    flaw: Mutation
    unrepaired: Mutation
    is_module: bool
    lists_flaw: bool
    """True if the manifest has an instance with the flaw, so that `ci` replays it."""

    @property
    def picks_messages(self) -> bool:
        """See `module_text`."""
        return self.seed % 2 == 0


def subject_of(seed: int) -> Subject:
    random = Random(f"subject {seed}")
    theme = _THEMES[seed % len(_THEMES)]
    is_module = seed % 3 == 1 and theme != "result"  # An action of TLA+ has no result.
    networks = (None, *NETWORKS) if seed >= FIRST_VARIED else (None,)
    network = networks[seed % len(networks)]
    while True:
        design = _design(random, network, has_answers=not is_module, has_crash=theme == "crash")
        spec = Machine(design)
        states = [state for state, _ in islice(spec.reachable(), _MOST_STATES + 1)]
        taken = {move.step for state in states for move, _, _ in spec.allowed(state)}
        if not _FEWEST_STATES <= len(states) <= _MOST_STATES or len(taken) < len(design.steps):
            continue
        true = [c for c in _invariants(design) if all(spec.holds(s, c) for s in states)]
        random.shuffle(true)
        guards = dropped_guards(design)
        flaws = guards if theme in ("guard", "late") else dropped_effects(design)
        flaw = _breaking(random, spec, flaws, true, theme)
        repair = flaw and _breaking(random, spec, guards, true, random.choice(["guard", "late"]))
        if not repair:
            continue
        conditions = dict.fromkeys([flaw[1], repair[1]])
        claims = tuple(map(Claim, ("Safe", "Sound"), conditions))
        return Subject(
            seed=seed,
            design=replace(design, claims=claims),
            states=len(states),
            flaw=flaw[0],
            unrepaired=repair[0],
            is_module=is_module,
            lists_flaw=is_module or random.random() < 0.5,
        )


def dropped_guards(design: Design) -> list[Mutation]:
    """The crash is left out, since its guard is about the world and not the code."""
    steps = design.own_steps
    return [Mutation(Mistake.GUARD_DROPPED, s.name, old) for s in steps for old in s.conditions]


def dropped_effects(design: Design) -> list[Mutation]:
    steps = design.steps
    return [Mutation(Mistake.EFFECT_DROPPED, s.name, old) for s in steps for old in s.effects]


def conditions_of(design: Design) -> list[Condition]:
    members = [Member(name, is_in) for name in design.sets for is_in in (True, False)]
    counts = [Below(limit) for limit in range(1, HIGHEST_COUNT + 1)]
    others = [NoOther(name) for name in design.sets] if len(design.items) > 1 else []
    return [*members, *counts, *others]


def effects_of(design: Design) -> list[Effect]:
    changes = [Effect(verb, name) for name in design.sets for verb in (Verb.ADD, Verb.REMOVE)]
    return [*changes, Effect(Verb.RAISE, COUNT)]


def _design(
    random: Random, network: Network | None, *, has_answers: bool, has_crash: bool
) -> Design:
    """Items pass through a pipeline, to which chance adds conditions and effects.

    If no network is given, it may have a set of messages.
    """
    items = ("item1", "item2")[: random.choice([1, 2, 2, 2])]
    design = Design(items, SETS[: random.randint(3, 4)], (), network=network or SET)
    count = random.randint(3, 5)
    receiver = random.randrange(1, count) if network or random.random() < 0.5 else None
    steps = []
    for place in range(count):
        kind = "deliver" if place == receiver else random.choice(["request", "action", "timeout"])
        step = _step(random, design, place, kind if place else "request")
        if place + 1 == receiver:
            step = replace(step, effects=(*step.effects, Effect(Verb.ADD, NETWORK)))
        if has_answers and step.kind == "request" and random.random() < 0.7:
            step = replace(step, answer=Answer(random.choice([*design.sets, COUNT])))
        steps.append(step)
    if network is LOSSY:
        steps.append(Step(LOSE, "drop", (), ()))
    if has_crash or random.random() < 0.6:
        steps.append(_crash(random, design))
    return replace(design, steps=tuple(steps))


def _step(random: Random, design: Design, place: int, kind: str) -> Step:
    sets = design.sets
    conditions = random.sample(conditions_of(design), random.choice([0, 1, 1, 2]))
    if place and kind != "deliver":
        conditions.append(Member(sets[(place - 1) % len(sets)]))
    if random.random() < 0.15:
        conditions.append(Either(tuple(random.sample(conditions_of(design), 2))))
    conditions = list(dict.fromkeys(conditions))
    random.shuffle(conditions)
    guards = [(condition,) for condition in conditions]
    if len(conditions) > 1 and random.random() < 0.5:
        guards[:2] = [tuple(conditions[:2])]
    drawn = random.sample(effects_of(design), random.choice([0, 1, 1, 2]))
    drawn.append(Effect(Verb.ADD, sets[place]) if place < len(sets) else Effect(Verb.CLEAR, COUNT))
    effects = list({effect.variable: effect for effect in drawn}.values())
    random.shuffle(effects)
    return Step(_STEP_NAMES[place], kind, tuple(guards), tuple(effects))


def _crash(random: Random, design: Design) -> Step:
    volatile = random.sample(design.sets, random.choice([0, 1, 1, 2]))
    effects = [Effect(Verb.CLEAR, name) for name in volatile]
    if random.random() < 0.4:
        effects.append(Effect(Verb.RAISE, COUNT))
    guards = ((Below(random.randint(1, HIGHEST_COUNT)),),) if random.random() < 0.3 else ()
    return Step(CRASH, "crash", guards, tuple(effects))


def _invariants(design: Design) -> list[Condition]:
    """Candidates for claims: clauses of two or three conditions, each on another variable."""
    choices = [[Member(name), Member(name, is_in=False)] for name in design.sets]
    choices.append([Below(1), Below(HIGHEST_COUNT)])
    groups = [*combinations(choices, 2), *combinations(choices, 3)]
    clauses = [Either(options) for group in groups for options in product(*group)]
    return clauses + [Either((Member(name, is_in=False), NoOther(name))) for name in design.sets]


def _breaking(
    random: Random, spec: Machine, mutations: list[Mutation], true: list[Condition], theme: str
) -> tuple[Mutation, Condition] | None:
    """A mutation, and a condition that it breaks in the way of a theme."""
    for mutation in random.sample(mutations, len(mutations)):
        flawed = Machine(mutated(spec.design, mutation))
        runs = list(islice(flawed.reachable(), _MOST_FLAWED_STATES + 1))
        if len(runs) > _MOST_FLAWED_STATES:
            continue
        for condition in true[:12]:
            run = next((run for state, run in runs if not flawed.holds(state, condition)), None)
            if run and _fits(theme, spec, flawed, mutation, run):
                return mutation, condition
    return None


def _fits(theme: str, spec: Machine, flawed: Machine, mutation: Mutation, run: Run) -> bool:
    right = spec.along(run, (*spec.variables, RESULTS))
    wrong = flawed.along(run, (*spec.variables, RESULTS))
    parting = next(place for place in range(len(run)) if right[place] != wrong[place])
    later = [move.step for move in run[parting + 1 :]]
    match theme:
        case "late":
            return len(later) >= 2
        case "crash":
            return can_be_shadowed(mutation, spec.design) and CRASH in later[1:]
        case "result":
            answers_differ = any(a[1] != b[1] for a, b in zip(right, wrong, strict=True))
            cached = replace(mutation, mistake=Mistake.FLAW_IN_RESULT)
            return (
                answers_differ
                and can_be_shadowed(mutation, spec.design)
                and Machine(mutated(spec.design, cached)).along(run, [RESULTS])
                != spec.along(run, [RESULTS])
            )
    return True


def can_be_shadowed(flaw: Mutation, design: Design) -> bool:
    """True if code can have a flaw in a second copy of a set alone."""
    is_effect = flaw.mistake is Mistake.EFFECT_DROPPED
    return is_effect and flaw.step != CRASH and flaw.old.variable in design.sets
