"""Adds the history that a spec's rules derive to the states that an adapter shows."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from quorate.language.instance import Instance
from quorate.language.observable.reported import ClaimTracker, ReportStyle, reported_semantics
from quorate.language.semantics import SAFETY
from quorate.language.values.labels import Label
from quorate.traces.partial_states import IGNORE, AnyOf, Named
from quorate.traces.trace import Trace

from .coverage import shows_anything

HIDDEN = (type(IGNORE), AnyOf)
"""The classes of the markers by which an adapter hides a value."""


class ShownStep(NamedTuple):
    """The code's state after a step. There is no `label` at the start, or after a refusal."""

    label: Label | None
    shown: Named


def shown_steps(trace: Trace, states: Iterable[Named]) -> list[ShownStep]:
    """Pair the code's states with the first steps of a trace."""
    return list(map(ShownStep, (None, *trace.labels), states))


def without_hidden(shown: Named) -> Named:
    """The variables of which an adapter shows something. Rules may derive the others."""
    return {name: value for name, value in shown.items() if shows_anything(value)}


def truth_by_history(
    instance: Instance, run: Iterable[ShownStep], claims: Iterable[str]
) -> dict[str, bool]:
    """The truth, at the end of a run, of those claims that derived variables decide."""
    if instance.spec is None:
        return {}
    semantics = reported_semantics(instance, ReportStyle(hidden=HIDDEN))
    if not semantics.rules:
        return {}
    tracker = ClaimTracker(semantics, skipped=semantics.claims)
    derived = set(tracker.derivable)
    states: list[Named] = []
    for step in run:
        shown = without_hidden(step.shown)
        derived -= shown.keys()
        tracker.observe(shown, step.label)
        states = [*states[-1:], tracker.state]
    truth = {}
    for name in semantics.claims.keys() & claims:
        span = 2 if semantics.claims[name].kind.of_steps else 1
        if len(states) >= span:
            result = semantics.truth(name, states[-span:])
            if result.gap is None and result.read & derived:
                truth[name] = result.value
    return truth


def history_shows_claim(instance: Instance, trace: Trace, states: Iterable[Named]) -> bool:
    """True if the code's own history has the violation, or the witness, of a trace."""
    name = trace.meta.property
    is_witness = all(kind.value != trace.meta.property_kind for kind in SAFETY)
    return truth_by_history(instance, shown_steps(trace, states), [name]).get(name) is is_witness
