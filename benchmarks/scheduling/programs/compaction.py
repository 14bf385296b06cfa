"""Segments merged into one. The racy compaction can lose a tombstone before the value that it hides.

After a crash, the table is as the last acknowledged write left it, or as the next one does.
"""

import json
import os
import tempfile

WRITES = [{"ada": 1, "bob": 2}, {"bob": None}]
TABLES = [{}, {"ada": 1, "bob": 2}, {"ada": 1}]


class Table:
    def __init__(self, folder):
        self.folder = folder

    def sync(self):
        descriptor = os.open(self.folder, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)

    def segments(self):
        return sorted(os.path.join(self.folder, name) for name in os.listdir(self.folder) if name.endswith(".seg"))

    def add_segment(self, rows):
        path = os.path.join(self.folder, f"{len(self.segments()):04}.seg")
        with open(path + ".new", "w") as file:
            json.dump(rows, file)
            file.flush()
            os.fsync(file.fileno())
        os.rename(path + ".new", path)
        self.sync()

    def remove(self, segments):
        for path in reversed(segments):
            os.remove(path)
        self.sync()

    def work(self, acknowledged):
        for rows in WRITES:
            self.add_segment(rows)
            acknowledged.append(rows)
        old = self.segments()
        self.add_segment(self.recover())
        self.remove(old)

    def recover(self):
        rows = {}
        for path in self.segments():
            with open(path) as file:
                rows.update(json.load(file))
        return {key: value for key, value in rows.items() if value is not None}


class RepairedTable(Table):
    def remove(self, segments):
        for path in segments:
            os.remove(path)
            self.sync()


def check(recovered, acknowledged):
    assert recovered in TABLES[len(acknowledged) : len(acknowledged) + 2], recovered


RACY, REPAIRED = Table, RepairedTable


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
