"""The files of a job, and the worker process that reads and writes them."""

from __future__ import annotations

import os
import pickle
import shutil
import signal
import traceback
import zlib
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from multiprocessing.connection import Connection
from pathlib import Path
from queue import SimpleQueue
from threading import Lock, Thread

from quorate.runtime.contract import Received, Send
from quorate.runtime.storage.file import sync_file, sync_folder

from .core import MASTER
from .executor import BatchExecutor
from .jobs import MapReduceJob, Pair, part
from .lineage import JobStage, StageGraph
from .messages import Attempt, FetchFailed, Finished, Rename, Run


@dataclass(frozen=True)
class JobPlan:
    """A job with a map stage for each file, and one reduce stage."""

    job: MapReduceJob
    files: Sequence[Path]
    partitions: int
    output: Path
    scratch: Path
    """A folder on the file system of `output`."""

    def lineage(self) -> StageGraph:
        """The stages."""
        maps = (JobStage(self.partitions),) * len(self.files)
        return StageGraph((*maps, JobStage(self.partitions, tuple(range(len(maps))))))

    def serve(self, pipe: Connection) -> None:
        """Be a worker until the master goes away. A second thread answers it while a task runs."""
        core = BatchExecutor()
        lock = Lock()
        tasks = SimpleQueue[Run]()

        def feed(event: object) -> None:
            with lock, suppress(ConnectionError):
                for effect in core.handle(event):
                    match effect:
                        case Run():
                            tasks.put(effect)
                        case Rename(attempt):
                            self._publish(attempt)
                        case Send(_, message):
                            pipe.send(message)

        def listen() -> None:
            try:
                with suppress(EOFError, ConnectionError):
                    while True:
                        feed(Received(MASTER, pipe.recv()))
            except Exception:  # noqa: BLE001 - the exit below would hide it
                traceback.print_exc()
            os._exit(1)

        signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C is the master's to handle
        Thread(target=listen, daemon=True).start()
        while True:
            run = tasks.get()
            feed(self._reduce(run) if run.inputs else self._map(run.attempt))

    def fence(self, worker: str) -> None:
        """Take a worker's disk away in one step. If it still runs, it has nothing to rename."""
        with suppress(FileNotFoundError):
            gone = (self.scratch / worker).rename(self.scratch / f"{worker}-lost")
            shutil.rmtree(gone, ignore_errors=True)

    def _result(self, one: Attempt) -> Path:
        name = f"{one.task.stage}-{one.task.partition}-{one.round}-{one.number}"
        return self.scratch / one.worker / name

    def _region(self, attempt: Attempt, partition: int) -> Path:
        return self._result(attempt).with_suffix(f".{partition}")

    def _publish(self, attempt: Attempt) -> None:
        self._result(attempt).replace(part(self.output, attempt.task.partition))
        # The name must be durable before the master's log says that it exists.
        sync_folder(self.output)

    def _map(self, attempt: Attempt) -> Finished:
        task = attempt.task
        regions: list[list[Pair]] = [[] for _ in range(self.partitions)]
        for pair in self.job.mapped(self.files[task.stage], task.partition, self.partitions):
            regions[zlib.crc32(pair[0]) % self.partitions].append(pair)
        for partition, region in enumerate(regions):
            self._region(attempt, partition).write_bytes(pickle.dumps(region))
        return Finished(attempt)

    def _reduce(self, run: Run) -> Finished | FetchFailed:
        pairs: list[tuple[int, Pair]] = []
        for one in sorted(run.inputs, key=lambda one: one.task):
            try:
                region = self._region(one, run.attempt.task.partition).read_bytes()
            except FileNotFoundError:
                return FetchFailed(run.attempt, one.worker)
            pairs += ((one.task.stage, pair) for pair in pickle.loads(region))
        with self._result(run.attempt).open("wb") as file:
            file.write(self.job.reduced(pairs, len(self.files)))
            sync_file(file)
        return Finished(run.attempt)
