"""Flow analysis across branches."""

from __future__ import annotations

from typing import Any

from ...ir.nodes import Local
from ...ir.types import Type
from ..core.alias_facts import UNLINKED, AliasTable
from ..core.builder import Builder
from ..core.typing_rules import join


def _copies(known: AliasTable) -> tuple[dict[Any, Any], ...]:
    return dict(known.facts), dict(known.orders), dict(known.places)


class BranchFlow:
    """Tracks narrowing, definitions and aliases through the arms of a branch, and merges them."""

    def __init__(self, body: Builder) -> None:
        self._body = body
        unit = body.unit
        self._narrowed = dict(body.narrowed)
        self._defined = set(unit.defined)
        self._stale = dict(unit[AliasTable].stale)
        self._known = _copies(unit[AliasTable])
        self._ends: list[tuple[dict[str, Type], set[str]]] = []
        self._types = None if unit.flow is None else dict(unit.flow)
        self._all_types: dict[str, Type] = {}
        self._all_stale = dict(unit[AliasTable].stale)
        self._all_known = _copies(unit[AliasTable])

    def enter(self, learnt: dict[str, Type]) -> None:
        """Start an arm."""
        unit = self._body.unit
        self._body.narrowed = {**self._narrowed, **learnt}
        unit.defined = set(self._defined)
        now = unit[AliasTable]
        now.stale = dict(self._stale)
        now.facts, now.orders, now.places = map(dict, self._known)
        unit.flow = None if self._types is None else dict(self._types)

    def restore_links(self) -> set[str]:
        """Undo the loss of links in an arm that jumps. Returns the locals to unlink where it lands.

        Otherwise the next round of a loop would lack them, although it never follows that arm.
        """
        facts = self._body.unit[AliasTable].facts
        before = self._known[0]
        named = {found.name for found in self._body.names.values() if isinstance(found, Local)}
        linked = (local for local in named & before.keys() if UNLINKED not in before[local])
        lost = {local for local in linked if before[local] | {UNLINKED} <= facts.get(local, set())}
        facts.update({local: facts[local] - {UNLINKED} for local in lost})
        return lost

    def leave(self, ended: bool) -> None:
        """End an arm; one that returned does not reach the meeting point."""
        unit = self._body.unit
        if ended and self._body.loop is not None:
            self._body.unlinked_at_return |= self.restore_links()
        # The result of a helper is bound in arms that end: what it shares is needed after them.
        now = unit[AliasTable]
        current: tuple[dict[Any, Any], ...] = now.facts, now.orders, now.places
        for new, old, merged in zip(current, self._known, self._all_known, strict=True):
            for key, facts in new.items() - old.items() if new != old else ():
                merged[key] = facts | merged.get(key, frozenset())
        for local, kind in (unit.flow or {}).items():
            self._all_types[local] = join(self._all_types.get(local, kind), kind) or kind
        if not ended:
            self._ends.append((dict(self._body.narrowed), set(unit.defined)))
            self._all_stale.update(unit[AliasTable].stale)

    def join(self) -> None:
        """Keep the facts that hold at the end of every arm that does not return."""
        unit = self._body.unit
        narrowed, defined = self._ends[0] if self._ends else (self._narrowed, self._defined)
        for other, names in self._ends[1:]:
            narrowed = {k: t for k, t in narrowed.items() if other.get(k) == t}
            defined = defined & names
        self._body.narrowed = dict(narrowed)
        unit.defined = set(defined)
        now = unit[AliasTable]
        now.stale = self._all_stale
        now.facts, now.orders, now.places = self._all_known
        if self._types is not None:
            unit.flow = {**self._types, **self._all_types}
