"""A ledger that survives crashes, with a journal and a snapshot in one folder."""

import asyncio
import json
import os
from dataclasses import asdict, dataclass
from pathlib import Path


class Declined(Exception):
    """The transfer is not allowed."""


@dataclass(frozen=True)
class Entry:
    number: int
    payer: str
    payee: str


@dataclass
class Books:
    last: int
    balance: dict[str, int]

    def apply(self, entry):
        self.last = entry.number
        self.balance[entry.payer] -= 1
        self.balance[entry.payee] += 1


class Storage:
    """The files. A change is on disk when its method returns."""

    def __init__(self, folder):
        self.folder = Path(folder)

    def create(self, books):
        self.write_journal([])
        self.write_snapshot(books)

    def snapshot(self):
        return Books(**json.loads((self.folder / "snapshot").read_text()))

    def journal(self):
        # A line without its end was torn by a crash, and never confirmed.
        *lines, _ = (self.folder / "journal").read_text().split("\n")
        return [Entry(**json.loads(line)) for line in lines]

    def append(self, entry):
        self._write("journal", "a", _line(entry))

    def write_snapshot(self, books):
        self._replace("snapshot", _line(books))

    def write_journal(self, entries):
        self._replace("journal", "".join(map(_line, entries)))

    def _write(self, name, mode, text):
        with open(self.folder / name, mode) as file:
            file.write(text)
            file.flush()
            os.fsync(file.fileno())

    def _replace(self, name, text):
        self._write("next", "w", text)
        os.replace(self.folder / "next", self.folder / name)
        self._sync_folder()

    def _sync_folder(self):
        descriptor = os.open(self.folder, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)


class Server:
    """Serves many clients at once. A new server recovers from its storage."""

    def __init__(self, storage):
        self.storage = storage
        self.lock = asyncio.Lock()
        storage.write_journal(storage.journal())  # No entry may follow a torn line.
        self.books = storage.snapshot()
        for entry in self._unsaved():
            self.books.apply(entry)

    async def transfer(self, payer, payee):
        async with self.lock:
            self._require_funds(payer, payee)
            entry = Entry(self.books.last + 1, payer, payee)
            await asyncio.to_thread(self.storage.append, entry)
            self.books.apply(entry)

    async def save(self):
        async with self.lock:
            await asyncio.to_thread(self.storage.write_snapshot, self.books)

    async def trim(self):
        async with self.lock:
            await asyncio.to_thread(self.storage.write_journal, self._unsaved())

    def _require_funds(self, payer, payee):
        if payer == payee or self.books.balance[payer] < 1:
            raise Declined(f"{payer} cannot pay {payee}")

    def _unsaved(self):
        saved = self.storage.snapshot().last
        return [entry for entry in self.storage.journal() if entry.number > saved]


def _line(record):
    return json.dumps(asdict(record)) + "\n"
