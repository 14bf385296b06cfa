"""The source files of a program: which of them a failure is in, and if its binary is older."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from itertools import islice
from pathlib import Path

from .error_output import quoted

_COMPILED = {".go", ".rs", ".java", ".kt", ".scala", ".c", ".cc", ".cpp", ".h", ".cs", ".zig"}
_INTERPRETED = {".js", ".mjs", ".cjs", ".ts", ".mts", ".cts", ".py", ".rb"}
_NOT_OWN = {"node_modules", "vendor", "target", "build", "venv", "__pycache__"}
_MOST_FILES = 50_000
_FRAME = re.compile(r'(?:file://)?([^\s():"\']+\.[a-z]+)(?::|", line )(\d+)')
_LIBRARY = re.compile(r"(^|/)quorate(/|\.\w+$)", re.IGNORECASE)
_NEXT_STACK = "Caused by: ", "Previous "
"""The beginnings of the root cause in Java, and of the other access in a data race of Go."""


class ProgramSources:
    """The files below the folder in which a program runs."""

    def __init__(self, folder: Path) -> None:
        self._folder = Path(os.path.realpath(folder))

    @cached_property
    def _files(self) -> list[str]:
        return sorted(islice(self._walk(), _MOST_FILES), key=len)

    def _walk(self) -> Iterator[str]:
        for above, folders, names in os.walk(self._folder):
            folders[:] = [x for x in folders if x not in _NOT_OWN and not x.startswith(".")]
            sources = (x for x in names if Path(x).suffix in _COMPILED | _INTERPRETED)
            yield from (os.path.relpath(os.path.join(above, x), self._folder) for x in sources)

    def described(self, failure: str, printed: Sequence[str] = ()) -> str:
        """The cause of a failure in one line, with its line in a stack there or in the output."""
        lines = [line for line in failure.splitlines() if line.strip()] or ["panic"]
        later = max((at for at, x in enumerate(lines) if x.startswith(_NEXT_STACK)), default=0)
        if lines[later].startswith(_NEXT_STACK[0]):
            lines = [lines[later].removeprefix(_NEXT_STACK[0]), *lines[later + 1 :], *lines]
            later = 0
        places = dict.fromkeys(
            filter(None, (self._place([*lines[at:], *printed]) for at in (0, later)))
        )
        # Without a place, the second line often has it. In Rust, that line has the message.
        cause = " | ".join(map(quoted, lines[: 1 if places and lines[0][-1] != ":" else 2]))
        unsaid = [place for place in places if place not in cause]
        return f"{cause} ({' and '.join(unsaid)})" if unsaid else cause

    def _place(self, lines: Sequence[str]) -> str:
        """The innermost frame of the code, or else of its glue."""
        frames = [match for line in lines if (match := _FRAME.search(line))]
        if any('", line ' in frame[0] for frame in frames):  # Python has the innermost last.
            frames.reverse()
        own = [(file, frame[2]) for frame in frames if (file := self._own_file(frame[1]))]
        own.sort(key=lambda place: "quorate" in place[0].lower())
        return quoted(":".join(own[0])) if own else ""

    def _own_file(self, name: str) -> str:
        """The source that a frame names, by its whole path or by the end of that."""
        if os.path.isabs(name):
            name = os.path.relpath(os.path.realpath(name), self._folder)
        fitting = (x for x in self._files if f"/{x}".endswith(f"/{name}") or name.endswith(f"/{x}"))
        file = "" if name.startswith("..") else next(fitting, "")
        return "" if _LIBRARY.search(file) else file

    def newer_than(self, binary: str) -> str:
        """The source that has changed last, if that was after a binary below the folder."""
        with suppress(OSError, ValueError), open(binary, "rb") as stream:
            if b"\0" in stream.read(1024) and Path(binary).resolve().is_relative_to(self._folder):
                sources = (self._folder / x for x in self._files if Path(x).suffix in _COMPILED)
                newest = max(sources, key=os.path.getmtime)
                return str(newest) if os.path.getmtime(newest) > os.path.getmtime(binary) else ""
        return ""
