"""Replays `pysyncobj` on the library of that name, in whichever version is installed."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness import sessions
from quorate.language.values.core import Value
from quorate.models.pysyncobj import spec
from quorate.runtime.storage import StorageLog
from quorate.traces.partial_states import IGNORE
from quorate.traces.trace import Setting

from . import server as library
from . import wire


class PySyncObjSession(sessions.ConnectedSession):
    """Servers of the library. They have the flaws that they have, whatever a trace switches on."""

    connected = library.Connected
    disconnected = library.Disconnected
    vocabulary = sessions.Vocabulary.of(
        library,
        spec=spec.PySyncObj,
        network=sessions.FifoNetwork,
        actions={
            "time_out": library.ElectionTimeout(),
            "replicate": library.Replicate(),
            "command": library.Command(),
            "compact": library.Compact(),
        },
    )

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """Nobody was elected yet."""
        super().__init__(parameters, flaws)
        self.elected: Any = {term: set() for term in range(self.parameters["max_term"] + 1)}

    def create(self, name: str) -> library.SyncObjServer:
        """A server that finds no journal."""
        return library.SyncObjServer(name, self.names, {}, self.parameters["batch"])

    def recover(
        self, name: str, log: StorageLog
    ) -> tuple[library.SyncObjServer, tuple[library.Send, ...]]:
        """A server that finds the journal of the one before."""
        return self.sites[name].core.successor(), ()

    def crash(self, name: str) -> None:
        """The process ends; its files stay."""
        self.feed(name, library.Killed())
        super().crash(name)

    def observe(self, site: sessions.NodeUnderTest) -> None:
        """Record the leaders of each term."""
        if site.core.role == "leader":
            self.elected[site.core.known("raftCurrentTerm")].add(site.name)

    def image(self, sender: str, to: str, message: Any) -> Value:
        """A message as the spec writes it."""
        return wire.image(self.sites[sender].core, message)

    def state(self) -> Mapping[str, Any]:
        """The spec's variables."""
        return {
            "current_term": self.each(lambda site: site.core.known("raftCurrentTerm")),
            "voted_for": self.each(lambda site: site.core.known("votedForNodeId")),
            "log": self.each(lambda s: IGNORE if s.core.log is None else wire.log(s.core.log)),
            "commit_index": self.each(lambda site: site.core.known("raftCommitIndex") - 1),
            "dumped": self.each(lambda site: site.core.dumped - 1 if site.core.dumped else 0),
            "role": self.each(lambda site: site.core.role),
            "votes": self.each(lambda site: site.core.known("votesCount", only="candidate") or 0),
            "next_index": self.each(lambda site: of_others(site, "raftNextIndex", 1)),
            "match_index": self.each(lambda site: of_others(site, "raftMatchIndex", 0)),
            "elected": self.elected,
        }


def of_others(site: sessions.NodeUnderTest, name: str, initially: int) -> dict[str, Any]:
    """A leader's index for each peer. Its own nextIndex stays at the NO_OP of its term."""
    known = site.core.known(name, only="leader") or {}
    peers = site.core.known("otherNodes")
    own = site.core.known("noopIDx") - 1 if known and name == "raftNextIndex" else initially
    return {p.id: max(known.get(p, 0) - 1, initially) for p in peers} | {site.name: own}


adapter = sessions.InProcess(PySyncObjSession)
