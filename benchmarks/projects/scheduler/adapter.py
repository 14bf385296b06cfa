import json
from collections import defaultdict

from quorate.harness import Control, StepRefused
from scheduler import Coordinator, Disk, Worker
from scheduler_spec import Assign, Report, Task


class Session:
    def __init__(self, parameters):
        self.tries = parameters.get("tries", 2)
        self.duplicating = parameters.get("duplicating", False)
        self.networks = defaultdict(dict)  # for each task: the spec's message -> the code's
        self.live = {}
        self.select_key(0)

    def select_key(self, key):
        self.task = f"t{key}"
        self.network = self.networks[self.task]

    async def begin(self, initial):
        self.nodes = {node.name: node for node in sorted(initial["up"])}
        self.first, *self.workers = self.nodes
        self.disks = {name: Disk() for name in self.nodes}
        self.launched = defaultdict(list)
        for name in self.nodes:
            await self.boot(name)

    async def boot(self, name):
        if name == self.first:
            machine = Coordinator(self.disks[name], self.send, self.tries)
        else:
            machine = Worker(name, self.disks[name], self.send, lambda task, attempt: self.launched[name, task].append(attempt))
        await machine.start()
        self.live[name] = machine

    def kill(self, name):
        machine = self.live.pop(name)
        if name == self.first:
            machine.loop.cancel()

    def send(self, to, message):
        if message.kind == "assign":
            self.networks[message.task][Assign(self.nodes[to], message.attempt)] = message
        else:
            self.networks[message.task][Report(self.nodes[message.worker], message.attempt, message.kind == "done")] = message

    def take(self, message):
        if message not in self.network:
            raise StepRefused("no such message")
        return self.network[message] if self.duplicating else self.network.pop(message)

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        match label.action:
            case "lose":
                del self.network[given["message"]]
            case "crash_node":
                self.kill(given["node"].name)
            case "restart_node":
                await self.boot(given["node"].name)
            case action:
                return await self.serve(action, given)

    async def serve(self, action, given):
        machine = self.live.get(given["machine"].name)
        if machine is None:
            raise StepRefused("the machine is down")
        match action:
            case "submit":
                await machine.submit(self.task)
            case "poll":
                return await machine.poll(given["worker"].name)
            case "reap":
                await machine.reap()
            case "take_report" | "take_assign":
                await machine.receive(self.take(given["message"]))
            case "heartbeat":
                await machine.heartbeat()
            case "finish":
                if self.task not in machine.running:
                    raise StepRefused("no job is running")
                await machine.finished(self.task, machine.running[self.task])

    def table(self, name, attribute):
        """A table of a running machine, or the file that it would start from."""
        if name in self.live:
            return getattr(self.live[name], attribute)
        return json.loads(self.disks[name].files.get(attribute) or "{}")

    def project(self):
        phase, attempt, worker = self.table(self.first, "tasks").get(self.task, ("unknown", 0, None))
        nodes = self.nodes.items()
        state = {
            "network": set(self.network),
            "up": {node: name in self.live for name, node in nodes},
            "task": Task(phase, attempt, self.nodes.get(worker)),
            "seen": {node: self.table(name, "seen").get(self.task, 0) if name in self.workers else 0 for name, node in nodes},
            "running": {
                node: self.live[name].running.get(self.task, 0) if name in self.workers and name in self.live else 0
                for name, node in nodes
            },
            "launches": {node: len(self.launched[name, self.task]) for name, node in nodes},
        }
        if self.first in self.live:
            state["alive"] = self.task in self.live[self.first].alive
        return state

    def close(self):
        for name in list(self.live):
            self.kill(name)


class Adapter:
    control = Control.SCHEDULED
    concurrent = True
    trusted = {"poll: self.works(worker)": "only a running worker polls"}
    shared_steps = ("poll", "reap", "heartbeat")

    def start(self, parameters, flaws):
        return Session(parameters)
