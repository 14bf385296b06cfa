"""`python mistakes/shown.py NAME`: exit status 1 if the scenario does harm, 0 if not, 2 on an error."""

import asyncio
import sys
import traceback
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from service import Master, Server, master_files, server_files


async def kill_when(task, condition):
    """Ends the task at the first await at which the condition holds, as kill -9 would."""
    task = asyncio.ensure_future(task)
    while not condition() and not task.done():
        await asyncio.sleep(0)
    task.cancel()
    await asyncio.wait([task])
    if not task.cancelled():
        task.result()


class World:
    """Server a owns the shards, each of which has k=1."""

    async def start(self, shards=("s1",)):
        self.sent, self.nodes = {}, {}
        self.disks = {name: server_files(shards if name == "a" else []) for name in "abc"}
        self.disks["master"] = master_files(dict.fromkeys(shards, "a"))
        for name in self.disks:
            await self.boot(name)
        for shard in shards:
            await self.nodes["a"].put(shard, "k", 1)
        return self

    async def boot(self, name):
        self.nodes[name] = (Master if name == "master" else Server)(self.disks[name], self.send)
        await self.nodes[name].boot()

    def send(self, to, kind, **fields):
        self.sent[kind, fields["epoch"]] = (to, fields)

    async def deliver(self, epoch, *kinds):
        for kind in kinds:
            if (kind, epoch) in self.sent:
                to, fields = self.sent[kind, epoch]
                await getattr(self.nodes[to], f"on_{kind}")(**fields)

    async def move(self, target, *kinds):
        await self.nodes["master"].move("s1", target)
        await self.deliver(self.nodes["master"].config["s1"]["epoch"], *kinds)

    async def expect(self, value, shard="s1"):
        owner = self.nodes["master"].config[shard]["owner"]
        try:
            found = await self.nodes[owner].get(shard, "k")
        except LookupError as error:
            return f"the owner {owner} cannot read {shard}: {error!r}"
        if found != value:
            return f"the owner {owner} has {found}, but {value} was acknowledged"


ALL = ("handoff", "install", "installed", "drop")


async def repeated_install():
    w = await World().start()
    await w.move("b", *ALL)
    await w.nodes["b"].put("s1", "k", 2)
    await w.deliver(1, "install")
    return await w.expect(2)


async def old_installed_accepted():
    w = await World().start()
    await w.move("b", *ALL)
    await w.move("a", "handoff")
    await w.deliver(1, "installed")  # a late copy
    await w.deliver(2, "drop")
    del w.sent["handoff", 2], w.sent["install", 2]  # no copy of either is under way
    w.nodes["master"].retry()
    await w.deliver(2, *ALL)
    return await w.expect(1)


async def put_checked_early():
    w = await World().start()
    await w.move("b")
    _, accepted = await asyncio.gather(w.deliver(1, "handoff"), w.nodes["a"].put("s1", "k", 2))
    await w.deliver(1, *ALL[1:])
    return await w.expect(2 if accepted else 1)


async def drop_cleans_unlocked():
    w = await World().start()
    await w.move("b", *ALL[:3])
    await w.move("a", "handoff")
    await asyncio.gather(w.deliver(1, "drop"), w.deliver(2, "install"))
    await w.deliver(2, "installed", "drop")
    return await w.expect(1)


async def meta_before_data():
    w = await World().start()
    await w.move("b", "handoff")
    await kill_when(w.deliver(1, "install"), lambda: w.disks["b"].files)
    await w.boot("b")
    w.nodes["master"].retry()
    await w.deliver(1, *ALL)
    return await w.expect(1)


async def freeze_in_memory():
    w = await World().start()
    await w.move("b", "handoff")
    await w.boot("a")
    accepted = await w.nodes["a"].put("s1", "k", 2)
    await w.deliver(1, *ALL[1:])
    return await w.expect(2 if accepted else 1)


async def install_next_epoch_only():
    w = await World().start()
    await w.move("b", *ALL)
    await w.move("c", *ALL)
    return await w.expect(1)


async def drop_by_prefix():
    w = await World().start(("s1", "s10"))
    await w.move("b", *ALL)
    return await w.expect(1, "s10")


if __name__ == "__main__":
    try:
        harm = asyncio.run(globals()[sys.argv[1]]())
    except Exception:
        traceback.print_exc()
        sys.exit(2)
    print(f"harm: {harm}" if harm else "no harm")
    sys.exit(1 if harm else 0)
