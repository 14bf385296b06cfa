"""The adapter for `raft-membership`."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from copy import deepcopy
from dataclasses import replace
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.models.raft import membership as spec
from quorate.models.raft.spec import Entry
from quorate.traces.partial_states import IGNORE, Named

from ... import raft as core
from ..adapter import RaftSession
from .cluster import ReconfiguringCluster

KINDS = dict(zip(spec.MembershipMode, core.MembershipMode, strict=True))


def content(payload: core.Command | core.Configuration) -> tuple[frozenset[str], ...]:
    """A configuration's sets of voters, the outgoing one first. Empty for a command."""
    if isinstance(payload, core.Command):
        return ()
    return tuple(frozenset(one) for one in (payload.outgoing, payload.voters) if one)


class MembershipSession(RaftSession):
    """A cluster with membership changes. Steps bind the spec's values to configurations."""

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
        """True if membership changes are enabled."""
        return self.parameters["membership"] is not spec.MembershipMode.NONE

    def options(self) -> core.RaftOptions:
        """The variant that all servers run; no empty entries, as the spec has none."""
        at_apply = self.parameters["max_applied"] > 0
        return replace(
            super().options(),
            membership=KINDS[self.parameters["membership"]],
            no_op=False,
            configuration_at_apply=at_apply,
            lazy_apply=at_apply,
            elects_by_log=self.parameters["elects_by_log"],
        )

    def apply(self, label: Label, before: Named, after: Named) -> None:
        """Take a step. The initial configuration is read from the state before the first one."""
        if self.changes and not self.members:
            self.members = tuple(one.name for one in before["first"][0])
            for name in self.names:
                self.restart(name)
        super().apply(label, before, after)

    def step(self, given: sessions.StepArguments) -> None:
        """Take a step, and bind its values to the entry that it appends."""
        if not self.changes or not {"value", "new"} & given.keys():
            super().step(given)
            return
        leader = self.sites[self.concerned(given)]
        length = len(leader.core.log)
        super().step(given)
        if len(leader.core.log) <= length:
            return  # A duplicate command is not appended.
        appended = content(leader.core.log[length].payload)
        if "new" in given:
            self.meanings.note(given["joint"], appended)
            self.meanings.note(given["new"], appended[-1:])
        else:
            self.meanings.note(given["value"], appended)

    def add(self, server: Any, peer: Any, value: Any) -> None:
        """A leader adds a server; if that was a member before, it comes back with an empty log."""
        again = peer.name in self.sites[server.name].core.configuration.retired
        self.feed(server.name, core.AddServer(peer.name))
        if again:
            self.wipe(peer.name)

    def tear(self, given: sessions.StepArguments) -> None:
        """Deliver entries and crash before the last record. Refused if recovery drops them."""
        letter = deepcopy(self.network).receive(given)
        site = self.sites[letter.to]
        trial = deepcopy(self.sites[letter.to])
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
        """Translate entries. The spec represents a configuration by a value too."""
        if not self.changes:
            return super().entries(entries)
        return tuple(Entry(e.term, self.meanings.value[content(e.payload)]) for e in entries)

    def share(self, site: sessions.NodeUnderTest) -> Mapping[str, Any]:
        """Add lastApplied and the persistent commitIndex, if configurations wait to be applied."""
        shown = {**super().share(site), "applied": 0}
        if self.parameters["max_applied"] == 0:
            return shown
        if site.up:
            return shown | {"applied": site.core.last_applied}
        return shown | {"commit_index": self.recover(site.name, site.log)[0].commit_index}

    def environment(self) -> Mapping[str, Any]:
        """Add the initial configuration and the meanings of the values."""
        return {
            **super().environment(),
            "configurations": dict.fromkeys(self.parameters["values"], ()) | self.meanings.of,
            "command": self.meanings.value.get(()),
            "first": [self.members] * self.changes if self.members else IGNORE,
        }


class MembershipCluster(ReconfiguringCluster, MembershipSession):
    """The same servers in a simulation."""


adapter = sessions.InProcess(MembershipSession, simulated=MembershipCluster)
