"""Derives the history variables that a simulated session does not show."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.ir.types import NodeType
from quorate.language.observable.reported import ClaimTracker, ReportStyle, reported_semantics
from quorate.language.observable.reported.history import Occurrence
from quorate.language.values.reported import UNKNOWN, has_unknown
from quorate.traces.partial_states import IGNORE, Named

from ..lockstep.derived import HIDDEN, without_hidden
from .session import SimulatedSessionMixin
from .steps import DeliveryStep, RequestStep, RestartStep, Step, TimeoutStep
from .workload import targets_of

_NAMED = (Kind.REQUEST, Kind.CRASH, Kind.RESTART)
"""The kinds of step for which a simulation knows the spec's action."""


class SimulatedHistory:
    """Follows one run. `variables` are those of the hidden ones that the spec has rules for."""

    def __init__(
        self, instance: Instance, session: SimulatedSessionMixin, hidden: Collection[str]
    ) -> None:
        self._session = session
        self._actions = [action for action in instance.ir.actions if action.kind in _NAMED]
        names = (action.name for action in self._actions)
        triggers = frozenset[str | Kind]([*names, *_NAMED, Kind.TIMEOUT, Kind.DELIVER])
        semantics = reported_semantics(instance, ReportStyle(triggers=triggers, hidden=HIDDEN))
        self._tracker = ClaimTracker(semantics, skipped=semantics.claims)
        self.variables = [name for name in hidden if name in self._tracker.derivable]

    def after(self, step: Step | None, shown: Named) -> Named:
        """The `variables` after a step. One whose rule has failed is IGNORE."""
        self._tracker.observe_steps(without_hidden(shown), list(self._occurrences(step)))
        values = {name: self._tracker.state.get(name, UNKNOWN) for name in self.variables}
        return {name: IGNORE if has_unknown(value) else value for name, value in values.items()}

    def _occurrences(self, step: Step | None) -> Iterator[Occurrence]:
        match step:
            case RequestStep(label):
                yield Occurrence(label.kind, label.action, dict(label.parameters))
            case RestartStep(site):
                yield from self._fault(Kind.RESTART, site)
            case TimeoutStep():
                yield Occurrence(Kind.TIMEOUT)
            case DeliveryStep():
                yield Occurrence(Kind.DELIVER)
        if (answer := self._session.answered) is not None:
            yield Occurrence(answer.kind, answer.action, dict(answer.parameters))
        if self._session.crashed is not None:
            yield from self._fault(Kind.CRASH, self._session.crashed)

    def _fault(self, kind: Kind, site: str) -> Iterator[Occurrence]:
        """A crash or restart: once as a kind, and as each action that it stands for."""
        yield Occurrence(kind)
        universe = self._session.translation.shape.universe
        words = self._session.vocabulary
        for action in self._actions:
            if action.kind is kind and site in targets_of(action, universe, words):
                nodes = [p.name for p in action.parameters if isinstance(p.type, NodeType)]
                yield Occurrence(None, action.name, dict.fromkeys(nodes[:1], site))
