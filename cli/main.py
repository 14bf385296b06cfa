"""Entry point of the `quorate` command. However the process fails, its status is never 1."""

from __future__ import annotations

import contextlib
import gc
import os
import signal
import sys
from collections.abc import Iterator
from typing import NoReturn

from .terminal.interrupts import hold

_NO_MEMORY = 3, b"out of memory: inconclusive\n"
_M_ARENA_MAX = -8  # of mallopt
_RUN_CODE = {"conform", "replay", "ci", "report"}


def main() -> None:
    """Run the command and end the process with its status."""
    if shell := os.environ.get("_QUORATE_COMPLETE"):
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        from .shell_completion.answer import answer

        answer(shell, " ".join(sys.argv[1:]))
        return
    _fix_hash_seed()
    hold()
    gc.set_threshold(20_000)  # imports and translation make many objects, but few cycles
    gc.disable()  # until `commands/table.py` has loaded the command
    limited = True
    try:
        from quorate.support.system import has_address_limit

        limited = has_address_limit()
        from .generated_code import reusing_dataclass_code

        with _native_code(limited=limited), reusing_dataclass_code():
            from quorate.language.base.stack import on_large_stack

            from .commands.table import run

            on_large_stack(run)
    except SystemExit as ending:
        gc.freeze()  # or Python scans all objects several times as it exits
        if stalls := sys.modules.get("quorate.support.stalls"):
            stalls.exit_despite_threads(ending.code or 0)
        raise
    except Exception as error:  # noqa: BLE001 - `status` failed to load, or to report an error
        if limited and isinstance(error, MemoryError | ImportError | OSError | SystemError):
            _end(*_NO_MEMORY)
        _end(4, f"internal error: {error!a}\n".encode())


def _fix_hash_seed() -> None:
    """Start a command that runs code again, so that its sets of strings have a known order."""
    if _RUN_CODE.intersection(sys.argv[1:2]) and not os.environ.get("PYTHONHASHSEED"):
        from quorate.support.launch import start_again
        from quorate.support.system import fork_obstacle

        is_script = sys.orig_argv[len(sys.orig_argv) - len(sys.argv) + 1 :] == sys.argv[1:]
        with contextlib.suppress(OSError):
            if is_script and not fork_obstacle():  # A program may have set `sys.argv` itself.
                start_again("0")


def _end(status: int, message: bytes) -> NoReturn:
    streams = sys.modules.get("quorate.support.outputs.streams")  # An import may need memory.
    with contextlib.suppress(OSError):
        os.write(streams.own_stderr().fileno() if streams else 2, message)
    os._exit(status)


@contextlib.contextmanager
def _native_code(*, limited: bool) -> Iterator[None]:
    """Keep native libraries within `ulimit -v`, and report one that ends the process.

    Without memory, OpenBLAS calls `exit(1)` and LLVM `abort()`. The hooks need glibc.
    """
    import ctypes

    from quorate.support.system import c_library

    if limited:  # NumPy maps 40 MB for each core, and we multiply no matrices
        os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    library = c_library()
    if not hasattr(library, "gnu_get_libc_version"):
        yield
        return
    running = True
    ending = _NO_MEMORY if limited else (4, b"internal error: native code ended the process\n")
    hook = ctypes.CFUNCTYPE(None, ctypes.c_void_p)(lambda _: _end(*ending) if running else None)
    library["__cxa_atexit"](hook, None, hook)
    if limited:
        library.mallopt(_M_ARENA_MAX, 1)  # malloc maps 64 MB for each thread
        library.signal(signal.SIGABRT, hook)
    try:
        yield
    finally:
        running = False  # The hooks cannot run once Python has shut down.
        library["__cxa_finalize"](hook)
        if limited:
            library.signal(signal.SIGABRT, None)


if __name__ == "__main__":
    main()
