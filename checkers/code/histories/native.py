"""Machine code of `kernel.py`. The package carries it as bitcode, so that a check needs no Numba.

`make kernels` renews the bitcode. If it is out of date, Numba compiles once into the user's cache.
"""

from __future__ import annotations

import ctypes
import hashlib
import inspect
import zlib
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from llvmlite import binding as llvm

from quorate.support.cache import cache_directory, read, write

from ...specs.explorer.jit.codegen import FAST, host_processor, linked, target_machine

_SOURCE = Path(__file__).with_name("kernel.py")
_SIGNATURES = {"advance": "wwwwwwwwwb", "descend": "wibiii"}
"""The arguments of each function: words, bytes or an integer."""


class LinearizabilityKernel(NamedTuple):
    """The functions, which take addresses in place of arrays. `code` keeps them alive."""

    advance: Callable[..., int]
    descend: Callable[..., int]
    code: object


def carried() -> Path:
    """The path of the bitcode for the current source."""
    return _SOURCE.with_name(f"kernel-{hashlib.sha256(_SOURCE.read_bytes()).hexdigest()[:16]}.bc")


@cache
def load() -> LinearizabilityKernel:
    """The kernel for this machine."""
    facts = [carried().name, llvm.llvm_version_info, llvm.get_default_triple(), *host_processor()]
    path = cache_directory() / f"{hashlib.sha256(repr(facts).encode()).hexdigest()[:40]}.obj"
    kept = read(path) or b""
    code = kept[32:]
    if hashlib.sha256(code).digest() != kept[:32]:
        try:
            module = llvm.parse_bitcode(zlib.decompress(carried().read_bytes()))
        except (OSError, zlib.error, RuntimeError):  # An older LLVM cannot read it.
            module = llvm.parse_bitcode(_bitcode())
        machine = target_machine(FAST)
        module.triple = machine.triple
        module.data_layout = str(machine.target_data)
        code = bytes(machine.emit_object(module))
        write(path, hashlib.sha256(code).digest() + code)
    made = linked(code, [f"histories_{name}" for name in _SIGNATURES], "histories")
    assert made is not None, "the search cannot be loaded"
    advance, descend = (
        ctypes.CFUNCTYPE(
            ctypes.c_int64, *(ctypes.c_int64 if one == "i" else ctypes.c_void_p for one in given)
        )(made.addresses[f"histories_{name}"])
        for name, given in _SIGNATURES.items()
    )
    return LinearizabilityKernel(advance, descend, made)


def _bitcode() -> bytes:
    """Compile the source for any processor. What is left needs nothing of Numba or Python."""
    from numba import cfunc, njit, types

    scope: dict[str, Any] = {"__name__": "kernel"}
    exec(compile(_SOURCE.read_text(encoding="utf-8"), _SOURCE.name, "exec"), scope)
    functions = {name: one for name, one in scope.items() if inspect.isfunction(one)}
    scope.update({name: njit(one, error_model="numpy") for name, one in functions.items()})
    kinds = {"w": types.CPointer(types.int64), "b": types.CPointer(types.uint8), "i": types.int64}
    whole = llvm.parse_assembly("")
    for name, given in _SIGNATURES.items():
        signature = types.int64(*(kinds[one] for one in given))
        function = cfunc(signature, error_model="numpy")(functions[name])
        text = function.inspect_llvm().replace(function.native_name, f"histories_{name}")
        whole.link_in(llvm.parse_assembly(text.replace("define linkonce_odr", "define internal")))
    for item in (*whole.functions, *whole.global_variables):
        if not item.is_declaration and not item.name.startswith("histories_"):
            item.linkage = "internal"
    machine = llvm.Target.from_default_triple().create_target_machine(opt=3)
    builder = llvm.create_pass_builder(machine, llvm.create_pipeline_tuning_options(3))
    builder.getModulePassManager().run(whole, builder)
    foreign = [f.name for f in whole.functions if f.is_declaration and "llvm." not in f.name]
    assert not foreign, f"the search refers to {', '.join(foreign)}"
    return bytes(whole.as_bitcode())


def renew() -> None:
    """Put the bitcode of the current source into the package, and take out any other."""
    import os

    os.environ.update(NUMBA_OPT="0", NUMBA_CPU_NAME="generic", NUMBA_CPU_FEATURES="")
    if not carried().exists():
        carried().write_bytes(zlib.compress(_bitcode(), 9))
    for other in set(_SOURCE.parent.glob("kernel-*.bc")) - {carried()}:
        other.unlink()
