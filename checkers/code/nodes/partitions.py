"""Partitions that outlast the other faults, and leave a majority connected."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import combinations, product
from random import Random

from quorate.harness.nodes.options import NodeOptions
from quorate.harness.nodes.schedule import Link
from quorate.support.errors import UsageError

from .layout import ClusterLayout

Majority = Sequence[Mapping[str, str]]
"""For each member of a connected majority, a map from the hosts outside it to that member."""

_SHARE = 0.6  # of the times without other faults
_APART = 0.5  # of the minorities with several hosts


class LastingPartitions:
    """The partitions of a cluster; none without the option. Raises UsageError."""

    def __init__(self, layout: ClusterLayout, options: NodeOptions) -> None:
        self._hosts = list(layout.hosts)
        by_set = defaultdict(list)
        for host, nodes in layout.hosts.items():
            if nodes:
                by_set[nodes[0].sort.name].append(host)
        self._groups = [hosts for hosts in by_set.values() if len(hosts) > 2]
        self._is_on = options.lasting_partitions
        if self._is_on and (obstacle := self._obstacle(options)):
            raise UsageError(f"the nodes' option lasting_partitions cannot be set: {obstacle}")

    def _obstacle(self, options: NodeOptions) -> str:
        if "no_loss" in options.needs:
            return "`needs` has `no_loss`, which rules out partitions"
        if options.administrative:
            return "`administrative` requests may change which nodes are a majority"
        return "" if self._groups else "no node set has three hosts, so each is needed"

    def drawn(self, random: Random) -> tuple[Link, ...]:
        """Cut a minority from some or all of the others, in one direction or in both.

        Each of its hosts may also get a cut of its own. One is then alone, for example, while
        another still reaches a single member of the majority.
        """
        if not self._is_on or random.random() >= _SHARE:
            return ()
        group = random.choice(self._groups)
        minority = random.sample(group, random.randint(1, (len(group) - 1) // 2))
        if minority[1:] and random.random() < _APART:
            cuts = (link for host in minority for link in self._cut([host], random))
            return tuple(dict.fromkeys(cuts))
        return self._cut(minority, random)

    def _cut(self, minority: Sequence[str], random: Random) -> tuple[Link, ...]:
        others = [host for host in self._hosts if host not in minority]
        if random.random() < 0.5:
            others = random.sample(others, random.randrange(1, len(others)))
        outgoing = tuple(product(minority, others))
        incoming = tuple(product(others, minority))
        return random.choice((outgoing, incoming, incoming, outgoing + incoming))

    def majorities(self, severed: Sequence[Link]) -> list[Majority]:
        """The majorities within which no link is cut."""
        return [
            [dict.fromkeys(minority, host) for host in group if host not in minority]
            for group in (self._groups if severed else ())
            for minority in _minorities(group)
            if all(sender in minority or to in minority for sender, to in severed)
        ]


def _minorities(group: Sequence[str]) -> Iterator[tuple[str, ...]]:
    for size in range(1, (len(group) + 1) // 2):
        yield from combinations(group, size)
