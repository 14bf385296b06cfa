"""Lets compiled code report the states in which a spec has an effect, such as printing a line."""

from __future__ import annotations

import ctypes
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from quorate.language.values.core import State

from ..states.codec import StateCodec

Listener = Callable[[State | None, bool], bool]
"""Is called on any thread, and makes the code trap by returning True.

It gets a state, or None while the initial ones are made, and True if the effect is in its steps.
"""

_CALLBACK = ctypes.CFUNCTYPE(ctypes.c_int64, ctypes.POINTER(ctypes.c_uint64), ctypes.c_int64)
_listeners: list[Listener] = []
_failures: list[BaseException] = []


@contextmanager
def heard_by(listener: Listener) -> Iterator[None]:
    """Tell a listener of all effects within a block. Without one, code goes past them.

    If it raises an exception, the code traps, and the block ends with that exception.
    """
    _listeners.append(listener)
    try:
        yield
    finally:
        _listeners.remove(listener)
        if _failures:
            failure = _failures[0]
            _failures.clear()
            raise failure


def callback_for(codec: StateCodec) -> Any:
    """The C function that code calls with a packed state. The caller has to keep it alive."""

    def tell(words: Any, of_steps: int) -> bool:
        try:
            state = codec.unpack(words[: codec.layout.words]) if words and _listeners else None
            return bool(_failures) or any(hear(state, bool(of_steps)) for hear in _listeners)
        except BaseException as failure:  # noqa: BLE001 - native code cannot pass it on
            _failures.append(failure)
            return True

    return _CALLBACK(tell)
