"""Runs a job on worker processes. A worker's local disk is a folder that goes when it dies."""

from __future__ import annotations

import multiprocessing
import os
import shutil
import signal
import sys
import time
from argparse import ArgumentParser, Namespace
from collections import Counter
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from multiprocessing.connection import Connection, wait
from multiprocessing.process import BaseProcess

from quorate.runtime.contract import Persist, ProtocolError, Received, Send, SetTimer, TimedOut
from quorate.runtime.storage import MemoryLog, SqliteLog, StorageError, StorageLog

from .jobs import JOBS, compare, parse, part
from .messages import Assign, Commit, Fence, Joined, Lost, Order
from .plan import JobPlan
from .scheduler import CODEC, TICK, BatchScheduler, WaitTimes

TICKS_A_SECOND = 4
MAX_DEATHS = 8
"""Deaths of workers, besides the planned ones, after which a job is given up."""


class WorkerPool:
    """The scheduler's driver. It replaces each worker that dies or hangs."""

    def __init__(
        self,
        plan: JobPlan,
        kill: int = 0,
        *,
        hang: int = 0,
        log: StorageLog | None = None,
        patience: WaitTimes | None = None,
    ) -> None:
        """Go on with the job in `log`, if it has one.

        Of the workers that are told to commit, `hang` get SIGSTOP before, and `kill` SIGKILL after.
        """
        self.plan = plan
        self.kill = kill
        self.hang = hang
        self.log = log or MemoryLog()
        self.scheduler = BatchScheduler(plan.lineage(), CODEC.load(self.log), patience)
        self.master = self.scheduler.master
        self.workers: dict[str, tuple[BaseProcess, Connection]] = {}
        self.counts: Counter[str] = Counter()
        self._senders: dict[str, ThreadPoolExecutor] = {}
        self._faulted: set[str] = set()
        self._due = 0.0

    def run(self, workers: int) -> None:
        """Run the job to its end. Raises ChildProcessError if workers keep dying."""
        # The pipes to the workers of an earlier master went with it.
        self._carry_out([*self.scheduler.start(), *map(Fence, self.scheduler.workers)])
        self.counts.clear()
        earlier = len(self.master.lost)
        try:
            while not self.master.done:
                deaths = len(self.master.lost) - earlier
                if deaths >= self.kill + self.hang + MAX_DEATHS:
                    raise ChildProcessError(f"{deaths} workers died")
                while len(self.workers) < workers:
                    self._start()
                self._wait()
        finally:
            for name in list(self.workers):
                self._stop(name)

    def _start(self) -> None:
        name = f"worker{len(self.workers) + len(self.master.lost) + 1}"
        (self.plan.scratch / name).mkdir(exist_ok=True)
        ours, theirs = multiprocessing.Pipe()
        context = multiprocessing.get_context("spawn")
        process = context.Process(target=self.plan.serve, args=[theirs], daemon=True)
        process.start()
        theirs.close()
        self._senders[name] = ThreadPoolExecutor(1)  # a full pipe must not stop the master
        self.workers[name] = process, ours
        self._feed(Joined(name))

    def _stop(self, name: str) -> None:
        if name in self.workers:
            process, pipe = self.workers.pop(name)
            process.kill()
            process.join()
            self._senders.pop(name).shutdown()
            pipe.close()
        self.plan.fence(name)

    def _wait(self) -> None:
        """Pass on a message of each worker that has one, and the tick if it is due."""
        pipes = {name: pipe for name, (_, pipe) in self.workers.items()}
        ready = wait(list(pipes.values()), self._due - time.monotonic())
        for name, pipe in pipes.items():
            if pipe in ready:
                try:
                    message = pipe.recv()
                except (EOFError, OSError):
                    self._carry_out([Fence(name)])
                else:
                    self._feed(Received(name, message))
        if time.monotonic() >= self._due:
            self._feed(TimedOut(TICK))

    def _feed(self, event: object) -> None:
        self._carry_out(self.scheduler.handle(event))

    def _carry_out(self, effects: Sequence[object]) -> None:
        CODEC.persist(effects, self.log)
        for effect in effects:
            match effect:
                case Persist(Assign(backup=backup)):
                    self.counts["backups" if backup else "attempts"] += 1
                case Send(to, message) if to in self.workers:
                    self._send(to, message)
                case SetTimer():
                    self._due = time.monotonic() + 1 / TICKS_A_SECOND
                case Fence(worker):
                    self._stop(worker)
                    self._feed(Lost(worker))

    def _send(self, name: str, message: object) -> None:
        process, pipe = self.workers[name]
        commits = isinstance(message, Order) and isinstance(message.body, Commit)
        if commits and self._strikes(name, "hung", self.hang) and process.pid:
            os.kill(process.pid, signal.SIGSTOP)
        sending = self._senders[name].submit(pipe.send, message)  # a read notices a broken pipe
        if commits and self._strikes(name, "killed", self.kill):
            sending.add_done_callback(lambda _: process.kill())

    def _strikes(self, name: str, fault: str, planned: int) -> bool:
        if name in self._faulted or self.counts[fault] == planned:
            return False
        self._faulted.add(name)
        self.counts[fault] += 1
        return True


def _run(given: Namespace) -> Counter[str]:
    """Run or resume a job. Its log stays until it has succeeded."""
    scratch = given.output / "_temporary"
    inputs = [(str(one), one.stat().st_size, one.stat().st_mtime_ns) for one in given.files]
    job = ascii((given.job, given.partitions, inputs))
    note = scratch / "job"
    if not given.resume:
        scratch.mkdir(parents=True)
        note.write_text(job)
    elif not note.is_file() or note.read_text() != job:
        raise FileNotFoundError(f"{given.output} has no unfinished run of this job on these files")
    plan = JobPlan(JOBS[given.job], given.files, given.partitions, given.output, scratch)
    silence, deadline = (one * TICKS_A_SECOND for one in (given.silence, given.deadline))
    with SqliteLog(scratch / "log") as log:
        patience = WaitTimes(TICKS_A_SECOND, silence, deadline)
        cluster = WorkerPool(plan, given.kill, hang=given.hang, log=log, patience=patience)
        cluster.run(given.workers)
    for partition in range(given.partitions):
        part(given.output, partition).stat()  # it may have been deleted between two runs
    (given.output / "_SUCCESS").touch()
    shutil.rmtree(scratch)
    return cluster.counts


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command, and return its exit status."""
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--hang", type=int, default=0, help="workers to freeze on the way")
    parser.add_argument("--silence", type=int, default=30, help="seconds to wait for a worker")
    parser.add_argument("--deadline", type=int, default=86400, help="seconds to wait for a task")
    parser.add_argument("--resume", action="store_true", help="finish the job in --output")
    given = parse(parser, arguments)
    if min(given.silence, given.deadline) < 1 or given.hang < 0:
        parser.error("--silence and --deadline start at 1, and --hang at 0")
    try:
        counts = _run(given)
    except (OSError, StorageError, ProtocolError) as error:
        parser.exit(1, f"the job failed: {error}\n")
    except KeyboardInterrupt:
        parser.exit(130, "interrupted: add --resume to go on\n")
    summary = "{attempts} attempts, {backups} backups, {killed} workers killed"
    sys.stdout.write((summary + (", {hung} hung\n" if given.hang else "\n")).format_map(counts))
    return compare(given)


if __name__ == "__main__":
    sys.exit(main())
