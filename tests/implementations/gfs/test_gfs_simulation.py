"""Whole clusters beyond the spec: several files, chunks and clients, and the master's policy."""

from dataclasses import replace

import pytest

from quorate.harness.simulation import Faults
from quorate.implementations import gfs
from quorate.implementations.gfs.adapter import RECORDS, disk_after, filled
from quorate.implementations.gfs.events import SendData
from quorate.implementations.gfs.messages import Collect
from quorate.runtime.contract import Clock, Persist
from quorate.tests.depth import by_depth, shallow_cases
from quorate.tests.harness.simulation.deployment import Deployment, first_failure, vocabulary

pytestmark = pytest.mark.slow

FAULTS = Faults(loss=0.05, duplicate=0.1, slow=0.05, stale=0.02, crash=1.5, partition=0.5)
OPTIONS = gfs.GfsOptions(chunk_size=24, lease=600, drift=70, dead_after=400)


class Files(Deployment):
    """A master, its backup, two clients and chunkservers."""

    vocabulary = vocabulary(persist=RECORDS.persist, clock=Clock)
    flawed = frozenset()
    upkeep = False
    events = 4000

    def recover(self, name, log):
        master, backup = self.names[:2]
        options = replace(OPTIONS, master=master, backup=backup, flaws=self.flawed)
        options = replace(options, extend_leases=self.upkeep, collect_stale=self.upkeep)
        if name == backup:
            return gfs.GfsLogBackup(self.load(log)), ()
        if name in self.names[2:4]:
            return gfs.GfsClient(options), ()
        if name == master:
            core = gfs.GfsMaster(options, self.load(log), self.clocks.shows(name))
        else:
            core = gfs.Chunkserver(options, disk_after(self.load(log))[0], self.clocks.shows(name))
            core.handle(gfs.Opened(self.random.getrandbits(63)))
        return core, core.start()

    def start(self):
        self.asked = {}
        self.done = []
        self.expected = {}
        self.damaged = set()
        for name in (self.names[0], *self.names[4:]):
            self.restart(name)

    def restart(self, name):
        if name == self.names[0] and self.random.random() < 0.5:
            self.sites[name].log = self.sites[self.names[1]].log.copy()
        super().restart(name)

    def held(self, name):
        return disk_after(self.load(self.sites[name].log))[1]

    def persist(self, site, effects):
        rest = super().persist(site, effects)
        return [filled(e, self.held(site.name)) if isinstance(e, SendData) else e for e in rest]

    def work(self):
        site = self.sites[self.random.choice(self.names[2:])]
        request = str(len(self.asked))
        if self.fault_free or not site.up:
            return
        if isinstance(site.core, gfs.Chunkserver):
            # Two failures could destroy both replicas of a lease.
            spared = sorted(site.core.replicas.keys() - self.damaged)
            if spared and self.random.random() < 0.05:
                self.damaged.add(spared[-1])
                self.damage(site, spared[-1])
        elif len(site.core.calls) < 3:
            event = gfs.Append(request, self.random.choice("ab"), f"<{request}>".encode())
            if self.done and self.random.random() < 0.5:
                *place, data = self.random.choice(self.done[-4:])
                event = gfs.Read(request, *place, len(data))
                self.expected[request] = data
            self.asked[request] = event
            self.feed(site.name, event)

    def damage(self, site, handle):
        if self.random.random() < 0.5:
            self.feed(site.name, gfs.Damaged(handle))
        else:
            self.crash(site.name)
            RECORDS.persist([Persist(Collect(handle, 0))], site.log)
            self.restart(site.name)

    def react(self, site, effect):
        match effect:
            case gfs.Appended(request, index, offset):
                self.done.append(
                    (self.asked[request].path, index, offset, self.asked[request].data)
                )
            case gfs.WasRead(request, data):
                assert data == self.expected[request], "stale read"

    def open_work(self):
        if not self.fault_free or any(self.sites[name].core.calls for name in self.names[2:4]):
            return "clients are busy"
        master = self.sites[self.names[0]].core
        if any(len(master.current(chunk)) < 3 for chunk in master.chunks.values()):
            return "the master knows too few replicas"
        for name in self.names[4:] if self.upkeep else ():
            held = self.sites[name].core.replicas.values()
            if any(one.version < master.log.entries[one.handle].version for one in held):
                return "a stale replica is left"
        disks = [self.held(name) for name in self.names[4:]]
        for path, index, offset, data in self.done:
            chunks = (disk.get(gfs.handle_of(path, index), b"") for disk in disks)
            if sum(chunk.startswith(data, offset) for chunk in chunks) < 3:
                return "a record has too few copies"
        return ""


@pytest.mark.parametrize("servers", [3, 5])
def test_acknowledged_records_are_read_and_end_with_three_copies(servers):
    seeds = by_depth(4, 100)
    runs = [Files.run(seed, 4 + servers, FAULTS, upkeep=seed % 2 == 1) for seed in range(seeds)]
    assert {("a", 1), ("b", 1)} <= {one[:2] for run in runs for one in run.done}
    assert any(run.damaged and run.expected for run in runs)


@shallow_cases("no_chunk_version", "ack_before_all_replicas")
@pytest.mark.parametrize(
    "flaw", ["no_chunk_version", "ack_before_all_replicas", "recovery_picks_stale"]
)
def test_the_simulation_finds_flaws(flaw):
    found = first_failure(lambda seed: Files.run(seed, 9, FAULTS, flawed={flaw}), range(40))
    assert "stale read" in found or "too few copies" in found
