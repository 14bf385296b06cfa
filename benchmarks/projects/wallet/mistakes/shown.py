"""shown.py NAME: exit status 1 if the scenario of that mistake does harm, 0 if not, 2 if it cannot run."""

import asyncio
import selectors
import sys
import traceback
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from wallet import Disk, Payment, Wallet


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
    def __init__(self):
        self.disk, self.receipts = Disk(), []

    async def start(self):
        self.wallet = await Wallet.open(self.disk, lambda to, r: self.receipts.append(r.paid), {"a": 100, "b": 100})
        return self

    async def pay(self, key, amount, source="a", target="b", client="shop"):
        await self.wallet.handle(Payment(client, key, source, target, amount))

    def differs(self, expected):
        found = self.wallet.balances["a"]
        return found != expected and f"the account has {found}, and should have {expected}"


async def decline_is_retried():
    w = await World().start()
    await w.pay("k", 120)
    await w.pay("refill", 50, "b", "a")
    await w.pay("k", 120)
    return w.differs(150)


async def cannot_spend_all():
    w = await World().start()
    await w.pay("k", 100)
    return w.differs(0)


async def key_checked_before_lock():
    w = await World().start()
    await asyncio.gather(w.pay("k", 10), w.pay("k", 10))
    return w.differs(90)


async def compacts_too_far():
    w = await World().start()
    await asyncio.gather(w.wallet.snapshot(), w.pay("k", 10))
    await w.start()
    return w.differs(90)


async def torn_tail_stays():
    w = await World().start()
    await kill_during(w.pay("k", 10), after=0.0015)
    await w.start()
    await w.pay("k", 10)
    try:
        await w.start()
    except ValueError as error:
        return f"the journal is corrupt, and the wallet does not start: {error}"
    return w.differs(90)


async def replays_saved_entries():
    w = await World().start()
    await w.pay("k", 10)
    await kill_during(w.wallet.snapshot(), after=0.0015)
    await w.start()
    return w.differs(90)


async def key_shared_by_clients():
    w = await World().start()
    await w.pay("1", 10)
    await w.pay("1", 20, client="cafe")
    return w.receipts == [True, True] and w.differs(70)


async def snapshot_trims_keys():
    w = await World().start()
    for key in range(40):
        await w.pay(str(key), 1)
    await w.wallet.snapshot()
    await w.start()
    await w.pay("0", 1)
    return w.differs(60)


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
