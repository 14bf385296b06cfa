"""Builds the programs in this folder against the libraries that Debian ships as source."""

from __future__ import annotations

import os
import shutil
from pathlib import Path
from typing import NamedTuple

from quorate.support import programs
from quorate.support.cache import own_folder
from quorate.support.errors import UsageError

GOPATH = Path("/usr/share/gocode")


class GoLibrary(NamedTuple):
    """A library with its Debian package, and the build tags that its glue needs."""

    import_path: str
    package: str
    tags: str = ""


LIBRARIES = {
    "etcd": GoLibrary("go.etcd.io/etcd/raft", "golang-etcd-server-dev"),
    "hashicorp": GoLibrary(
        "github.com/hashicorp/raft", "golang-github-hashicorp-raft-dev", tags="faketime"
    ),
}


def obstacle(name: str) -> str:
    """The reason why a program cannot be built here, or an empty string."""
    library = LIBRARIES[name]
    if shutil.which("go") and (GOPATH / "src" / library.import_path).is_dir():
        return ""
    return f"{library.import_path} needs Debian's packages golang-go and {library.package}"


def build(name: str, source: Path | None = None) -> Path:
    """Bring a program in the cache up to date, and return its path. Raises UsageError.

    `source` is the folder of another program than the glue, on the same library.
    """
    if reason := obstacle(name):
        raise UsageError(reason)
    source = source or Path(__file__).resolve().parent / name
    try:
        program = own_folder("go").absolute() / source.name
    except OSError as error:
        raise UsageError(f"cannot keep a program in {error.filename}: {error.strerror}") from None
    built = programs.run(
        ["go", "build", f"-tags={LIBRARIES[name].tags}", "-o", str(program)],
        cwd=source,
        env=os.environ | {"GO111MODULE": "off", "GOPATH": str(GOPATH), "CGO_ENABLED": "0"},
    )
    if built.returncode:
        raise UsageError(f"{source} cannot be built:\n{built.stderr}")
    return program
