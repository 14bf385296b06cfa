"""A coordinator hands tasks to workers. Each try is a numbered attempt, kept alive by heartbeats."""

import asyncio
import json
from collections import namedtuple

Task = namedtuple("Task", "state attempt worker")
Message = namedtuple("Message", "kind task attempt worker")
COORDINATOR = "coordinator"


class Disk:
    """Files. A write empties its file first; only a rename is atomic."""

    def __init__(self):
        self.files = {}

    async def read(self, name):
        await asyncio.sleep(0.001)
        return self.files.get(name, "")

    async def write(self, name, text):
        self.files[name] = ""
        await asyncio.sleep(0.001)
        self.files[name] = text

    async def rename(self, old, new):
        await asyncio.sleep(0.001)
        self.files[new] = self.files.pop(old)


async def load(disk, name):
    return json.loads(await disk.read(name) or "{}")


async def store(disk, name, value):
    await disk.write(name + ".tmp", json.dumps(value))
    await disk.rename(name + ".tmp", name)


class Coordinator:
    """One task works through the inbox, so the handlers never overlap."""

    def __init__(self, disk, send, tries):
        self.disk, self.send, self.tries = disk, send, tries
        self.tasks = {}
        self.alive = set()  # tasks with a sign of life since the last reap
        self.inbox = asyncio.Queue()

    async def start(self):
        self.tasks = {name: Task(*row) for name, row in (await load(self.disk, "tasks")).items()}
        self.alive = {name for name, task in self.tasks.items() if task.state == "running"}
        self.loop = asyncio.create_task(self._run())

    async def submit(self, name):
        return await self._call(self._submit, name)

    async def poll(self, worker):
        return await self._call(self._assign, worker)

    async def reap(self):
        """Called once in each heartbeat period."""
        return await self._call(self._reap)

    async def receive(self, message):
        return await self._call(self._report, message)

    async def _call(self, handler, *args):
        answer = asyncio.get_running_loop().create_future()
        self.inbox.put_nowait((handler, args, answer))
        return await asyncio.shield(answer)

    async def _run(self):
        while True:
            handler, args, answer = await self.inbox.get()
            try:
                answer.set_result(await handler(*args))
            except Exception as error:
                answer.set_exception(error)

    async def _update(self, changes):
        tasks = {**self.tasks, **changes}
        await store(self.disk, "tasks", tasks)
        self.tasks = tasks

    async def _submit(self, name):
        if name not in self.tasks:
            await self._update({name: Task("queued", 0, None)})

    async def _assign(self, worker):
        name = next((name for name, task in self.tasks.items() if task.state == "queued"), None)
        if name is None:
            return False
        attempt = self.tasks[name].attempt + 1
        await self._update({name: Task("running", attempt, worker)})
        self.alive.add(name)
        self.send(worker, Message("assign", name, attempt, worker))
        return True

    async def _report(self, message):
        task = self.tasks.get(message.task)
        if task is None or task.state != "running" or task.attempt != message.attempt:
            return
        if message.kind == "beat":
            self.alive.add(message.task)
        else:
            await self._update({message.task: task._replace(state="done")})
            self.alive.discard(message.task)

    async def _reap(self):
        silent = {}
        for name, task in self.tasks.items():
            if task.state == "running" and name not in self.alive:
                state = "queued" if task.attempt < self.tries else "failed"
                silent[name] = Task(state, task.attempt, None)
        self.alive.clear()
        if silent:
            await self._update(silent)


class Worker:
    """Launches an attempt at most once, however often it is told, and also across restarts."""

    def __init__(self, name, disk, send, launch):
        self.name, self.disk, self.send, self.launch = name, disk, send, launch
        self.seen = {}  # task -> the latest attempt that was accepted
        self.running = {}
        self.lock = asyncio.Lock()

    async def start(self):
        self.seen = await load(self.disk, "seen")

    async def receive(self, message):
        async with self.lock:
            if message.attempt <= self.seen.get(message.task, 0):
                return
            seen = {**self.seen, message.task: message.attempt}
            await store(self.disk, "seen", seen)
            self.seen = seen
            self.running[message.task] = message.attempt
            self.launch(message.task, message.attempt)

    async def heartbeat(self):
        for task, attempt in self.running.items():
            self.send(COORDINATOR, Message("beat", task, attempt, self.name))

    async def finished(self, task, attempt):
        """The job of an attempt has ended. One that a later attempt has replaced is not reported."""
        if self.running.get(task) == attempt:
            del self.running[task]
            self.send(COORDINATOR, Message("done", task, attempt, self.name))
