"""Installs a seccomp filter, passes its listener to Quorate, and becomes the program.

It runs under `python -I -S` and imports little, to start quickly. It needs no privilege.
"""

import ctypes
import os
import signal
import socket
import struct
import sys

_NO_NEW_PRIVILEGES = 38
_SET_FILTER = 1
_NEW_LISTENER = 8
_IGNORE_SIGNALS = 32  # from Linux 5.19: a paused call is not interrupted
_INSTRUCTION = 8  # bytes


def _listener(seccomp: int, instructions: bytes) -> int:
    libc = ctypes.CDLL(None, use_errno=True)
    code = ctypes.create_string_buffer(instructions)
    program = struct.pack("HP", len(instructions) // _INSTRUCTION, ctypes.addressof(code))
    libc.prctl(_NO_NEW_PRIVILEGES, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    for flags in _NEW_LISTENER | _IGNORE_SIGNALS, _NEW_LISTENER:
        listener: int = libc.syscall(*map(ctypes.c_long, (seccomp, _SET_FILTER, flags)), program)
        if listener >= 0:
            return listener
    raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def _become(channel: str, seccomp: str, instructions: str, *command: str) -> None:
    with socket.socket(fileno=int(channel)) as parent:
        try:
            listener = _listener(int(seccomp), bytes.fromhex(instructions))
        except OSError as error:
            parent.send(f"seccomp fails here: {error.strerror}".encode())
            return
        socket.send_fds(parent, [b"."], [listener])
        os.close(listener)
    for number in signal.SIGPIPE, signal.SIGXFSZ:  # which Python ignores
        signal.signal(number, signal.SIG_DFL)
    os.execvp(command[0], command)


if __name__ == "__main__":
    _become(*sys.argv[1:])
