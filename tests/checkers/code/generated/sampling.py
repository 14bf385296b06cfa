"""Draws the case of a seed."""

from __future__ import annotations

from dataclasses import replace
from functools import lru_cache
from random import Random

from .cases import (
    ATTACHMENTS,
    NATIVE,
    PROGRAM,
    SCHEDULED,
    SPLITS,
    AdapterMistake,
    AdapterStyle,
    Case,
    Restart,
)
from .designs import (
    COUNT,
    CRASH,
    INVISIBLE,
    NETWORK,
    TWICE,
    Design,
    Effect,
    Either,
    Member,
    Memory,
    Mistake,
    Mutation,
    Tallied,
    Verb,
    mutated,
    reads,
)
from .drawing import (
    FIRST_VARIED,
    Subject,
    can_be_shadowed,
    conditions_of,
    dropped_effects,
    dropped_guards,
    effects_of,
    subject_of,
)
from .networks import BAG, LOSSY, MAILBOXES
from .search import RESULTS, Machine, truth_about
from .servers import Background, Style

CASES_PER_SUBJECT = 25
"""Neighbouring seeds share a spec, which is then compiled once."""
_ATTACHMENT_WEIGHTS = (4, 1, 2, 2, 2)  # Scheduled code costs ten times as much as the rest.
_FIRST_EARLY_SEND = 8000
_FIRST_TIMED = 20_000
_FIRST_NATIVE = 30_000
_SHADOWS = Mistake.FLAW_ON_DISK, Mistake.FLAW_IN_RESULT

_subject_of = lru_cache(maxsize=4)(subject_of)


def case_of(seed: int, attachment: str | None = None) -> Case:
    """The case of a seed. `attachment` replaces the drawn one, if it can take the code."""
    subject = _subject_of(seed // CASES_PER_SUBJECT)
    random = Random(f"case {seed}")
    case = _plain_case(random, seed, subject, attachment)
    if seed >= _FIRST_NATIVE:
        return _as_native_test(random, case)
    if subject.seed >= FIRST_VARIED:
        case = _varied(random, case)
    return _with_timers(random, case) if seed >= _FIRST_TIMED else case


def _plain_case(random: Random, seed: int, subject: Subject, attachment: str | None) -> Case:
    mutations = _mutations(random, subject)
    drawn = random.choices(ATTACHMENTS, weights=_ATTACHMENT_WEIGHTS)[0]
    attachment = attachment or drawn
    if any(mutation.mistake in SPLITS for mutation in mutations):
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
    command = random.choice(["ci", "conform", "conform"])
    random.random()  # Without this draw, the seeds that tests name would have other cases.
    return Case(
        seed=seed,
        subject=subject,
        mutations=mutations,
        attachment=attachment,
        style=style,
        reported=tuple(reported),
        command=command,
        keeps_trace=random.random() < 0.4,
    )


def _varied(random: Random, case: Case) -> Case:
    random.randrange(3)  # This draw too keeps the cases of the seeds.
    case = replace(
        case,
        restart=random.choice(list(Restart)),
        style=replace(case.style, catches=random.random() < 0.2),
    )
    variations = None, _with_memory, _with_background, _with_wrong_adapter, _with_unusual_adapter
    if variation := random.choices(variations, weights=(22, 28, 12, 20, 18))[0]:
        case = variation(random, case)
    design = case.subject.design
    if case.attachment == PROGRAM and (case.adapter or design.network in (BAG, MAILBOXES)):
        case = replace(case, attachment="IN_PROCESS")
    if case.attachment == PROGRAM or case.adapter in (AdapterStyle.SUBCLASS, AdapterStyle.SOCKET):
        case = replace(case, restart=Restart.IN_PLACE)
    # Code may rely on a network of an unusual shape only if Quorate is told that it is one.
    can_name = design.has_network and case.attachment != PROGRAM
    names_network = can_name and (case.is_split or random.random() < 0.3)
    is_async = case.attachment == SCHEDULED
    if is_async and not _needs_scheduler(case) and random.random() < 0.6:  # It costs the most.
        case = replace(case, attachment="IN_PROCESS")
        is_async = False
    must_check = is_async or not (design.network.is_set or names_network)
    style = replace(
        case.style,
        is_async=is_async,
        checks_network=case.style.checks_network or must_check,
    )
    return replace(case, style=style, names_network=names_network)


def _needs_scheduler(case: Case) -> bool:
    return case.is_split or bool(case.style.background or case.adapter)


def _with_memory(random: Random, case: Case) -> Case:
    """Most such mutations are harmless, so look at a few."""
    group = random.choice(_memories(case.subject.design))
    attempts = 1 if group[0].mistake in INVISIBLE else random.choice([1, 5, 5])
    for mutation in random.choices(group, k=attempts):
        case = replace(case, mutations=(mutation,))
        if case.truth.is_harmful:
            break
    return case


@lru_cache(maxsize=4)
def _memories(design: Design) -> list[list[Mutation]]:
    """The mutations for each kind of state that the spec lacks."""
    steps = [step.name for step in design.own_steps]
    guards = dropped_guards(design)
    needed = [m for m in guards if Machine(mutated(design, m)).counterexample(design.claims)]
    effects = dropped_effects(design)
    found = [Mutation(Memory.STATISTICS, step, counted=step) for step in steps]
    for effect in effects:
        if any(reads(guard.old, effect.old.variable) for guard in guards):
            found += [replace(effect, mistake=kind) for kind in (Memory.CACHE, Memory.STALE_CACHE)]
        if effect.step != CRASH:
            new = replace(effect.old, only_if=Member(TWICE, is_in=False))
            kind = Memory.EFFECT_AFTER_REPEAT
            found.append(replace(effect, mistake=kind, new=new, counted=effect.step))
    for guard in needed:
        for kind, excuse, counted in (
            (Memory.GUARD_COUNTS, Tallied(), [*steps, CRASH] if design.has_crash else steps),
            (Memory.GUARD_AFTER_REPEAT, Member(TWICE), steps),
            (Memory.GUARD_ON_RETRY, Member(TWICE), [guard.step]),
        ):
            new = Either((guard.old, excuse))
            found += [replace(guard, mistake=kind, new=new, counted=step) for step in counted]
    groups = [[mutation for mutation in found if mutation.mistake is kind] for kind in Memory]
    return [group for group in groups if group]


def _with_background(random: Random, case: Case) -> Case:
    design = case.subject.design
    places = list(Background)
    if design.network is LOSSY:  # A loss takes no lock, so it could overtake a late send.
        places.remove(Background.LATE_TASK)
    sends = [m for m in dropped_effects(design) if m.old.variable == NETWORK]
    sends = [m for m in sends if design.step(m.step).effects[1:]]
    if case.seed >= _FIRST_EARLY_SEND and sends and design.has_crash:
        # A task sends while the pool job still writes.
        early = replace(random.choice(sends), mistake=Mistake.SPLIT_BY_CRASH, pause=1)
        style = replace(case.style, background=Background.POOL_AND_TASK)
        return replace(case, mutations=(early,), attachment=SCHEDULED, style=style)
    torn = [(split,) for split in _splits(design) if split.pause] or [case.mutations]
    return replace(
        case,
        mutations=random.choice([(), case.mutations, random.choice(torn)]),
        attachment=SCHEDULED,
        style=replace(case.style, background=random.choice(places)),
    )


def _with_wrong_adapter(random: Random, case: Case) -> Case:
    """The code is right, or has a mistake that the adapter hides."""
    design = case.subject.design
    hidden = _hidden_by_adapters(case.subject)
    mistake = random.choice([mistake for mistake in hidden if hidden[mistake]])
    target, mutation = random.choice(hidden[mistake])
    needs_host = mistake in (AdapterMistake.KEEPS_OBJECT, AdapterMistake.DROPS_NEW_OBJECT)
    return replace(
        case,
        adapter=mistake,
        target=target,
        mutations=(mutation,) if mutation and random.random() < 0.7 else (),
        attachment=SCHEDULED if needs_host or random.random() < 0.1 else "IN_PROCESS",
        restart=Restart.NEW_OBJECT if needs_host else case.restart,
        reported=(*design.variables, RESULTS),
    )


def _hidden_by_adapters(subject: Subject) -> dict[AdapterMistake, list[tuple]]:
    """The targets of each mistake, each with a mutation of the code that may then go unseen."""
    design = subject.design
    known = [(mutation.step, mutation) for mutation in (subject.flaw, subject.unrepaired)]
    mutations = [*_relapses(subject), *(m for group in _groups(subject) for m in group)]
    of_crashes = Mistake.LOST_IN_CRASH, Mistake.FLAW_ON_DISK
    losses = [(CRASH, mutation) for mutation in mutations if mutation.mistake in of_crashes]
    spec = Machine(design)
    states = [spec.shown(state, design.variables) for state, _ in spec.reachable()]
    changing = {name for state in states for name, value in state.items() if value}
    effects = [m for m in dropped_effects(design) if m.old.variable in changing]
    return {
        AdapterMistake.NEVER_CALLS: known,
        AdapterMistake.LACKS_CASE: losses or known,
        AdapterMistake.PLAYS_STEP: [*known, *losses[:1]],
        AdapterMistake.HAS_GUARD: [(subject.unrepaired.step, subject.unrepaired)],
        AdapterMistake.ECHOES: [(mutation.old.variable, mutation) for mutation in effects],
        AdapterMistake.SWALLOWS: [(s.name, None) for s in design.own_steps if not s.answer],
        AdapterMistake.KEEPS_OBJECT: losses,
        AdapterMistake.DROPS_NEW_OBJECT: losses,
    }


def _with_unusual_adapter(random: Random, case: Case) -> Case:
    adapter = random.choice([style for style in AdapterStyle if style is not AdapterStyle.SYSTEM])
    attachment = SCHEDULED if case.attachment == SCHEDULED else "IN_PROCESS"
    if adapter is AdapterStyle.SOCKET:
        attachment = random.choice(["PROCESS_NETWORK", "CLIENT_ONLY", "IN_PROCESS"])
    if adapter in (AdapterStyle.THREAD, AdapterStyle.FORKS):
        attachment = "IN_PROCESS"
    if adapter is AdapterStyle.IGNORES_REFUSALS:
        # The search takes a refusal to be visible, so the code gets no mistake that adds one.
        style = replace(case.style, raises=True)
        case = replace(case, style=style, mutations=(case.subject.unrepaired,))
    mutations = () if case.is_split or random.random() < 0.6 else case.mutations
    return replace(case, adapter=adapter, attachment=attachment, mutations=mutations)


def _with_timers(random: Random, case: Case) -> Case:
    """Scheduled code with a background loop, behind a `System` or a plain session."""
    is_system = random.random() < 0.6
    case = replace(
        case,
        attachment=SCHEDULED,
        adapter=AdapterStyle.SYSTEM if is_system else None,
        target="",
        restart=Restart.SHARED_DISK if is_system else case.restart,
        style=replace(case.style, is_async=True, checks_network=True, patrol=()),
    )
    wipe = Effect(Verb.CLEAR, random.choice(case.subject.design.sets))
    wiping = replace(case, mutations=(), style=replace(case.style, patrol=(wipe,)))
    is_visible = wipe.variable in case.reported and wiping.truth.is_harmful
    return wiping if is_visible and random.random() < 0.4 else case


def _as_native_test(random: Random, case: Case) -> Case:
    """Half of these cases split a step, since crashes and overlaps are what this way adds."""
    design = case.subject.design
    if design.network in (BAG, MAILBOXES):  # The glue of a program shows a plain list of messages.
        return replace(case, attachment="IN_PROCESS") if case.attachment == PROGRAM else case
    splits = [(split,) for split in _splits(design)]
    return replace(
        case,
        attachment=NATIVE,
        mutations=random.choice([case.mutations, random.choice(splits or [()])]),
        names_network=design.has_network,
        style=replace(case.style, is_async=True, checks_network=True),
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
    plain = [m for group in groups for m in group if m.mistake not in SPLITS]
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
        if design.has_crash:
            found += [replace(flaw, mistake=Mistake.FLAW_ON_DISK)] * 2
        if any(step.answer and step.answer.variable == flaw.old.variable for step in design.steps):
            found += [replace(flaw, mistake=Mistake.FLAW_IN_RESULT)] * 2
    return found


@lru_cache(maxsize=4)
def _groups(subject: Subject) -> list[list[Mutation]]:
    """All other mutations, in groups that are drawn equally often."""
    design = subject.design
    weakened = _weakened(design)
    steps = design.own_steps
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
    if design.has_crash:
        changed = {effect.variable for effect in design.step(CRASH).effects}
        kept = [name for name in (*design.sets, COUNT) if name not in changed]
        groups.append(
            [Mutation(Mistake.LOST_IN_CRASH, CRASH, new=Effect(Verb.CLEAR, name)) for name in kept]
        )
    return [group for group in groups if group]


@lru_cache(maxsize=4)
def _splits(design: Design) -> list[Mutation]:
    """The harmful ways to split a step, and a few harmless ones."""
    steps = design.own_steps
    splits = [Mutation(Mistake.SPLIT_BY_OVERLAP, step.name, pause=0) for step in steps]
    if design.has_crash:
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
