"""shown.py NAME: exit status 1 if the scenario of that mistake does harm, 0 if not, 2 if it cannot run."""

import asyncio
import selectors
import sys
import traceback
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from scheduler import Coordinator, Disk, Worker


class Clock(selectors.SelectSelector):
    """Virtual time, so that the load of the machine does not matter."""

    now = 0.0

    def select(self, timeout=None):
        if timeout is None:
            raise RuntimeError("the scenario waits for ever")
        self.now += timeout
        return []


async def kill_during(call, *others, after=0.0005):
    """Stop a call at an await. The service has no cleanup that writes or sends, so this is as kill -9."""
    tasks = [asyncio.ensure_future(call), *others]
    await asyncio.sleep(after)
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


class World:
    def __init__(self):
        self.mail, self.launched = [], []
        self.disk, self.worker_disk = Disk(), Disk()

    def send(self, to, message):
        self.mail.append(message)

    async def start_coordinator(self):
        self.boss = Coordinator(self.disk, self.send, 2)
        await self.boss.start()

    async def start_worker(self):
        self.worker = Worker("w", self.worker_disk, self.send, lambda *job: self.launched.append(job))
        await self.worker.start()

    async def assignment(self):
        await self.boss.poll("w")
        return self.mail.pop()

    async def silence(self):
        await self.boss.reap()
        await self.boss.reap()

    def launched_twice(self):
        return len(set(self.launched)) < len(self.launched) and f"an attempt ran twice: {self.launched}"


async def world(*tasks):
    w = World()
    await w.start_coordinator()
    await w.start_worker()
    for task in tasks:
        await w.boss.submit(task)
    return w


async def any_attempt_reports():
    w = await world("t")
    await w.worker.receive(await w.assignment())
    await w.silence()
    await w.assignment()
    await w.worker.finished("t", 1)
    await w.boss.receive(w.mail.pop())
    task = w.boss.tasks["t"]
    return task.state == "done" and ("t", task.attempt) not in w.launched and "done by an attempt that never ran"


async def one_try_too_many():
    w = await world("t")
    for _ in range(5):
        await w.boss.poll("w")
        await w.silence()
    return len(w.mail) > 2 and f"{len(w.mail)} attempts, and the limit is 2"


async def poll_skips_inbox():
    w = await world("t")
    answers = await asyncio.gather(w.boss.poll("w"), w.boss.poll("v"), return_exceptions=True)
    return answers != [True, False] and f"two polls took the same task: {answers}"


async def seen_checked_before_lock():
    w = await world("t")
    message = await w.assignment()
    await asyncio.gather(w.worker.receive(message), w.worker.receive(message))
    return w.launched_twice()


async def table_written_in_place():
    w = await world("t")
    await kill_during(w.boss.poll("w"), w.boss.loop)
    await w.start_coordinator()
    return "t" not in w.boss.tasks and "an accepted task is lost"


async def launch_before_store():
    w = await world("t")
    message = await w.assignment()
    await kill_during(w.worker.receive(message))
    await w.start_worker()
    await w.worker.receive(message)
    return w.launched_twice()


async def alive_cleared_in_loop():
    w = await world("t", "u")
    for _ in range(2):
        await w.worker.receive(await w.assignment())
    await w.worker.heartbeat()
    while w.mail:
        await w.boss.receive(w.mail.pop())
    await w.boss.reap()
    return w.boss.tasks["u"].state != "running" and "a task with heartbeats is taken from its worker"


async def seen_from_running():
    w = await world("t", "u")
    first = await w.assignment()
    await w.worker.receive(first)
    await w.worker.finished("t", 1)
    await w.worker.receive(await w.assignment())
    await w.worker.receive(first)
    return w.launched_twice()


def main():
    clock = Clock()
    loop = asyncio.SelectorEventLoop(clock)
    loop.time = lambda: clock.now
    try:
        with asyncio.Runner(loop_factory=lambda: loop) as runner:
            harm = runner.run(globals()[sys.argv[1]]())
    except Exception:
        traceback.print_exc()
        return 2
    print(f"harm: {harm}" if harm else "no harm")
    return 1 if harm else 0


if __name__ == "__main__":
    sys.exit(main())
