"""Carries the progress and the output of a fork to the observer and the streams of its caller."""

from __future__ import annotations

import _thread
import io
import os
import pickle
import sys
from collections.abc import Callable
from multiprocessing.connection import Connection
from typing import Any

from quorate.support import lifeline

from ..observer import current_observer
from ..progress import CallbackObserver, Progress
from . import pickling


class Sender:
    """The fork's end. Each message has a kind and a value."""

    def __init__(self, pipe: Connection[Any, Any]) -> None:
        self._pipe = pipe
        self._process = os.getpid()
        self._lock = _thread.allocate_lock()
        self._streams: dict[str, io.BytesIO] = {}
        for name in ("stdout", "stderr"):
            if not _is_shared(getattr(sys, name)):
                self._streams[name] = kept = io.BytesIO()
                setattr(sys, name, io.TextIOWrapper(kept, "utf-8", "replace", write_through=True))

    def send(self, kind: str, value: object) -> None:
        """Send a value, after the output so far. A further fork sends nothing."""
        if os.getpid() != self._process:
            return
        message = pickle.dumps((kind, pickling.dumps(value), self._take_output()))
        with self._lock, lifeline.blocked(lifeline.INTERRUPTS):
            self._pipe.send_bytes(message)

    def _take_output(self) -> dict[str, str]:
        output = {}
        for name, stream in self._streams.items():
            if not stream.closed and (data := stream.getvalue()):
                output[name] = data.decode(errors="replace")
                stream.seek(0)
                stream.truncate()
        return output


def _is_shared(stream: Any) -> bool:
    """True if a stream writes to a file, which a fork shares. One in memory would be a copy."""
    try:
        return isinstance(stream, io.TextIOWrapper) and stream.fileno() >= 0
    except (OSError, ValueError):
        return False


def received(message: bytes) -> tuple[str, Callable[[], Any]]:
    """Write the output in a message. Return its kind, and a function that loads its value."""
    kind, value, output = pickle.loads(message)
    for name, text in output.items():
        if (stream := getattr(sys, name)) is not None:
            stream.write(text)
    return kind, lambda: pickling.loads(value)


def show_progress(progress: Progress) -> None:
    """Tell the caller's observer of the fork's progress."""
    observer = current_observer()
    if isinstance(observer, CallbackObserver):
        observer.send(progress)
