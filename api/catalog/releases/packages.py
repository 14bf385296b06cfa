"""Versions of a package from the package index, each in an environment of its own."""

from __future__ import annotations

import os
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from quorate.support import programs
from quorate.support.errors import UsageError
from quorate.support.installation import RELEASES
from quorate.support.omissions import Omission, OmissionKind

_PIP = ("pip", "--disable-pip-version-check", "--no-input")
_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._+!-]*")


def installed(package: str, version: str, *, dependencies: bool = True) -> Path:
    """Return the folder of a package version and its dependencies, installing it on first use.

    The folder appears atomically, so concurrent calls are safe. Raises UsageError if pip fails.
    """
    # The explorer's package is slow to import.
    from quorate.support.cache import own_folder

    if not _NAME.fullmatch(version):
        raise UsageError(f"{version!r} is not a version of {package}")
    flags = [] if dependencies else ["--no-deps"]
    try:
        place = own_folder("packages", RELEASES) / f"{package}-{version}{''.join(flags)}"
        if place.is_dir():
            return place
        making = Path(tempfile.mkdtemp(dir=place.parent, prefix=".new-"))
    except OSError as error:
        raise UsageError(f"cannot keep a package in {error.filename}: {error.strerror}") from None
    try:
        # To warn of conflicts, pip would read the requirements of all packages installed here.
        _pip(
            "install",
            "--quiet",
            "--no-warn-conflicts",
            *flags,
            "--target",
            str(making),
            f"{package}=={version}",
        )
        os.replace(making, place)
    except OSError:
        if not place.is_dir():  # otherwise another process installed it
            raise
    finally:
        shutil.rmtree(making, ignore_errors=True)
    return place


@contextmanager
def importing_releases(releases: Sequence[str]) -> Iterator[list[Omission]]:
    """Let the block import these `NAME==VERSION` in place of the usual ones. Raises UsageError.

    The block gets a doubt for each release that a module which is imported already hides.
    Afterwards the modules that may hold a release are forgotten, so that no later call gets it.
    """
    folders = []
    packages = []
    doubts = []
    for wanted in releases:
        package, folder = _release(wanted)
        folders.append(str(folder))
        packages.append(package)
        if _is_hidden(package, folder):
            doubts.append(OmissionKind.UNUSED_RELEASE.of(wanted))
    # A release goes before those that depend on it, since they bring another version of it.
    folders.sort(key=lambda folder: sum(_has(folder, package) for package in packages))
    before = set(sys.modules)
    sys.path[:0] = folders
    try:
        yield doubts
    finally:
        if folders:
            sys.path[:] = [entry for entry in sys.path if entry not in folders]
            kept = {"quorate", *sys.stdlib_module_names}
            for name in sys.modules.keys() - before:
                if name.partition(".")[0] not in kept:
                    del sys.modules[name]


def _release(wanted: str) -> tuple[str, Path]:
    """The package of a release, and its folder. Raises UsageError."""
    found = re.fullmatch(r"(([A-Za-z0-9][\w.-]*)(?:\[[\w,-]+\])?)==(.+)", wanted)
    if found is None:
        raise UsageError(f"--with takes NAME==VERSION, not {wanted!r}")
    with_extras, package, version = found.groups()
    return package, installed(with_extras, version)


def _has(folder: str, package: str) -> bool:
    from importlib.metadata import distributions

    return any(distributions(name=package, path=[folder]))


def _is_hidden(package: str, folder: Path) -> bool:
    """Return True if this process has imported a module that the release in a folder has too."""
    from importlib.metadata import distributions

    for distribution in distributions(name=package, path=[str(folder)]):
        for file in distribution.files or ():
            module = ".".join([*file.parts[:-1], file.name.partition(".")[0]])
            module = module.removesuffix(".__init__")
            if file.suffix in (".py", ".so") and module in sys.modules:
                return True
    return False


def versions(package: str) -> tuple[str, ...]:
    """The releases of a package that this Python can install, oldest first.

    Raises UsageError if the index lists none.
    """
    told = _pip("index", "versions", package)
    found = re.search(r"^Available versions: (.+)$", told, re.MULTILINE)
    if found is None:
        raise UsageError(f"the package index lists no versions of {package}")
    return tuple(reversed(found[1].split(", ")))


def _pip(*arguments: str) -> str:
    """Run pip and return its output. Raises UsageError with pip's message."""
    done = programs.run([sys.executable, "-m", *_PIP, *arguments])
    if done.returncode:
        errors = [line for line in done.stderr.splitlines() if line.strip()]
        said = [line for line in errors if line.startswith("ERROR: ")] or errors or ["no reason"]
        reason = said[-1].removeprefix("ERROR: ")
        raise UsageError(f"pip {arguments[0]} {arguments[-1]}: {reason}")
    return done.stdout
