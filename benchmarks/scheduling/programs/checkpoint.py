"""A checkpoint replaced through a temporary file. The racy job renames data that it has not synced.

After a crash, the checkpoint is readable and no older than the last acknowledged one.
"""

import json
import os
import tempfile
from pathlib import Path


class Job:
    def __init__(self, folder):
        self.path = Path(folder) / "checkpoint.json"

    def settle(self, file):
        file.flush()

    def save(self, state):
        with tempfile.NamedTemporaryFile("w", dir=self.path.parent, suffix=".tmp", delete=False) as file:
            json.dump(state, file)
            self.settle(file)
        os.replace(file.name, self.path)
        directory = os.open(self.path.parent, os.O_RDONLY | os.O_DIRECTORY)
        try:
            os.fsync(directory)
        finally:
            os.close(directory)

    def work(self, acknowledged):
        for offset in (100, 200):
            self.save({"offset": offset})
            acknowledged.append(offset)

    def recover(self):
        for leftover in self.path.parent.glob("*.tmp"):
            leftover.unlink()
        try:
            return json.loads(self.path.read_text())["offset"]
        except FileNotFoundError:
            return 0


class RepairedJob(Job):
    def settle(self, file):
        file.flush()
        os.fsync(file.fileno())


def check(recovered, acknowledged):
    assert recovered in (0, 100, 200)
    assert recovered >= max(acknowledged, default=0), recovered


RACY, REPAIRED = Job, RepairedJob


def boot(store, acknowledged, boots):
    boots.append(None)
    check(store.recover(), acknowledged)
    if len(boots) == 1:
        store.work(acknowledged)


def racy():
    with tempfile.TemporaryDirectory() as folder:
        boot(RACY(folder), [], [])


def repaired():
    with tempfile.TemporaryDirectory() as folder:
        boot(REPAIRED(folder), [], [])
