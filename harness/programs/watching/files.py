"""Reads the changes of a program's real files into a disk that can lose them.

The kernel tells of a call only before it happens. So its effect is read afterwards, as the
difference between the real files and the last look at them.
"""

from __future__ import annotations

import os
import shutil
import stat
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from quorate.language.base.attributes import replaced
from quorate.support.plurals import counted

from ...event_loop.content import Content
from ...event_loop.disk import (
    AttributeChange,
    Change,
    Disk,
    Entry,
    Inode,
    Naming,
    Write,
    is_sqlite,
    path_of,
)

_PROGRAM = "the program"
_KINDS = stat.S_IFREG, stat.S_IFDIR, stat.S_IFLNK
_LISTINGS = 10
_USERS = "user."
_JOURNAL = "-journal"
"""SQLite commits by removing that file. As for Python code, such a commit counts as lasting."""
_INDEX = "-shm"
"""SQLite maps that file, and builds it anew after a crash."""


@dataclass(eq=False)
class RealFile:
    """A file or a folder. While its `descriptor` is open, no other file can get its number."""

    inode: Inode
    descriptor: int
    content: Content = field(default_factory=Content)
    is_mapped: bool = False


class FollowedFiles:
    """The files of one run: those in its `folder`, and the new ones in the `root` above that."""

    def __init__(self, root: str, folder: str) -> None:
        self.disk = Disk()
        self.unfollowed: dict[str, None] = {}
        """The words for each file whose changes last whether they are synced or not."""
        self.on_change: Callable[[Change], None] = lambda _: None
        self.loses_nothing = False
        """True while all changes count as synced."""
        self._root = self.disk.root(root)
        self._folder = os.path.basename(folder)
        self._older = {x.name for x in os.scandir(root) if not _is_empty(x)} - {self._folder}
        self._files: dict[tuple[int, int], RealFile] = {}
        self._names: dict[Entry, RealFile] = {}
        self._times: dict[Inode, tuple[int, int]] = {}
        self._changes = 0
        self.read_all()

    def find(self, status: os.stat_result) -> RealFile | None:
        """The file with a status, if it is one of the run's."""
        return self._files.get((status.st_dev, status.st_ino))

    @property
    def has_any(self) -> bool:
        """True if there is more than folders."""
        return any(not stat.S_ISDIR(file.inode.mode) for file in self._files.values())

    def words_for(self, inode: Inode | None) -> str:
        """The words for what a sync covers. The name of the run's folder is random."""
        is_top = inode is self._root.entries.get(self._folder)
        return "all files" if inode is None else "the run's folder" if is_top else str(inode)

    def has(self, file: RealFile) -> bool:
        """True until a file has lost its last name."""
        return file in self._files.values()

    def note_mapping(self, file: RealFile) -> None:
        """Note that the program can write to a file through its memory."""
        file.is_mapped = True
        if not self._is_sqlites((file.inode.parent, file.inode.name), _INDEX):
            self.unfollowed[f"{file.inode} is mapped into memory"] = None

    def hosts(self) -> list[Inode]:
        """The folders that may each hold the files of one node."""
        named = self._names.items()
        return [file.inode for (parent, _), file in named if self._is_glues(file, parent)]

    def close(self) -> None:
        """Let go of the real files."""
        while self._files:
            os.close(self._files.popitem()[1].descriptor)

    # -- reading changes ---------------------------------------------------------------------------

    def read_all(self) -> None:
        """Take the real files as they are. Whatever has changed in them counts as synced."""
        with replaced(self, "loses_nothing", True):
            self.read_names()
            for file in self._files.values():
                self.read_content(file)
            self.read_attributes()

    def read_unseen(self, busy: Collection[RealFile | None]) -> None:
        """Read what has changed without a call, except in `busy` files. None stands for all names.

        Such a change lasts, since its syncs are unknown too.
        """
        with replaced(self, "loses_nothing", True):
            before = self._changes
            if None not in busy:
                self.read_names()
                self.read_attributes()
            if self._changes > before:
                self.unfollowed["names or attributes changed without a call that is watched"] = None
            for file in self._files.values():
                if file not in busy and self.read_content(file) and not file.is_mapped:
                    self.unfollowed[f"{file.inode} changed without a call that is watched"] = None

    def read_content(self, file: RealFile, *, is_resize: bool = False) -> Write | None:
        """Record how a file has changed. Return the last change, if there is any."""
        old = file.content
        new = file.content = _content(file)
        last = None
        if len(new) < len(old) or (is_resize and len(new) > len(old)):
            last = Write(file.inode, f"the truncation of {file.inode}", offset=len(new))
            self._record(last, lasts=file.is_mapped)
            old = old.copy()
            old.resize(len(new))
        if new != old:
            start, end = new.changed_since(old)
            text = f"the write of {counted(end - start, 'byte')} to {file.inode}"
            last = Write(file.inode, text, offset=start, data=new.read(start, end))
            self._record(last, lasts=file.is_mapped)
        return last

    def read_attributes(self) -> None:
        """Record the changes of extended attributes."""
        for file in self._files.values():
            inode = file.inode
            if (found := _attributes(file)) != inode.attributes:
                text = f"the change of an attribute of {inode}"
                self._record(AttributeChange(inode, text, before=inode.attributes), lasts=False)
                inode.attributes = found

    def read_statuses(self) -> None:
        """Note the permissions, and the times of access and change. They last at once."""
        for file in self._files.values():
            self._read_status(file)

    def _read_status(self, file: RealFile) -> None:
        status = os.fstat(file.descriptor)
        file.inode.mode = status.st_mode
        self._times[file.inode] = status.st_atime_ns, status.st_mtime_ns

    def read_names(self) -> None:
        """Record the files that were created, renamed, removed, or cut by their path."""
        found = self._listed()
        gone = {entry: file for entry, file in self._names.items() if found.get(entry) is not file}
        for entry, file in found.items():
            if self._names.get(entry) is not file:
                self._read_name(entry, file, gone, found)
            elif file.content and os.fstat(file.descriptor).st_size < len(file.content):
                self.read_content(file)
        for entry, file in reversed(gone.items()):
            removal = Naming(file.inode, f"the removal of {path_of(entry)}", source=entry)
            self._record(removal, lasts=self._is_sqlites(entry, _JOURNAL))
        self._names = found
        named = set(found.values())
        for key in [key for key, file in self._files.items() if file not in named]:
            self._read_status(self._files[key])  # A crash may bring it back.
            os.close(self._files.pop(key).descriptor)

    def _read_name(
        self, entry: Entry, file: RealFile, gone: dict[Entry, RealFile], found: Collection[Entry]
    ) -> None:
        """Record a new name. The names that it accounts for are taken out of those `gone`."""
        earlier = [old for old, other in self._names.items() if other is file]
        source = next((old for old in earlier if old in gone and old not in found), None)
        text = f"the creation of {path_of(entry)}"
        if source is not None:
            text = f"the rename of {path_of(source)} to {path_of(entry)}"
            del gone[source]
        replaced = gone.pop(entry).inode if entry in gone else None
        is_exchange = source is None and replaced is not None and bool(earlier)
        naming = Naming(file.inode, text, source=source, target=entry, replaced=replaced)
        self._record(naming, lasts=is_exchange or (not earlier and self._is_glues(file, entry[0])))
        if not earlier:
            file.content = _content(file)
            file.inode.data = file.content.copy()
            file.inode.attributes = _attributes(file)
        is_foreign = not earlier and file.content and stat.S_ISREG(file.inode.mode)
        if (is_exchange or is_foreign) and not self.loses_nothing:
            how = "was exchanged with another file" if is_exchange else "was written elsewhere"
            self.unfollowed[f"{file.inode} {how}"] = None

    def _is_sqlites(self, entry: tuple[Inode | None, str], suffix: str) -> bool:
        """True for a name that is that of a SQLite database with a suffix."""
        folder, name = entry
        database = self._names.get((folder, name.removesuffix(suffix))) if folder else None
        return name.endswith(suffix) and bool(database and is_sqlite(_content(database)))

    def _is_glues(self, file: RealFile, parent: Inode) -> bool:
        """True for a folder that the glue may have made: right in the run's, or outside that."""
        above_parent = [*parent.lineage()][1:]
        is_deep = self._root.entries.get(self._folder) in above_parent
        return stat.S_ISDIR(file.inode.mode) and not is_deep

    def _record(self, change: Change, *, lasts: bool) -> None:
        self._changes += 1
        change.key = str(self._changes)
        change.host = None if lasts or self.loses_nothing else _PROGRAM
        self.disk.record(change)
        if not self.loses_nothing:
            self.on_change(change)

    def _listed(self) -> dict[Entry, RealFile]:
        """All names, each folder before its files. A change is read twice: it may be under way."""
        found = self._names
        for _ in range(_LISTINGS):
            earlier = found
            with suppress(FileNotFoundError, NotADirectoryError):
                found = dict(self._below(self._root, self._root.path))
                if found == earlier:
                    break
        return found

    def _below(self, folder: Inode, path: str) -> Iterator[tuple[Entry, RealFile]]:
        names = set(os.listdir(path))
        for name in sorted(names - self._older if folder is self._root else names):
            status = os.lstat(inner := os.path.join(path, name))
            if stat.S_IFMT(status.st_mode) not in _KINDS:
                continue
            try:
                file = self.find(status) or self._add(inner, status)
                yield (folder, name), file
                if stat.S_ISDIR(status.st_mode):
                    yield from self._below(file.inode, inner)
            except PermissionError:
                self.unfollowed[f"{path_of((folder, name))} cannot be read"] = None

    def _add(self, path: str, status: os.stat_result) -> RealFile:
        flags = (
            os.O_RDONLY | os.O_NOATIME
            if stat.S_ISREG(status.st_mode)
            else os.O_PATH | os.O_NOFOLLOW
        )
        file = RealFile(Inode(status.st_mode, os.path.basename(path)), os.open(path, flags))
        self._files[status.st_dev, status.st_ino] = file
        return file

    # -- a crash -----------------------------------------------------------------------------------

    def exposed(self, hosts: Collection[Inode]) -> list[Change]:
        """The changes that a crash of some hosts can lose. Without any, all files are struck."""
        return self.disk.with_dependents(lambda change: is_within(change.inode, hosts))

    def rewrite(self, hosts: Collection[Inode]) -> None:
        """Put new files with the disk's content in place of the real ones.

        The descriptors, locks and mappings of the code that has crashed then lead nowhere.
        """
        paths = self.disk.paths()
        for folder in hosts or [self._root]:
            kept = self._older if folder is self._root else ()
            os.makedirs(paths[folder], exist_ok=True)
            for entry in os.scandir(paths[folder]):
                if entry.name not in kept:
                    _remove(entry)
            self._write_out(folder, paths[folder], {})
        self._write_metadata(hosts)

    def _write_metadata(self, hosts: Collection[Inode]) -> None:
        for inode, path in self.disk.paths().items():
            if inode.path or not is_within(inode, hosts):
                continue
            with suppress(FileNotFoundError):  # A thread of the program may have removed it.
                _set_attributes(path, inode)
                if inode in self._times:
                    os.utime(path, ns=self._times[inode], follow_symlinks=False)

    def _write_out(self, folder: Inode, path: str, written: dict[Inode, str]) -> None:
        for name, inode in folder.entries.items():
            inner = os.path.join(path, name)
            if inode in written:
                os.link(written[inode], inner, follow_symlinks=False)
            elif stat.S_ISLNK(inode.mode):
                os.symlink(inode.data.read(), inner)
            elif stat.S_ISDIR(inode.mode):
                os.makedirs(inner, stat.S_IMODE(inode.mode), exist_ok=True)
                self._write_out(inode, inner, written)
            else:
                self.disk.content(inode).save(inner)
                os.chmod(inner, stat.S_IMODE(inode.mode))
            written[inode] = inner

    def keep_truncations(self, synced: Mapping[Inode, int]) -> None:
        """Let the disk's files be as short as the real ones, if these lost only an unsynced end.

        A glue may cut that off itself, where the spec's crash loses it.
        """
        for inode, path in self.disk.paths().items():
            if inode in synced and stat.S_ISREG(inode.mode) and os.path.isfile(path):
                size = os.path.getsize(path)
                is_cut = synced[inode] <= size < len(inode.data)
                if is_cut and inode.data.read(0, size) == Path(path).read_bytes():
                    self.disk.record(Write(inode, offset=size))

    def lose(
        self, hosts: Collection[Inode], kept: Mapping[str, int], zeroed: Collection[str] = ()
    ) -> list[str]:
        """Let the real files be as a crash leaves them, as in `Disk.lose`. Describe the losses."""
        self.rewrite(hosts)
        losses = self.disk.lose(self.exposed(hosts), kept, zeroed)
        self._write_metadata(hosts)
        return [loss.text for loss in losses.values()]


def is_within(inode: Inode, hosts: Collection[Inode]) -> bool:
    """True for a file of some hosts, and for any file if there are none."""
    return not hosts or any(above in hosts for above in inode.lineage())


def _content(file: RealFile) -> Content:
    if stat.S_ISLNK(file.inode.mode):
        return Content.of(os.readlink(b"", dir_fd=file.descriptor))
    return Content() if stat.S_ISDIR(file.inode.mode) else Content.of_file(file.descriptor)


def _attributes(file: RealFile) -> dict[str, bytes]:
    return _attributes_at(f"/proc/self/fd/{file.descriptor}", file.inode)


def _attributes_at(path: str, inode: Inode) -> dict[str, bytes]:
    """The program's own extended attributes. Those of other classes belong to the system."""
    with suppress(OSError):  # The file system has none.
        names = () if stat.S_ISLNK(inode.mode) else os.listxattr(path)
        return {name: os.getxattr(path, name) for name in names if name.startswith(_USERS)}
    return {}


def _set_attributes(path: str, inode: Inode) -> None:
    if (present := _attributes_at(path, inode)) == inode.attributes:
        return
    os.chmod(path, stat.S_IMODE(inode.mode) | stat.S_IWUSR)
    for name in present:
        os.removexattr(path, name)
    for name, value in inode.attributes.items():
        os.setxattr(path, name, value)
    os.chmod(path, stat.S_IMODE(inode.mode))


def _is_empty(entry: os.DirEntry[str]) -> bool:
    with suppress(OSError):
        return not os.listdir(entry)
    return False


def _remove(entry: os.DirEntry[str]) -> None:
    if entry.is_dir(follow_symlinks=False):
        shutil.rmtree(entry, ignore_errors=True)
    else:
        Path(entry).unlink(missing_ok=True)
