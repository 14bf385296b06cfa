"""Carries a user's files to the machines of a cluster, and translates paths in both directions.

A machine unpacks the files into a mirror: a folder that stands for the driver's `/`. Work runs in
the mirror of the driver's current folder, so relative paths mean the same on both sides. Absolute
ones are translated while tasks and results are unpickled.
"""

from __future__ import annotations

import contextlib
import io
import os
import pickle
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..errors import UsageError
from ..files import LARGEST, LARGEST_WRITTEN, from_here
from ..installation import PACKAGES, ROOT, Owner, file_owner

Files = Mapping[str, tuple[bytes, int]]
"""Content and mode by absolute path; for a link to a folder, its target and `_LINK`."""

_LINK = -1
_MOST_FOLDERS = 20_000
_SOURCES = (".py", ".toml", ".tla", ".cfg", ".launch")
_NOT_SOURCES = ("__pycache__", "node_modules", "site-packages")


def packed(folders: Iterable[Path]) -> Files:
    """Read the sources and settings below some folders, and the small ones that git tracks.

    Files that git ignores are left out, since that is where secrets are kept. Raises UsageError if
    the rest is too much.
    """
    files: dict[str, tuple[bytes, int]] = {}
    size = 0
    for folder in folders:
        for file in (*_sources(folder), *(_listed(folder) or ())):
            if str(file) in files or file_owner(file) is Owner.QUORATE:  # Every machine has ours.
                continue
            with contextlib.suppress(OSError):  # if it is needed, the task will say so
                found = file.stat()
                if file.is_symlink() and file.is_dir():
                    files[str(file)] = bytes(file.resolve()), _LINK
                elif file.is_file() and found.st_size <= LARGEST_WRITTEN:
                    if (size := size + found.st_size) > LARGEST:
                        raise _too_large(folder)
                    files[str(file)] = file.read_bytes(), found.st_mode & 0o777
    return files


def _sources(top: Path) -> Iterator[Path]:
    """The sources and the links to folders that the nearest repository of each does not ignore."""
    allowed = {top: _not_ignored(top)}
    for count, (name, below, names) in enumerate(os.walk(top)):
        folder = Path(name)
        if count > _MOST_FOLDERS:
            raise _too_large(top)
        if folder != top:
            allowed[folder] = _not_ignored_within(folder, allowed[folder.parent])
        if "pyvenv.cfg" in names:
            below.clear()
            continue
        below[:] = [one for one in below if not one.startswith(".") and one not in _NOT_SOURCES]
        found = [folder / one for one in names if one.endswith(_SOURCES)]
        found += filter(Path.is_symlink, (folder / one for one in below))
        paths = allowed[folder]
        yield from (path for path in found if paths is None or path in paths)


def _not_ignored_within(folder: Path, outer: set[Path] | None) -> set[Path] | None:
    """Git lists a repository within another as one entry, so that has to be asked itself."""
    is_repository = (folder / ".git").exists()
    return _not_ignored(folder) if is_repository and (outer is None or folder in outer) else outer


def _not_ignored(folder: Path) -> set[Path] | None:
    """The files below a folder that git does not ignore; None outside a repository."""
    listed = _listed(folder, "--cached", "--others", "--exclude-standard")
    if listed is not None:
        return set(listed)
    if any((place / ".git").exists() for place in (folder, *folder.parents)):
        cause = f"`git ls-files` fails in {folder}"
        raise UsageError(f"--cluster: cannot tell which files git ignores, since {cause}")
    return None


def _listed(folder: Path, *options: str) -> list[Path] | None:
    """The answer of `git ls-files`; None if it fails."""
    command = ["git", "ls-files", "-z", *options]
    try:
        listed = subprocess.run(command, cwd=folder, capture_output=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return None
    return [folder / os.fsdecode(name) for name in listed.split(b"\0") if name]


def _too_large(folder: Path) -> UsageError:
    return UsageError(
        f"--cluster: {folder} is too large to send to the workers. Put the spec and its code in a "
        "smaller folder with a pyproject.toml of its own"
    )


@dataclass(frozen=True)
class RayDriverFolders:
    """The driver's folders, as absolute paths."""

    current: str
    shipped: tuple[str, ...]
    quorate: str = str(ROOT)


@dataclass(frozen=True)
class RayWorkerFolders:
    """The copy of an origin on a worker's machine, in the folder `top`."""

    origin: RayDriverFolders
    top: str
    quorate: str = str(ROOT)
    """The folder in which that machine has Quorate."""

    def unpack(self, files: Callable[[], Files]) -> None:
        """Make the folder, unless another worker of this machine has."""
        if os.path.exists(self.top):
            return
        draft = tempfile.mkdtemp(dir=os.path.dirname(self.top))
        try:
            os.makedirs(draft + self.origin.quorate, exist_ok=True)
            for package in PACKAGES:
                os.symlink(ROOT / package, Path(draft + self.origin.quorate, package))
            # Links come last: a folder that was sent under a link's name needs none.
            for name, (content, mode) in sorted(files().items(), key=lambda one: -one[1][1]):
                file = Path(draft + name)
                file.parent.mkdir(parents=True, exist_ok=True)
                if mode != _LINK:
                    file.write_bytes(content)
                    file.chmod(mode)
                elif not file.exists():
                    file.symlink_to(self.top + os.fsdecode(content))
            os.makedirs(draft + self.origin.current, exist_ok=True)
            os.rename(draft, self.top)
        except OSError:
            if not os.path.exists(self.top):
                raise
        finally:
            shutil.rmtree(draft, ignore_errors=True)

    def inward(self, data: bytes) -> Any:
        """Load what the driver has `sent`, with its absolute paths leading into the mirror."""
        folders = "|".join(map(re.escape, (*self.origin.shipped, self.origin.quorate)))
        start = re.compile(rf"(?<![\w./-])(?=(?:{folders})/)")
        return received(
            data,
            lambda text: start.sub(lambda _: self.top, text),
            lambda path: self.top + path if os.path.isabs(path) else path,
        )

    def outward(self, data: bytes) -> Any:
        """Load what a worker has `sent`, with the paths that it would have on the driver."""
        ours = re.compile(rf"{re.escape(self.quorate)}/(?=(?:{'|'.join(PACKAGES)})/)")
        shown = from_here(str(ROOT / "_")).removesuffix("_")

        def back(text: str) -> str:
            return ours.sub(lambda _: shown, text.replace(self.top, ""))

        return received(data, back, back)


def sent(value: Any) -> bytes:
    """Pickle a value so that `received` can translate its paths."""
    _PathPickler(data := io.BytesIO()).dump(value)
    return data.getvalue()


def received(
    data: bytes, text: Callable[[str], str] = str, path: Callable[[str], str] = str
) -> Any:
    """Unpickle a value. `text` translates each string with a slash, and `path` each `Path`."""

    class Unpickler(pickle.Unpickler):
        def persistent_load(self, pid: tuple[bool, bytes]) -> Any:
            is_path = pid[0]
            given = pickle.loads(pid[1])
            return Path(path(given)) if is_path else text(given)

    return Unpickler(io.BytesIO(data)).load()


class _PathPickler(pickle.Pickler):
    def persistent_id(self, obj: Any) -> tuple[bool, bytes] | None:
        if isinstance(obj, Path) or (type(obj) is str and "/" in obj):
            return isinstance(obj, Path), pickle.dumps(str(obj))
        return None
