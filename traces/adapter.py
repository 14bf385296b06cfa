"""What an implementation gives so that traces can be replayed on it.

An adapter needs `control` and `start`; its session needs `apply`, `project` and `close`. The other
protocols here are optional: a session that has the method is asked, one that has not is not.

A session lives in one thread from `start` to `close`, so it may keep thread-bound things such as
SQLite connections.

Methods may be coroutines (`AsyncAdapter`): they run on one event loop, which stands still between
calls, and a call that takes too long is cancelled.
"""

from __future__ import annotations

from collections.abc import Awaitable, Collection, Iterable, Mapping
from dataclasses import dataclass
from enum import Enum
from typing import Protocol, runtime_checkable

from ..language.ir.nodes import Kind
from ..language.labels import Label
from ..language.values import Value
from .trace import Setting

Named = Mapping[str, Value]
"""A state as variable -> value."""


class Control(Enum):
    """How much of the implementation an adapter steers: what a verdict of a replay is worth.

    IN_PROCESS: every event, one at a time. PROCESS_NETWORK: processes and the messages between
    them. CLIENT_ONLY: requests of clients; all else happens by itself.
    """

    IN_PROCESS = "in_process"
    PROCESS_NETWORK = "process_network"
    CLIENT_ONLY = "client_only"


class StepRefused(Exception):
    """Raised by `apply`: the implementation does not take this step here. The text says why.

    `partly` says that it has taken a part of what is one step in the spec, so that its state need
    not be what it was.
    """

    partly = False


class NondeterministicStep(Exception):
    """Raised by `apply`: what the implementation does here is not under the adapter's control."""


class _Ignore:
    """The type of `IGNORE`."""

    def __repr__(self) -> str:
        return "IGNORE"

    def __reduce__(self) -> str:
        return "IGNORE"  # the one there is, from another process or in a copy too


IGNORE = _Ignore()
"""Stands for a value that the adapter cannot see: a variable, a map's value or a record's field."""


@dataclass(frozen=True)
class AnyOf:
    """Stands for a value that the adapter knows only to be one of these."""

    values: tuple[Value, ...]


def any_of(*values: Value) -> AnyOf:
    """The sentinel for a value known only to be one of `values`."""
    if not values:
        raise ValueError("any_of needs at least one value")
    return AnyOf(values)


class Session(Protocol):
    """One run of the implementation."""

    def apply(self, label: Label, before: Named, after: Named) -> None:
        """Make the implementation take the step that leads the spec from `before` to `after`.

        `after` is there for what the label leaves open (which of several messages), not to be
        copied into the implementation. Raises StepRefused, NondeterministicStep.
        """

    def project(self) -> Named:
        """The implementation's state in the spec's variables and values.

        A variable that is left out counts as IGNORE. Sentinels may stand for a whole variable, a
        value in a map or a field of a record.
        """

    def close(self) -> None:
        """Free what the session holds. Called once, whatever happened before."""


@runtime_checkable
class Begins(Protocol):
    """A session that must be told how the trace begins: in which of several initial states, or with
    which nodes.
    """

    def begin(self, initial: Named) -> None:
        """Called once, before the first `project`. Raises StepRefused."""


@runtime_checkable
class ReportsEffects(Protocol):
    """A session that sees effects which `project` does not show."""

    def effects(self) -> Iterable[str]:
        """Names of effects of the last step that the spec's step does not account for."""


@runtime_checkable
class ListsEffects(Protocol):
    """A session that knows all effects of its code."""

    def looked_at(self) -> Mapping[str, bool]:
        """Each kind of effect so far, by name; false if nothing that is compared depends on it."""


@dataclass(frozen=True)
class Tear:
    """A crash of a site within a step: it has `sent` these messages, and one record is `unwritten`.

    `shown` is the state after its restart. `before` and `after` are the states that a restart can
    give after a crash before the step, and after it.
    """

    site: str
    unwritten: str
    sent: tuple[Value, ...]
    shown: Named
    before: tuple[Named, ...]
    after: tuple[Named, ...]


@runtime_checkable
class Tears(Protocol):
    """A session that knows the order in which its code writes and sends."""

    def tears(self, crashes: Collection[Label]) -> Iterable[Tear]:
        """The crashes within the last step, at the sites that these steps of the spec crash."""


@runtime_checkable
class Settles(Protocol):
    """A session of something that works on by itself: processes, threads, a network.

    After the start and after each step it is asked until it says yes, and only then for its state.
    """

    def quiet(self) -> bool:
        """Whether nothing is under way any more: told by what was sent and what has come of it."""


@runtime_checkable
class Forks(Protocol):
    """A session that can be copied, so that many steps can be tried from one state."""

    def fork(self) -> Session:
        """A session in the same state, which goes its own way from here: often `deepcopy(self)`."""


@runtime_checkable
class JudgesProperty(Protocol):
    """A session that can tell by itself whether the implementation violates a property."""

    def violates(self, name: str) -> bool | None:
        """Whether the property is violated now; None if the session cannot tell."""


class Adapter(Protocol):
    """The only code that knows both a spec and an implementation."""

    @property
    def control(self) -> Control:
        """How much of the implementation the adapter steers."""

    def start(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> Session:
        """A fresh implementation with the parameters and flaws of a trace, in its initial state.

        A set of nodes is given by its size; `Begins` has the nodes themselves.
        """


@runtime_checkable
class Trusts(Protocol):
    """An adapter of something that relies on others to keep to the spec, and cannot refuse."""

    @property
    def trusted(self) -> Collection[str | Kind]:
        """Actions of the spec, or kinds of them, that come only where the spec has them.

        A transaction has a name and does not begin twice; in a synchronous network, no time-out
        comes unless somebody has failed.
        """


@runtime_checkable
class WrittenFor(Protocol):
    """An adapter that knows what it is written for: on any other model it would show nothing."""

    @property
    def variables(self) -> Collection[str]:
        """Variables that a model must have."""


def foreign(adapter: object, variables: Collection[str]) -> str:
    """Why an adapter does not fit a model with these variables; empty where it may."""
    if not isinstance(adapter, WrittenFor):
        return ""
    missing = [name for name in adapter.variables if name not in variables]
    if not missing:
        return ""
    return (
        f"the adapter is written for a spec with {', '.join(missing)}; the variables of the model"
        f" are {', '.join(variables)}"
    )


class AsyncSession(Protocol):
    """A `Session` whose methods are coroutines; those of the optional protocols may be, too."""

    async def apply(self, label: Label, before: Named, after: Named) -> None:
        """See `Session.apply`."""

    async def project(self) -> Named:
        """See `Session.project`."""

    async def close(self) -> None:
        """See `Session.close`."""


class AsyncAdapter(Protocol):
    """An `Adapter` of something that runs on an event loop; `start` may be a coroutine."""

    @property
    def control(self) -> Control:
        """How much of the implementation the adapter steers."""

    def start(
        self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]
    ) -> AsyncSession | Awaitable[AsyncSession]:
        """See `Adapter.start`."""


AnyAdapter = Adapter | AsyncAdapter
"""What a trace can be replayed on."""
