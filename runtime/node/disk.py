"""A node's data folder: one log for all its cores, so that they share each write."""

from __future__ import annotations

import json
import secrets
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ..contract.identity import ClusterIdentity, NodeIdentity
from ..storage import FileLog, SqliteLog
from ..storage.file import make_folder
from .config import ConfigError
from .marks import FolderHistory, PeerMarks, last_writes, marked_folder

_APART = "\x1f"  # between the name of a core and its key
_IDENTITY = f"{_APART}identity"
_FOLDER = f"{_APART}folder of "
_CLUSTER = f"{_APART}cluster"
_GENERATIONS = f"{_APART}generations"
_VERSION = 2  # of a folder; one without an entry for its cluster has version 1


class DataFolder:
    """The log, and the identity that it was created with. Raises StorageError and ConfigError."""

    def __init__(
        self,
        folder: Path,
        identity: Mapping[str, str | None],
        founders: tuple[str, ...],
        *,
        lost_data: bool = False,
    ) -> None:
        """The `founders` count only at the first start: a majority must always mean the same.

        With `lost_data`, this folder is not one that the cluster is founded with.
        """
        make_folder(folder)
        if not (folder / "log").exists() and (folder / "events.ndjson").exists():
            raise ConfigError(f"{folder / 'log'} is missing, but a node has run in this folder")
        self.log = FileLog(folder / "log")
        self.must_force = False
        entries = self.log.entries()
        stored = [entry for key, entry in entries if key == _IDENTITY]
        self.is_new = not stored
        """True if no node has run in this folder."""
        found: Any = json.loads(stored[0]) if stored else {**identity, "founders": founders}
        self.founders: tuple[str, ...] = tuple(found["founders"])
        clusters = [json.loads(entry) for key, entry in entries if key == _CLUSTER]
        if clusters and clusters[-1]["version"] != _VERSION:
            self.log.close()
            raise ConfigError(f"{folder} was written by a later release")
        for name, value in identity.items():
            if found[name] != value:
                self.log.close()
                raise ConfigError(f"{folder} belongs to the {name} {found[name]}, not {value}")
        self.history = FolderHistory(self.log, entries)
        self.peer_marks = PeerMarks(folder / "marks")
        if not stored:
            self._adopt(folder / "log.sqlite")
            self.log.append(_IDENTITY, json.dumps(found).encode(), forced=False)
            self.must_force = True
        self.cores = {"", *(key.split(_APART)[1] for key, _ in entries if _APART in key)}
        """The names of all cores that may have entries. For others the file need not be read."""
        self.folders = {
            key.removeprefix(_FOLDER): one for key, one in entries if key.startswith(_FOLDER)
        }
        """The random id of this node's folder, and of each peer's that it has met."""
        if (node := found["node"]) not in self.folders:
            self.note_folder(node, secrets.token_hex(8).encode())
        met = {name: one.decode("latin-1") for name, one in self.folders.items()}
        own = met.pop(node)
        if clusters:
            founders = tuple(clusters[-1]["founders"])
            folders = clusters[-1]["folders"]
        else:  # Version 1 does not say which peers are founders, so all that it has met count.
            founders = self.founders
            folders = met and met | {node: own}
        if self.founders and not lost_data:
            folders = {node: own} | folders
        self.identity = NodeIdentity(node, own, ClusterIdentity(founders, dict(folders)), met)
        generations = json.loads(dict(entries).get(_GENERATIONS, b"{}"))
        self.identity.generations.update(generations)
        self._stored = {_CLUSTER: clusters[-1] if clusters else None, _GENERATIONS: generations}
        self.store_identity()

    def store_identity(self) -> None:
        """Write what has changed in `identity`. The node forces it before anything else leaves."""
        for node, folder in self.identity.met.items():
            self.note_folder(node, folder.encode("latin-1"))
        cluster = self.identity.cluster
        entry = {"version": _VERSION, "founders": [*cluster.founders], "folders": cluster.folders}
        for key, value in {_CLUSTER: entry, _GENERATIONS: dict(self.identity.generations)}.items():
            if value != self._stored[key]:
                self._stored[key] = value
                self.must_force = True
                self.log.discard(key)
                self.log.append(key, json.dumps(value).encode(), forced=False)

    def note_folder(self, node: str, folder: bytes) -> None:
        """Remember a node's folder, durably before anything else leaves."""
        if folder != self.folders.get(node, b""):
            self.folders[node] = folder
            self.log.append(_FOLDER + node, folder, forced=False)
            self.must_force = True

    def _adopt(self, path: Path) -> None:
        if path.exists():
            with SqliteLog(path) as old:
                for key, entry in old.entries():
                    self.log.append(f"{_APART * 2}{key}", entry, forced=False)


def require_latest(logs: Mapping[Path, FileLog]) -> None:
    """Raise ConfigError if one of some folders has heard of a write that another lacks."""
    witnesses = {x: PeerMarks(x / "marks") for x in logs if (x / "marks").is_file()}
    for folder, log in logs.items():
        entries = log.entries()
        stored = dict(entries)
        node = json.loads(stored[_IDENTITY])["node"]
        generation = json.loads(stored.get(_GENERATIONS, b"{}")).get(node, 0)
        name = marked_folder(stored.get(_FOLDER + node, b"").decode("latin-1"), generation)
        writes = last_writes(log, entries)
        for witness, marks in witnesses.items():
            mark = marks.get(node, name)
            if mark is not None and mark.writes > writes.get(mark.run, 0):
                raise ConfigError(
                    f"{folder} is an older copy: {witness} has heard of a later write of {node}. "
                    "Leave this folder out"
                )


def entries_by_core(log: FileLog) -> dict[str, list[tuple[str, bytes]]]:
    """The entries of each `LogPartition` of a log."""
    found: dict[str, list[tuple[str, bytes]]] = {}
    for key, entry in log.entries():
        if len(words := key.split(_APART, 2)) == 3:
            found.setdefault(words[1], []).append((words[2], entry))
    return found


class LogPartition:
    """One core's part of the log, as a `RecordLog`. The node forces it before anything leaves."""

    def __init__(self, disk: DataFolder, core: str) -> None:
        self._disk = disk
        self._core = core
        self._prefix = f"{_APART}{core}{_APART}"

    def append(self, key: str, entry: bytes, *, forced: bool) -> None:
        """Add an entry."""
        self._disk.log.append(self._prefix + key, entry, forced=False)
        self._disk.must_force |= forced
        self._disk.cores.add(self._core)

    def force(self) -> None:
        """Ask for the force."""
        self._disk.must_force = True

    def entries(self) -> tuple[tuple[str, bytes], ...]:
        """The core's entries, oldest first."""
        if self._core not in self._disk.cores:
            return ()
        entries = self._disk.log.entries()
        prefix = self._prefix
        return tuple((key[len(prefix) :], one) for key, one in entries if key.startswith(prefix))

    def discard(self, key: str) -> None:
        """Drop all entries of a key."""
        self._disk.log.discard(self._prefix + key)
