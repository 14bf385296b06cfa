import json

import service
import spec
from quorate.harness import IGNORE, Control, StepRefused


def shown(entry):
    return spec.Entry(entry.version, int(entry.value or 0))


class Session:
    def __init__(self, parameters):
        self.keys = range(parameters.get("keys", 1))
        self.duplicating = parameters.get("duplicating", False)
        self.network = set()
        self.crashes = 0
        self.disk = service.Disk()
        self.store = service.Store(self.disk, self.send)

    def begin(self, initial):
        self.nodes = {node.name: node for node in initial["up"]}
        self.disks = {name: service.Disk() for name in self.nodes}
        self.watchers = {name: service.Watcher(name, self.disks[name], self.send) for name in self.nodes}
        for watcher in self.watchers.values():
            watcher.subscribe()

    def send(self, to, message):
        if isinstance(message, service.Subscribe):
            self.network.add(spec.Subscribe(self.nodes[message.watcher]))
        else:
            self.network.add(spec.Update(self.nodes[to], int(message.key), message.version, int(message.value)))

    def take(self, message):
        if message not in self.network:
            raise StepRefused("the message is not in flight")
        if not self.duplicating:
            self.network.remove(message)

    def running(self, node):
        if node is None:
            raise StepRefused("the node is down")
        return node

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        match label.action:
            case "compare_and_set":
                store = self.running(self.store)
                try:
                    return await store.compare_and_set(str(given["key"]), given["expected"], str(given["value"]))
                except service.Conflict:
                    return 0
            case "subscribe":
                store, sender = self.running(self.store), given["message"].sender
                self.take(spec.Subscribe(sender))
                await store.on_subscribe(service.Subscribe(sender.name))
            case "update":
                m = given["message"]
                watcher = self.running(self.watchers[m.to.name])
                self.take(spec.Update(m.to, m.key, m.version, m.value))
                await watcher.on_update(service.Update(str(m.key), m.version, str(m.value)))
            case "crash_store":
                self.store = None
                self.crashes += 1
            case "restart_store":
                store = service.Store(self.disk, self.send)
                await store.recover()
                self.store = store
            case "crash_node":
                self.watchers[given["node"].name] = None
                self.crashes += 1
            case "restart_node":
                name = given["node"].name
                watcher = service.Watcher(name, self.disks[name], self.send)
                await watcher.recover()
                self.watchers[name] = watcher

    def versions(self, key):
        prefix = service.folder(str(key))
        found = [service.Entry(*json.loads(text)) for name, text in self.disk.files.items() if name.startswith(prefix)]
        return sorted(found, key=lambda entry: entry.version)

    def history(self, key):  # the store prunes old versions, and the spec keeps all
        found = self.versions(key)
        pruned = found[0].version - 1 if found else 0
        return (IGNORE,) * pruned + tuple(int(entry.value) for entry in found)

    def current(self, key):  # of a node that is down, we show the disk
        if self.store:
            return self.store.get(str(key))
        return [service.Entry(), *self.versions(key)][-1]

    def cached(self, name, key):
        if self.watchers[name]:
            return self.watchers[name].get(str(key))
        return service.Entry(*json.loads(self.disks[name].files.get("cache", "{}")).get(str(key), ()))

    def project(self):
        subscribed = self.store.watchers if self.store else json.loads(self.disk.files.get("watchers", "[]"))
        return {
            "network": set(self.network),
            "crashes": self.crashes,
            "store_up": self.store is not None,
            "up": {node: self.watchers[name] is not None for name, node in self.nodes.items()},
            "history": {key: self.history(key) for key in self.keys},
            "current": {key: shown(self.current(key)) for key in self.keys},
            "subscribed": {self.nodes[name] for name in subscribed},
            "cache": {
                node: {key: shown(self.cached(name, key)) for key in self.keys} for name, node in self.nodes.items()
            },
        }

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session(parameters)
