"""Parts that need each other: the availability of the whole, and the failures that stop it.

The condition under which a part is down becomes a binary decision diagram over the parts' own
failures, which are independent. So a rack or zone that several parts share counts once.
"""

from __future__ import annotations

import itertools
import math
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache

import networkx

from quorate.support.limits import Limit, LimitReached
from quorate.support.suggestions import unknown
from quorate.support.toml import TomlEntry

from . import units
from .figures import MetricValue

MEASURED = "measured"
"""As an availability: the share that was measured on the model."""
LISTED = 50
_KEYS = ("needs", "at_least", "availability", "fails", "repair")
_MOST_PARTS = 300
_MOST_NODES = 500_000
_UP = 0
_DOWN = 1


@dataclass(frozen=True)
class AvailabilityComponent:
    """A part works if it has not failed itself and `at_least` of its `needs` work.

    `down` is the share of time in which it has failed itself; None if that is `MEASURED`.
    """

    entry: TomlEntry
    needs: tuple[str, ...]
    at_least: int
    down: float | None

    def readings(self) -> Iterator[tuple[str, str, str]]:
        """The key, the text and the meaning of each of its rates."""
        for key in ("fails", "repair"):
            if text := self.entry.value.get(key):
                yield f"{self.entry.key}.{key}", text, units.rate_text(units.rate(text))


@dataclass(frozen=True)
class TopServiceAvailability:
    """A part that no other needs. `cuts` are the minimal sets of failures that stop it."""

    name: str
    unavailability: MetricValue
    cuts: tuple[tuple[str, ...], ...]
    more_cuts: bool
    single_points: tuple[str, ...]


def _down(entry: TomlEntry, keys: dict[str, TomlEntry]) -> float | None:
    given = keys.keys() & {"availability", "fails", "repair"}
    if given == {"availability"}:
        if keys["availability"].value == MEASURED:
            return None
        with keys["availability"].blamed():
            return float(f"{1 - units.probability(keys['availability'].value):.15f}")
    if given == {"fails", "repair"}:
        rates = []
        for key in (keys["fails"], keys["repair"]):
            with key.blamed():
                rates.append(units.rate(str(key.value)))
        return rates[0] / sum(rates) if rates[0] else 0.0
    if given or not keys.get("needs", entry).value or "needs" not in keys:
        raise entry.error("give either `availability`, or `fails` and `repair`")
    return 0.0


def _part(entry: TomlEntry, names: dict[str, TomlEntry]) -> AvailabilityComponent:
    keys = entry.table(_KEYS)
    needs = keys.take("needs", list[str], ())
    for name in needs:
        if name not in names:
            raise keys["needs"].error(unknown("part", name, names))
        if needs.count(name) > 1:
            raise keys["needs"].error(f"{name!r} is listed twice")
    at_least = len(needs)
    if "at_least" in keys:
        found = re.fullmatch(rf"([0-9]{{1,9}})(?: of {len(needs)})?", str(keys["at_least"].value))
        if not found or not 1 <= (at_least := int(found[1])) <= len(needs):
            example = f"{len(needs) // 2 + 1} of {len(needs)}"
            wanted = f'a number from 1 to {len(needs)}, or "{example}"'
            raise keys["at_least"].error(f"`needs` lists {len(needs)} parts, so write {wanted}")
    return AvailabilityComponent(entry, needs, at_least, _down(entry, keys))


class AvailabilityDiagram:
    """The table `[dependencies]`. Raises FileError, also for a circle."""

    def __init__(self, table: TomlEntry) -> None:
        entries = table.table()
        if not 0 < len(entries) <= _MOST_PARTS:
            raise table.error(f"list from 1 to {_MOST_PARTS} parts, not {len(entries)}")
        self.parts = {name: _part(entry, entries) for name, entry in entries.items()}
        self._graph = networkx.DiGraph({name: part.needs for name, part in self.parts.items()})
        if not networkx.is_directed_acyclic_graph(self._graph):
            circle = [edge[0] for edge in networkx.find_cycle(self._graph)]
            cycle = " needs ".join([*circle, circle[0]])
            raise entries[circle[0]].error(f"a circle, so none of these can start: {cycle}")

    def start_order(self) -> list[list[str]]:
        """Stages whose parts need only those of earlier stages."""
        return [sorted(one) for one in networkx.topological_generations(self._graph.reverse())]

    def wholes(self, measured: MetricValue | None) -> list[TopServiceAvailability]:
        """Judge each part that no other needs. `measured` is the model's unavailability."""
        for part in self.parts.values():
            if part.down is None and measured is None:
                raise part.entry.error(f'"{MEASURED}" needs a model and the answer to --share')
        tops = (name for name, needed in self._graph.in_degree if not needed)
        return [self._whole(name, measured or MetricValue(0, 0)) for name in tops]

    def _whole(self, top: str, measured: MetricValue) -> TopServiceAvailability:
        # A part comes right after those that it needs, which keeps the diagram small.
        names = list(networkx.dfs_postorder_nodes(self._graph, top))
        diagram = _FailureDecisionDiagram()
        down = dict[str, int]()
        for number, name in enumerate(names):
            part = self.parts[name]
            lost = len(part.needs) - part.at_least + 1
            unmet = diagram.at_least(lost, [down[one] for one in part.needs])
            own = _UP if part.down == 0 else diagram.node(number, _UP, _DOWN)
            down[name] = diagram.either(own, _DOWN, unmet)
        shares = [self.parts[name].down for name in names]

        def chance(given: float) -> float:
            return diagram.chance(down[top], [given if one is None else one for one in shares])

        low = chance(measured.low) * (1 - 1e-12)
        high = chance(measured.high) * (1 + 1e-12)
        figure = MetricValue(low, min(high, 1))
        if None in shares:
            estimate = None if measured.estimate is None else chance(measured.estimate)
            figure = MetricValue(figure.low, figure.high, measured.cause, estimate)
        found = itertools.islice(diagram.cuts(down[top]), LISTED + 1)
        cuts = [tuple(sorted(names[at] for at in one)) for one in found]
        listed = sorted(cuts[:LISTED], key=lambda one: (len(one), one))
        alone = sorted(name for at, name in enumerate(names) if diagram.is_down(down[top], {at}))
        return TopServiceAvailability(top, figure, tuple(listed), len(cuts) > LISTED, tuple(alone))


class _FailureDecisionDiagram:
    """Monotone conditions on failures. A node is a part, and the conditions if it works or not."""

    def __init__(self) -> None:
        self._nodes = [(_MOST_PARTS, _UP, _UP), (_MOST_PARTS, _DOWN, _DOWN)]
        self._numbers: dict[tuple[int, int, int], int] = {}
        self._known: dict[tuple[int, int, int], int] = {}

    def node(self, part: int, works: int, failed: int) -> int:
        if works == failed:
            return works
        number = self._numbers.setdefault((part, works, failed), len(self._nodes))
        if number == len(self._nodes):
            self._nodes.append((part, works, failed))
        return number

    def either(self, test: int, then: int, otherwise: int) -> int:
        if test <= _DOWN or then == otherwise:
            return then if test == _DOWN else otherwise
        key = test, then, otherwise
        if key not in self._known:
            if len(self._known) > _MOST_NODES:
                why = "the dependencies are too entangled to be counted exactly"
                raise LimitReached(why, Limit.METHOD)
            part = min(self._nodes[one][0] for one in key)
            branches = (self._nodes[n][1:] if self._nodes[n][0] == part else (n, n) for n in key)
            works, failed = zip(*branches, strict=True)
            self._known[key] = self.node(part, self.either(*works), self.either(*failed))
        return self._known[key]

    def at_least(self, count: int, conditions: list[int]) -> int:
        met = [_DOWN] + [_UP] * count  # of the conditions so far: 0 or more, 1 or more, ...
        for one in reversed(conditions):
            met[1:] = [self.either(one, lower, higher) for lower, higher in itertools.pairwise(met)]
        return met[count]

    def chance(self, root: int, down: list[float]) -> float:
        found = [0.0, 1.0]
        for part, works, failed in self._nodes[2:]:
            found.append((1 - down[part]) * found[works] + down[part] * found[failed])
        return found[root]

    def is_down(self, node: int, failed: set[int]) -> bool:
        while node > _DOWN:
            part, *branches = self._nodes[node]
            node = branches[part in failed]
        return node == _DOWN

    def cuts(self, root: int) -> Iterator[frozenset[int]]:
        """The minimal sets of failures, smallest first (Rauzy, 1993)."""
        fewest = [math.inf, 0]
        for _, works, failed in self._nodes[2:]:
            fewest.append(min(fewest[works], fewest[failed] + 1))

        @cache
        def sets(node: int, size: int) -> list[frozenset[int]]:
            if node == _DOWN or fewest[node] > size:
                return [frozenset()] * (node == _DOWN and size == 0)
            part, works, failed = self._nodes[node]
            needed = (one for one in sets(failed, size - 1) if not self.is_down(works, set(one)))
            return [*sets(works, size), *(one | {part} for one in needed)][: 20 * LISTED]

        for size in range(1, _MOST_PARTS + 1):
            yield from sets(root, size)
