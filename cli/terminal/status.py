"""Exit statuses and error reporting. Scripts depend on both."""

from __future__ import annotations

import contextlib
import errno
import functools
import io
import os
import sys
import traceback
from collections.abc import Callable, Iterator
from typing import NoReturn, ParamSpec

from quorate.api.observer import observed_by
from quorate.api.spec_errors import entries_of
from quorate.checkers.errors import SpecProblem
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.ir.capacity import OutOfCapacity
from quorate.support.errors import UsageError
from quorate.support.escaping import plain
from quorate.support.limits import LimitReached
from quorate.support.memory import is_out_of_memory
from quorate.support.results import CommandResult, Status
from quorate.support.system import has_lost_its_reader, prepare_stream, shared_memory

from .detail import is_quiet
from .interrupts import answered, began, is_quorate_command, release
from .observer import TerminalObserver, say
from .spec_errors import note_spec_errors
from .stages import begin, end, erase, seen

P = ParamSpec("P")


_FULL = (errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.EIO, errno.EROFS)


def tell(text: str = "", *, bold: bool | None = None, nl: bool = True) -> None:
    """Print part of the result on stdout, styled on a terminal."""
    import typer

    erase()
    typer.secho(plain(text), bold=bold, nl=nl)
    if sys.stdout.isatty():
        seen()


def prepare_process() -> None:
    """Reopen closed standard streams, so that a file opened later cannot become stdout."""
    for number, name, mode in ((0, "stdin", "r"), (1, "stdout", "w"), (2, "stderr", "w")):
        if getattr(sys, name) is None:
            handle = os.open(os.devnull, os.O_RDWR)
            if handle != number:
                os.dup2(handle, number)
                os.close(handle)
            setattr(sys, name, open(number, mode, closefd=False))  # noqa: SIM115 - stays open
        prepare_stream(getattr(sys, name))
    if isinstance(sys.stdout, io.TextIOWrapper):  # A missing character must not lose a result.
        sys.stdout.reconfigure(errors="backslashreplace")


_lost: list[OSError] = []
"""Errors that lost output on stdout."""
_files: list[str] = []
"""Files that have the result of the command."""


def result_is_in(file: str) -> None:
    """Note that a file has the result: a lost stdout then leaves the exit status as it is."""
    _files.append(file)


@contextlib.contextmanager
def tolerating_closed_output() -> Iterator[None]:
    """Drop output to a closed pipe (`| head`) silently, and to a full disk with a message."""
    try:
        yield
    except BrokenPipeError:
        _drop_stdout()
    except OSError as error:
        if error.errno not in _FULL or error.filename is not None:
            raise
        say(f"error: cannot write to stdout: {error.strerror}")
        _lost.append(error)
        _drop_stdout()


def _drop_stdout() -> None:
    """From here on stdout goes nowhere: Python would fail on it again at exit."""
    null = os.open(os.devnull, os.O_WRONLY)
    os.dup2(null, sys.stdout.fileno())
    os.close(null)


class _ExitWithStatus(SystemExit):
    """Ends the process with a `Status`. Any other SystemExit would give a status no meaning."""


_has_quit = shared_memory(1)


def share_status() -> Callable[[], bool]:
    """Return a function that tells if a later fork has ended through `quit_with`."""
    global _has_quit
    _has_quit = shared = shared_memory(1)
    return lambda: bool(shared[0])


def quit_with(status: int) -> NoReturn:
    """Exit. Success becomes a usage error if the command's only output was lost."""
    end()
    answered()
    with tolerating_closed_output():
        sys.stdout.flush()
    if _lost and not _files and status is Status.HOLDS:
        status = Status.USAGE
    _lost.clear()
    _files.clear()
    _has_quit[0] = True
    raise _ExitWithStatus(int(status))


def guarded(
    interrupted: Callable[..., None] | None = None,
    *,
    doing: str = "",
) -> Callable[[Callable[P, CommandResult[object]]], Callable[P, None]]:
    """Decorate a command so that it always exits with a `Status`, usually that of its result.

    `interrupted` receives the command's arguments if an interrupt leaves no result. `doing` is the
    progress text; `-q` suppresses it, as does a result on stdout where stderr is not a terminal.
    """

    def guard(command: Callable[P, CommandResult[object]]) -> Callable[P, None]:
        @functools.wraps(command)
        def run(*args: P.args, **kwargs: P.kwargs) -> None:
            is_piped = "-" in kwargs.values()
            wanted = sys.stderr.isatty() or not is_piped
            if doing and is_quorate_command() and wanted and not is_quiet():
                begin(doing, began())

            def heard() -> Status:
                try:
                    release()
                    return command(*args, **kwargs).status
                except KeyboardInterrupt:
                    if interrupted is not None:
                        interrupted(*args, **kwargs)
                    raise

            quit_with(outcome(heard, is_piped=is_piped))

        return run

    return guard


def outcome(command: Callable[[], Status], *, is_piped: bool = False) -> Status:
    """The status of a command. Its progress and its failures are reported on stderr."""
    debug = bool(os.environ.get("QUORATE_DEBUG"))
    try:
        with observed_by(TerminalObserver(is_piped=is_piped)):
            return command()
    except (SpecErrors, UsageError, SpecProblem) as error:
        if debug:
            traceback.print_exc()
        say(str(error) if isinstance(error, SpecErrors) else f"error: {error}")
        note_spec_errors(entries_of(error))
        return Status.USAGE
    except KeyboardInterrupt:
        say("interrupted: inconclusive")
        return Status.INCONCLUSIVE
    except (LimitReached, OutOfCapacity) as limit:
        say(f"inconclusive: {limit}")
        return Status.INCONCLUSIVE
    except _ExitWithStatus:
        raise
    except BaseException as error:  # noqa: BLE001 - the last resort: Python would exit with 1
        if isinstance(error, BrokenPipeError) and has_lost_its_reader():
            return Status.HOLDS
        if debug:
            traceback.print_exc()
        return _unexpected(error, debug=debug)


def _unexpected(error: BaseException, *, debug: bool) -> Status:
    """Report an exception that is of none of our classes."""
    if is_out_of_memory(error):
        traceback.clear_frames(error.__traceback__)  # the message needs some memory
        say("out of memory: inconclusive")
        return Status.INCONCLUSIVE
    if isinstance(error, OSError) and error.errno in _FULL:  # the machine's fault, not ours
        say(f"error: cannot write to {error.filename or 'stdout'}: {error.strerror}")
        if error.filename is None:
            _drop_stdout()
        return Status.USAGE
    frames = traceback.extract_tb(error.__traceback__)
    place = f" at {frames[-1].filename}:{frames[-1].lineno}" if frames else ""
    if isinstance(error, SystemExit):
        if isinstance(error.__context__, BrokenPipeError):  # Typer, on `--help | head`
            return Status.HOLDS
        say(f"error: sys.exit({error.code!r}) was called{place}")
        return Status.USAGE
    say(f"internal error: {type(error).__name__}: {error}{place}")
    say("This is a bug in Quorate, not in your spec: please report it.")
    if not debug:
        say("With QUORATE_DEBUG=1 in the environment the whole traceback is shown.")
    return Status.INTERNAL
