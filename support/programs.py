"""Programs and temporary folders that cannot outlive this process, even if it gets SIGKILL.

Each has a supervisor (`supervisor.py`) in a session of its own, out of the reach of Ctrl-C.
On Windows a job object ends the programs, and the folder of a killed process stays.
"""

from __future__ import annotations

import contextlib
import functools
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from . import lifeline, supervisor
from .launch import tie_to_this_process

_folders: list[_Supervisor] = []


class _Supervisor(subprocess.Popen[Any]):
    def __init__(self, *words: str | Path, pass_fds: Sequence[int] = (), **options: Any) -> None:
        theirs, self.lifeline = lifeline.pair()
        python = [sys.executable, "-I", "-S", supervisor.__file__, str(theirs.fileno())]
        with theirs:
            passed = (theirs.fileno(), *pass_fds)
            super().__init__([*python, *words], pass_fds=passed, start_new_session=True, **options)

    def kill(self) -> None:
        """Have all killed with SIGKILL. `wait` returns when they are gone."""
        if sys.platform == "win32":
            super().kill()
            return
        with contextlib.suppress(OSError):  # it has ended, or this is a fork
            os.write(self.lifeline.fileno(), b"!")

    def stop(self) -> int:
        """Kill all, wait until they are gone, and return the status."""
        with lifeline.blocked(lifeline.INTERRUPTS):
            self.kill()
            return self.wait()

    def __exit__(self, *details: Any) -> None:  # noqa: PYI036 - they are only passed on
        self.stop()
        super().__exit__(*details)


class SupervisedProcess(_Supervisor):
    """A `Popen` whose program ends with this process, or with a `with` block.

    All that the program has started ends with it. Signals and the status are the program's, but
    `pid` is the supervisor's. The status of a program that cannot be run is 127.
    """

    def __init__(
        self, command: Sequence[str | Path], *, user: str = "", grace: int = 0, **options: Any
    ) -> None:
        """Root runs it as `user`. If this process dies, it has `grace` seconds to end by itself."""
        if sys.platform == "win32":
            handles = list(options.pop("pass_fds", ()))
            for handle in handles:
                os.set_handle_inheritable(handle, True)
            options["startupinfo"] = subprocess.STARTUPINFO(
                lpAttributeList={"handle_list": handles}
            )
            options["creationflags"] = subprocess.CREATE_NEW_PROCESS_GROUP  # deaf to Ctrl-C
            subprocess.Popen.__init__(self, command, **options)
            tie_to_this_process(self._handle)
            return
        # A folder is removed when its lifeline closes, which has to wait for its programs.
        # The list keeps them open if the garbage collector ends a forgotten folder meanwhile.
        lifelines = [one.lifeline for one in _folders if not one.lifeline.closed]
        held = [line.fileno() for line in lifelines]
        options["pass_fds"] = [*held, *options.get("pass_fds", ())]
        super().__init__("run", " ".join(map(str, held)), str(grace), user, *command, **options)

    @functools.cached_property
    def program_pid(self) -> int:
        """The process id of the program itself."""
        with contextlib.suppress(OSError, ValueError):
            return int(os.read(self.lifeline.fileno(), 32))
        return self.pid  # the supervisor has ended before it could start the program

    def send_signal(self, sig: int) -> None:
        """Send a signal to the program alone."""
        if self.poll() is None:
            supervisor.send([self.program_pid], sig)


def run(
    command: Sequence[str], seconds: float | None = None, **options: Any
) -> subprocess.CompletedProcess[str]:
    """Run a supervised program without input, and collect its text. Raises TimeoutExpired."""
    streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    with SupervisedProcess(command, errors="replace", **(streams | options)) as program:
        output = program.communicate(timeout=seconds)
    return subprocess.CompletedProcess(command, program.returncode, *output)


@contextlib.contextmanager
def scratch_folder(
    prefix: str = "quorate-", parent: str | None = None, variable: str = ""
) -> Iterator[Path]:
    """A temporary folder, which goes with the block or with this process.

    Meanwhile the environment has it as `variable`. On Linux, the processes that inherit this are
    killed too: it reaches programs that other people's code starts.
    """
    with contextlib.ExitStack() as stack:
        with lifeline.blocked(lifeline.INTERRUPTS):
            folder = os.path.abspath(tempfile.mkdtemp(prefix=prefix, dir=parent))
            stack.callback(shutil.rmtree, folder, ignore_errors=True)
            if sys.platform != "win32":
                quiet: Any = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
                remover = _Supervisor("remove", folder, variable, **quiet)
                _folders.append(stack.enter_context(remover))
                stack.callback(_folders.remove, remover)
        if variable:
            os.environ[variable] = folder
            stack.callback(os.environ.pop, variable, None)
        yield Path(folder)
