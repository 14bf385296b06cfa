"""Keeps backends between connections and runs: a new one costs as much as fifty statements."""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager

from .backend import Backend, Login

_idle = defaultdict[Login, list[Backend]](list)
os.register_at_fork(after_in_child=_idle.clear)


def take(login: Login) -> Backend:
    """A backend in the state of a new one."""
    while _idle[login]:
        backend = _idle[login].pop()
        if _is_alive(backend):
            return backend
        backend.close()
    return Backend(login)


def give_back(backend: Backend) -> None:
    """Keep a backend that is in the state of a new one."""
    _idle[backend.login].append(backend)


@contextmanager
def borrowed(login: Login) -> Iterator[Backend]:
    """A backend for statements that leave nothing in its session."""
    backend = take(login)
    try:
        yield backend
    except BaseException:
        backend.close()
        raise
    give_back(backend)


def close_idle() -> None:
    """Close all that are kept. They would keep their database from being dropped or copied."""
    for backends in _idle.values():
        while backends:
            backends.pop().close()


def _is_alive(backend: Backend) -> bool:
    try:
        return not backend.has_message(0)
    except OSError:
        return False
