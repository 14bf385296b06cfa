"""Judges the spec's claims in a state that code shows."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from quorate.language.semantics import ObservableSemantics
from quorate.language.values.core import State
from quorate.support.omissions import Cause, Omission, OmissionKind
from quorate.traces.differences import changed_values, state_differences, visible_variables
from quorate.traces.partial_states import IGNORE, Named


class ClaimTruth(NamedTuple):
    """The truth of a claim in the code's state, if the `hidden` variables are as in the spec.

    `holds` is None if the claim has no value there, for example because it raises an error.
    """

    name: str
    holds: bool | None
    hidden: tuple[str, ...] = ()

    @property
    def is_broken(self) -> bool:
        """True if it is false, whatever the adapter hides."""
        return self.holds is False and not self.hidden


def truths(
    semantics: ObservableSemantics, names: Iterable[str], states: Sequence[State], shown: Named
) -> Iterator[ClaimTruth]:
    """Judge claims with `shown` in place of the last state. Claims on steps need two states."""
    expected = dict(zip(semantics.variables, states[-1], strict=True))
    changed = changed_values(expected, shown)
    visible = visible_variables(expected, shown)
    for name in names:
        span = 2 if semantics.safety[name].of_steps else 1
        if len(states) < span:
            continue
        try:
            holds, read = semantics.claim_with(name, states[-span:], changed)
        except Exception:  # noqa: BLE001 - the code's values need not fit the spec's types
            yield ClaimTruth(name, None)
            continue
        if any(changed.get(variable) is IGNORE for variable in read):
            yield ClaimTruth(name, None)
        else:
            yield ClaimTruth(name, holds, tuple(sorted(read - visible)))


def broken_claims(
    semantics: ObservableSemantics, states: Sequence[State], shown: Named
) -> list[str]:
    """The claims that hold in a state or a step of the spec, but not with `shown` as its end."""
    if not state_differences(dict(zip(semantics.variables, states[0], strict=True)), shown):
        return []  # The code has not moved.
    names = semantics.safety
    broken = [truth.name for truth in truths(semantics, names, states, shown) if truth.is_broken]
    own = states[:1] if states[0] == states[-1] else states  # No claim forbids stuttering.
    of_design = {truth.name for truth in truths(semantics, broken, own, {}) if not truth.holds}
    return [name for name in broken if name not in of_design]


def broken_claim_doubt(claim: str, when: str) -> Omission:
    """The doubt about a claim that was false in a run which is no proof of a mistake."""
    doubt = OmissionKind.UNDECIDED_STEP.of(f"{claim} was false in the code's own state", when)
    remedy = "repair the code or the adapter; accept this doubt if that run cannot happen"
    return replace(doubt, own_remedy=remedy, own_cause=Cause.GUESSED)
