"""Tells a mistake from a file that an earlier session has left under the same random name."""

from __future__ import annotations

import secrets
from collections.abc import Callable

COLLISION = (
    "all sessions have the random seed 0, and the code agrees only the first time that a seed is "
    "used; if it leaves files under random names, give it a new folder in each run"
)


def collides(agrees: Callable[[int], bool]) -> bool:
    """True if the code agrees with a new seed, but not with that seed again."""
    unused = 1 + secrets.randbits(60)
    return agrees(unused) and not agrees(unused)
