"""Moves a command that runs code into a fork. The first process only waits for its end."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from typing import IO, NoReturn

from quorate.support.coverage_py.forks import inherit_data_file
from quorate.support.limits import LimitReached
from quorate.support.omissions import Omission, doubt_lines
from quorate.support.outputs.streams import last_lines, muted
from quorate.support.passwords import without_passwords
from quorate.support.results import Status
from quorate.support.system import fork_obstacle

from . import stages
from .interrupts import is_quorate_command
from .observer import say
from .status import quit_with, share_status

Unanswered = Callable[[str, Sequence[Omission]], object]
"""Writes the JSON object of a command that has no result, from the reason and the doubts."""
_LAST_WORDS = 8  # lines
_output: list[IO[bytes]] = []
"""The file that both processes share for the code's output."""


@contextmanager
def muting_code() -> Iterator[None]:
    """Keep the code's output off the terminal. Its end is shown if the command has no result."""
    try:
        with muted(next(iter(_output), None)):
            yield
    except Exception:
        say_last_words()
        raise


def continue_in_fork(unanswered: Unanswered = lambda *_: None) -> None:
    """Return only in the fork. If that hangs or dies, the command says so and is inconclusive."""
    if fork_obstacle() or not is_quorate_command():
        return
    from quorate.api.apart.supervision import SupervisedFork
    from quorate.harness.outside import stall_doubts
    from quorate.support.stalls import WorkerStalled

    has_quit = share_status()
    was_speaking = stages.speaks()
    with suppress(OSError):  # On a full disk, the output is dropped.
        _output.append(tempfile.TemporaryFile())  # noqa: SIM115 - it ends with the process
    fork = SupervisedFork()
    if fork.start():
        inherit_data_file()
        if was_speaking:
            stages.resume()
        return
    stages.end()
    try:
        with closing(fork):
            fork.wait(lambda _: None)
    except WorkerStalled as stall:
        say_last_words()
        _give_up(stall, stall_doubts(stall), unanswered)
    code = fork.exit_code
    if not has_quit():
        say_last_words()
    # Only the statuses of a verdict are in doubt: `os._exit(0)` in the code is no pass.
    if code in tuple(Status) and (has_quit() or code not in (Status.HOLDS, Status.VIOLATED)):
        os._exit(code or 0)
    error = fork.without_answer()
    if not isinstance(error, LimitReached):
        raise error
    _give_up(error, (), unanswered)


def say_last_words() -> None:
    """Show the end of the code's output, where it may explain an error."""
    for file in _output:
        if lines := last_lines(file, 4096)[-_LAST_WORDS:]:
            stages.erase(always=True)
            quoted = (f"  | {without_passwords(line)}" for line in lines)
            say("\n".join(["the last that the code printed", *quoted]))


def _give_up(error: LimitReached, doubts: Sequence[Omission], unanswered: Unanswered) -> NoReturn:
    stages.erase(always=True)
    say("\n".join([f"inconclusive: {error}", *doubt_lines(doubts)]))
    unanswered(str(error), doubts)
    quit_with(Status.INCONCLUSIVE)
