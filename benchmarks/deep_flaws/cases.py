"""Chooses an instance with five to seven nodes for each built-in flaw."""

from __future__ import annotations

import math
import zlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from quorate.api.catalog.manifest import InstanceEntry
from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import find, manifests
from quorate.api.catalog.settings import CheckSettings, resolve_settings, with_defaults
from quorate.api.judging.reviewing import accepts
from quorate.language.bound_parameters import size_attributes
from quorate.language.ir.nodes import PropertyKind

_PER_NODE = "max_messages", "control_max_messages", "max_pre_votes", "max_joins", "numbers"
"""Bounds that have to grow with the nodes, or no quorum could form."""
_SAFETY = PropertyKind.ALWAYS.value, PropertyKind.STEP.value
_PROGRESS = tuple(kind.value for kind in PropertyKind if kind.of_runs)


@dataclass(frozen=True)
class FlawCase:
    """A flaw, with the manifest's instance that shows it."""

    model: Model
    entry: InstanceEntry

    @property
    def name(self) -> str:
        """The model and its flaws."""
        return f"{self.model.name}/{'+'.join(self.entry.flaws)}"

    @property
    def kind(self) -> str:
        """The kind of the claim that the flaw violates."""
        claim = self.model.properties.get(self.entry.violates or "")
        return claim.kind if claim else ""

    @property
    def shows_in_a_run(self) -> bool:
        """False if only a complete search can show the violation."""
        return self.kind in (*_SAFETY, *_PROGRESS)

    @property
    def is_for_tuning(self) -> bool:
        """True for the third of the cases on which engines may be tuned."""
        return zlib.crc32(self.name.encode()) % 3 == 0

    def enlarged(self) -> dict[str, int]:
        """The changed parameters: the largest set of nodes, and the bounds that depend on it."""
        values = with_defaults(self.model, self.entry.parameters)
        node_sets = size_attributes(self.model.spec).node_sets or ["ids"]
        nodes = max(node_sets, key=lambda name: int(values[name]))
        before = int(values[nodes])
        # A flaw that is shown with four nodes may need an even number.
        wanted = 6 if before == 4 else (5, 7)[zlib.crc32(self.name.encode()) % 2]
        sizes = (wanted, 5, before)
        size = next(size for size in sizes if accepts(self.model, {**values, nodes: size}))
        changes = {nodes: size}
        for name in filter(values.get, _PER_NODE):
            higher = range(int(values[name]) * math.ceil(size / before), 0, -1)
            changes[name] = next(n for n in higher if accepts(self.model, {**values, name: n}))
        return changes

    def settings(self) -> CheckSettings:
        """The check of the violated claim in the enlarged instance."""
        return resolve_settings(
            self.model,
            instance=self.entry.name,
            set_=[f"{name}={value}" for name, value in self.enlarged().items()],
            properties=[self.entry.violates or ""],
            symmetry=False,
        )


def flaw_cases(models: Sequence[str] = ()) -> Iterator[FlawCase]:
    """Each flaw of each protocol once, in the instance with its longest counterexample."""
    alike: dict[object, list[FlawCase]] = {}
    known = manifests()
    for name in models or known:
        model = find(name)
        for entry in model.instances:
            if entry.flaws and entry.violates:
                key = known[name].path.parent, entry.flaws
                alike.setdefault(key, []).append(FlawCase(model, entry))
    for cases in alike.values():
        yield max(cases, key=_preference)


def _preference(case: FlawCase) -> tuple[bool, bool, int]:
    return case.kind in _SAFETY, case.shows_in_a_run, case.entry.length or 0
