"""Messages, events and effects of the scheduler."""

from __future__ import annotations

from dataclasses import dataclass

from .lineage import Task


@dataclass(frozen=True)
class Attempt:
    """One execution of a task. `round` is the number of workers lost before it began."""

    task: Task
    worker: str
    round: int
    number: int


@dataclass(frozen=True)
class Run:
    """Message: compute a task from the outputs of these attempts. Also the effect that does it."""

    attempt: Attempt
    inputs: frozenset[Attempt]
    shared: bool
    """True if the output belongs on the global file system."""


@dataclass(frozen=True)
class Finished:
    """Event at a worker, and its message: the private file is complete."""

    attempt: Attempt


@dataclass(frozen=True)
class FetchFailed:
    """Event at a worker, and its message: an input was on the dead worker `source`."""

    attempt: Attempt
    source: str


@dataclass(frozen=True)
class Commit:
    """Message: give the private file its final name."""

    attempt: Attempt


@dataclass(frozen=True)
class Committed:
    """Message: the file has its final name."""

    attempt: Attempt


@dataclass(frozen=True)
class Assign:
    """Event: the driver has a free worker for an idle task, or for a backup of a running one."""

    task: Task
    worker: str
    backup: bool = False


@dataclass(frozen=True)
class Lost:
    """Event: a worker is dead. The driver kills a silent worker before it says so."""

    worker: str


@dataclass(frozen=True)
class Rename:
    """Effect: move the private file to its final name, atomically."""

    attempt: Attempt


Outcome = Finished | FetchFailed | Committed


@dataclass(frozen=True)
class Order:
    """Message: an instruction, repeated until its report arrives. No two have the same number."""

    number: int
    body: Run | Commit


@dataclass(frozen=True)
class Report:
    """Message: the outcome of the order with this number."""

    number: int
    body: Outcome


@dataclass(frozen=True)
class Ping:
    """Message: the master asks for a sign of life."""


@dataclass(frozen=True)
class Alive:
    """Message: the answer to `Ping`."""


Message = Order | Report | Ping | Alive


@dataclass(frozen=True)
class Joined:
    """Event: a worker takes tasks from now on. Its name must be new."""

    worker: str


@dataclass(frozen=True)
class Fence:
    """Effect: make sure that a worker renames no more files, then answer with `Lost`."""

    worker: str
