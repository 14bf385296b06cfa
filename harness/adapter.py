"""The adapter interface, through which traces are replayed on an implementation.

An adapter needs `control` and `start`; its session needs `apply`, `project` and `close`. The other
protocols are optional: their methods are called if they exist.

A session lives in one thread from `start` to `close`, so it may keep thread-bound things such as
SQLite connections.

Methods may be coroutines (`AsyncAdapter`): they run on one event loop, which stands still between
calls, and a call that takes too long is cancelled.

Steps overlap only with `Control.SCHEDULED`. A task or thread of the session that raises fails the
run, and those that are pending at the end of a step are named.
"""

from __future__ import annotations

from collections.abc import Awaitable, Collection, Iterable, Mapping
from dataclasses import dataclass
from enum import Enum
from typing import Protocol, runtime_checkable

from ..language.ir.nodes import Kind
from ..language.values.core import Value
from ..language.values.labels import Label
from ..traces.partial_states import Named
from ..traces.trace import Setting


class Control(Enum):
    """An adapter's degree of control over the implementation, which limits what a replay proves.

    IN_PROCESS: every event, one at a time. PROCESS_NETWORK: processes and the messages between
    them. CLIENT_ONLY: requests of clients; all else happens by itself. SCHEDULED: asyncio code on
    Quorate's event loop, where time is virtual, steps overlap and processes are steered.
    """

    IN_PROCESS = "in_process"
    PROCESS_NETWORK = "process_network"
    CLIENT_ONLY = "client_only"
    SCHEDULED = "scheduled"


class StepRefused(Exception):
    """Raised by `apply`, with a reason, when the implementation refuses a step.

    `partly` means that it performed part of the step, so its state may have changed.
    """

    partly = False


class NondeterministicStep(Exception):
    """Raised by `apply` when the adapter cannot control the outcome of a step."""


class Session(Protocol):
    """One run of the implementation."""

    def apply(self, label: Label, before: Named, after: Named) -> None:
        """Make the implementation take the step that leads the spec from `before` to `after`.

        Use `after` only to resolve choices that the label leaves open, such as which message; do
        not copy it into the implementation. Raises StepRefused, NondeterministicStep.
        """

    def project(self) -> Named:
        """The implementation's state in the spec's variables and values.

        A variable that is left out counts as IGNORE. Sentinels may stand for a whole variable, a
        value in a map or a field of a record.
        """

    def close(self) -> None:
        """Release the session's resources. Called once, even after a failure."""


@runtime_checkable
class TakesInitialState(Protocol):
    """A session that needs the trace's initial state or its nodes."""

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
class TornStep:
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
class ReportsTornSteps(Protocol):
    """A session that knows the order in which its code writes and sends."""

    def tears(self, crashes: Collection[Label]) -> Iterable[TornStep]:
        """The crashes within the last step, at the sites that these steps of the spec crash."""


@dataclass(frozen=True)
class RunningTimer:
    """A running timer of a site. `shown` is the state that its expiry would lead to."""

    site: str
    name: str
    shown: Named


@runtime_checkable
class HasTimers(Protocol):
    """A session that knows its timers. One that the spec lacks may lead out of a lasso."""

    def running_timers(self) -> Iterable[RunningTimer]:
        """The timers that are running. Nothing changes."""


@runtime_checkable
class ReportsQuiescence(Protocol):
    """A session with background activity, such as processes, threads or a network.

    After the start and after each step, `quiet` is polled until it is true before the state is
    read. The session's tasks run meanwhile.
    """

    def quiet(self) -> bool:
        """Return True once everything that was sent has been processed."""


@runtime_checkable
class ForkableSession(Protocol):
    """A session that can be copied, so that many steps can be tried from one state.

    Without it, the way to that state is driven again for each of them.
    """

    def fork(self) -> Session:
        """Return an independent copy of the session, often `deepcopy(self)`."""


@runtime_checkable
class JudgesProperty(Protocol):
    """A session that can check a property on the implementation itself."""

    def violates(self, name: str) -> bool | None:
        """Return True if the property is violated now; None if unknown."""


class Adapter(Protocol):
    """The only code that knows both a spec and an implementation."""

    @property
    def control(self) -> Control:
        """The adapter's degree of control over the implementation."""

    def start(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> Session:
        """A fresh implementation with the parameters and flaws of a trace, in its initial state.

        A set of nodes is given by its size; `TakesInitialState` has the nodes themselves.
        """


@runtime_checkable
class TrustingAdapter(Protocol):
    """An adapter that lists steps which the code need not refuse when the spec forbids them."""

    @property
    def trusted(self) -> Collection[str | Kind]:
        """Actions, or kinds of action, that are assumed to occur only when the spec allows them.

        For example, a transaction does not begin twice, and in a synchronous network a time-out
        occurs only after a failure. Quorate then does not try them where the spec forbids them, as
        it otherwise would under `--beyond`, in overlaps and in lassos.
        """


@runtime_checkable
class ConcurrentAdapter(Protocol):
    """A scheduled adapter of nodes that handle several events at once, as most servers do."""

    @property
    def concurrent(self) -> bool:
        """True if two steps of the same node may overlap. By default a node takes one at a time."""


@runtime_checkable
class ThreadedAdapter(Protocol):
    """A scheduled adapter of code that works with threads and locks."""

    @property
    def threaded(self) -> bool:
        """True if a plain `apply` runs in a thread of its own, and threads stop within steps."""


def is_threaded(adapter: object) -> bool:
    """True for an adapter with `threaded = True`."""
    return isinstance(adapter, ThreadedAdapter) and bool(adapter.threaded)


@runtime_checkable
class CancellableAdapter(Protocol):
    """A scheduled adapter of code whose requests may be cancelled, as when a client hangs up."""

    @property
    def cancellable(self) -> bool:
        """True to cancel `apply` of a request at each await. It must do all or nothing."""


@runtime_checkable
class PowerLossAdapter(Protocol):
    """A scheduled adapter that says what the spec's crashes do to files."""

    @property
    def power_loss(self) -> bool:
        """False if only the process dies. By default, files lose what was not synced."""


@runtime_checkable
class DeclaresVariables(Protocol):
    """An adapter that declares its model, so that use with another one can be refused."""

    @property
    def variables(self) -> Collection[str]:
        """Variables that a model must have."""


def model_mismatch(adapter: object, variables: Collection[str]) -> str:
    """Explain why an adapter does not fit a model with these variables; empty if it may fit."""
    missing = [name for name in getattr(adapter, "variables", ()) if name not in variables]
    if not missing:
        return ""
    return (
        f"the adapter is written for a spec with {', '.join(missing)}; the variables of the model"
        f" are {', '.join(variables)}"
    )


class AsyncSession(Protocol):
    """A `Session` whose methods are coroutines; those of the optional protocols may be, too."""

    async def apply(self, label: Label, before: Named, after: Named) -> object:
        """See `Session.apply`. With `Control.SCHEDULED`, return what the spec's action returns."""

    async def project(self) -> Named:
        """See `Session.project`."""

    async def close(self) -> None:
        """See `Session.close`."""


class AsyncAdapter(Protocol):
    """An `Adapter` of something that runs on an event loop; `start` may be a coroutine."""

    @property
    def control(self) -> Control:
        """The adapter's degree of control over the implementation."""

    def start(
        self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]
    ) -> AsyncSession | Awaitable[AsyncSession]:
        """See `Adapter.start`."""


AnyAdapter = Adapter | AsyncAdapter
"""A synchronous or asynchronous adapter."""
