"""Judges the claims on the transitions that the code has taken just as the spec does.

Agreement is no pass if the spec itself breaks a claim there, since the code then breaks it too.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

import numpy as np

from quorate.language.ir.nodes import Property
from quorate.language.ir.walk import state_read
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.semantics import Semantics
from quorate.language.values.core import State
from quorate.language.values.labels import Trapped
from quorate.support.omissions import Omission

from ...judge.claims import broken_claim_doubt
from .search import TransitionTester

_REMEDY = "repair the spec and the code; `quorate check` shows the run"


def broken_in_agreement(
    testers: Sequence[TransitionTester], names: Collection[str] | None
) -> Iterator[Omission]:
    """A doubt for each claim, of some or all, that was false. Flaws are meant to break claims."""
    broken: dict[str, None] = {}
    for tester in testers:
        if tester.instance.flaws or not tester.done.covered.any():
            continue
        evaluate = AutoCapacityEvaluator(tester.instance, tester.instance)
        for claim in tester.instance.safety_claims(names):
            if claim.name not in broken and evaluate(partial(_is_broken, tester, claim)):
                broken[claim.name] = None
    for name in broken:
        yield replace(broken_claim_doubt(name, "as it is in the spec"), own_remedy=_REMEDY)


def _is_broken(tester: TransitionTester, claim: Property, semantics: Semantics) -> bool:
    for states in _cases(tester, claim):
        with suppress(Trapped):
            if not semantics.holds(claim.name, *states):
                return True
    return False


def _cases(tester: TransitionTester, claim: Property) -> Iterator[Sequence[State]]:
    """The states or steps that the code has shown, without those that the claim sees as equal."""
    graph = tester.graph
    edges = tester.moves.edge[tester.done.covered]
    steps = np.stack([graph.source[edges], graph.target[edges]], axis=1)
    numbers = np.unique(steps if claim.kind.of_steps else steps.reshape(-1, 1), axis=0)
    cases = ([tester.spec.values(number) for number in case] for case in numbers.tolist())
    if not tester.instance.compiled:
        yield from cases
        return
    read = state_read(claim.predicate)
    places = [place for place, name in enumerate(tester.spec.names) if name in read]
    views = set()
    for case in cases:
        view = tuple(state[place] for state in case for place in places)
        if view not in views:
            views.add(view)
            yield case
