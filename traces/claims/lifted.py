"""A run of a refining spec that stands for a trace of an abstract one."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from ..formatting import step_text
from ..trace import Trace


@dataclass(frozen=True)
class LiftedTrace:
    """A run whose states map, `through` these refinements, to those of an abstract trace.

    `follows` has the index of the abstract state for each state of the run, up to a detour if
    there is one. The variables `ignored` may differ. `expanded` counts the states of the search.
    """

    run: Trace
    through: tuple[str, ...]
    follows: tuple[int, ...]
    ignored: tuple[str, ...]
    expanded: int

    @property
    def has_detour(self) -> bool:
        """True if the run ends in steps that do not follow the abstract trace."""
        return len(self.follows) < len(self.run)

    def abstract_step(self, step: int, abstract: Trace) -> int:
        """The step of the abstract trace that a step of the run takes or prepares."""
        return min(self.follows[:step][-1] + 1, len(abstract.labels)) if step else 0

    def lines(self, abstract: Trace) -> Iterator[str]:
        """The steps of the run, each with the abstract step that it takes."""
        about = " ".join([self.run.meta.model, *(f"+{flaw}" for flaw in self.run.meta.flaws)])
        ignored = f", ignoring {', '.join(self.ignored)}" if self.ignored else ""
        yield f"lifted to {about} through {', '.join(self.through)}{ignored}"
        for step, label in enumerate(self.run.labels, start=1):
            remark = ""
            if step >= len(self.follows):
                remark = "  (detour)"
            elif self.follows[step] != self.follows[step - 1]:
                remark = f"  = {step_text(abstract.labels[self.follows[step - 1]])}"
            yield f"{step:>3} {step_text(label)}{remark}"

    def document(self) -> dict[str, Any]:
        """The run as JSON data."""
        meta = self.run.meta
        return {
            "model": meta.model,
            "parameters": dict(meta.parameters),
            "flaws": list(meta.flaws),
            "through": list(self.through),
            "steps": [step_text(label) for label in self.run.labels],
            "follows": list(self.follows),
            "ignored": list(self.ignored),
            "detour": self.has_detour,
            "expanded": self.expanded,
        }
