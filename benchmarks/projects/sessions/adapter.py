from quorate.harness.system import IGNORE, Network, System, current_key, host
from sessions import Backup, Disk, Primary
from sessions_spec import Ack, Copy, Row

USER = "ann"


def as_row(row):
    return Row(row["version"], row["expires"], row["ended"]) if row else Row(0, 0, False)


class Adapter(System):
    concurrent = True
    plays = ("tick",)
    shared_steps = ("tick", "sweep", "resync")
    network = Network()

    @property
    def sid(self):
        return f"s{current_key()}"

    def setup(self):
        self.now = 0
        self.first, *self.backups = sorted(self.initial["up"])
        self.disks = {name: Disk() for name in self.initial["up"]}

    @host(each="up")
    async def stores(self, name):
        common = (name, self.disks[name], self.send, lambda: self.now)
        is_first = name == self.first
        store = Primary(*common, self.backups, self.parameters["ttl"]) if is_first else Backup(*common)
        await store.recover()
        return store

    def send(self, to, message):
        is_copy = message["type"] == "copy"
        shown = Copy(to, as_row(message["row"])) if is_copy else Ack(message["from"], message["version"])
        self.network.send(shown, message, key=int(message["sid"][1:]))

    def tick(self):
        self.now += 1

    async def login(self, store):
        return await self.stores[store].login(self.sid, USER)

    async def touch(self, store):
        return await self.stores[store].touch(self.sid)

    async def logout(self, store):
        return await self.stores[store].logout(self.sid)

    async def lookup(self, store):
        return await self.stores[store].lookup(self.sid) == USER

    async def sweep(self, store):
        await self.stores[store].sweep()

    async def resync(self, store):
        await self.stores[store].resync()

    async def deliver(self, store, payload):
        await self.stores[store].on_message(payload)

    def project(self):
        up = self.stores.up()
        primary = self.stores[self.first]
        return {
            "now": self.now,
            "disk": {name: as_row(disk.rows.get(self.sid)) for name, disk in self.disks.items()},
            "memory": {
                name: as_row(self.stores[name].sessions.get(self.sid) if up[name] else None)
                for name in up
            },
            "acked": {name: primary.acked.get((name, self.sid), 0) for name in up} if primary else IGNORE,
        }
