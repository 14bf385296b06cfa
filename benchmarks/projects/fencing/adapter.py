from quorate.harness.system import IGNORE, Network, System, host
from service import Client, Disk, LockServer, StorageServer
from spec import Grant, Release, Result, Write


class Adapter(System):
    concurrent = True
    refusals = (RuntimeError,)
    network = Network()

    def setup(self):
        self.acquires = {}
        self.lock_disk, self.storage_disk = Disk(), Disk()

    @host(crash="crash_lock", restart="restart_lock")
    async def lock(self):
        lock = LockServer(self.lock_disk, self.send, lambda seconds, token: None)
        await lock.start()
        return lock

    @host(crash="crash_storage", restart="restart_storage")
    async def storage(self):
        storage = StorageServer(self.storage_disk, self.send)
        await storage.start()
        return storage

    @host(each="clients")
    def clients(self, name):
        return Client(name, self.send)

    def send(self, to, message):
        match message["type"]:
            case "acquire":
                self.acquires[message["client"]] = message
            case "grant":
                self.network.send(Grant(to, message["token"]), (to, message))
            case "result":
                self.network.send(Result(to, message["token"], message["ok"]), (to, message))
            case kind:
                shown = {"release": Release, "write": Write}[kind]
                self.network.send(shown(message["client"], message["token"]), (to, message))

    async def acquire(self, client):
        self.clients[client].acquire()
        await self.lock.handle(self.acquires[client])

    def write(self, client):
        self.clients[client].write("record", self.clients[client].token)

    def release(self, client):
        self.clients[client].release()

    async def expire(self, token):
        await self.lock.lease_expired(token)

    async def deliver(self, payload):
        to, message = payload
        await {"lock": self.lock, "storage": self.storage, **self.clients}[to].handle(dict(message))

    def project(self):
        return {
            **(vars(self.lock.state) if self.lock else {}),
            "fence": self.storage.fence if self.storage else IGNORE,
            "value": self.storage_disk.data.get("data/record", {"value": 0})["value"],
            "known": self.clients.each(lambda client: client.token),
            "holding": self.clients.each(lambda client: client.holding),
            "lock_up": bool(self.lock),
            "storage_up": bool(self.storage),
            "crashes": self.crashes,
        }
