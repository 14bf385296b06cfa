"""Usage: python mistakes/shown.py NAME. Exit status 1 if the scenario shows harm, 0 if not."""

import asyncio
import sys
import traceback
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from cart_replica import Disk, Replica  # noqa: E402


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


def replica(name, disk=None):
    outbox = []
    made = Replica(name, disk or TestDisk(), lambda peer, state: outbox.append(state))
    made.outbox = outbox
    return made


async def restarted(old):
    old.disk.process_died()
    new = replica(old.name, old.disk)
    await new.recover()
    return new


async def sync(source, target):
    await source.gossip(target.name)
    await target.on_gossip(source.outbox[-1])


async def seen_off_by_one():
    a, b = replica("a"), replica("b")
    await a.add("milk")
    await sync(a, b)
    await b.remove("milk")
    await sync(a, b)
    expect(not b.items(), "a removed item is back")


async def clock_overwritten():
    a, b = replica("a"), replica("b")
    await a.add("milk")
    await sync(a, b)
    await a.add("eggs")
    await b.gossip("a")
    late = b.outbox[-1]
    await sync(a, b)
    await a.on_gossip(late)
    await a.add("tea")
    await sync(a, b)
    await sync(b, a)
    expect(a.items() == b.items() == {"milk", "eggs", "tea"}, f"items are lost: {a.items()}, {b.items()}")


async def cart_read_before_lock():
    a = replica("a")
    await asyncio.gather(a.add("milk"), a.add("eggs"))
    expect(a.items() == {"milk", "eggs"}, f"two confirmed additions leave {a.items()}")


async def trim_unlocked():
    for delay in range(20):
        a = replica("a")
        await a.add("milk")
        compaction = asyncio.ensure_future(a.compact())
        await turns(delay)
        await asyncio.gather(a.add("eggs"), compaction)
        a = await restarted(a)
        expect(a.items() == {"milk", "eggs"}, "an addition during compaction is gone from the journal")


async def removal_not_flushed():
    a = replica("a")
    await a.add("milk")
    await a.remove("milk")
    expect(not (await restarted(a)).items(), "a confirmed removal is undone by a crash")


async def trim_before_snapshot():
    for waits in range(5):
        a = replica("a")
        await a.add("milk")
        await a.disk.run_until(waits, a.compact())
        expect((await restarted(a)).items() == {"milk"}, "a crash during compaction empties the cart")


async def gossip_clock_of_two():
    a, b, c = replica("a"), replica("b"), replica("c")
    await c.add("milk")
    await sync(c, a)
    await sync(a, b)
    await b.remove("milk")
    await sync(c, b)
    expect(not b.items(), "a removed item is back")


async def journal_sorted_as_text():
    a = replica("a")
    for number in range(10):
        await a.add(f"item{number}")
    left = (await restarted(a)).items()
    expect(left == a.items(), f"{len(left)} of 10 items survive a restart")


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
