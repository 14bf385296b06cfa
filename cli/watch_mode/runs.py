"""`--watch`: runs a command in a new process whenever a file that it has read is saved."""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from quorate.support import lifeline
from quorate.support.files import from_here
from quorate.support.programs import SupervisedProcess
from quorate.support.results import CommandResult, Status

from ..terminal.observer import say
from .files import (
    SOURCES,
    Stamp,
    WatchedAccess,
    changed_files,
    drop_bytecode,
    file_stamp,
    record_accesses,
)

_FOLDER = "_QUORATE_WATCHED"
"""Marks a run's process, and names its temporary folder."""
_USES = "uses.jsonl"
_POLL_SECONDS = 0.1  # seconds between two looks at the files
_GRACE = 3.0  # seconds in which a run can stop what it has started


def joined() -> bool:
    """Return True if this process is one run of a watcher, which then hears of its files."""
    folder = os.environ.get(_FOLDER)
    if folder is not None:
        log = os.open(Path(folder, _USES), os.O_WRONLY | os.O_APPEND)

        def report(use: WatchedAccess) -> None:
            os.write(log, f"{json.dumps(use)}\n".encode())

        record_accesses(report, folder)
    return folder is not None


def watch(words: list[str]) -> CommandResult[None]:
    """Run `quorate WORDS` after each save. At Ctrl-C, return the status of the last run."""
    known: list[str] = []
    status = Status.INCONCLUSIVE
    with contextlib.suppress(KeyboardInterrupt):
        while True:
            status = Status.INCONCLUSIVE
            with _started(words, known) as run:
                ended = run.end(words)
            if ended is not None:
                status = ended
                say("\nWaiting for a file to be saved. Ctrl-C ends.")
            changed = _next_save(run.stamps)
            drop_bytecode(changed)
            known = list(run.stamps)
            names = [from_here(one) for one in changed if not os.path.isdir(one)] or ["a folder"]
            say(f"\n--- {time.strftime('%X')}  {', '.join(names[:3])} changed: running again\n")
    return CommandResult(status, "stopped", "", None)


def _next_save(stamps: dict[str, Stamp]) -> list[str]:
    """Wait for a change, and then for quiet: an editor may save in steps, or several files."""
    while not (changed := changed_files(stamps)):
        time.sleep(_POLL_SECONDS)
    while True:
        seen = {path: file_stamp(path) for path in stamps}
        time.sleep(_POLL_SECONDS)
        if not changed_files(seen):
            return changed_files(stamps) or changed


class _WatchedProcess:
    """A process of the command, and the stamps of the files that it, or an earlier one, has read.

    Earlier ones count, since a run that fails at a syntax error or a missing file reads few.
    """

    def __init__(self, process: SupervisedProcess, log: Path, stamps: dict[str, Stamp]):
        self._process = process
        self._log = log
        self._position = 0
        self._written: set[str] = set()
        self.stamps = stamps

    def end(self, words: list[str]) -> Status | None:
        """Wait for the run's status; None if a source is saved first.

        Other files count only from the end of the run, as a process that it starts may write them,
        unless the command's `words` name them.
        """
        named = {os.path.abspath(one) for word in words for one in (word, word.partition("=")[2])}
        while True:
            with contextlib.suppress(subprocess.TimeoutExpired):
                self._process.wait(_POLL_SECONDS)
            self._hear()
            sources = {path: one for path, one in self.stamps.items() if path.endswith(SOURCES)}
            if changed_files(sources):
                return None
            if (code := self._process.returncode) is not None:
                inputs = {path for path in named if os.path.isfile(path)}
                others = self.stamps.keys() - sources.keys() - inputs
                self.stamps |= {path: file_stamp(path) for path in others}
                if code not in list(Status):
                    say(f"the run was killed, or ended by itself with status {code}")
                    return Status.INCONCLUSIVE
                return Status(code)

    def _hear(self) -> None:
        with self._log.open("rb") as log:
            log.seek(self._position)
            lines = [line for line in log if line.endswith(b"\n")]
        self._position += sum(map(len, lines))
        for use in (WatchedAccess(*json.loads(line)) for line in lines):
            if use.written:
                self._written.add(use.path)
                self.stamps.pop(use.path, None)
            elif use.path not in self._written:
                self.stamps.setdefault(use.path, use.stamp)


@contextlib.contextmanager
def _started(words: list[str], known: list[str]) -> Iterator[_WatchedProcess]:
    """Start a run. Afterwards its processes and temporary files are gone."""
    stamps = {path: file_stamp(path) for path in known}
    with tempfile.TemporaryDirectory(prefix="quorate-", ignore_cleanup_errors=True) as folder:
        log = Path(folder, _USES)
        log.touch()
        process = SupervisedProcess(
            [sys.executable, "-P", "-m", "quorate.cli.main", *words],
            env={**os.environ, _FOLDER: folder, "TMPDIR": folder},
            stdin=subprocess.DEVNULL,
        )
        try:
            yield _WatchedProcess(process, log, stamps)
        finally:
            with lifeline.blocked(lifeline.INTERRUPTS), process:
                process.terminate()
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(_GRACE)
