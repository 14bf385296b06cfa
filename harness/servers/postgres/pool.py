"""Keeps backends between connections and runs: a new one costs as much as fifty statements."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from quorate.support.limits import Deadline
from quorate.support.stalls import excused
from quorate.support.system import register_at_fork

from ..contract import Unschedulable
from . import messages, tls
from .backend import Backend, Login, ServerError, rows

CAPACITY = 12
"""The idle backends of a process. A server has 100 in all by default, which the workers share."""
_TOO_MANY_CONNECTIONS = "53300"
_PATIENCE = 3.0  # real seconds in which a full server may get room
_DISCARD = messages.query("DISCARD ALL")

_idle: list[Backend] = []
register_at_fork(after_in_child=_idle.clear)


def take(login: Login) -> Backend:
    """A backend in the state of a new one."""
    for backend in [backend for backend in _idle if backend.login == login]:
        _idle.remove(backend)
        if tls.suffices(backend.tls, login.address) and is_usable(backend):
            return backend
        backend.close()
    return _connect(login)


def _connect(login: Login) -> Backend:
    deadline = Deadline(_PATIENCE)
    while True:
        try:
            return Backend(login)
        except ServerError as error:
            if error.code != _TOO_MANY_CONNECTIONS:
                raise
            if deadline.is_over:
                raise Unschedulable(
                    f"it needs more connections than PostgreSQL grants ({error}); "
                    "use fewer workers, or raise the server's limit"
                ) from None
        close_idle()
        with excused():
            time.sleep(0.05)


def give_back(backend: Backend) -> None:
    """Keep a backend that is in the state of a new one."""
    _idle.append(backend)
    if len(_idle) > CAPACITY:
        _idle.pop(0).close()


def recycle(backend: Backend, *, waits: bool) -> None:
    """Reset a backend outside a transaction, and keep it. Unless it `waits`, the next user does."""
    backend.send(_DISCARD)
    backend.is_resetting = True
    if not waits or is_usable(backend):
        give_back(backend)
    else:
        backend.close()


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


def close_idle(is_chosen: Callable[[Login], bool] = lambda _: True) -> None:
    """Close those that are kept. They would keep their database from being dropped or copied."""
    for backend in [backend for backend in _idle if is_chosen(backend.login)]:
        _idle.remove(backend)
        backend.close()


def is_usable(backend: Backend) -> bool:
    """False for an idle backend that has ended, or whose reset has failed."""
    try:
        if backend.is_resetting:
            backend.is_resetting = False
            rows(backend.exchange(b""))
        return not backend.has_message(0)
    except (OSError, ServerError):
        return False
