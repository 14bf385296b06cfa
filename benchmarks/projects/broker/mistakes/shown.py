"""Usage: python mistakes/shown.py NAME. Exit status 1 if the scenario shows harm, 0 if not."""

import asyncio
import sys
import traceback
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from message_broker import Broker, Disk  # noqa: E402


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


class World:
    def __init__(self):
        self.disk, self.got = TestDisk(), []
        self.broker = Broker(self.disk, self.send)

    def send(self, consumer, message):
        self.got.append(message)

    async def restart(self):
        self.broker.close()
        self.broker = Broker(self.disk, self.send)
        await self.broker.open()

    async def lease_out(self, keys):
        for key in keys:
            await self.broker.publish(key, "body")
            await self.broker.fetch("c1")

    async def drain(self):
        """The keys that a further consumer gets."""
        before = len(self.got)
        for _ in range(100):
            await self.broker.fetch("c2")
        return [message["key"] for message in self.got[before:]]


async def ack_skips_gap():
    w = World()
    await w.lease_out("ab")
    await w.broker.ack("c1", 1)
    await w.broker.evict("c1")
    expect(await w.drain() == ["a"], "a was never acknowledged, and is not delivered again")


async def fetch_ignores_acked():
    w = World()
    await w.lease_out("ab")
    await w.broker.ack("c1", 1)
    expect(await w.drain() == [], "b is delivered again after its acknowledgement")


async def retry_in_same_batch():
    w = World()
    await asyncio.gather(w.broker.publish("a", "body"), w.broker.publish("a", "body"))
    expect(await w.drain() == ["a"], "a producer's retry is stored and delivered twice")


async def ack_unlocked():
    w = World()
    await w.lease_out("ab")
    ends = await asyncio.gather(w.broker.ack("c1", 0), w.broker.ack("c1", 1), return_exceptions=True)
    await w.restart()
    again = await w.drain()
    expect(ends == [None, None] and not again, f"the acks ended with {ends}; delivered again: {again}")


async def offsets_written_in_place():
    for waits in range(5):
        w = World()
        await w.lease_out("ab")
        await w.broker.ack("c1", 0)
        await w.disk.run_until(waits, w.broker.ack("c1", 1))
        await w.restart()
        expect("a" not in await w.drain(), "the group's offset is lost, and it starts from the beginning")


async def visible_before_stored():
    w = World()
    await w.disk.run_until(0, w.broker.publish("a", "body"))
    await w.broker.fetch("c1")
    await w.restart()
    await w.broker.publish("b", "body")
    for message in w.got:
        await w.broker.ack("c1", message["offset"])
    expect(await w.drain() == ["b"], "b took the offset of a lost record, and is never delivered")


async def segments_sorted_as_text():
    w = World()
    keys = [f"k{number}" for number in range(44)]
    await w.lease_out(keys)
    for offset in range(12):
        await w.broker.ack("c1", offset)
    await w.restart()
    missing = set(keys[12:]) - set(await w.drain())
    expect(not missing, f"never delivered again: {sorted(missing)}")


async def advance_forgets_later_acks():
    w = World()
    await w.lease_out("abc")
    await w.broker.ack("c1", 2)
    await w.broker.ack("c1", 0)
    expect(await w.drain() == [], "c is delivered again after its acknowledgement")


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
