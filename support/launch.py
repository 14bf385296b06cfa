"""Makes this process another program, and writes programs that start Python."""

from __future__ import annotations

import functools
import os
import signal
import sys
from collections.abc import Mapping
from typing import NoReturn

from .system import c_library, fork_settings

PROGRAM_SUFFIX = ".exe" if sys.platform == "win32" else ""
_JOB_LIMITS = 9  # JobObjectExtendedLimitInformation
_KILL_ON_JOB_CLOSE = 0x2000


def tie_to_this_process(handle: int) -> None:
    """Have Windows end another process, and all that it starts, when this one ends in any way."""
    if sys.platform == "win32":
        c_library().AssignProcessToJobObject(_job(), handle)


@functools.cache
def _job() -> int:
    import ctypes

    job: int = c_library().CreateJobObjectW(None, None)
    limits = (ctypes.c_uint64 * 18)(0, 0, _KILL_ON_JOB_CLOSE)
    c_library().SetInformationJobObject(job, _JOB_LIMITS, limits, ctypes.sizeof(limits))
    return job


def become(program: str, words: list[str], environment: Mapping[str, str]) -> NoReturn:
    """Replace this process. Windows cannot, so there it waits, and ends as the program does."""
    if sys.platform == "win32":
        import subprocess

        signal.signal(signal.SIGINT, lambda *_: None)
        process = subprocess.Popen(words, executable=program, env=environment)
        tie_to_this_process(process._handle)
        sys.exit(process.wait())
    os.execve(program, words, environment)


def start_again(hash_seed: str, environment: Mapping[str, str] = os.environ) -> NoReturn:
    """Replace this Python by one with the same arguments that is fit to run the user's code."""
    settings = {**fork_settings(), **environment, "PYTHONHASHSEED": hash_seed}
    become(sys.executable, sys.orig_argv, settings)


def python_program(module: str, argument: str, comment: str) -> str | bytes:
    """The content of a program that runs a module of this Python, with any first argument."""
    if sys.platform == "win32":  # Editors start it without a shell, so no batch file will do.
        import io
        import zipfile

        from distlib.scripts import WRAPPERS

        script = f"import runpy, sys\nsys.argv[1:1] = {argument.split()}\n"
        script += f"runpy.run_module({module!r}, run_name='__main__')\n"
        with zipfile.ZipFile(archive := io.BytesIO(), "w") as files:
            files.writestr("__main__.py", f"{comment}\n{script}")
        return WRAPPERS["t64.exe"] + f'#!"{sys.executable}"\n'.encode() + archive.getvalue()
    import shlex

    python = f"{shlex.quote(sys.executable)} -P"  # The user's folder must hide no module.
    return f'#!/bin/sh\n{comment}\nexec {python} -m {module} {argument} "$@"\n'
