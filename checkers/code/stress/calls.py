"""The interface between a run and the Python of a target: its client and its workload."""

from __future__ import annotations

from collections.abc import Generator, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from random import Random
from typing import Any

from ..histories.history import Operation

HOST = "127.0.0.1"


class Refused(Exception):
    """Raised by a client: the operation has certainly not happened, and never will.

    After any other exception its outcome is unknown.
    """

    status: int | None = None
    """The HTTP status of the answer, if a `JsonClient` has raised it."""


class Aborted(Refused):
    """Raised by a client: a transaction has lost a conflict, and the connection is still good."""


class WrongAnswer(ValueError):
    """Raised by a workload, with the form that it expects: the client's result has another.

    That is an error in the client, which ends the run without a verdict on the system.
    """


@dataclass(frozen=True)
class Endpoint:
    """The node that a client is made for. `ports` and `others` lead through proxies."""

    name: str
    ports: Mapping[str, int]
    timeout: float
    """Seconds after which the client should give an operation up."""
    client: int = 0
    others: Mapping[str, Mapping[str, int]] = field(default_factory=dict)
    """The ports of every node, by its name."""
    routes: Mapping[int, int] = field(default_factory=dict)
    """The port to connect to, for each port that a node may name in a redirection."""
    parameters: Mapping[str, str] = field(default_factory=dict)
    memory: dict[str, Any] = field(default_factory=dict)
    """For what the client keeps from one connection to the next."""
    host: str = HOST


@dataclass
class ClientCall:
    """An operation: the client's method `f` with the key, if any, and the value or its items.

    Once it has been yielded, `outcome` is `ok`, `fail` or `info` (unknown).
    """

    f: str
    key: Any = None
    value: Any = None
    outcome: str = ""
    result: Any = None

    @property
    def arguments(self) -> tuple[Any, ...]:
        """The arguments of the client's method."""
        values = self.value if isinstance(self.value, tuple) else (self.value,)
        return tuple(one for one in (self.key, *values) if one is not None)


Calls = Generator[ClientCall, None, None]


class Workload:
    """Says what clients ask, and judges the answers. Each run makes one, which all clients share.

    Only one of its generators runs at a time, so they need no locks.

    Name a subclass in the target or with `--workload`, as `lock.py:Locking`. Each client runs
    `calls`, and finds the outcome in a `ClientCall` after it has yielded it.
    """

    model: str | None = None
    """A model of `quorate histories`, for which the history must be linearizable."""
    isolation: str | None = None
    """Instead of a model, the level at which transactions are judged unless another is chosen."""
    needs: Sequence[str] = ()
    """The operations that every client must have. A run shows nothing unless each succeeds."""
    has: frozenset[str] = frozenset()
    """The operations that the target's client has; set before the first call."""

    def first(self) -> Iterable[ClientCall]:
        """Calls before the faults begin, each repeated until it succeeds."""
        return ()

    def calls(self, client: int, random: Random) -> Calls:
        """The calls of one client, without end."""
        raise NotImplementedError

    def answer(self, call: ClientCall, result: Any) -> Any:
        """The result for the history. Raises Refused if nothing has happened, and WrongAnswer."""
        return result

    def last(self) -> Iterable[ClientCall]:
        """Reads at each node once the faults have stopped, each repeated until it succeeds."""
        return ()

    def wrong(self, operations: Sequence[Operation]) -> Iterable[str]:
        """Violations besides those of `model`. The history may be cut, with operations open."""
        return ()

    def untested(self, operations: Sequence[Operation]) -> str:
        """The reason why a history could hardly have shown a violation, if there is one."""
        return ""

    def suspicion(self, operations: Sequence[Operation]) -> str:
        """A sign that the client or the target, and not the system, has caused a violation."""
        return ""

    def unsettled(
        self, operations: Sequence[Operation], last: Mapping[str, Sequence[Operation]]
    ) -> Iterable[str]:
        """Complaints about the `last` reads, by node. They count if they outlast the patience."""
        return ()

    def lost(
        self, operations: Sequence[Operation], last: Mapping[str, Sequence[Operation]]
    ) -> Sequence[Operation] | None:
        """The acknowledged writes that no node's `last` reads show; None if they cannot tell."""
        return None
