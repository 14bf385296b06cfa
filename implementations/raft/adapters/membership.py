"""Replays `raft-membership` on `implementations.raft`: what `raft` is, and changes of members."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from copy import deepcopy
from dataclasses import replace
from typing import Any

from ....language.ir.nodes import Kind
from ....language.labels import Label
from ....models.raft import membership as spec
from ....models.raft.spec import Entry
from ....traces.adapter import IGNORE, Named, StepRefused
from ... import raft as core
from ... import sessions
from ..adapter import RaftSession
from .cluster import ChangingCluster

KINDS = dict(zip(spec.Membership, core.Membership, strict=True))


def content(payload: core.Command | core.Configuration) -> tuple[frozenset[str], ...]:
    """The sets of which a majority each is needed, outgoing servers first; of a command, none."""
    if isinstance(payload, core.Command):
        return ()
    return tuple(frozenset(one) for one in (payload.outgoing, payload.voters) if one)


class MembershipSession(RaftSession):
    """Servers whose configuration changes; the steps say which value stands for which."""

    vocabulary = replace(
        RaftSession.vocabulary,
        spec=spec.RaftMembership,
        actions={
            **RaftSession.vocabulary.actions,
            "add_server": lambda self, given: self.add(**given),
            "remove_server": sessions.at_first(lambda peer, _: core.RemoveServer(peer.name)),
            "reconfigure": sessions.at_first(
                lambda members, *_: core.Reconfigure(tuple(one.name for one in members))
            ),
            "apply_committed": core.ApplyCommitted(),
            "crash_between_records": lambda self, given: self.tear(given),
        },
    )

    @property
    def changes(self) -> bool:
        """Whether there are changes of members at all."""
        return self.parameters["membership"] is not spec.Membership.NONE

    def options(self) -> core.Options:
        """The variant that all servers run; no empty entries, as the spec has none."""
        kind, late = KINDS[self.parameters["membership"]], self.parameters["max_applied"] > 0
        waits = {"configuration_at_apply": late, "lazy_apply": late}
        waits["elects_by_log"] = self.parameters["elects_by_log"]
        return replace(super().options(), membership=kind, no_op=False, **waits)

    def apply(self, label: Label, before: Named, after: Named) -> None:
        """Take a step. The first one tells who is in the first configuration."""
        if self.changes and not self.members:
            self.members = tuple(one.name for one in before["first"][0])
            for name in self.names:
                self.restart(name)
        super().apply(label, before, after)

    def step(self, given: sessions.Given) -> None:
        """Take a step; its values stand for the entry that it appends, and what is to follow."""
        ends = {name: len(site.core.log) for name, site in self.sites.items()}
        super().step(given)
        values = [v for v in given.values() if self.changes and v in self.parameters["values"]]
        leader = self.concerned(given) if values else self.names[0]
        for entry in self.sites[leader].core.log[ends[leader] :][: len(values)]:
            appended = content(entry.payload)
            for value, meaning in zip(values, (appended, appended[-1:]), strict=False):
                self.meanings.note(value, meaning)

    def add(self, server: Any, peer: Any, value: Any) -> None:
        """A leader adds a server; if that was a member before, it comes back with an empty log."""
        again = peer.name in self.sites[server.name].core.configuration.retired
        self.feed(server.name, core.AddServer(peer.name))
        if again:
            self.wipe(peer.name)

    def tear(self, given: sessions.Given) -> None:
        """Entries arrive; the server crashes before its last record. Refused if they are lost."""
        letter = deepcopy(self.network).receive(given)
        site, trial = self.sites[letter.to], deepcopy(self.sites[letter.to])
        effects = trial.core.handle(core.Received(letter.sender, letter.message))
        records = tuple(one for one in effects if isinstance(one, core.Persist))[:-1]
        self.persist(trial, records)
        recovered = self.recover(site.name, trial.log)[0]
        if not site.up or recovered.log == site.core.log:
            raise StepRefused("the entries do not count without the last record of their step")
        self.network.receive(given)
        self.persist(site, records)
        self.crash(site.name)
        self.taken[Kind.CRASH] += 1
        site.core = recovered

    def entries(self, entries: Iterable[Any]) -> tuple[Any, ...]:
        """Entries as the spec writes them: a configuration, too, is a value."""
        if not self.changes:
            return super().entries(entries)
        return tuple(Entry(e.term, self.meanings.value[content(e.payload)]) for e in entries)

    def share(self, site: sessions.Site) -> Mapping[str, Any]:
        """Where configurations wait: what is applied, and the commitIndex that survives a crash."""
        shown = {**super().share(site), "applied": 0}
        if self.parameters["max_applied"] == 0:
            return shown
        if site.up:
            return shown | {"applied": site.core.last_applied}
        return shown | {"commit_index": self.recover(site.name, site.log)[0].commit_index}

    def environment(self) -> Mapping[str, Any]:
        """The variables that belong to no server: those of `raft`, and the meaning of values."""
        return {
            **super().environment(),
            "configurations": dict.fromkeys(self.parameters["values"], ()) | self.meanings.of,
            "command": self.meanings.value.get(()),
            "first": [self.members] * self.changes if self.members else IGNORE,
        }


class MembershipCluster(ChangingCluster, MembershipSession):
    """The same servers in a simulation."""


adapter = sessions.InProcess(MembershipSession, simulated=MembershipCluster)
