import json
from collections import defaultdict

import service
import spec
from quorate.harness.system import IGNORE, Network, System, host


class Adapter(System):
    concurrent = True
    network = Network()

    def setup(self):
        self.disks = defaultdict(service.Disk)

    @host(crash="crash_store", restart="restart_store")
    async def store(self):
        store = service.Store(self.disks["store"], self.send)
        await store.recover()
        return store

    @host(each="watchers")
    async def watchers(self, name):
        watcher = service.Watcher(name, self.disks[name], self.send)
        await watcher.recover()
        return watcher

    def send(self, to, message):
        if isinstance(message, service.Subscribe):
            self.network.send(spec.Subscribe(message.watcher), message)
        else:
            self.network.send(spec.Update(to, int(message.key), message.version, int(message.value)), message)

    async def compare_and_set(self, key, expected, value):
        try:
            return await self.store.compare_and_set(str(key), expected, str(value))
        except service.Conflict:
            return 0

    async def subscribe(self, payload):
        await self.store.on_subscribe(payload)

    async def update(self, message, payload):
        await self.watchers[message.to].on_update(payload)

    def history(self, key):  # the store prunes old versions, and the spec keeps all
        files = self.disks["store"].files.items()
        found = sorted(json.loads(text) for name, text in files if name.startswith(service.folder(str(key))))
        return [IGNORE] * (found[0][0] - 1 if found else 0) + [int(value) for _, value in found]

    def entries(self, node):
        found = {key: node.get(str(key)) for key in self.initial["current"]}
        return {key: (entry.version, int(entry.value or 0)) for key, entry in found.items()}

    def project(self):
        return {
            "store_up": bool(self.store),
            "history": {key: self.history(key) for key in self.initial["history"]},
            "current": self.entries(self.store) if self.store else IGNORE,
            "subscribed": self.store.watchers if self.store else IGNORE,
            "cache": self.watchers.each(self.entries),
        }
