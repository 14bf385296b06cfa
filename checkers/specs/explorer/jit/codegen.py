"""From LLVM IR to object code, optimised or quickly, and from there to functions in memory."""

from __future__ import annotations

import ctypes
import functools
import hashlib
import itertools
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import llvmlite
import llvmlite.binding as llvm

from .background import SubprocessCall

QUICK = 0
MEDIUM = 1
FAST = 2
"""Levels. Quick code takes a twentieth of the time of fast code to make, and runs at a quarter of
its speed. Medium code takes a third of the time, and runs at three quarters of the speed: it has
good instructions and registers, but nothing is inlined, so each function can be compiled alone.
"""

_LONGEST_TEXT = {QUICK: 1_000_000, MEDIUM: 400_000, FAST: 250_000}  # characters: under a second
_LIBRARIES_A_JIT = 64  # it keeps some kilobytes of each library that is gone
_libraries = itertools.count()  # a JIT takes the name of a library only once


def prepare() -> None:
    """Make LLVM ready for this machine: nothing can be compiled or linked before."""
    llvm.initialize_native_target()
    llvm.initialize_native_asmprinter()


@functools.cache
def host_processor() -> tuple[str, str]:
    """The name and the features of the processor that we run on."""
    return llvm.get_host_cpu_name(), llvm.get_host_cpu_features().flatten()


@functools.cache
def generator_version() -> str:
    """A digest of all that object code depends on, besides its LLVM IR and its level."""
    versions = llvmlite.__version__, llvm.llvm_version_info
    facts = repr((versions, llvm.get_default_triple(), host_processor()))
    return hashlib.sha256(Path(__file__).read_bytes() + facts.encode()).hexdigest()


@functools.cache
def target_machine(level: int) -> llvm.TargetMachine:
    """The machine that we run on, as a target of a level."""
    prepare()
    return machine_for(llvm.get_default_triple(), *host_processor(), level)


def machine_for(triple: str, processor: str, features: str, level: int) -> llvm.TargetMachine:
    """Any machine as a target of a level."""
    return llvm.Target.from_triple(triple).create_target_machine(
        cpu=processor,
        features=features,
        opt=level,
        reloc="pic",
        codemodel="jitdefault",
        jit=True,
    )


def object_code(text: str, level: int) -> bytes:
    """The object code of a module. LLVM hears no interrupt, so a long job gets its own process."""
    if len(text) > _LONGEST_TEXT[level] and (code := start_object_code(text, level).answer()):
        return code
    return _object_code(text, level)


def _object_code(text: str, level: int) -> bytes:
    module = llvm.parse_assembly(text)
    machine = target_machine(level)
    if level > QUICK:  # Its register allocator spills all that passes would take out of memory.
        _optimise(module, machine, level)
    return bytes(machine.emit_object(module))


def object_code_of_bitcode(bitcode: bytes, machine: llvm.TargetMachine) -> bytes:
    """The object code of a module that is optimised already."""
    module = llvm.parse_bitcode(bitcode)
    module.triple = machine.triple
    module.data_layout = str(machine.target_data)
    return bytes(machine.emit_object(module))


@dataclass(frozen=True)
class LinkedCode:
    """Code in memory, alive as long as this object: the addresses of its functions."""

    addresses: Mapping[str, int]
    keep: tuple[object, ...]


def linked(
    code: bytes | tuple[bytes, ...],
    names: Sequence[str],
    library: str,
    imports: Mapping[str, Any] | None = None,
) -> LinkedCode | None:
    """Object code in memory; None where it is none, or lacks one of the named functions.

    It can call the `imports`, which are functions of `ctypes`.
    """
    number = next(_libraries)
    try:
        jit = _jit(number // _LIBRARIES_A_JIT)
        builder = llvm.JITLibraryBuilder().add_current_process()
        for image in code if isinstance(code, tuple) else [code]:
            builder.add_object_img(image)
        for name, function in (imports or {}).items():
            builder.import_symbol(name, ctypes.cast(function, ctypes.c_void_p).value)
        for name in names:
            builder.export_symbol(name)
        made = builder.link(jit, f"{library}_{number}")
        return LinkedCode({name: made[name] for name in names}, (jit, made, imports))
    except (RuntimeError, KeyError):
        return None


@functools.lru_cache(maxsize=1)
def _jit(generation: int) -> llvm.LLJIT:
    """A JIT for several libraries, since making one takes longer than linking."""
    prepare()
    # Code for Linux on ARM reaches only data within 4 GiB. JITLink keeps an object's sections
    # together, whereas the default linker maps them one by one, and aborts if they lie far apart.
    triple = llvm.get_process_triple()
    needs_near_data = triple.startswith("aarch64") and "linux" in triple
    return llvm.create_lljit_compiler(use_jit_link=needs_near_data)


def start_object_code(text: str, level: int = FAST) -> SubprocessCall:
    """`object_code` in another process."""
    return SubprocessCall(f"{__name__}:_answer", bytes([level]) + text.encode())


def _answer(question: bytes) -> bytes:
    return _object_code(question[1:].decode(), question[0])


def _optimise(module: llvm.ModuleRef, machine: llvm.TargetMachine, level: int) -> None:
    options = llvm.create_pipeline_tuning_options(speed_level=level)
    # Loops run over a handful of nodes: vector code would cost time and gain nothing.
    options.loop_vectorization = False
    options.slp_vectorization = False
    options.loop_unrolling = level > 1
    builder = llvm.create_pass_builder(machine, options)
    if level < FAST:
        passes = llvm.create_new_module_pass_manager()
        passes.add_simplify_cfg_pass()
        passes.add_sroa_pass()
    else:
        passes = builder.getModulePassManager()
    passes.run(module, builder)
