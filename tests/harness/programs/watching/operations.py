"""Random file calls. It imports nothing of Quorate, so that a watched process starts quickly."""

import os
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
