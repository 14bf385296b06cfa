"""Tells the later stages, and the user, what code that makes choices has reached."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

import numpy as np

from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.language.base.kinds import Kind
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.support.plurals import counted

from ..reach import CodeChoices
from .search import TransitionTester

_IDLE = "let the code do that work, or take the outcome that changes nothing out of the spec"


def choices_of(tester: TransitionTester) -> CodeChoices:
    """The choices that the code has made in an instance."""
    spec = tester.spec
    moves = tester.moves
    ways: dict[int, list[int]] = {}
    for way in sorted(tester.done.reach.ways.values()):
        if not way.is_unsure:
            state = spec.state_after(way.start, way.moves, way.length)
            ways.setdefault(state, moves.edge[list(way.moves)].tolist())
    covered = np.flatnonzero(tester.done.covered)
    sources = moves.state[moves.source[covered]].tolist()
    targets = moves.state[moves.target[covered]].tolist()
    labels = map(spec.label, covered.tolist())
    reach = tester.done.reach
    starts = (moves.state.item(way.start) for way in reach.ways.values() if not way.is_unsure)
    rounds = (spec.run_of(moves.source.item(first), own) for first, own in reach.rounds.items())
    taken = zip(sources, labels, targets, strict=True)
    return CodeChoices(ways, spec.values, taken, starts, rounds)


def unreached(testers: Sequence[TransitionTester]) -> Iterator[Omission]:
    """Say how much of the graphs the code reaches, and name the actions in which it never acts."""
    choosing = [tester for tester in testers if tester.has_chosen]
    if not choosing or any(tester.done.failures for tester in testers):
        return
    states = starts = 0
    for tester in choosing:
        ways = tester.done.reach.ways
        passed = tester.moves.target[tester.done.covered].tolist()
        states += len({tester.moves.state.item(position) for position in (*ways, *passed)})
        starts += len({way.start for way in ways.values()})
    every = sum(tester.graph.states for tester in choosing)
    subject = f"{states:,} of {counted(every, 'state')}"
    if starts < (initial := sum(len(tester.moves.initial) for tester in choosing)):
        subject += f", and begins in {starts:,} of the {initial:,} initial ones"
    yield OmissionKind.UNCHOSEN_OUTCOME.of(subject)
    if any(map(_is_unsure_at_work, choosing)):
        yield Variant.HIDDEN_CHOICE.of()
    taken, changing, able = (set().union(*x) for x in zip(*map(_actions, testers), strict=True))
    faults = {x.name for x in testers[0].instance.ir.actions if x.kind in BY_ENVIRONMENT}
    for name in sorted((taken & able) - changing - faults):
        yield replace(OmissionKind.UNDRIVEN_ACTION.of(name), own_remedy=_IDLE)


def _is_unsure_at_work(tester: TransitionTester) -> bool:
    """True if a hidden choice keeps a step from being tested. Code that is down has none."""
    spec = tester.spec
    unsure = (position for position, way in tester.done.reach.ways.items() if way.is_unsure)
    kinds = ({spec.label(move).kind for move in spec.moves_from(position)} for position in unsure)
    return not all(Kind.RESTART in own and own.issubset(BY_ENVIRONMENT) for own in kinds)


def recovery_actions(testers: Sequence[TransitionTester]) -> tuple[str, ...]:
    """The background actions that only a fault in the middle of the code's work enables."""
    usual = set[str]()
    after_faults = set[str]()
    for tester in (tester for tester in testers if tester.choice_judge.background):
        spec = tester.spec
        passed = {*tester.done.reach.ways, *tester.moves.target[tester.done.covered].tolist()}
        moves = [move for position in passed for move in spec.moves_from(position)]
        usual.update(spec.label(move).action for move in moves)
        faults = [move for move in moves if spec.label(move).kind in BY_ENVIRONMENT]
        ends = tester.moves.target[faults].tolist()
        enabled = {spec.label(move).action for end in ends for move in spec.moves_from(end)}
        after_faults |= enabled.intersection(tester.choice_judge.background)
    return tuple(sorted(after_faults - usual))


def _actions(tester: TransitionTester) -> tuple[set[str], ...]:
    """The actions that the code has taken, those with which it has changed the state, and all
    that can change it.
    """
    graph = tester.graph
    edges = tester.moves.edge[tester.done.covered]
    changes = graph.source != graph.target
    actions = tester.instance.ir.actions
    groups = graph.action[edges], graph.action[edges[changes[edges]]], graph.action[changes]
    return tuple({actions[at].name for at in np.unique(group).tolist()} for group in groups)
