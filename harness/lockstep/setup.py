"""Makes the sessions of an adapter, in the same way for campaigns, replays and all other runs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

from quorate.language.declare.processes import ProcessTable
from quorate.language.ir.nodes import SpecIR
from quorate.language.ir.types import is_string
from quorate.language.ir.walk import types_of
from quorate.language.semantics import Semantics

from ..adapter import AnyAdapter, AttachedSpec, Control, LayeredAdapter, background_actions
from .external import ExternalAdapter
from .option_names import require_known_options
from .results import SpecResults
from .steps import is_passive

NO_NUMBER = "unused"
"""Replaces a parameter for one run, to show if the adapter reads it."""


@dataclass(frozen=True)
class SessionSetup:
    """All that a session has to know of its spec.

    `patience` is the time to wait after each step for a `ReportsQuiescence` session to become
    quiet. `texts` are the variables that may hold strings. `processes` are those of the spec, which
    a session on the scheduled loop has steered. What steps return is compared with `results`. An
    `ExternalAdapter` gets `semantics`, and a `LayeredSession` gets `spec`.

    Make it once for many sessions, since `results` has a cache. A caller that judges the results of
    steps itself replaces that field with None.
    """

    adapter: AnyAdapter
    patience: float
    variables: tuple[str, ...]
    texts: frozenset[str]
    processes: Sequence[ProcessTable]
    semantics: Semantics | None
    results: SpecResults | None
    is_passive: bool
    spec: AttachedSpec | None = None

    @classmethod
    def of(
        cls,
        ir: SpecIR,
        semantics: Semantics | None,
        processes: Sequence[ProcessTable],
        adapter: AnyAdapter,
        patience: float = 10.0,
    ) -> SessionSetup:
        """The setup for runs of a spec. The `processes` are those of its instance or of a trace."""
        require_known_options(type(adapter))
        spec = AttachedSpec(ir, semantics, bool(processes))
        if isinstance(adapter, LayeredAdapter):
            adapter.fit_to(spec)
        if isinstance(adapter, ExternalAdapter):
            adapter.require_actions(ir)
        return cls(
            adapter=adapter,
            patience=patience,
            variables=tuple(variable.name for variable in ir.variables),
            texts=with_strings(ir),
            processes=processes,
            semantics=semantics,
            results=SpecResults.of(semantics, adapter),
            is_passive=is_passive(ir),
            spec=spec,
        )

    @cached_property
    def background(self) -> tuple[str, ...]:
        """The adapter's `background_actions`."""
        return background_actions(self.adapter)

    @property
    def call_limit(self) -> float:
        """The seconds that one call of a session may take."""
        return call_limit(self.patience, self.adapter, self.processes)

    @property
    def idle_limit(self) -> float:
        """The same for a call that does not use our processor. A program keeps its own time."""
        return self.call_limit if isinstance(self.adapter, ExternalAdapter) else self.patience


def call_limit(seconds: float, adapter: AnyAdapter, processes: Sequence[ProcessTable]) -> float:
    """The time for a call of a session. Steering its processes may take many runs in one."""
    if isinstance(adapter, ExternalAdapter):
        return adapter.longest_call(seconds)
    return 20 * seconds if processes and adapter.control is Control.SCHEDULED else seconds


def with_strings(ir: SpecIR) -> frozenset[str]:
    """The variables that may hold strings."""
    return frozenset(v.name for v in ir.variables if any(map(is_string, types_of(v.type))))
