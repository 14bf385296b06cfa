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

from .apart import Errand

_FOLDER = Path(__file__).parent / "kernels"
_HEAD = b"quorate kernels "


@cache
def sources() -> str:
    """A digest of what the kernels are made from."""
    digest = hashlib.sha256()
    for path in (_FOLDER.with_name("control.py"), *sorted(_FOLDER.glob("*.py"))):
        digest.update(path.read_bytes())
    return digest.hexdigest()


def path_of(width: str) -> Path:
    """The path of the bitcode for the current sources. It may not exist."""
    return _FOLDER / f"{width}-{sources()[:16]}.bc"


def carried(width: str) -> bytes | None:
    """The bitcode that comes with the package; None where it has none that this LLVM can read."""
    try:
        head, _, packed = path_of(width).read_bytes().partition(b"\n")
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


def made_with(width: str) -> object:
    """The versions that the bitcode in the package was made with."""
    return json.loads(path_of(width).read_bytes().partition(b"\n")[0].removeprefix(_HEAD))


def made_of(width: bytes) -> bytes:
    """Bitcode made from the sources, in this process. It takes ten seconds, and much memory."""
    from .kernels.build import bitcode

    return bitcode(width == b"wide")


def made(width: str) -> bytes:
    """`made_of`, if possible in another process: Numba loses interrupts."""
    try:
        found = Errand(f"{__name__}:made_of", width.encode()).answer()
    except OSError:
        found = None
    return found or made_of(width.encode())


def renew() -> None:
    """Put bitcode of today's sources into the package, and take out any other."""
    for width in ("narrow", "wide"):
        packed = zlib.compress(made(width), 9)
        path = path_of(width)
        path.write_bytes(_HEAD + json.dumps(versions()).encode() + b"\n" + packed)
        for other in _FOLDER.glob(f"{width}-*.bc"):
            if other != path:
                other.unlink()
