"""Finds the effects of cores on which nothing that is compared with the spec depends."""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass
class UsedEffectClasses:
    """Classes of effects and messages, by their use. A session shares this with its copies."""

    read: set[type]
    """Those that the adapter has asked for."""
    unused: set[type] = field(default_factory=set)
    """Those that the session itself did nothing with."""

    def looked_at(self) -> dict[str, bool]:
        """The unused classes by name, each with True if the adapter has asked for it."""
        return {kind.__name__: issubclass(kind, tuple(self.read)) for kind in self.unused}
