"""The contract between a driver and a cluster: one event goes in, and one reaction comes out.

Each node has a clock of its own, in milliseconds. It stands still between the node's events, and
never passes a timer that has not fired.

A node can leave work under way, such as a write to its disk. A later event DONE ends each piece.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Hashable, Mapping
from dataclasses import dataclass, field
from enum import Enum
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.trace import Setting

from .options import NodeOptions

if TYPE_CHECKING:
    from ..simulation.steps import CrashPoint

READ = "read"
"""The action of the requests that the option `answers` adds."""
TICK = "tick"
"""The timer that the driver itself keeps running, for nodes with the option `tick`."""
_FAILING = 10  # writes in a row, so that neither a retry nor the closing of a file hides the first


class EventKind(Enum):
    """The things that can happen to a node. Only START happens to one that is down."""

    START = "start"
    CRASH = "crash"
    DELIVER = "deliver"
    TIMEOUT = "timeout"
    REQUEST = "request"
    DISCONNECT = "disconnect"
    DONE = "done"


class Request(NamedTuple):
    """A client's request. Its `arguments` are ITF's values, so a node of the spec is its name."""

    id: int
    action: str
    arguments: Mapping[str, Any]


class NodeEvent(NamedTuple):
    """An event at a `node` whose clock shows `now`.

    `peer` is the sender of a `message`, or the other end of a broken connection. With a `cut`, the
    node crashes after that many points of this event, or at its end if it has fewer. A CRASH
    has one too, for the unsynced writes that are `kept`. DONE names the `work` that has ended.
    If `slow` is not 0, the work that the node begins takes time, and other events can come first.
    `failing_write` is the number, from 1, of the event's first write or sync that fails.
    """

    kind: EventKind
    node: str
    now: float
    peer: str = ""
    message: Any = None
    timer: str = ""
    request: Request | None = None
    cut: CrashPoint | None = None
    work: int = 0
    slow: float = 0
    failing_write: int = 0


class Outgoing(NamedTuple):
    """An opaque message, which must not change any more. People see `str(message)`.

    The messages of one `stream` arrive once and in order. They wait for a partition to heal and for
    their receiver to restart, and only a broken connection loses them. Others are datagrams.
    """

    to: str
    message: Any
    stream: Hashable = None


class ClientAnswer(NamedTuple):
    """The answer to a request. One that `is_refusal` has had no effect, and never will have."""

    id: int
    value: Any = None
    is_refusal: bool = False


@dataclass(slots=True)
class Reaction:
    """All that a node has done on one event."""

    state: Mapping[str, Any] | None = None
    """The node's share of the variables, as data that does not change any more.

    A variable that is left out is as it was. None also stands for a node that is still starting.
    """
    sent: list[Outgoing] = field(default_factory=list)
    timers: dict[str, float | None] = field(default_factory=dict)
    """The timers that were set, with their milliseconds from now; None cancels one."""
    answers: list[ClientAnswer] = field(default_factory=list)
    points: int = 0
    """The number of writes and sends, between which the node could have crashed."""
    panic: str = ""
    """The error that has ended the node: a line that names it, and then any details."""
    goes_on: bool = False
    """True if the panic has ended only a callback, task or thread. The reaction is complete."""
    work: tuple[int, ...] = ()
    """The numbers of the pieces of work that the node has begun."""
    is_busy: bool = False
    """Is set by the driver if work is under way, so that the `state` may be half-done.

    The first reaction after that work has all variables that were reported meanwhile.
    """
    writes: int = 0
    """The writes and syncs that the node has tried in an event with a `failing_write`."""
    ends_cluster: bool = False
    """True if the panic has ended the process in which all nodes live."""

    def write_fails(self, event: NodeEvent) -> bool:
        """Count a write or a sync. True if it has to fail."""
        self.writes += event.failing_write > 0
        return 0 < event.failing_write <= self.writes < event.failing_write + _FAILING


class RecordedEvent(NamedTuple):
    """An entry in the history of a cluster. `sent_by` is the position of a message's cause."""

    event: NodeEvent
    reaction: Reaction
    sent_by: int | None = None


@dataclass(frozen=True)
class ClusterSetup:
    """All that a new cluster depends on. `seed` is for the randomness of its nodes."""

    nodes: tuple[str, ...]
    parameters: Mapping[str, Setting]
    flaws: tuple[str, ...]
    seed: int
    options: NodeOptions


class Cluster(Protocol):
    """The nodes of one run. At first all are down, and their disks are empty."""

    def handle(self, event: NodeEvent) -> Reaction:
        """Let a node react. Raises UsageError for a mistake in the code that attaches it."""

    def close(self) -> None:
        """Release what the run holds."""


class NodeSystem(ABC):
    """Code whose nodes run freely. At most one of its clusters is open at a time."""

    has_files = False
    """True if Quorate follows the nodes' files, so that the option `power_loss` has an effect."""
    is_traceable = False
    """True if the nodes are the user's Python in this process, whose lines can be followed."""

    @abstractmethod
    def options(self) -> Mapping[str, object]:
        """The `NodeOptions` that the code sets."""

    @abstractmethod
    def open(self, setup: ClusterSetup) -> Cluster:
        """Begin a run."""

    def has_nodes(self) -> bool:
        """False for a program that turns out to be a step-by-step adapter."""
        return True

    def unretrieved(self) -> frozenset[str]:
        """Name the exceptions that nodes had not retrieved when their runs ended."""
        return frozenset()

    def file_omissions(self, *, power_loss: bool) -> list[Omission]:
        """Name what the crashes so far have not done to the nodes' files."""
        if self.has_files and power_loss:
            return [OmissionKind.NO_ZEROS.of("`quorate interleave --fault zeros`")]
        return [OmissionKind.NO_POWER_LOSS.of()] if self.has_files else []

    def explained(self, error: UsageError) -> UsageError:
        """Add what the system knows, such as a program's line, to an error in the last reaction."""
        return error

    def close(self) -> None:  # noqa: B027 - most systems hold nothing between runs
        """Release what is kept between runs, such as a process. The system can be used again."""
