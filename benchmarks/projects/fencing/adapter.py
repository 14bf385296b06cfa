from quorate.harness import Control, StepRefused
from service import Client, Disk, LockServer, LockState, StorageServer
from spec import Grant, Release, Result, Write


class Session:
    def __init__(self):
        self.wire = {}  # by the spec's message; delivered messages stay, as with duplicating=true
        self.acquires = {}
        self.lock_disk, self.storage_disk = Disk(), Disk()
        self.lock, self.storage = self.new_lock(), self.new_storage()

    def begin(self, initial):
        self.nodes = {node.name: node for node in dict(initial)["known"]}
        self.clients = {name: Client(name, self.send) for name in self.nodes}

    def new_lock(self):
        return LockServer(self.lock_disk, self.send, lambda seconds, token: None)

    def new_storage(self):
        return StorageServer(self.storage_disk, self.send)

    def send(self, to, message):
        match message["type"]:
            case "acquire":
                self.acquires[message["client"]] = message
                return
            case "grant":
                shown = Grant(self.nodes[to], message["token"])
            case "release":
                shown = Release(self.nodes[message["client"]], message["token"])
            case "write":
                shown = Write(self.nodes[message["client"]], message["token"])
            case "result":
                shown = Result(self.nodes[to], message["token"], message["ok"])
        self.wire[shown] = (to, message)

    def running(self, name):
        node = {"lock": self.lock, "storage": self.storage, **self.clients}[name]
        if node is None:
            raise StepRefused(f"{name} is down")
        return node

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        match label.action:
            case "acquire":
                name = given["client"].name
                self.clients[name].acquire()
                await self.running("lock").handle(self.acquires[name])
            case "write" | "release":
                client = self.clients[given["client"].name]
                try:
                    if label.action == "write":
                        client.write("record", client.token)
                    else:
                        client.release()
                except RuntimeError as error:
                    raise StepRefused(str(error)) from error
            case "expire":
                await self.running("lock").lease_expired(given["token"])
            case "on_grant" | "on_release" | "on_write" | "on_result":
                if given["message"] not in self.wire:
                    raise StepRefused("the message was never sent")
                to, message = self.wire[given["message"]]
                await self.running(to).handle(dict(message))
            case "crash_lock":
                self.lock = None
            case "crash_storage":
                self.storage = None
            case "restart_lock":
                lock = self.new_lock()
                await lock.start()
                self.lock = lock
            case "restart_storage":
                storage = self.new_storage()
                await storage.start()
                self.storage = storage

    def project(self):
        state = self.lock.state if self.lock else self.lock_disk.data.get("lock", LockState())
        stored = self.storage_disk.data
        return {
            "holder": self.nodes.get(state.holder),
            "token": state.token,
            "waiters": tuple(self.nodes[name] for name in state.waiters),
            "fence": self.storage.fence if self.storage else stored.get("fence", 0),
            "value": stored.get("data/record", {"value": 0})["value"],
            "known": {self.nodes[name]: c.token for name, c in self.clients.items()},
            "holding": {self.nodes[name]: c.holding for name, c in self.clients.items()},
            "lock_up": self.lock is not None,
            "storage_up": self.storage is not None,
            "network": set(self.wire),
        }

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session()
