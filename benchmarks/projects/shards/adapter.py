import copy
import json

from quorate.harness import Control, StepRefused
from service import Master, Server, master_files, server_files
from spec import Drop, Handoff, Install, Installed

SHARD, KEY = "s1", "key"


class Session:
    async def begin(self, initial):
        initial = dict(initial)
        self.nodes = {node.name: node for node in initial["phase"]}
        owner = initial["owner"].name
        self.wire = {}  # by the spec's message; delivered messages stay, as with duplicating=true
        self.disks = {name: server_files([SHARD] if name == owner else []) for name in self.nodes}
        self.disks["master"] = master_files({SHARD: owner})
        self.live = {}
        self.latest = 0
        for name in self.disks:
            await self.boot(name)

    async def boot(self, name):
        process = (Master if name == "master" else Server)(self.disks[name], self.send)
        await process.boot()
        self.live[name] = process

    def send(self, to, kind, **fields):
        epoch = fields["epoch"]
        match kind:
            case "handoff":
                shown = Handoff(self.nodes[to], epoch, self.nodes[fields["target"]])
            case "install":
                shown = Install(self.nodes[to], epoch, fields["data"].get(KEY, 0))
            case "installed":
                shown = Installed(epoch)
            case "drop":
                shown = Drop(self.nodes[to], epoch)
        self.wire[shown] = (to, kind, copy.deepcopy(fields))

    def running(self, name):
        if name not in self.live:
            raise StepRefused(f"{name} is down")
        return self.live[name]

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        match label.action:
            case "put":
                accepted = await self.running(given["server"].name).put(SHARD, KEY, given["value"])
                if accepted:
                    self.latest = given["value"]
                return accepted
            case "move":
                return await self.running("master").move(SHARD, given["server"].name)
            case "retry":
                self.running("master").retry()
            case "on_handoff" | "on_install" | "on_installed" | "on_drop":
                if given["message"] not in self.wire:
                    raise StepRefused("the message was never sent")
                to, kind, fields = self.wire[given["message"]]
                await getattr(self.running(to), f"on_{kind}")(**copy.deepcopy(fields))
            case "crash_node":
                del self.live[given["node"].name]
            case "crash_master":
                del self.live["master"]
            case "restart_node":
                await self.boot(given["node"].name)
            case "restart_master":
                await self.boot("master")

    def stored(self, name, file, default=None):
        files = self.disks[name].files
        return json.loads(files[file]) if file in files else default

    def meta(self, name):
        absent = {"epoch": 0, "phase": "absent"}
        if name in self.live:
            return self.live[name].meta.get(SHARD, absent)
        return self.stored(name, f"{SHARD}.meta", absent)

    def value(self, name):
        if self.meta(name)["phase"] == "absent":
            return 0
        return self.stored(name, f"{SHARD}.data", {}).get(KEY, 0)

    def project(self):
        master = self.live.get("master")
        entry = master.config[SHARD] if master else self.stored("master", SHARD)
        nodes = self.nodes.items()
        return {
            "owner": self.nodes[entry["owner"]],
            "target": self.nodes.get(entry["target"]),
            "epoch": entry["epoch"],
            "master_up": master is not None,
            "up": {node: name in self.live for name, node in nodes},
            "phase": {node: self.meta(name)["phase"] for name, node in nodes},
            "seen": {node: self.meta(name)["epoch"] for name, node in nodes},
            "value": {node: self.value(name) for name, node in nodes},
            "latest": self.latest,
            "network": set(self.wire),
        }

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session()
