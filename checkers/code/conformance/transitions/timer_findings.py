"""The part of a campaign's result that comes from the runs in which time passes."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace

from quorate.language.ir.nodes import SpecIR
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.suggestions import suggestion
from quorate.traces.claims.lassos import finite_runs_note

from ..result import Conformance, DivergenceGroup


@dataclass
class TimerFindings:
    """The outcome of the runs in which time has passed, in all instances.

    `explained` names the pending work of the runs in which all went well, and `unexplained` that
    of the others. `fair_steps` has the pairs of a fairness and an action that the code has taken,
    and `untested` those that could not be demanded of it.
    """

    failure: DivergenceGroup | None = None
    doubts: dict[str, DivergenceGroup] = field(default_factory=dict)
    omissions: list[Omission] = field(default_factory=list)
    explained: set[str] = field(default_factory=set)
    unexplained: set[str] = field(default_factory=set)
    fair_steps: set[tuple[str, str]] = field(default_factory=set)
    untested: set[tuple[str, str]] = field(default_factory=set)

    def added_to(
        self, result: Conformance, specs: Sequence[SpecIR], automatic: Collection[str]
    ) -> Conformance:
        """Add the doubts and the claims of progress, and take out the work that is explained."""
        settled = set(map(_function, self.explained)) - set(map(_function, self.unexplained))
        pending = tuple(x for x in result.comparison.pending if _function(x) not in settled)
        progress = {
            claim.name: self._steps_towards(claim.fairness)
            for spec in specs
            for claim in spec.properties
            if claim.kind.of_runs
        }
        tested = [name for name, actions in progress.items() if actions]
        unjudged = (limit for spec in specs for limit in finite_runs_note(spec, tested))
        actions = sorted({action.name for spec in specs for action in spec.actions})
        misspelt = (
            OmissionKind.UNUSED_ASSUMPTION.of(f"`{name}` in `automatic`", suggestion(name, actions))
            for name in automatic
            if name not in actions
        )
        return replace(
            result,
            comparison=replace(result.comparison, pending=pending),
            doubted=tuple(self.doubts.values()),
            progress=progress,
            unjudged=tuple(dict.fromkeys(unjudged)),
            left_out=(*result.left_out, *self.omissions, *misspelt, *self._assumed()),
        )

    def _steps_towards(self, fairness: Collection[str]) -> tuple[str, ...]:
        """The fair steps that the code has taken for a claim; none if another may be missing."""
        if any(name in fairness for name, _ in self.untested):
            return ()
        return tuple(sorted({action for name, action in self.fair_steps if name in fairness}))

    def _assumed(self) -> list[Omission]:
        if not (untested := {action for _, action in self.untested}):
            return []
        subject = f"that the code always takes {', '.join(sorted(untested))} by itself"
        if others := ", ".join(sorted({action for _, action in self.fair_steps} - untested)):
            subject += f", as it did {others}"
        limit = OmissionKind.OUT_OF_SCOPE.of(subject)
        remedy = "list it in `automatic`, and let `project` show a lasting effect of it"
        return [replace(limit, own_remedy=remedy)]


def _function(name: str) -> str:
    """The name of some pending work, without the line at which it waits."""
    return name.partition(" (")[0]
