"""Shows each mistake on plain asyncio. A scenario has the name of the patch that makes it fail.

Run `python mistakes/shown.py [NAME ...]` in the folder of the project.
"""

import asyncio
import secrets
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from service import ISSUER, Gateway, Issuer, Ring

SCENARIOS = {}
FIRST_RING = Ring(0, {1: "first"})


def scenario(function):
    SCENARIOS[function.__name__] = function
    return function


class Disk:
    def __init__(self):
        self.files = {}

    def read(self, name):
        return self.files.get(name)

    async def write(self, name, content):
        await asyncio.sleep(0)
        self.files[name] = content


class Cluster:
    """An issuer and its gateways. Each message waits until a scenario delivers it."""

    def __init__(self, *names):
        self.names = list(names)
        self.disks = {name: Disk() for name in [ISSUER, *names]}
        self.inboxes = {name: [] for name in self.disks}
        self.gateways = {}
        self.boot_issuer()
        for name in names:
            self.boot_gateway(name)

    def boot_issuer(self):
        self.issuer = Issuer(self.names, FIRST_RING, self.disks[ISSUER], self, secrets.token_hex)

    def boot_gateway(self, name):
        self.gateways[name] = Gateway(name, FIRST_RING, self.disks[name], self)

    def send(self, to, message):
        self.inboxes[to].append(message)

    async def deliver(self, *names):
        """Deliver all that waits for these nodes, one node after the other."""
        for name in names:
            handle = self.issuer.on_confirm if name == ISSUER else self.gateways[name].on_publish
            while self.inboxes[name]:
                await handle(self.inboxes[name].pop(0))

    async def rotate_fully(self):
        await self.issuer.rotate()
        await self.deliver(*self.names, ISSUER)

    def assert_accepted(self, token):
        for name, gateway in self.gateways.items():
            assert gateway.verify(token), f"gateway {name} rejects a good token"


@scenario
async def any_other_ring_installed():
    cluster = Cluster("a")
    await cluster.issuer.rotate()
    late = cluster.inboxes["a"][0]
    await cluster.deliver("a", ISSUER)
    await cluster.rotate_fully()
    await cluster.gateways["a"].on_publish(late)
    cluster.assert_accepted(cluster.issuer.sign("ann"))


@scenario
async def confirm_ignores_version():
    cluster = Cluster("a")
    await cluster.issuer.rotate()
    await cluster.deliver("a")
    late = cluster.inboxes[ISSUER][0]
    await cluster.deliver(ISSUER)
    await cluster.issuer.rotate()
    await cluster.issuer.on_confirm(late)
    cluster.assert_accepted(cluster.issuer.sign("ann"))


@scenario
async def version_checked_early():
    cluster = Cluster("a")
    await cluster.rotate_fully()
    await cluster.issuer.retire()
    await cluster.issuer.rotate()
    older, newer = cluster.inboxes["a"]
    gateway = cluster.gateways["a"]
    await asyncio.gather(gateway.on_publish(newer), gateway.on_publish(older))
    await cluster.deliver(ISSUER)
    cluster.assert_accepted(cluster.issuer.sign("ann"))


@scenario
async def promote_outside_lock():
    cluster = Cluster("a")
    await cluster.rotate_fully()
    await cluster.issuer.rotate()
    await cluster.deliver("a")
    await asyncio.gather(cluster.deliver(ISSUER), cluster.issuer.retire())
    state = cluster.issuer.state
    assert state.ring.oldest == 2, "the retirement was lost"
    assert state.signing == 3, "the promotion was lost"


@scenario
async def confirm_before_write():
    cluster = Cluster("a")
    await cluster.issuer.rotate()
    installing = asyncio.create_task(cluster.deliver("a"))
    await asyncio.sleep(0)  # the write has begun
    installing.cancel()
    cluster.boot_gateway("a")
    await cluster.deliver(ISSUER)
    cluster.assert_accepted(cluster.issuer.sign("ann"))


@scenario
async def staging_not_restored():
    cluster = Cluster("a", "b")
    await cluster.issuer.rotate()
    cluster.boot_issuer()
    await cluster.deliver("a", ISSUER)
    cluster.assert_accepted(cluster.issuer.sign("ann"))


@scenario
async def four_keys_published():
    cluster = Cluster("a")
    token = cluster.issuer.sign("ann")
    for _ in range(4):
        await cluster.rotate_fully()
    cluster.assert_accepted(token)


@scenario
async def stragglers_left_behind():
    cluster = Cluster("a", "b", "c", "d", "e")
    await cluster.issuer.rotate()
    await cluster.deliver("a", "b", "c", "d", ISSUER)
    cluster.assert_accepted(cluster.issuer.sign("ann"))


def main():
    failures = 0
    for name in sys.argv[1:] or SCENARIOS:
        try:
            asyncio.run(SCENARIOS[name]())
        except AssertionError as failure:
            failures += 1
            print(f"FAILED {name}: {failure}")
        else:
            print(f"ok     {name}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
