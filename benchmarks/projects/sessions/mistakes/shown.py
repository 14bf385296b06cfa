"""shown.py NAME: exit status 1 if the scenario of that mistake does harm, 0 if not, 2 if it cannot run."""

import asyncio
import selectors
import sys
import traceback
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from sessions import Backup, Disk, Primary


class Clock(selectors.SelectSelector):
    """Virtual time, so that the load of the machine does not matter."""

    now = 0.0

    def select(self, timeout=None):
        if timeout is None:
            raise RuntimeError("the scenario waits for ever")
        self.now += timeout
        return []


async def kill_during(call, *others, after=0.0005):
    """Stop a call at an await. The service has no cleanup that writes or sends, so this is as kill -9."""
    tasks = [asyncio.ensure_future(call), *others]
    await asyncio.sleep(after)
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


class World:
    def __init__(self, backups=("b",)):
        self.now, self.mail = 0, []
        self.primary = Primary("p", Disk(), self.send, lambda: self.now, backups, 10)
        self.stores = {name: Backup(name, Disk(), self.send, lambda: self.now) for name in backups}
        self.stores["p"] = self.primary

    def send(self, to, message):
        self.mail.append((to, message))

    async def restart(self, name):
        old = self.stores[name]
        if name == "p":
            self.stores[name] = self.primary = Primary(name, old.disk, self.send, old.clock, old.backups, old.ttl)
        else:
            self.stores[name] = Backup(name, old.disk, self.send, old.clock)
        await self.stores[name].recover()

    async def deliver(self):
        while self.mail:
            to, message = self.mail.pop(0)
            await self.stores[to].on_message(message)

    async def settle(self):
        await self.deliver()
        await self.primary.resync()
        await self.deliver()


async def touch_revives():
    w = World()
    await w.primary.login("s", "ann")
    w.now = 50
    await w.primary.touch("s")
    return await w.primary.lookup("s") and "an expired session is valid again"


async def older_copy_wins():
    w = World()
    await w.primary.login("s", "ann")
    await w.primary.logout("s")
    w.mail.reverse()
    await w.settle()
    return await w.stores["b"].lookup("s") and "the backup accepts a session after its logout"


async def touch_checks_before_lock():
    w = World()
    await w.primary.login("s", "ann")
    w.now = 1
    await asyncio.gather(w.primary.logout("s"), w.primary.touch("s"))
    return await w.primary.lookup("s") and "a logout is undone"


async def sweep_reads_early():
    w = World()
    await w.primary.login("s", "ann")
    w.now = 9
    touch = asyncio.create_task(w.primary.touch("s"))
    await asyncio.sleep(0.0005)
    w.now = 10
    await w.primary.sweep()
    return await touch and not await w.primary.lookup("s") and "a session that was just renewed is erased"


async def ack_before_save():
    w = World()
    await w.primary.login("s", "ann")
    await w.deliver()
    await w.primary.logout("s")
    await kill_during(w.stores["b"].on_message(w.mail.pop()[1]))
    await w.restart("b")
    await w.settle()
    return await w.stores["b"].lookup("s") and "the backup never learns of a logout"


async def copy_before_save():
    w = World()
    await w.primary.login("s", "ann")
    w.now = 1
    await kill_during(w.primary.touch("s"))
    await w.restart("p")
    await w.primary.logout("s")
    await w.settle()
    return await w.stores["b"].lookup("s") and "a version is used twice, and the backup ignores a logout"


async def any_ack_is_enough():
    w = World(("b", "c"))
    await w.primary.login("s", "ann")
    await w.deliver()
    await w.primary.logout("s")
    w.mail = [letter for letter in w.mail if letter[0] != "c"]
    await w.settle()
    return await w.stores["c"].lookup("s") and "the second backup never learns of a logout"


async def page_skips_a_row():
    w = World()
    sids = [f"s{i:02}" for i in range(12)]
    for sid in sids:
        await w.primary.login(sid, "ann")
    await w.restart("p")
    lost = [sid for sid in sids if not await w.primary.lookup(sid)]
    return lost and f"lost in a restart: {lost}"


def main():
    clock = Clock()
    loop = asyncio.SelectorEventLoop(clock)
    loop.time = lambda: clock.now
    try:
        with asyncio.Runner(loop_factory=lambda: loop) as runner:
            harm = runner.run(globals()[sys.argv[1]]())
    except Exception:
        traceback.print_exc()
        return 2
    print(f"harm: {harm}" if harm else "no harm")
    return 1 if harm else 0


if __name__ == "__main__":
    sys.exit(main())
