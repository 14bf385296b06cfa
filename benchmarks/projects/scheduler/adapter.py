import json

from quorate.harness import Control, StepRefused
from scheduler import Coordinator, Disk, Worker
from scheduler_spec import Assign, Report, Task

TASK = "t1"


class Session:
    def __init__(self, parameters):
        self.tries = parameters.get("tries", 2)
        self.duplicating = parameters.get("duplicating", False)
        self.network = {}  # the spec's message -> the code's
        self.live = {}

    async def begin(self, initial):
        self.nodes = {node.name: node for node in sorted(initial["up"])}
        self.first, *self.workers = self.nodes
        self.disks = {name: Disk() for name in self.nodes}
        self.launched = {name: [] for name in self.nodes}
        for name in self.nodes:
            await self.boot(name)

    async def boot(self, name):
        if name == self.first:
            machine = Coordinator(self.disks[name], self.send, self.tries)
        else:
            machine = Worker(name, self.disks[name], self.send, lambda _, attempt: self.launched[name].append(attempt))
        await machine.start()
        self.live[name] = machine

    def kill(self, name):
        machine = self.live.pop(name)
        if name == self.first:
            machine.loop.cancel()

    def send(self, to, message):
        if message.kind == "assign":
            self.network[Assign(self.nodes[to], message.attempt)] = message
        else:
            self.network[Report(self.nodes[message.worker], message.attempt, message.kind == "done")] = message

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
                await machine.submit(TASK)
            case "poll":
                return await machine.poll(given["worker"].name)
            case "reap":
                await machine.reap()
            case "take_report" | "take_assign":
                await machine.receive(self.take(given["message"]))
            case "heartbeat":
                await machine.heartbeat()
            case "finish":
                if TASK not in machine.running:
                    raise StepRefused("no job is running")
                await machine.finished(TASK, machine.running[TASK])

    def table(self, name, attribute):
        """A table of a running machine, or the file that it would start from."""
        if name in self.live:
            return getattr(self.live[name], attribute)
        return json.loads(self.disks[name].files.get(attribute) or "{}")

    def project(self):
        phase, attempt, worker = self.table(self.first, "tasks").get(TASK, ("unknown", 0, None))
        nodes = self.nodes.items()
        state = {
            "network": set(self.network),
            "up": {node: name in self.live for name, node in nodes},
            "task": Task(phase, attempt, self.nodes.get(worker)),
            "seen": {node: self.table(name, "seen").get(TASK, 0) if name in self.workers else 0 for name, node in nodes},
            "running": {
                node: self.live[name].running.get(TASK, 0) if name in self.workers and name in self.live else 0
                for name, node in nodes
            },
            "launches": {node: len(self.launched[name]) for name, node in nodes},
        }
        if self.first in self.live:
            state["alive"] = TASK in self.live[self.first].alive
        return state

    def close(self):
        for name in list(self.live):
            self.kill(name)


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session(parameters)
