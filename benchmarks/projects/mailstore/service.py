"""The storage of a mail server.

Each user has a folder with one file for each mail, and an index. A mail exists if the index lists
it, so replacing the index commits a change. Files that the index does not list are left over from
a crash, and are removed at the start.
"""

import asyncio
import json
import os
import re
from collections import defaultdict
from dataclasses import dataclass, replace
from pathlib import Path

INDEX = "index.json"
SEEN = "seen"
DELETED = "deleted"
FLAGS = frozenset({SEEN, DELETED, "answered", "flagged"})
USER_NAME = re.compile(r"[a-z][a-z0-9_-]*")


class NoSuchMail(LookupError):
    """The mailbox has no mail with this number."""


@dataclass(frozen=True)
class Entry:
    """What the index knows of a mail."""

    uid: int
    size: int
    flags: frozenset[str] = frozenset()


@dataclass(frozen=True)
class Index:
    """The mails of one user, oldest first."""

    next_uid: int = 1
    entries: tuple[Entry, ...] = ()

    def find(self, uid: int) -> Entry:
        for entry in self.entries:
            if entry.uid == uid:
                return entry
        raise NoSuchMail(uid)

    def with_mail(self, entry: Entry) -> "Index":
        return Index(entry.uid + 1, (*self.entries, entry))

    def with_flags(self, uid: int, flags: frozenset[str]) -> "Index":
        entries = (replace(one, flags=flags) if one.uid == uid else one for one in self.entries)
        return replace(self, entries=tuple(entries))

    def without(self, uids: list[int]) -> "Index":
        kept = tuple(entry for entry in self.entries if entry.uid not in uids)
        return replace(self, entries=kept)

    def encode(self) -> bytes:
        mails = {
            str(entry.uid): {"size": entry.size, "flags": sorted(entry.flags)}
            for entry in self.entries
        }
        return json.dumps({"next_uid": self.next_uid, "mails": mails}).encode()

    @classmethod
    def decode(cls, data: bytes) -> "Index":
        stored = json.loads(data)
        entries = (
            Entry(int(uid), mail["size"], frozenset(mail["flags"]))
            for uid, mail in stored["mails"].items()
        )
        return cls(stored["next_uid"], tuple(entries))


def write_file(path: Path, data: bytes) -> None:
    with open(path, "wb") as file:
        file.write(data)
        file.flush()
        os.fsync(file.fileno())


def sync_folder(folder: Path) -> None:
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def make_folder(folder: Path) -> None:
    folder.mkdir(exist_ok=True)
    sync_folder(folder.parent)


class MailStore:
    """The mailboxes of all users. Changes to one mailbox take turns."""

    def __init__(self, root: Path) -> None:
        self._root = root
        self._indexes: dict[str, Index] = {}
        self._locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        make_folder(root)
        for folder in sorted(root.iterdir()):
            if folder.is_dir():
                self._recover(folder.name)

    def index(self, user: str) -> Index:
        """Return the list of mails. A user who has never had mail has an empty one."""
        return self._indexes.get(user, Index())

    def path_of(self, user: str, uid: int) -> Path:
        """Return the file of a mail, for a front end that streams it."""
        return self._folder(user) / f"{uid}.eml"

    async def fetch(self, user: str, uid: int) -> bytes:
        """Return the text of a mail."""
        async with self._locks[user]:
            entry = self.index(user).find(uid)
            return await asyncio.to_thread(self.path_of(user, entry.uid).read_bytes)

    async def deliver(self, user: str, text: bytes) -> int:
        """Store a mail, and return its number. The sender may then forget the mail."""
        async with self._locks[user]:
            uid = self.index(user).next_uid
            await self._write_mail(user, uid, text)
            await self._commit(user, self.index(user).with_mail(Entry(uid, len(text))))
        return uid

    async def add_flag(self, user: str, uid: int, flag: str) -> None:
        """Set one flag of a mail."""
        if flag not in FLAGS:
            raise ValueError(f"unknown flag: {flag}")
        async with self._locks[user]:
            index = self.index(user)
            flags = index.find(uid).flags | {flag}
            await self._commit(user, index.with_flags(uid, flags))

    async def remove_flag(self, user: str, uid: int, flag: str) -> None:
        """Clear one flag of a mail."""
        async with self._locks[user]:
            index = self.index(user)
            flags = index.find(uid).flags - {flag}
            await self._commit(user, index.with_flags(uid, flags))

    async def expunge(self, user: str) -> list[int]:
        """Remove the mails that are marked as deleted, and return their numbers."""
        async with self._locks[user]:
            index = self.index(user)
            doomed = [entry.uid for entry in index.entries if DELETED in entry.flags]
            await self._commit(user, index.without(doomed))
            for uid in doomed:
                await asyncio.to_thread(self.path_of(user, uid).unlink)
        return doomed

    def _folder(self, user: str) -> Path:
        if not USER_NAME.fullmatch(user):
            raise ValueError(f"not a user name: {user!r}")
        return self._root / user

    async def _write_mail(self, user: str, uid: int, text: bytes) -> None:
        folder = self._folder(user)
        if user not in self._indexes:
            await asyncio.to_thread(make_folder, folder)
        await asyncio.to_thread(write_file, self.path_of(user, uid), text)
        await asyncio.to_thread(sync_folder, folder)

    async def _commit(self, user: str, index: Index) -> None:
        """Replace the index on disk, and then in memory. The caller holds the user's lock."""
        if index == self.index(user):
            return
        folder = self._folder(user)
        draft = folder / "index.new"
        await asyncio.to_thread(write_file, draft, index.encode())
        await asyncio.to_thread(os.replace, draft, folder / INDEX)
        await asyncio.to_thread(sync_folder, folder)
        self._indexes[user] = index

    def _recover(self, user: str) -> None:
        folder = self._folder(user)
        if (folder / INDEX).exists():
            sync_folder(folder)  # the last process may have died before it did so
            self._indexes[user] = Index.decode((folder / INDEX).read_bytes())
        listed = {self.path_of(user, entry.uid) for entry in self.index(user).entries}
        for path in sorted(folder.iterdir()):
            if path.name != INDEX and path not in listed:
                path.unlink()
