"""Machine code of the kernels: made from their bitcode with llvmlite alone, and kept on disk.

Most machines need not make it, since the package has fast code for them (`prebuilt.py`).
On the others, as with the code of specs (`jit_tiers.py`), code that is made quickly serves first,
and fast code once a search has lasted: it runs a third faster, and takes seven times as long to
make. Both do the same in the same memory, so a search goes on with the other between any two calls.
"""

from __future__ import annotations

import ctypes
import hashlib
import os
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import llvmlite

from quorate.support.cache import cache_directory, read_sealed, write_sealed

from ..control import PREFIX
from . import bitcode as carried
from . import prebuilt
from .background import SubprocessCall, has_spare_core, postpone
from .codegen import (
    FAST,
    QUICK,
    LinkedCode,
    generator_version,
    linked,
    object_code_of_bitcode,
    target_machine,
)

Kernel = Callable[..., int]
"""A kernel: it takes addresses and numbers, and runs without the interpreter's lock."""

NAMES = ("begin", "advance", "check", "predecessor", "offer", "enter_again")
_NAMES = {
    "narrow": NAMES,
    "wide": (*NAMES, "enter_rows", "copy_rows", "encode_all", "decode_all", "index_pairs"),
    "runs": ("sort", "spread", "route", "join", "pack", "unpack", "prepare", "mark", "sweep"),
    "graph": (
        *("index", "first", "least", "listed", "survey", "beyond", "climbs"),
        *("components", "enclose", "find_prefix", "leg", "reach"),
    ),
    "product": (
        *("labelled", "label_all", "number_starts", "classify", "spread_nodes"),
        *("nearest_fair", "nearest_goal", "nearest_cut", "route", "fair_parts"),
        "number_same_names",
    ),
    "swarm": ("walk", "simulate"),
}

_ARGUMENTS = 7  # at most; a C function ignores those that it does not have
_PROTOTYPE = ctypes.CFUNCTYPE(*[ctypes.c_int64] * (1 + _ARGUMENTS))


@dataclass(frozen=True)
class _LoadedKernels:
    """Kernels ready to be called. `code` keeps them alive."""

    level: int
    functions: dict[str, Kernel]
    code: LinkedCode


_ready: dict[str, _LoadedKernels] = {}
_ahead: dict[tuple[int, str], BackgroundKernelBuild] = {}  # by process, since a fork cannot wait


def build_ahead() -> None:
    """Have a spare core make the kernels of a large search, while its spec is being translated."""
    key = os.getpid(), "wide"
    if has_spare_core() and key not in _ahead and _kept_code("wide", FAST) is None:
        _ahead[key] = BackgroundKernelBuild(wide=True)
        postpone(_ahead[key], is_awaited=False)


def load_kernels(wide: bool) -> dict[str, Kernel]:
    """The best kernels by now, by name, for states of several words or of one."""
    return kernels_of(_family(wide), QUICK)


def kernels_of(family: str, level: int) -> dict[str, Kernel]:
    """The best kernels of a family by now, by name. They are compiled if none has this level."""
    if (build := _ahead.get((os.getpid(), family))) and build.done():
        build.finish()
    found = _ready.get(family)
    if found is None or found.level < level:
        found = _kept(family, FAST) or _kept(family, level)
    if found is None:
        found = _new(family, level, _object_code(level, _bitcode(family)))
    _ready[family] = found
    return found.functions


class BackgroundKernelBuild:
    """Fast kernels, under way in another process. Searches use them as soon as they are there."""

    def __init__(self, wide: bool) -> None:
        self._family = _family(wide)
        self._is_finished = False
        self._bitcode = _bitcode(self._family)
        self._call = SubprocessCall(f"{__name__}:fast", self._bitcode)

    @classmethod
    def start(cls, wide: bool) -> BackgroundKernelBuild:
        """The build that `build_ahead` has begun, or a new one."""
        return _ahead.get((os.getpid(), _family(wide))) or cls(wide)

    @staticmethod
    def wanted(wide: bool) -> bool:
        """True if the loaded kernels can be replaced by faster ones."""
        load_kernels(wide)
        return _ready[_family(wide)].level < FAST

    def done(self) -> bool:
        """True if no compilation is pending."""
        return self._call.done()

    def finish(self) -> None:
        """Have `load_kernels` give the fast ones from now on, in later processes too."""
        if self._is_finished:
            return
        self._is_finished = True
        code = self._call.answer() or fast(self._bitcode)
        _ready[self._family] = _new(self._family, FAST, code)

    def give_up(self) -> None:
        """Do without."""
        self._is_finished = True
        _ahead.pop((os.getpid(), self._family), None)
        self._call.give_up()


def fast(bitcode: bytes) -> bytes:
    """Fast object code of the kernels."""
    return _object_code(FAST, bitcode)


def _family(wide: bool) -> str:
    return "wide" if wide else "narrow"


def _bitcode(family: str) -> bytes:
    """The bitcode of the package; of kernels that were changed, that of an earlier run, or new."""
    known = carried.carried(family)
    if known is not None:
        return known
    path = cache_directory() / f"kernels-{family}-{_digest(family, str(carried.versions()))}.bc"
    known = read_sealed(path)
    if known is None:
        import logging  # only needed here, and slow to import

        logging.getLogger("quorate").warning(
            "note: compiling the search itself, once, which takes some ten seconds: "
            "the shipped bitcode does not match its sources, or llvmlite %s",
            llvmlite.__version__,
        )
        known = carried.made(family)
        write_sealed(path, known)
    return known


def _object_code(level: int, bitcode: bytes) -> bytes:
    return object_code_of_bitcode(bitcode, target_machine(level))


def _new(family: str, level: int, code: bytes) -> _LoadedKernels:
    """Code made just now: ready to be called, and kept for next time."""
    kernels = _linked(family, level, code)
    assert kernels is not None, "kernels made just now cannot be loaded"
    write_sealed(_path(family, level), code)
    return kernels


def _linked(family: str, level: int, code: bytes) -> _LoadedKernels | None:
    symbols = {name: PREFIX + name for name in _NAMES[family]}
    made = linked(code, tuple(symbols.values()), "kernels")
    if made is None:
        return None
    functions = {name: _kernel(made, symbol) for name, symbol in symbols.items()}
    return _LoadedKernels(level, functions, made)


def _kernel(code: LinkedCode, symbol: str) -> Kernel:
    function = _PROTOTYPE(code.addresses[symbol])

    def call(*arguments: int) -> int:
        return int(function(*arguments, *(0,) * (_ARGUMENTS - len(arguments))))

    call.__dict__["code"] = code  # it stays callable when faster kernels have taken its place
    return call


# The cache


def _kept(family: str, level: int) -> _LoadedKernels | None:
    code = _kept_code(family, level)
    return None if code is None else _linked(family, level, code)


def _kept_code(family: str, level: int) -> bytes | None:
    shipped = prebuilt.carried(family) if level == FAST else None
    return read_sealed(_path(family, level)) or shipped


def _path(family: str, level: int) -> Path:
    return cache_directory() / f"kernels-{family}-{_digest(family, str(level))}.o"


def _digest(family: str, *facts: str) -> str:
    """A digest of all that code of the kernels depends on, and of more facts."""
    text = repr((carried.sources(family), generator_version(), facts))
    return hashlib.sha256(Path(__file__).read_bytes() + text.encode()).hexdigest()[:24]
