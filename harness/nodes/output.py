"""Keeps what a node prints and logs away from the terminal."""

from __future__ import annotations

import io
import logging
import sys
from collections import deque
from contextlib import suppress
from typing import Any

_WRITES = 100
_LINES = 5
_WIDTH = 200
_LOGGER: Any = logging.Logger


class NodeOutput(io.TextIOBase):
    """The latest output of a node. Within `with`, it takes the standard streams and all logs."""

    encoding = "utf-8"

    def __init__(self, *, is_shown: bool) -> None:
        self._is_shown = is_shown
        self._written = deque[str](maxlen=_WRITES)

    @property
    def buffer(self) -> io.BytesIO:
        """A place for binary output, which is dropped."""
        return io.BytesIO()

    def write(self, text: str, /) -> int:
        """Keep a text."""
        self._written.append(text)
        return len(text)

    def last_lines(self) -> list[str]:
        """The end of the output."""
        return [line[:_WIDTH] for line in "".join(self._written).splitlines()[-_LINES:]]

    def _log(self, record: logging.LogRecord) -> None:
        with suppress(Exception):  # Logging survives a wrong format too.
            self.write(f"{record.levelname}: {record.getMessage()}\n")

    def _drop_handler(self, handler: logging.Handler) -> None:
        """Loggers outlast a node, so the handlers of all its lives would pile up."""
        handler.close()

    def __enter__(self) -> Any:
        self._outer = (sys.stdout, sys.stderr, _LOGGER.callHandlers, _LOGGER.addHandler)
        if not self._is_shown:
            sys.stdout = sys.stderr = self
            _LOGGER.callHandlers = self._log
            _LOGGER.addHandler = self._drop_handler

    def __exit__(self, *_: object) -> None:
        sys.stdout, sys.stderr, _LOGGER.callHandlers, _LOGGER.addHandler = self._outer
