"""The schedules that break flawed lock services. Each returns whether etcd keeps the claim."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from .recorder import CLIENTS, EtcdLockRecorder

A, B, C = CLIENTS


def _contend(run: EtcdLockRecorder) -> None:
    run.ask(A)
    run.answer(A)
    run.ask(B)
    run.ask(C)


def late_write(run: EtcdLockRecorder, *, fenced: bool = True, kill: bool = False) -> bool:
    """K01, K02: a holder pauses before its write, which arrives after the next holder's."""
    run.ask(A)
    run.answer(A)
    run.prepare(A, "Write")
    if kill:
        run.kill_leader()
    run.ask(B)
    run.pause(A)
    run.answer(B)
    run.prepare(B, "Write")
    return run.write(B, fenced=fenced) and not run.write(A, fenced=fenced)


def expired_waiter(run: EtcdLockRecorder) -> bool:
    """K03: the lease of a waiter expires, and then the lock is released."""
    _contend(run)
    run.pause(B)
    run.prepare(A, "Unlock")
    run.unlock(A)
    return not run.answer(B) and run.answer(C)


def late_unlock(run: EtcdLockRecorder) -> bool:
    """K06: an Unlock arrives after its lease has expired and the lock has moved on."""
    _contend(run)
    run.prepare(A, "Unlock")
    run.pause(A)
    return run.answer(B) and run.unlock(A) == [B, C]


# The kill is last, since that member stays down.
EXPERIMENTS: dict[str, tuple[str, Callable[[EtcdLockRecorder], bool]]] = {
    "paused-holder": ("WritesInOrder", late_write),
    "no-fencing": ("WritesInOrder", partial(late_write, fenced=False)),
    "expired-waiter": ("HolderHasSession", expired_waiter),
    "late-unlock": ("WriterIsHolder", late_unlock),
    "killed-leader": ("WritesInOrder", partial(late_write, kill=True)),
}
