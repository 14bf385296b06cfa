"""Works around the cost of deep recursion in CPython 3.11 and later.

CPython keeps frames in chunks of 16 KiB and unmaps a chunk when its first frame returns. Code that
walks a tree crosses the end of a chunk again and again, each time with two system calls and a page
fault. A huge frame gets a chunk of the next power of two, and the calls under it use the rest.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import ParamSpec, TypeVar

P = ParamSpec("P")
R = TypeVar("R")


def on_large_stack(function: Callable[P, R], /, *args: P.args, **kwargs: P.kwargs) -> R:
    """Call a function with 256 KiB of contiguous room for its frames."""
    return function(*args, **kwargs)


on_large_stack.__code__ = on_large_stack.__code__.replace(co_stacksize=1 << 15)
