"""The identity of a cluster, and the rules by which two nodes accept each other. No I/O.

Each data folder has a random id. A cluster's identity is the ids of the folders that it was founded
with. So founders need no vote on it: each brings its own part, and nodes that accept each other
pool what they know. An entry is stored before anything else is exchanged, so a crash can only leave
a node knowing less. Whoever holds data of a majority has heard of a majority of the founders, and
two clusters of the same names then differ in at least one entry.

A node that rejoins begins a new generation, above all that its peers know. A peer that knows only
an earlier generation, as an older copy does, is no witness against it.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import NamedTuple

NO_IDENTITY = "no_cluster_identity"
"""The flaw of a node that accepts every peer."""


@dataclass(frozen=True)
class ClusterIdentity:
    """A cluster as far as one node knows it. It is empty until a joining node's first contact."""

    founders: tuple[str, ...] = ()
    folders: dict[str, str] = field(default_factory=dict)
    """The id of each founder's first folder."""


class WriteMark(NamedTuple):
    """A write to a folder: the random id of the run that made it, and its number in the folder."""

    run: int
    writes: int


@dataclass(frozen=True)
class PeerGreeting:
    """A node's account of itself, at the start of a stream and whenever it has learnt more."""

    node: str
    folder: str
    cluster: ClusterIdentity
    your_folder: str = ""
    """The folder with which the sender has met the receiver, if it has."""
    is_new: bool = True
    """True if the sender has not yet met a node of a cluster."""
    may_lose_data: bool = False
    your_mark: WriteMark | None = None
    """The last write to `your_folder` that the sender has heard of."""
    generation: int = 0
    your_generation: int = 0
    """The receiver's latest generation that the sender has heard of."""
    is_waiting: bool = False


class PeerObjection(NamedTuple):
    """The reason why two nodes must not talk."""

    text: str
    replaced: str = ""
    """The one of them that the other knows with another folder, if that is all."""
    is_foreign: bool = False
    """True if they are known to belong to different clusters."""


@dataclass
class NodeIdentity:
    """A node's folder, its cluster, and the folder of each peer that it has met."""

    node: str
    folder: str
    cluster: ClusterIdentity
    met: dict[str, str] = field(default_factory=dict)
    same_founders: bool = False
    """If true, a peer must name the same founders."""
    may_lose_data: bool = False
    """If true, peers take this node back with a new folder."""
    is_flawed: bool = False
    generations: dict[str, int] = field(default_factory=dict)
    """The generation of each node that is known to have rejoined, this one included."""
    is_waiting: bool = False
    """True while it waits to rejoin. Peers store nothing of it, so its latest folder can return."""

    @property
    def generation(self) -> int:
        """The node's own generation."""
        return self.generations.get(self.node, 0)

    def begin_generation(self) -> None:
        """Stop waiting, and take the place of all earlier folders of this node."""
        self.generations[self.node] = self.generation + 1
        self.is_waiting = False

    def greeting(self, to: str) -> PeerGreeting:
        """The greeting for a peer."""
        is_new = not (self.met and self.cluster.folders)
        # A sole founder is a majority: with a new folder, it has founded another cluster.
        is_sole = self.same_founders and self.cluster.founders == (self.node,)
        return PeerGreeting(
            self.node,
            self.folder,
            self.cluster,
            your_folder=self.met.get(to, ""),
            is_new=is_new,
            may_lose_data=self.may_lose_data and not is_sole,
            generation=self.generation,
            your_generation=self.generations.get(to, 0),
            is_waiting=self.is_waiting,
        )

    def objection(self, theirs: PeerGreeting) -> PeerObjection | None:
        """The reason to refuse a peer, if any. The peer comes to the same conclusion."""
        if self.is_flawed:
            return None
        mine = self.greeting(theirs.node)
        ours, others = ({one.node: one.folder} | one.cluster.folders for one in (mine, theirs))
        shared = {name for name in ours if ours[name] == others.get(name)}
        differing = (ours.keys() & others.keys()) - shared
        if not self._is_one_cluster(mine, theirs, shared, differing):
            text = f"{mine.node} and {theirs.node} belong to different clusters"
            return PeerObjection(text, is_foreign=True)
        for one, witness in ((theirs, mine), (mine, theirs)):
            known = witness.your_folder
            is_other = known != one.folder if known else one.node in differing
            has_rejoined = one.generation > witness.your_generation
            if is_other and not (one.may_lose_data or has_rejoined):
                return replaced_folder(one.node, witness.node)
        return None

    def accept(self, theirs: PeerGreeting) -> bool:
        """Pool what a peer knows, if there is no objection to it. True if anything has changed."""
        if theirs.is_waiting:
            return False
        generations = dict(self.generations)
        if theirs.generation > generations.get(theirs.node, 0):
            self.generations[theirs.node] = theirs.generation
        if self.may_lose_data and theirs.your_generation > self.generation:
            self.generations[self.node] = theirs.your_generation
        known = self.cluster
        said = theirs.cluster
        before = self.met.get(theirs.node, "")
        # A node that returns with a new folder takes the place of the one it was founded with.
        is_new = self.greeting(theirs.node).is_new
        folders = known.folders | said.folders if is_new else said.folders | known.folders
        self.cluster = ClusterIdentity(known.founders or said.founders, folders)
        if theirs.folder != before:
            self.met[theirs.node] = theirs.folder
        return self.cluster != known or theirs.folder != before or self.generations != generations

    def _is_one_cluster(
        self, mine: PeerGreeting, theirs: PeerGreeting, shared: set[str], differing: set[str]
    ) -> bool:
        ours = mine.cluster.founders
        others = theirs.cluster.founders
        if self.same_founders and ours and others and ours != others:
            return False
        if differing - {one.node for one in (mine, theirs) if one.is_new}:
            # One cluster can know a founder by two folders, if it lost the first very early.
            return len(shared) > len(differing)
        # Founders may have met in separate groups so far.
        are_named = theirs.node in ours or mine.node in others or ours == others != ()
        # Where the founders are fixed, one that is new does not belong wherever it is sent.
        is_free = any(
            one.is_new and not (self.same_founders and one.cluster.founders)
            for one in (mine, theirs)
        )
        return bool(shared) or are_named or is_free


def replaced_folder(node: str, witness: str) -> PeerObjection:
    """The objection to a node that a peer knows with another folder."""
    return PeerObjection(
        f"{witness} has met {node} with another data folder, so they belong to different clusters "
        f"or {node} has lost its data",
        node,
    )
