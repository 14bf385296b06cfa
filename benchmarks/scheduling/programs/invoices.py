"""Invoice numbers, one line each. The racy counter calls `fsync` while the line is still in Python's buffer.

After a crash, the next number is greater than every number that was handed out.
"""

import os
import tempfile
from pathlib import Path


class Counter:
    def __init__(self, folder):
        self.path = Path(folder, "issued.txt")

    def settle(self, file):
        os.fsync(file.fileno())

    def issue(self):
        number = self.recover()
        with self.path.open("a") as file:
            file.write(f"{number}\n")
            self.settle(file)
        directory = os.open(self.path.parent, os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)
        return number

    def work(self, acknowledged):
        for _ in range(3):
            acknowledged.append(self.issue())

    def recover(self):
        lines = self.path.read_bytes().split(b"\n")[:-1] if self.path.exists() else []
        return max((int(line) for line in lines if line.isdigit()), default=0) + 1


class RepairedCounter(Counter):
    def settle(self, file):
        file.flush()
        os.fsync(file.fileno())


def check(recovered, acknowledged):
    assert recovered > max(acknowledged, default=0), f"number {recovered} is issued twice"


RACY, REPAIRED = Counter, RepairedCounter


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
