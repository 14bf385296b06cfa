"""What of a state was compared with an implementation's: who shows nothing is never wrong."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from ..language.values import Value
from .adapter import IGNORE, Named
from .compare import Difference, differences
from .show import record_fields, show


@dataclass
class Compared:
    """In how many states each variable was compared, and which parts of it were hidden in all."""

    times: dict[str, int] = field(default_factory=dict)
    hidden: dict[str, frozenset[str]] = field(default_factory=dict)
    effects: dict[str, bool] = field(default_factory=dict)
    """Kinds of effect, each true if some session looked at it."""

    def note_effects(self, looked_at: Mapping[str, bool]) -> None:
        """Take note of the effects of a session."""
        for name, seen in looked_at.items():
            self.effects[name] = seen or self.effects.get(name, False)

    def differences(self, expected: Named, shown: Named) -> tuple[Difference, ...]:
        """As `state_differences`, and takes note."""
        found: list[Difference] = []
        for name, value in expected.items():
            theirs = shown.get(name, IGNORE)
            if theirs is IGNORE:
                continue
            if value == theirs:
                self._note(name, frozenset())
                continue
            apart = tuple(differences(value, theirs, name))
            found += apart
            if not apart and shows_anything(theirs):
                self._note(name, frozenset(_hidden(theirs, name)))
        return tuple(found)

    def _note(self, name: str, hidden: frozenset[str]) -> None:
        self.times[name] = self.times.get(name, 0) + 1
        known = self.hidden.get(name)
        if known is None or known:
            self.hidden[name] = hidden if known is None else known & hidden

    def add(self, other: Compared) -> None:
        """Take over what was compared elsewhere."""
        self.note_effects(other.effects)
        for name, times in other.times.items():
            self.times[name] = self.times.get(name, 0) + times
            self.hidden[name] = self.hidden.get(name, other.hidden[name]) & other.hidden[name]


def shows_anything(value: Value) -> bool:
    """Whether a projected value shows anything."""
    if isinstance(value, Mapping) and value:
        return any(shows_anything(one) for one in value.values())
    return value is not IGNORE


def _hidden(value: Value, place: str) -> Iterator[str]:
    """The parts of a projected value that the adapter does not see."""
    if value is IGNORE:
        yield place
    elif isinstance(value, Mapping):
        for key, one in value.items():
            yield from _hidden(one, f"{place}[{show(key)}]")
    else:
        for name, one in record_fields(value):
            yield from _hidden(one, f"{place}.{name}")
