"""A disk that forgets: the changes of a run's files that are not yet synced, and their undoing.

The files are real, and have a copy in memory. A crash rewrites them from it.

1. A file's bytes and attributes last once the file is synced, and a name once its folder is.
2. A lost change takes with it the later ones that build on it. So a file loses a tail and never has
   a hole, and a rename is atomic. All other changes are independent.
3. A change lasts if somebody else has built on it, since their machine has not crashed.
4. If zeros are asked for, a file can keep the size that lost writes gave it.

Names in a folder that is older than the run are safe, and a lost folder loses its contents.
Permissions, times and errors of the disk are not simulated.
"""

from __future__ import annotations

import os
import shutil
import stat
from collections.abc import Callable, Container, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from quorate.support.plurals import counted

from .content import Content

Place = tuple[int, str]
"""The number of a folder and a name in it, which are the same in each run."""
_SQLITE_HEADER = b"SQLite format 3\0"


@dataclass(eq=False)
class Inode:
    """A file with its synced `data`, a symbolic link with its target there, or a folder.

    A folder that is older than the run has a `path`. Of its `entries`, only the run's are known.
    `attributes` are the extended ones that a reader gets, if they are followed.
    """

    mode: int
    name: str
    data: Content = field(default_factory=Content)
    attributes: Mapping[str, bytes] = field(default_factory=dict)
    entries: dict[str, Inode] = field(default_factory=dict)
    parent: Inode | None = None
    path: str = ""
    number: int = 0
    places: set[Place] = field(default_factory=set)
    """All names that it has had."""

    def lineage(self) -> Iterator[Inode]:
        """Yield it and the folders above it."""
        yield self
        if self.parent is not None:
            yield from self.parent.lineage()

    def __str__(self) -> str:
        return "/".join([inode.name for inode in self.lineage()][-3::-1]) or self.name


Entry = tuple[Inode, str]
"""A folder and a name in it."""


@dataclass(eq=False)
class Change:
    """A change that is not yet synced. `text` describes it, with the line that made it."""

    inode: Inode
    text: str = ""
    host: object = None
    key: str = ""

    def __post_init__(self) -> None:
        self.folders = {self.inode.parent} if self.inode.parent else set()


@dataclass(eq=False)
class Write(Change):
    """A write at an offset; or, without data, a truncation to it."""

    offset: int = 0
    data: bytes = b""

    def apply(self, content: Content, kept: int | None = None) -> None:
        """Change some content, by the first `kept` bytes only if that is given."""
        if data := self.data[:kept]:
            content.write(self.offset, data)
        else:
            content.resize(self.offset)

    def builds_on(self, lost: Write, size: int) -> bool:
        """True unless it overwrites, within a file of that size, other bytes than a lost write."""
        end = self.offset + len(self.data)
        lost_end = lost.offset + len(lost.data)
        overlaps = self.offset < lost_end and lost.offset < end
        return overlaps or end > size or not (self.data and lost.data)


@dataclass(eq=False)
class Naming(Change):
    """A rename. A new name has no `source`, and a removal no `target`."""

    source: Entry | None = None
    target: Entry | None = None
    replaced: Inode | None = None

    def __post_init__(self) -> None:
        entries = [end for end in (self.source, self.target) if end]
        self.folders = {folder for folder, _ in entries}
        self.touched: set[Hashable] = {*entries, self.inode}
        """Two changes keep their order if they share one of these."""
        if len(self.folders) > 1:  # a file that moves must not vanish with either folder
            self.touched |= {ancestor for folder in self.folders for ancestor in folder.lineage()}


@dataclass(eq=False)
class AttributeChange(Change):
    """A change of the extended attributes that a file or a folder had `before`."""

    before: Mapping[str, bytes] = field(default_factory=dict)


class Loss(NamedTuple):
    """The words for a lost change, and the number of zeros that it has left in its file."""

    text: str
    zeros: int


class Disk:
    """The files and folders of a run. `unfollowed` has those that changed behind its back."""

    def __init__(self) -> None:
        self.inodes: dict[tuple[int, int], Inode] = {}
        self.unsynced: list[Change] = []
        self.unfollowed: dict[str, None] = {}
        self.delegated: set[str] = set()
        """The names of the files whose commits and syncs another resource reports."""
        self._roots: list[Inode] = []
        self._folders = 0

    def find(self, status: os.stat_result) -> Inode | None:
        """The inode with a status, if it is known."""
        return self.inodes.get((status.st_dev, status.st_ino))

    def add(self, status: os.stat_result, name: str) -> Inode:
        """Begin to follow an empty file or folder."""
        made = self.inodes[status.st_dev, status.st_ino] = Inode(status.st_mode, name)
        made.number = self._folders = self._folders + stat.S_ISDIR(made.mode)
        return made

    def root(self, path: str) -> Inode:
        """A folder that may be older than the run."""
        if (found := self.find(status := os.stat(path))) is None:
            self._roots.append(found := self.add(status, ""))
            found.path = os.path.realpath(path)
        return found

    def load(self, path: str, folder: Inode) -> Inode:
        """Follow what is at a path in a folder, and all below it. It counts as synced."""
        made = self.add(os.lstat(path), os.path.basename(path))
        made.data = _read(path, made)
        _bind((folder, made.name), made)
        for name in sorted(os.listdir(path)) if stat.S_ISDIR(made.mode) else ():
            self.load(os.path.join(path, name), made)
        return made

    def paths(self) -> dict[Inode, str]:
        """A path for each inode that has a name."""
        found = [(root, root.path) for root in self._roots]
        for folder, path in found:
            found += [(entry, os.path.join(path, name)) for name, entry in folder.entries.items()]
        return dict(found)

    def content(self, inode: Inode) -> Content:
        """The bytes that a reader of a file gets."""
        content = inode.data.copy()
        for change in self.unsynced:
            if change.inode is inode and isinstance(change, Write):
                change.apply(content)
        return content

    # -- changes -----------------------------------------------------------------------------------

    def record(self, change: Change) -> None:
        """Note a change that was made. It lasts at once if no host has made it."""
        used = {*change.inode.lineage()}
        if isinstance(change, Naming):
            if change.source:
                change.source[0].entries.pop(change.source[1], None)
            if change.target:
                _bind(change.target, change.inode)
            used = {change.replaced or change.inode, *used, *change.inode.lineage()}
        self.unsynced.append(change)
        in_old_folder = isinstance(change, Naming) and all(folder.path for folder in change.folders)
        self.settle(lambda other: other is change and (other.host is None or in_old_folder))
        self.settle(lambda other: other.host is not change.host and _is_under(other, change, used))

    def sync(self, inode: Inode | None, among: Container[Change] | None = None) -> None:
        """Make a file's content last, or the names in a folder, or with None everything.

        A sync that has taken time covers only the changes `among` those before its call.
        """

        def is_covered(change: Change) -> bool:
            synced = change.folders if isinstance(change, Naming) else [change.inode]
            return (inode is None or inode in synced) and (among is None or change in among)

        self.settle(is_covered)

    def sync_write(self, write: Write) -> None:
        """Make the latest write last. The file's others follow only if it builds on one of them."""
        others = [change for change in self.unsynced if change is not write]
        data = write.inode.data
        if any(_builds_on(write, other, len(data)) for other in others):
            self.sync(write.inode)
        else:
            self.unsynced = others
            write.apply(data)

    def settle(self, lasts: Callable[[Change], bool]) -> None:
        """Make some changes last, and the earlier ones that they build on."""
        left = []
        writes = []
        touched = set[Hashable]()
        files = set[Inode]()
        for change in reversed(self.unsynced):
            if isinstance(change, Naming) and (lasts(change) or touched & change.touched):
                touched |= change.touched
            elif isinstance(change, Write) and (lasts(change) or change.inode in files):
                files.add(change.inode)
                writes.append(change)
            elif not (isinstance(change, AttributeChange) and lasts(change)):
                left.append(change)
        for write in reversed(writes):
            write.apply(write.inode.data)
        self.unsynced = left[::-1]

    def verify(self, inode: Inode, path: str) -> None:
        """Compare with the real thing. A difference lasts, since its syncs are unknown as well."""
        if stat.S_ISDIR(inode.mode):
            names = set(os.listdir(path))
            for name in sorted(names.symmetric_difference(inode.entries)):
                if name not in names:
                    self._drop_name(inode, name)
                elif not inode.path:
                    self.unfollowed[str(self.load(os.path.join(path, name), inode))] = None
        elif (real := _read(path, inode)) != self.content(inode):
            self.sync(inode)
            inode.data = real
            self.unfollowed[str(inode)] = None
            if inode.parent and is_sqlite(real) and inode.name not in self.delegated:
                self.sync(inode.parent)  # A SQLite that reports nothing syncs the folder too.

    def _drop_name(self, folder: Inode, name: str) -> None:
        """Note a removal that was not followed. It may have come with a sync of the folder."""
        if name in self.delegated:
            self.settle(lambda x: isinstance(x, Naming) and (folder, name) in x.touched)
        else:
            self.sync(folder)
        del folder.entries[name]

    def verify_all(self) -> None:
        """Compare all files and folders with the real ones."""
        for inode, path in self.paths().items():
            if not inode.path and os.path.lexists(path):
                self.verify(inode, path)

    # -- a crash -----------------------------------------------------------------------------------

    def with_dependents(self, is_wanted: Callable[[Change], bool]) -> list[Change]:
        """Some of the unsynced changes, and those that cannot stay without them."""
        found: list[Change] = []
        for change in self.unsynced:
            if is_wanted(change) or any(_builds_on(change, earlier, 0) for earlier in found):
                found.append(change)
        return found

    def lose(
        self, changes: Sequence[Change], kept: Mapping[str, int], zeroed: Container[str] = ()
    ) -> dict[str, Loss]:
        """Keep only so many bytes of the changes with a key in `kept`, and all of the others.

        Those with a key in `zeroed` leave zeros, as far as they have made their file longer.
        Return each loss, by key. One that an earlier loss implies is left out.
        """
        causes: dict[Change, Change] = {}
        contents = {
            change.inode: change.inode.data.copy()
            for change in changes
            if isinstance(change, Write)
        }
        for change in changes:
            size = len(contents.get(change.inode, ()))
            cause = next((causes[x] for x in causes if _builds_on(change, x, size)), None)
            if cause is not None or change.key in kept:
                causes[change] = cause or change
            if isinstance(change, Write) and cause is None and kept.get(change.key) != 0:
                change.apply(contents[change.inode], kept.get(change.key))
        losses = {}
        for first in dict.fromkeys(causes.values()):
            chain = [change for change in causes if causes[change] is first]
            is_zeroed = first.key in zeroed and isinstance(first, Write)
            zeros = _pad(contents[first.inode], chain) if is_zeroed else 0
            losses[first.key] = Loss(_told(chain, kept[first.key], zeros), zeros)
        self.unsynced = [change for change in self.unsynced if change not in changes]
        paths = self.paths()
        for inode, content in contents.items():
            inode.data = content
            if inode in paths and any(cause.inode is inode for cause in causes):
                _overwrite(paths[inode], inode)
        for undone in reversed(causes):
            if isinstance(undone, Naming):
                self._undo(undone)
            elif isinstance(undone, AttributeChange):
                undone.inode.attributes = undone.before
        return losses

    def _undo(self, change: Naming) -> None:
        source = self._path(change.source)
        target = self._path(change.target)
        if source and target:
            os.rename(target, source)
        elif target:
            (shutil.rmtree if stat.S_ISDIR(change.inode.mode) else os.unlink)(target)
        elif source:
            self._restore(source, change.inode)
        if change.target:
            change.target[0].entries.pop(change.target[1], None)
            if change.replaced:
                _bind(change.target, change.replaced)
        if target and change.replaced:
            self._restore(target, change.replaced)
        if change.source:
            _bind(change.source, change.inode)

    def _path(self, entry: Entry | None) -> str:
        folder = entry and self.paths().get(entry[0])
        return os.path.join(folder, entry[1]) if entry and folder else ""

    def _restore(self, path: str, inode: Inode) -> None:
        others = [x for other, x in self.paths().items() if other is inode and os.path.lexists(x)]
        if others:
            os.link(others[0], path, follow_symlinks=False)
        elif stat.S_ISLNK(inode.mode):
            os.symlink(inode.data.read(), path)
        elif stat.S_ISDIR(inode.mode):
            os.mkdir(path, stat.S_IMODE(inode.mode))
        else:
            self.content(inode).save(path)
            os.chmod(path, stat.S_IMODE(inode.mode))
        status = os.lstat(path)
        self.inodes[status.st_dev, status.st_ino] = inode


def _bind(entry: Entry, inode: Inode) -> None:
    inode.parent, inode.name = entry
    inode.places.add((entry[0].number, entry[1]))
    entry[0].entries[entry[1]] = inode


def _read(path: str, inode: Inode) -> Content:
    if stat.S_ISLNK(inode.mode):
        return Content.of(os.fsencode(os.readlink(path)))
    if not (stat.S_ISREG(inode.mode) and os.access(path, os.R_OK)):
        return Content()
    with open(path, "rb", buffering=0) as file:
        return Content.of_file(file.fileno())


def is_sqlite(content: Content) -> bool:
    """True for the content of a SQLite database."""
    return content.read(0, len(_SQLITE_HEADER)) == _SQLITE_HEADER


def _overwrite(path: str, inode: Inode) -> None:
    mode = stat.S_IMODE(os.stat(path).st_mode)
    os.chmod(path, mode | stat.S_IWUSR)
    inode.data.save(path)
    os.chmod(path, mode)


def _is_under(earlier: Change, change: Change, used: set[Inode]) -> bool:
    """True if a change uses the file of an earlier one, a folder that it has made, or its name."""
    is_same_name = isinstance(change, Naming) and _builds_on(change, earlier, 0)
    return earlier.inode in used or is_same_name


def _builds_on(change: Change, earlier: Change, size: int) -> bool:
    if isinstance(change, Write) and isinstance(earlier, Write):
        return change.inode is earlier.inode and change.builds_on(earlier, size)
    if isinstance(change, Naming) and isinstance(earlier, Naming):
        return not change.touched.isdisjoint(earlier.touched)
    are_attributes = isinstance(change, AttributeChange) and isinstance(earlier, AttributeChange)
    return are_attributes and change.inode is earlier.inode


def _pad(content: Content, lost: list[Change]) -> int:
    """Add zeros as far as lost writes reached before any truncation, and return their number."""
    size = len(content)
    for change in lost:
        if not (isinstance(change, Write) and change.data):
            break
        content.resize(max(len(content), change.offset + len(change.data)))
    return len(content) - size


def _told(chain: list[Change], kept: int, zeros: int) -> str:
    change, *later = chain
    fate = f"is torn after {counted(kept, 'byte')}" if kept else "is lost"
    texts = (
        other.text.replace("the ", "a later ", other.text == change.text) for other in later[:2]
    )
    shown = list(texts)
    if len(later) > 2:
        shown.append(f"{len(later) - 2:,} more")
    more = f", and with it {' and '.join(shown)}" if later else ""
    if zeros:
        more += f", which leaves {counted(zeros, 'zero byte')} at the end"
    unsynced = "folder" if isinstance(change, Naming) else "file"
    return f"{change.text} {fate}{more}: the {unsynced} was not synced"


def path_of(entry: Entry) -> str:
    """An entry as results show it."""
    return str(Inode(0, entry[1], parent=entry[0]))
