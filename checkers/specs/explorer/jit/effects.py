"""Lets compiled code report the states in which a spec has an effect, such as printing a line."""

from __future__ import annotations

import ctypes
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from quorate.language.values.core import State

from ..states.codec import StateCodec

Listener = Callable[[State | None], bool]
"""Gets a state, or None while the initial ones are made, on any thread. True is a trap."""

_CALLBACK = ctypes.CFUNCTYPE(ctypes.c_int64, ctypes.POINTER(ctypes.c_uint64))
_listeners: list[Listener] = []


@contextmanager
def heard_by(listener: Listener) -> Iterator[None]:
    """Tell a listener of all effects within a block. Without one, code goes past them."""
    _listeners.append(listener)
    try:
        yield
    finally:
        _listeners.remove(listener)


def callback_for(codec: StateCodec) -> Any:
    """The C function that code calls with a packed state. The caller has to keep it alive."""

    def tell(words: Any) -> bool:
        state = codec.unpack(words[: codec.layout.words]) if words and _listeners else None
        return any(listener(state) for listener in _listeners)

    return _CALLBACK(tell)
