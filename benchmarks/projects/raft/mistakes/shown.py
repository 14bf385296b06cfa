"""Usage: python mistakes/shown.py NAME. Exit status 1 if the scenario shows harm, 0 if not."""

import asyncio
import sys
import traceback
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from raft_server import Disk, Server  # noqa: E402


class Harm(Exception):
    pass


def expect(condition, harm):
    if not condition:
        raise Harm(harm)


class TestDisk(Disk):
    """Takes turns of the loop instead of time, and can freeze for good at a chosen wait."""

    fuse = None

    async def wait(self):
        if self.fuse == 0:
            self.frozen.set()
            await asyncio.Event().wait()
        if self.fuse:
            self.fuse -= 1
        await turns(5)

    async def run_until(self, waits, work):
        """Let `work` pass so many waits, and then stop it. True if it finished before that."""
        self.fuse, self.frozen = waits, asyncio.Event()
        task, frozen = asyncio.ensure_future(work), asyncio.ensure_future(self.frozen.wait())
        await asyncio.wait([task, frozen], return_when=asyncio.FIRST_COMPLETED)
        finished = task.done()
        if finished:
            task.result()
        task.cancel()
        frozen.cancel()
        self.fuse = None
        return finished


async def turns(count):
    for _ in range(count):
        await asyncio.sleep(0)


class Cluster:
    def __init__(self):
        self.sent = []
        self.disks = {name: TestDisk() for name in "abc"}
        self.servers = {name: self.new(name) for name in "abc"}

    def new(self, name):
        return Server(name, "abc", lambda to, m: self.sent.append((to, m)), self.disks[name])

    def __getitem__(self, name):
        return self.servers[name]

    async def restart(self, name):
        self.servers[name] = self.new(name)
        await self[name].start()

    def last(self, sender, to, kind):
        found = [m for t, m in self.sent if (m["sender"], t, m["type"]) == (sender, to, kind)]
        return found[-1] if found else None

    async def deliver(self, sender, to, kind):
        if message := self.last(sender, to, kind):
            await self[to].handle(message)

    async def canvass(self, name, voter):
        await self.deliver(name, voter, "ask")
        await self.deliver(voter, name, "vote")

    async def elect(self, name, voter):
        await self[name].election_timeout()
        await self.canvass(name, voter)

    async def sync(self, leader, follower):
        for _ in range(4):
            await self[leader].heartbeat()
            await self.deliver(leader, follower, "append")
            await self.deliver(follower, leader, "appended")

    def one_leader(self):
        terms = [s.term for s in self.servers.values() if s.role == "leader"]
        expect(len(terms) == len(set(terms)), "two leaders in one term")

    def on_majority(self, committed):
        copies = sum(s.log[:len(committed)] == committed for s in self.servers.values())
        expect(copies >= 2, f"the committed entries {committed} are left on {copies} of 3 servers")


async def leader_keeps_role():
    c = Cluster()
    await c.elect("a", "b")
    await c.elect("b", "a")
    c.one_leader()


async def late_append_truncates():
    c = Cluster()
    await c.elect("a", "b")
    await c["a"].heartbeat()
    late = c.last("a", "b", "append")
    await c["a"].propose("x")
    await c.sync("a", "b")
    await c["b"].handle(late)
    c.on_majority(c["a"].log[:c["a"].commit])


async def campaign_unlocked():
    c = Cluster()
    await c["a"].election_timeout()
    await asyncio.gather(c.deliver("a", "b", "ask"), c["b"].election_timeout())
    await c.deliver("b", "a", "vote")
    await c.canvass("b", "c")
    c.one_leader()
    for delay in range(15):
        c = Cluster()
        await c["a"].election_timeout()
        timer = asyncio.ensure_future(c["b"].election_timeout())
        await turns(delay)
        await asyncio.gather(c.deliver("a", "b", "ask"), timer)
        await c.deliver("b", "a", "vote")
        await c.canvass("b", "c")
        c.one_leader()


async def log_read_before_lock():
    c = Cluster()
    await c.elect("a", "b")
    indexes = await asyncio.gather(c["a"].propose("x"), c["a"].propose("y"))
    await c.sync("a", "b")
    decided = [c["a"].log[index - 1][1] for index in indexes]
    expect(decided == ["x", "y"], f"x and y were given the indexes {indexes}, which hold {decided}")


async def vote_sent_before_saved():
    for waits in range(4):
        c = Cluster()
        await c["a"].election_timeout()
        await c["c"].election_timeout()
        await c.disks["b"].run_until(waits, c.deliver("a", "b", "ask"))
        await c.restart("b")
        await c.deliver("b", "a", "vote")
        await c.canvass("c", "b")
        c.one_leader()


async def truncate_then_append():
    for waits in range(4):
        c = Cluster()
        await c.elect("a", "b")
        await c["a"].propose("x")
        await c["a"].heartbeat()
        await c.deliver("a", "b", "append")
        await c["a"].propose("y")
        await c["a"].heartbeat()
        await c.deliver("b", "a", "appended")
        await c.disks["b"].run_until(waits, c.deliver("a", "b", "append"))
        await c.restart("b")
        c.on_majority(c["a"].log[:c["a"].commit])


async def commits_earlier_term():
    c = Cluster()
    await c.elect("a", "b")
    await c["a"].propose("x")
    await c.deliver("a", "c", "ask")
    await c.elect("c", "b")
    await c["c"].propose("y")
    await c.deliver("c", "a", "ask")
    await c.elect("a", "b")
    await c.sync("a", "b")
    committed = c["a"].log[:c["a"].commit]
    await c.deliver("a", "c", "ask")
    await c.elect("c", "b")
    await c.sync("c", "b")
    c.on_majority(committed)


async def length_before_term():
    c = Cluster()
    await c.elect("a", "b")
    await c["a"].propose("x1")
    await c["a"].propose("x2")
    await c.deliver("a", "c", "ask")
    await c.elect("c", "b")
    await c["c"].propose("y")
    await c.sync("c", "b")
    committed = c["c"].log[:c["c"].commit]
    await c.deliver("c", "a", "ask")
    await c.elect("a", "b")
    await c.sync("a", "b")
    c.on_majority(committed)


if __name__ == "__main__":
    try:
        asyncio.run(asyncio.wait_for(globals()[sys.argv[1]](), 20))
    except Harm as harm:
        print("harm:", harm)
        sys.exit(1)
    except Exception:
        traceback.print_exc()
        sys.exit(2)
    print("no harm")
