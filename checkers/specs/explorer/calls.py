"""Single calls of compiled code from Python. `jit/native.py` lists the functions."""

from __future__ import annotations

import ctypes


def call(function: int, *arguments: object) -> int:
    """Call the function at an address with bytes, buffers and numbers."""
    prototype = ctypes.CFUNCTYPE(ctypes.c_int64, *[ctypes.c_void_p] * len(arguments))
    return int(prototype(function)(*arguments))


def call_with_trap(function: int, *arguments: object) -> tuple[int, int]:
    """The result of a function whose last parameter is left out, and its trap site or 0."""
    trap = ctypes.c_int64(0)
    return call(function, *arguments, ctypes.byref(trap)), trap.value


def canonical_form(function: int, state: bytes) -> bytes:
    """The representative of a packed state. Without a function, that is the state itself."""
    if not function:
        return state
    form = ctypes.create_string_buffer(len(state))
    call(function, state, form)
    return form.raw
