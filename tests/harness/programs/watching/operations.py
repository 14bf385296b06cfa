"""Random file calls. It imports nothing of Quorate, so that a watched process starts quickly."""

import ctypes
import mmap
import os
import struct
from contextlib import suppress
from random import Random

NAMES = "old", "a", "d", "e", "d/a", "d/e", "e/a"
FLAGS = os.O_APPEND, os.O_APPEND | os.O_SYNC, os.O_TRUNC, os.O_TRUNC | os.O_DSYNC, 0, os.O_DSYNC


def perform(seed, folder, count=30):
    """Many of the calls fail. No byte is written twice, since such a write would change nothing."""
    chance = Random(seed)
    paths = [os.path.join(folder, name) for name in NAMES]
    for number in range(count):
        one, other = chance.sample(paths, 2)
        data = bytes(range(100 + 4 * number, 104 + 4 * number))
        with suppress(OSError):
            match chance.randrange(12):
                case 0 | 1 | 2 | 3:
                    descriptor = os.open(one, os.O_WRONLY | os.O_CREAT | chance.choice(FLAGS))
                    os.write(descriptor, data)
                    os.close(descriptor)
                case 4 | 5:
                    os.replace(one, other)
                case 6:
                    os.mkdir(chance.choice(paths[2:4]))
                case 7:
                    (os.rmdir if os.path.isdir(one) else os.unlink)(one)
                case 8:
                    os.truncate(one, os.path.getsize(one) - 1)
                case _:
                    descriptor = os.open(chance.choice([one, one, folder]), os.O_RDONLY)
                    chance.choice([os.fsync, os.fdatasync])(descriptor)
                    os.close(descriptor)


def answers(seed, folder, elsewhere, count=40):
    """The results of random calls on descriptors of any sort, many of them wrong."""
    chance = Random(seed)
    libc = ctypes.CDLL(None, use_errno=True)
    file = os.path.join(folder, "file")
    gone = os.path.join(folder, "gone")
    flags = os.O_RDONLY, os.O_PATH, os.O_WRONLY | os.O_DSYNC, os.O_RDWR | os.O_APPEND
    opened = [os.open(path, os.O_RDWR | os.O_CREAT) for path in (file, gone)]
    os.unlink(gone)
    opened += [os.open(file, flag) for flag in flags]
    opened += [os.open(x, flag) for x in (folder, elsewhere, os.devnull) for flag in flags[:2]]
    opened += os.pipe()
    calls = (
        libc.fsync,
        libc.fdatasync,
        libc.syncfs,
        lambda descriptor: libc.write(descriptor, b"data", 4),
        lambda descriptor: libc.ftruncate(descriptor, ctypes.c_long(chance.choice([-1, 2]))),
        lambda descriptor: libc.fsetxattr(descriptor, b"user.name", b"value", 5, 0),
    )
    found = []
    for _ in range(count):
        result = chance.choice(calls)(chance.choice([*opened, -1, 999]))
        found.append([result, ctypes.get_errno() if result < 0 else 0])
    for descriptor in opened:
        os.close(descriptor)
    return found


def submit(opcode, descriptor=-1):
    """Put one entry through a new ring of io_uring. False if the kernel gives none."""
    libc = ctypes.CDLL(None)
    parameters = ctypes.create_string_buffer(120)
    if (ring := libc.syscall(425, 8, parameters)) < 0:
        return False
    _, tail, *_, array = struct.unpack_from("7I", parameters, 40)
    queue = mmap.mmap(ring, array + 32)
    struct.pack_into("BBHi", mmap.mmap(ring, 512, offset=0x10000000), 0, opcode, 0, 0, descriptor)
    struct.pack_into("I", queue, tail, 1)
    return libc.syscall(426, ring, 1, 1, 1, None, ctypes.c_long(0)) == 1
