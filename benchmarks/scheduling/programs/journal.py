"""An append-only log. The racy reader takes a torn last line for a record.

After a crash, the log holds every acknowledged entry and nothing that was not appended.
"""

import os
import tempfile
import zlib

ENTRIES = ["credit ada 1500", "debit bob 275", "credit eve 90"]


class Journal:
    def __init__(self, folder):
        self.folder = folder
        self.path = os.path.join(folder, "journal.log")

    def work(self, acknowledged):
        with open(self.path, "ab") as log:
            directory = os.open(self.folder, os.O_RDONLY)
            os.fsync(directory)
            os.close(directory)
            for entry in ENTRIES:
                log.write(b"%08x %s\n" % (zlib.crc32(entry.encode()), entry.encode()))
                log.flush()
                os.fsync(log.fileno())
                acknowledged.append(entry)

    def intact(self, line):
        return len(line) > 9

    def recover(self):
        if not os.path.exists(self.path):
            return []
        entries = []
        with open(self.path, "rb") as log:
            for line in log:
                if not self.intact(line):
                    break
                entries.append(line[9:].rstrip(b"\n").decode(errors="replace"))
        return entries


class RepairedJournal(Journal):
    def intact(self, line):
        return line.endswith(b"\n") and line[:8] == b"%08x" % zlib.crc32(line[9:-1])


def check(recovered, acknowledged):
    assert recovered == ENTRIES[: len(recovered)], recovered
    assert len(recovered) >= len(acknowledged), recovered


RACY, REPAIRED = Journal, RepairedJournal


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
