"""The kernels shipped with the package as LLVM bitcode, so that a check does not need Numba.

`make kernels` (`kernels/build.py`) makes it anew where a kernel was
changed. Its name has a digest of the sources, so bitcode that is out of date is not found, and two
changes of kernels that meet have a file each, not a conflict.
"""

from __future__ import annotations

import hashlib
import json
import sys
import zlib
from functools import cache
from pathlib import Path

from llvmlite import binding as llvm

from .background import SubprocessCall

FAMILIES = ("narrow", "wide", "runs", "graph", "product", "swarm")
"""The searches for states of one word and of several, sorted runs, graph analysis, products with
automata, and random runs."""

_FOLDER = Path(__file__).parents[1] / "kernels"
_HEAD = b"quorate kernels "


@cache
def sources(family: str) -> str:
    """A digest of what the kernels are made from."""
    digest = hashlib.sha256()
    folders = ("graph", family) if family == "product" else (family,)
    own = [path for folder in folders for path in sorted(_FOLDER.glob(f"{folder}/*.py"))]
    for path in (_FOLDER.with_name("control.py"), *sorted(_FOLDER.glob("*.py")), *own):
        digest.update(path.read_bytes())
    return digest.hexdigest()


def path_of(family: str) -> Path:
    """The path of the bitcode for the current sources. It may not exist."""
    return _FOLDER / f"{family}-{sources(family)[:16]}.bc"


def carried(family: str) -> bytes | None:
    """The bitcode that comes with the package; None where it has none that this LLVM can read."""
    try:
        head, _, packed = path_of(family).read_bytes().partition(b"\n")
        made_with = json.loads(head.removeprefix(_HEAD))
        # LLVM reads the bitcode of earlier versions, not that of later ones.
        if tuple(made_with["llvm"]) > llvm.llvm_version_info:
            return None
        bitcode = zlib.decompress(packed)
        llvm.parse_bitcode(bitcode)
        return bitcode
    except (OSError, ValueError, KeyError, TypeError, zlib.error, RuntimeError):
        return None


def versions() -> dict[str, object]:
    """The tool versions that the bitcode depends on."""
    import numba

    return {
        "llvm": list(llvm.llvm_version_info),
        "numba": numba.__version__,
        "python": f"{sys.version_info.major}.{sys.version_info.minor}",
    }


def made_with(family: str) -> object:
    """The versions that the bitcode in the package was made with."""
    return json.loads(path_of(family).read_bytes().partition(b"\n")[0].removeprefix(_HEAD))


def made_of(family: bytes) -> bytes:
    """Bitcode made from the sources, in this process. It takes ten seconds, and much memory."""
    from ..kernels.build import bitcode

    return bitcode(family.decode())


def made(family: str) -> bytes:
    """`made_of`, if possible in another process: Numba loses interrupts."""
    found = SubprocessCall(f"{__name__}:made_of", family.encode()).answer()
    return found or made_of(family.encode())


def renew() -> None:
    """Put bitcode of today's sources into the package, and take out any other."""
    for family in FAMILIES:
        path = path_of(family)
        if carried(family) is None or made_with(family) != versions():
            packed = zlib.compress(made(family), 9)
            path.write_bytes(_HEAD + json.dumps(versions()).encode() + b"\n" + packed)
        for other in _FOLDER.glob(f"{family}-*.bc"):
            if other != path:
                other.unlink()
