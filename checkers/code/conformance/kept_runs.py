"""Keeps the runs that were drawn for a size. They depend on the spec alone, and not on the code."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple

from quorate.language.ir.capacity import Key
from quorate.traces.spec_run import SpecRun


class DrawnRuns(NamedTuple):
    """The best runs first, one to a failure of the spec, and the capacities that they need."""

    runs: Sequence[SpecRun]
    failing: SpecRun | None
    capacities: Mapping[Key, int]


@dataclass
class KeptRuns:
    """Holds runs under a text with all that they depend on. `read` and `write` may outlast it."""

    read: Callable[[str], DrawnRuns | None] = lambda _: None
    write: Callable[[str, DrawnRuns], None] = lambda *_: None
    _known: dict[str, DrawnRuns] = field(default_factory=dict)

    def keep(self, key: str, drawn: DrawnRuns) -> None:
        """Keep new runs."""
        self._known[key] = drawn
        with suppress(Exception):  # A class of the spec may refuse to be pickled.
            self.write(key, drawn)

    def recalled(self, key: str, adopt: Callable[[DrawnRuns], DrawnRuns]) -> DrawnRuns | None:
        """The runs, unless `adopt` fails for their values, as it may after a new import."""
        with suppress(Exception):  # Unpickling may raise anything.
            if drawn := self._known.get(key) or self.read(key):
                return adopt(drawn)
        return None
