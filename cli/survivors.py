"""The mistakes that nobody notices, beside the reasons that a manifest has for them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from .manifest import SurvivorEntry
from .registry import Model

if TYPE_CHECKING:
    from ..checkers.mutation.judging import Judged


@dataclass(frozen=True)
class Score:
    """What came of the mistakes in a spec or an implementation: every one is in one of the first
    three.

    `stale` are reasons for mistakes that are not made any more, or that somebody notices.
    """

    noticed: tuple[Judged, ...]
    explained: tuple[tuple[Judged, SurvivorEntry], ...]
    left: tuple[Judged, ...]
    stale: tuple[SurvivorEntry, ...]

    @property
    def mistakes(self) -> int:
        """How many were made."""
        return len(self.noticed) + len(self.explained) + len(self.left)


def score(judged: Iterable[Judged], reasons: Sequence[SurvivorEntry], *, whole: bool) -> Score:
    """Sort what was judged; only a `whole` run tells what is stale."""
    noticed, explained, left = [], [], []
    for one in judged:
        reason = next((entry for entry in reasons if _about(entry, one)), None)
        if one.noticed:
            noticed.append(one)
        elif reason is not None:
            explained.append((one, reason))
        else:
            left.append(one)
    used = [reason for _, reason in explained]
    stale = tuple(one for one in reasons if one not in used) if whole else ()
    return Score(tuple(noticed), tuple(explained), tuple(left), stale)


def _about(entry: SurvivorEntry, one: Judged) -> bool:
    place = one.place
    same = entry.within == place.within and entry.mistake in ("", one.mistake)
    return same and entry.text in (place.text, place.source)


def reasons(model: Model, against: str | None) -> tuple[SurvivorEntry, ...]:
    """What the manifest says of mistakes in the spec, or in an implementation."""
    entries = model.manifest.explained_mutants() if model.manifest else ()
    return tuple(one for one in entries if one.implementation == (against or ""))
