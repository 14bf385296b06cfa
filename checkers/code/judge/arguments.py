r"""Tells which steps of a module are the same call to the code.

In `\E job \in waiting : Take(job)`, a caller may name the job, or the code may pick it. Only the
adapter tells which: an argument that its method does not take is the code's choice.
"""

from __future__ import annotations

from collections.abc import Collection, Hashable, Mapping
from dataclasses import dataclass, field

from quorate.harness.adapter import omitted_arguments
from quorate.language.instance import Instance
from quorate.language.values.labels import Label


@dataclass(frozen=True)
class OpenArguments:
    """The parameters of each action that the code is not told."""

    omitted: Mapping[str, Collection[str]] = field(default_factory=dict)

    @classmethod
    def of(cls, instance: Instance, adapter: object) -> OpenArguments:
        """Those of an adapter. A class has none, since it says with `choose` what is open."""
        return cls(omitted_arguments(adapter, instance.ir) if instance.spec is None else {})

    def call_of(self, label: Label) -> Hashable:
        """The part of a label that the code is told."""
        omitted = self.omitted.get(label.action, ())
        return label.action, tuple(x for x in label.parameters if x[0] not in omitted)

    def are_alike(self, first: Label, second: Label) -> bool:
        """True if the code gets the same call for two steps."""
        return self.call_of(first) == self.call_of(second)


NONE_OPEN = OpenArguments()
