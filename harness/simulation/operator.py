"""An operator who mixes a simulated cluster up with another one that has the same names.

Both run behind the rules of `runtime/contract/identity.py`, as served nodes do. Whatever those
rules let through becomes a step of the cluster that is judged.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from random import Random

from quorate.runtime.contract.identity import ClusterIdentity, NodeIdentity

from .session import SimulatedSessionMixin
from .steps import DeliveryStep, RestartStep, Step

_AHEAD = 200  # events by which the other cluster is older
# The chances in each turn.
_WRONG_ADDRESS = 0.2
_WRONG_FOLDER = 0.3
_MENDED = 0.1


class _ClusterIdentities:
    """The identity of each site of one cluster, as its messages have made it."""

    def __init__(self, session: SimulatedSessionMixin, mark: str) -> None:
        self.founders = tuple(name for name in session.sites if name not in session.joiners)
        self.nodes = {name: self.new_node(name, mark) for name in session.sites}
        self.heard_of = {name: {name} & {*self.founders} for name in session.sites}
        """The founders of which each site has had news, by any path."""
        self.met = set[frozenset[str]]()
        self._read = 0

    def new_node(self, name: str, mark: str) -> NodeIdentity:
        """A node with an empty folder."""
        folder = f"{mark} {name}"
        is_founder = name in self.founders
        cluster = ClusterIdentity(self.founders, {name: folder})
        return NodeIdentity(name, folder, cluster if is_founder else ClusterIdentity())

    def follow(self, steps: Sequence[tuple[int, Step]]) -> list[DeliveryStep]:
        """Greet for each new delivery between two sites of the cluster, and return those."""
        new = steps[self._read :]
        self._read = len(steps)
        own = [step for _, step in new if type(step) is DeliveryStep and not step.foreign]
        own = [
            letter for letter in own if letter.sender != letter.to and letter.sender in self.nodes
        ]
        for sender, to, *_ in own:
            ends = self.nodes[sender], self.nodes[to]
            for end, other in (ends, ends[::-1]):
                greeting = other.greeting(end.node)
                assert end.objection(greeting) is None, f"{end} refuses {other}"
                end.accept(greeting)
            self.heard_of[sender] = self.heard_of[to] = self.heard_of[sender] | self.heard_of[to]
            self.met.add(frozenset((sender, to)))
        return own


class SimulatedOperator:
    """Makes only the mistakes that nodes promise to notice, so that none is a false alarm."""

    def __init__(
        self,
        session: SimulatedSessionMixin,
        other: Callable[[int], Sequence[tuple[int, Step]]],
        random: Random,
        count: Callable[[str], None],
    ) -> None:
        """`other` runs the other cluster up to a number of events, and returns all its steps."""
        self._sites = session.sites
        self._other = other
        self._random = random
        self._count = count
        self._ours, self._theirs = (
            _ClusterIdentities(session, cluster) for cluster in ("own", "other")
        )
        self._crossed = set[tuple[str, str]]()
        """The links of the other cluster that end in this one."""

    def turn(
        self, steps: Sequence[tuple[int, Step]], down: Sequence[str]
    ) -> Iterator[DeliveryStep | RestartStep]:
        """The steps that mistakes cause after these. The sites `down` are about to restart."""
        chance = self._random.random
        names = list(self._sites)
        self._ours.follow(steps)
        if chance() < _MENDED:
            self._crossed.clear()
        if chance() < _WRONG_ADDRESS and len(names) > 1:
            sender, to = self._random.sample(names, 2)
            self._crossed.add((sender, to))
            self._count("wrong addresses")
        for name in (site for site in down if not self._sites[site].up):
            if (roll := chance()) < _WRONG_FOLDER / 2:
                self._crossed.update((name, to) for to in names)
                self._count("starts with a foreign folder")
            elif roll < _WRONG_FOLDER and self._is_taken_back_empty(name):
                yield RestartStep(name, empty=True)
        for sender, to, message, *_ in self._theirs.follow(self._other(_AHEAD + len(steps))):
            can_tell = self._theirs.heard_of[sender] & self._ours.heard_of[to]
            crosses = (sender, to) in self._crossed and can_tell and self._sites[to].up
            if crosses and self._admits(to, self._theirs.nodes[sender]):
                yield DeliveryStep(sender, to, message, foreign=True)

    def _is_taken_back_empty(self, name: str) -> bool:
        self._count("starts with an empty folder")
        empty = self._ours.new_node(name, "empty")
        witnesses = [site for site in self._sites if frozenset((site, name)) in self._ours.met]
        return any(self._admits(witness, empty) for witness in witnesses)

    def _admits(self, site: str, stranger: NodeIdentity) -> bool:
        refuses = self._ours.nodes[site].objection(stranger.greeting(site)) is not None
        if refuses:
            self._count("strangers refused")
        return not refuses
