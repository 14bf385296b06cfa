"""A replicated service for the simulator: clients, snapshots, membership changes, transfers."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from quorate.harness.sessions import NodeUnderTest, TimerEffects
from quorate.harness.simulation import Faults
from quorate.implementations import raft
from quorate.tests.harness.simulation.deployment import Deployment, vocabulary
from quorate.tests.implementations.raft.safety import Safety

TIMERS = TimerEffects(lasts={raft.RaftTimer.HEARTBEAT: 20, raft.RaftTimer.QUORUM: 100})
FAULTS = Faults(loss=0.1, duplicate=0.1, slow=0.1, partition=1, crash=1.5, within=0.2, skew=0.025)


class Service(Deployment):
    """Asserts safety after every event. Once faults stop, all members must apply a new command."""

    vocabulary = vocabulary(journal=raft.RaftJournal, timers=TIMERS, clock=raft.Clock)
    options: raft.RaftOptions
    spare = 0
    """The number of servers outside the initial configuration."""
    hasty = False
    """If true, timers also expire early. That breaks leases, and must break nothing else."""
    must_settle = True

    def recover(self, name: str, log: Any) -> tuple[raft.RaftCore, tuple[raft.Effect, ...]]:
        first = self.names[self.spare :]
        voters = first if name in first else ()
        records = raft.RaftJournal(log).load()
        return raft.RaftCore.recover(
            name, voters, records, self.options, now=self.clocks.shows(name)
        )

    def start(self) -> None:
        self.safety = Safety()
        self.seen: set[type] = set()
        self.commands = 0
        self.calm_commands: set[bytes] = set()
        self.reader: NodeUnderTest | None = None
        self.reads: list[set[bytes]] = []
        """For each read, the commands that it must see."""
        for name in self.names:
            self.restart(name)

    def restart(self, name: str) -> None:
        self.safety.restart(name)
        self.sites[name].memory["machine"] = []
        super().restart(name)

    def leaders(self) -> list[NodeUnderTest]:
        return [site for site in self.running() if site.core.role is raft.RaftRole.LEADER]

    def work(self) -> None:
        self.reader = None
        pick = self.random.choice
        site = self.sites[pick(self.names)]
        if self.hasty and not self.fault_free and site.timers and self.random.random() < 0.4:
            self.run_out(site.name, pick(sorted(site.timers, key=str)))
        if leaders := self.leaders():
            leader = pick(leaders)
            with suppress(raft.LocalError):
                self.feed(leader.name, self.command())
                if not self.fault_free:
                    self.administer(leader, site)
            if self.options.reads is not raft.ReadMode.NONE and self.random.random() < 0.4:
                self.reader = leader

    def command(self) -> raft.ClientRequest:
        if not self.options.deduplicate or self.random.random() > 0.3:  # Otherwise it is a retry.
            self.commands += 1
            if self.fault_free:
                self.calm_commands.add(b"%d" % self.commands)
        return raft.ClientRequest(b"%d" % self.commands, "client", self.commands)

    def administer(self, leader: NodeUnderTest, other: NodeUnderTest) -> None:
        roll = self.random.random()
        current = leader.core.configuration
        if roll < 0.05:
            self.feed(leader.name, raft.TransferLeadership(other.name))
        elif roll > 0.7 and other.up:
            state = b" ".join(other.memory["machine"])
            self.feed(other.name, raft.Compact(other.core.last_applied, state))
        elif roll < 0.3 and self.options.membership is raft.MembershipMode.SINGLE:
            if other.name not in current.members:
                self.feed(leader.name, raft.AddServer(other.name))
            elif len(current.members) > 2:
                self.feed(leader.name, raft.RemoveServer(other.name))
        elif roll < 0.3 and self.options.membership is raft.MembershipMode.JOINT:
            names = [name for name in self.names if name not in current.retired]
            voters = self.random.sample(names, self.random.randint(3, len(names)))
            self.feed(leader.name, raft.Reconfigure(tuple(voters)))

    def react(self, site: NodeUnderTest, effect: Any) -> None:
        self.seen.add(type(effect))
        machine = site.memory["machine"]
        match effect:
            case raft.Persist(raft.EntriesRecord(_, entries)):
                self.seen.update(type(entry.payload) for entry in entries)
            case raft.Apply(index, command):
                self.safety.apply(index, command.data)
                assert command.data not in machine, "applied twice"
                machine.append(command.data)
            case raft.Restore(snapshot):
                machine[:] = snapshot.data.split()
            case raft.ReadReady(number):
                assert self.reads[number] <= set(machine), "stale read"

    def observe(self, site: NodeUnderTest) -> None:
        self.safety.check(site.core)
        # A lease needs the current time, so a read waits for its server's next `Clock`.
        if site is self.reader and site.core.role is raft.RaftRole.LEADER:
            self.reader = None
            self.reads.append(set(self.safety.applied.values()))
            self.feed(site.name, raft.ReadRequest(len(self.reads) - 1))

    def open_work(self) -> str:
        if self.fault_free and not self.must_settle:
            return ""
        if len(leaders := self.leaders()) != 1:
            return f"{len(leaders)} leaders"
        for name in sorted(leaders[0].core.configuration.members):
            if self.calm_commands.isdisjoint(self.sites[name].memory.get("machine", ())):
                return f"{name} has applied no new command"
        return ""
