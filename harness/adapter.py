"""The adapter interface, through which traces are replayed on an implementation.

An adapter needs `control` and `start`; its session needs `apply`, `project` and `close`. The other
protocols are optional: their methods are called if they exist.

A session lives in one thread from `start` to `close`, so it may keep thread-bound things such as
SQLite connections. `ThreadedAdapter` is the exception.

Methods may be coroutines (`AsyncAdapter`): they run on one event loop, which stands still between
calls, and a call that takes too long is cancelled.

Steps overlap only with `Control.SCHEDULED`. A task or thread of the session that raises fails the
run. Those that are pending at the end of a step are named, unless their timers have fired in a
scheduled campaign, and the spec has explained what they did.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Collection, Iterable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from enum import Enum
from typing import Any, Protocol, runtime_checkable

from typing_extensions import get_protocol_members, is_protocol

from quorate.language.ir.nodes import Kind, SpecIR
from quorate.language.semantics import Semantics
from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.traces.partial_states import Named
from quorate.traces.trace import Setting


class Control(Enum):
    """The adapter's degree of control over the code. With more control, a test can show more.

    With IN_PROCESS, the adapter calls the code directly, one step at a time. With SCHEDULED, the
    code runs on Quorate's event loop, so Quorate can also crash a step halfway and overlap steps.
    With PROCESS_NETWORK, the code runs in processes of its own, and the adapter passes on their
    messages. With CLIENT_ONLY, the adapter only sends requests, and the system does the rest.

    With SCHEDULED, a step ends when `apply` has returned and the code has nothing to do until a
    timer fires. If the state is not right by then, Quorate waits for up to 2 s of simulated time.
    An `apply` that waits for ever counts as a refusal.

    With any other control, the code runs in real time, and a step that takes more than ten seconds
    makes the result inconclusive. With CLIENT_ONLY, Quorate cannot choose the system's inner steps,
    or confirm a counterexample that loops.
    """

    IN_PROCESS = "in_process"
    PROCESS_NETWORK = "process_network"
    CLIENT_ONLY = "client_only"
    SCHEDULED = "scheduled"


class StepRefused(Exception):
    """Raised by `apply`, with a reason, when the implementation refuses a step.

    Set `partly` on the exception if the code has performed a part of the step before refusing.
    """

    partly = False


class NondeterministicStep(Exception):
    """Raised by `apply` when the adapter cannot control the outcome of a step."""


class Session(Protocol):
    """One run of the implementation.

    For each `@process` of the spec, a session with `Control.SCHEDULED` has an `async def` with the
    same name and parameters. For a step of the process, Quorate lets that code run from `await` to
    `await`, until the state agrees with the spec's next one. The stage `overlaps` also lets all
    processes run freely. `project` need not report their local variables, and `apply` is needed
    only for other actions.
    """

    def apply(self, label: Label, before: Named, after: Named) -> object:
        """Make the implementation take the step that leads the spec from `before` to `after`.

        Read `after` only to learn what the label does not say, such as which message was taken.
        Never copy values from `after` into the code. If the spec's action has a result, return the
        code's. May raise StepRefused or NondeterministicStep.
        """

    def project(self) -> Named:
        """Return the code's state, as a dict from the spec's variables to values of their types.

        A variable that you leave out is not compared. If you cannot see a part of a variable, such
        as one field of a record, put `IGNORE` or `any_of(...)` in place of that part.
        """

    def close(self) -> None:
        """Release the session's resources. Called once, even after a failure."""


class _DuckTyped(type(Protocol)):  # type: ignore[misc]
    """From Python 3.12, `isinstance` alone misses what a wrapper hands on with `__getattr__`."""

    def __instancecheck__(cls, instance: object) -> bool:
        if super().__instancecheck__(instance):
            return True
        may_delegate = hasattr(type(instance), "__getattr__") and is_protocol(cls)
        return may_delegate and all(hasattr(instance, one) for one in get_protocol_members(cls))


@runtime_checkable
class TakesInitialState(Protocol, metaclass=_DuckTyped):
    """A session that needs the spec's first state, for example to learn its nodes."""

    def begin(self, initial: Named) -> None:
        """Called once, before the first `project`. May raise StepRefused."""


@runtime_checkable
class ReportsEffects(Protocol, metaclass=_DuckTyped):
    """A session that notices side effects which are not in the state, such as a sent email."""

    def effects(self) -> Iterable[str]:
        """Name each effect that the last step should not have had. Any name is a divergence."""


@runtime_checkable
class ListsEffects(Protocol, metaclass=_DuckTyped):
    """A session that sees every side effect of its code, such as each message and each write."""

    def looked_at(self) -> Mapping[str, bool]:
        """Map each kind of effect seen so far to True if `project` reports that kind of effect.

        Quorate prints a doubt for each kind that is mapped to False.
        """


@dataclass(frozen=True)
class TornStep:
    """The state that a crash in the middle of a step would leave behind.

    `site` names the node that crashes. `sent` has the messages that the node has already sent, and
    `unwritten` names a write that it has not made yet. `shown` is what `project` would return after
    the restart. For comparison, `before` has what `project` could return if the crash had come
    before the step, and `after` has the same for a crash after the step.
    """

    site: str
    unwritten: str
    sent: tuple[Value, ...]
    shown: Named
    before: tuple[Named, ...]
    after: tuple[Named, ...]


@runtime_checkable
class ReportsTornSteps(Protocol, metaclass=_DuckTyped):
    """A session that knows the order in which its code writes and sends.

    With `Control.SCHEDULED`, `tears` is not called, since Quorate really interrupts the steps.
    """

    def tears(self, crashes: Collection[Label]) -> Iterable[TornStep]:
        """Describe each way in which a crash could have interrupted the last step.

        `crashes` are the crash steps that the spec allows here. Consider only their nodes.
        """


@dataclass(frozen=True)
class RunningTimer:
    """A timer of the node `site`. If the timer fired now, `project` would return `shown`."""

    site: str
    name: str
    shown: Named


@runtime_checkable
class HasTimers(Protocol, metaclass=_DuckTyped):
    """A session that can list its code's timers.

    Quorate asks for them when it replays a counterexample that loops for ever, because a timer
    might let the code leave that loop.
    """

    def running_timers(self) -> Iterable[RunningTimer]:
        """Return the timers that are running, without firing any."""


@runtime_checkable
class ReportsQuiescence(Protocol, metaclass=_DuckTyped):
    """A session with background activity, such as processes, threads or a network.

    After each step, and once at the start, Quorate calls `quiet` until it returns True. Only then
    does Quorate call `project`. The session's tasks keep running during that wait.

    With `quiet`, a request counts as answered only if `apply` returns a result.
    """

    def quiet(self) -> bool:
        """Return True once everything that was sent has been processed."""


@runtime_checkable
class ForkableSession(Protocol, metaclass=_DuckTyped):
    """A session that can be copied, so that many steps can be tried from one state.

    Without `fork`, Quorate reaches that state again by starting a new session and repeating steps.
    With `Control.SCHEDULED`, it always does.
    """

    def fork(self) -> Session:
        """Return an independent copy of the session, often `deepcopy(self)`."""


@runtime_checkable
class SelectsKey(Protocol, metaclass=_DuckTyped):
    """A session of a `KeyedAdapter`, which can turn to another key of the same running code."""

    def select_key(self, key: int) -> None:
        """Let `apply` and `project` be about the key with this number. A session starts at 0.

        Every key begins in the spec's initial state. Keep the messages of each key apart.
        """


@runtime_checkable
class JudgesProperty(Protocol, metaclass=_DuckTyped):
    """A session that can check a claim on the implementation itself."""

    def violates(self, name: str) -> bool | None:
        """Return True if the claim is violated now; None if unknown."""


class Adapter(Protocol):
    """Connects a spec with the code that implements it."""

    @property
    def control(self) -> Control:
        """The adapter's degree of control over the implementation."""

    def start(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> Session:
        """Start a fresh copy of the code, and return its session.

        For a parameter such as `servers: Nodes`, `parameters` has only the number of nodes. To get
        the nodes themselves, give the session a method `begin`.

        For a TLA+ module, it has only the constants that the instance sets, those in `grow`, and
        those that the configuration assigns with `=`. Numbers and Booleans come as they are, a set
        of model values as its size, and any other value as text. For the counterexample of a
        configuration that must fail, they are those of the correct design, in the failing sizes.
        """


@runtime_checkable
class TrustingAdapter(Protocol, metaclass=_DuckTyped):
    """An adapter of code that relies on its callers to follow some rules."""

    @property
    def trusted(self) -> Collection[str | Kind]:
        """The actions that Quorate should take only where the spec allows them.

        Quorate sometimes takes a step that the spec forbids, such as beginning a transaction twice,
        and expects the code to refuse it. If your clients never do that, write
        `trusted = ("begin",)`. An entry can also be a kind of action, such as `Kind.TIMEOUT`,
        or one guard as the spec writes it, such as `"begin: client not in self.open"`. In a dict,
        each entry has its reason, which the report shows.
        """


@runtime_checkable
class PlayingAdapter(Protocol, metaclass=_DuckTyped):
    """An adapter that takes some steps by itself, in the role of a client or of the clock."""

    @property
    def plays(self) -> Collection[str]:
        """The actions in which none of the code is meant to run, such as `("tick",)`.

        Any other action that never runs the code is a doubt, unless it is a step of the network
        or only stops a node. In a dict, each entry has its reason, which the report shows.
        """


@runtime_checkable
class AutomaticAdapter(Protocol, metaclass=_DuckTyped):
    """An adapter of code that takes some steps by itself. Needs `Control.SCHEDULED`."""

    @property
    def automatic(self) -> Collection[str]:
        """The actions that the code is to take as time passes, such as `("retry",)`.

        If the spec calls such an action fair and it stays enabled, the code must take it without
        a call of `apply`, each time. `apply` still has to take these steps when it is asked to.

        Without this attribute, they are the steps of a `System` that have called `fire`, and have
        used neither `calls` nor `advance`. Background work always counts. Only a step whose effect
        `project` shows can be demanded, and strong fairness counts as weak.

        The attribute also says that the code's timers are meant to fire as they are. Without it, a
        broken claim or an exception as time passes is only a doubt if the adapter may keep the
        spec's clock by itself: if it is no `System`, has `plays`, calls `advance`, or has an action
        that has not run.
        """


@runtime_checkable
class NamesNetwork(Protocol, metaclass=_DuckTyped):
    """An adapter that says where the spec keeps its messages, so that Quorate need not guess."""

    @property
    def message_variables(self) -> Collection[str] | None:
        """The spec's variables that hold messages on their way, such as `("bus",)`.

        Quorate never asks the code for a step that waits for a message in one of them. With an
        empty tuple, the spec has no messages, and the guards on all its variables are tested.
        """


@runtime_checkable
class KeyedAdapter(Protocol, metaclass=_DuckTyped):
    """An adapter of code with many independent keys, such as files, where the spec follows one."""

    @property
    def shared_steps(self) -> Collection[str]:
        """The actions that may concern any or all keys, such as `("tick", "sweep")`, or `()`.

        Crashes, restarts and partitions always do. A `System` then uses `current_key`, and a
        session needs the method `select_key`.

        Any other step must leave the other keys as they are. After a shared step, each key has
        either taken it or stayed, and at least one has taken it. A shared step is taken only when
        the spec allows it for every key. So if it just leaves some keys alone, write its condition
        with `if` instead of `require`.
        """


@runtime_checkable
class ConcurrentAdapter(Protocol, metaclass=_DuckTyped):
    """An adapter of a server that handles several requests at once. Needs `Control.SCHEDULED`."""

    @property
    def concurrent(self) -> bool:
        """True if two steps of one node may overlap. Without it, such a race is only a doubt.

        Even with False, a step may begin once the one before it has answered its request.
        """


@runtime_checkable
class ThreadedAdapter(Protocol, metaclass=_DuckTyped):
    """An adapter of code that works with threads and locks. Needs `Control.SCHEDULED`."""

    @property
    def threaded(self) -> bool:
        """True to run each step in a thread, and to switch between threads inside steps.

        A plain `apply` then runs in a thread of its own, so it must not use anything that is bound
        to the session's thread. An `async def apply` stays on the event loop.
        """


def concurrency(adapter: object) -> bool | None:
    """The adapter's `concurrent`; None if it does not say."""
    return bool(adapter.concurrent) if isinstance(adapter, ConcurrentAdapter) else None


def threading_of(adapter: object) -> bool | None:
    """The adapter's `threaded`; None if it does not say."""
    return bool(adapter.threaded) if isinstance(adapter, ThreadedAdapter) else None


def is_threaded(adapter: object) -> bool:
    """True for an adapter with `threaded = True`, or one that is assumed to have it."""
    stated = threading_of(adapter)
    return _assumes_threads if stated is None else stated


@contextmanager
def assuming_threads(*, is_on: bool = True) -> Iterator[None]:
    """Within a block, and in its forks, take an adapter without `threaded` to have it."""
    global _assumes_threads
    outer = _assumes_threads
    _assumes_threads = outer or is_on
    try:
        yield
    finally:
        _assumes_threads = outer


_assumes_threads = False


@runtime_checkable
class CancellableAdapter(Protocol, metaclass=_DuckTyped):
    """An adapter of code whose clients may hang up during a request. Needs `Control.SCHEDULED`."""

    @property
    def cancellable(self) -> bool:
        """True to cancel requests at each await. The request must then do all or nothing."""


@runtime_checkable
class PowerLossAdapter(Protocol, metaclass=_DuckTyped):
    """An adapter that says what a crash does to files. Needs `Control.SCHEDULED`."""

    @property
    def power_loss(self) -> bool:
        """True by default: a crash loses unsynced writes. With False, only the process dies."""


def loses_power(adapter: object) -> bool:
    """True unless an adapter has `power_loss = False`."""
    return not isinstance(adapter, PowerLossAdapter) or bool(adapter.power_loss)


@runtime_checkable
class ZerosAdapter(Protocol, metaclass=_DuckTyped):
    """An adapter whose files can end in zeros after a power loss. Needs `Control.SCHEDULED`."""

    @property
    def zeros(self) -> bool:
        """True to also let a file keep the size that a lost write gave it."""


@runtime_checkable
class LostAnswerAdapter(Protocol, metaclass=_DuckTyped):
    """An adapter that says if a server's answers can be lost. Needs `Control.SCHEDULED`."""

    @property
    def lost_answers(self) -> bool:
        """True by default: a commit can succeed while its connection breaks before the answer.

        The code then gets its driver's error. It passes if it has taken the step once, whatever it
        answers or raises, or if it undoes the whole step and reports a failure. It fails if it
        doubles an effect, undoes only a part, or reports success for a step that is not complete.
        An answer that the spec gives only in other states is a doubt. A step that just stops
        halfway is listed as not checked, since only a crash can judge it.
        """


def loses_answers(adapter: object) -> bool:
    """True unless an adapter has `lost_answers = False`."""
    return not isinstance(adapter, LostAnswerAdapter) or bool(adapter.lost_answers)


@runtime_checkable
class DeclaresVariables(Protocol, metaclass=_DuckTyped):
    """An adapter that names the variables it needs, so that Quorate can refuse a wrong spec."""

    @property
    def variables(self) -> Collection[str]:
        """The names of the variables that the spec must have."""


def model_mismatch(adapter: object, variables: Collection[str]) -> str:
    """Explain why an adapter does not fit a model with these variables; empty if it may fit."""
    missing = [name for name in getattr(adapter, "variables", ()) if name not in variables]
    if not missing:
        return ""
    return (
        f"the adapter is written for a spec with {', '.join(missing)}; the variables of the model"
        f" are {', '.join(variables)}"
    )


@dataclass(frozen=True, eq=False)
class AttachedSpec:
    """The spec against which an adapter runs."""

    ir: SpecIR
    semantics: Semantics | None
    has_processes: bool


class LayeredAdapter(ABC):
    """An adapter whose sessions are Quorate's, and call the methods of an object of the user's."""

    @abstractmethod
    def _in_background(self) -> tuple[str, ...]:
        """The actions that are the work of the code's background loops."""

    @abstractmethod
    def _omitted_arguments(self, ir: SpecIR) -> Mapping[str, Collection[str]]:
        """The parameters of each action that the user's method for it does not take."""

    @abstractmethod
    def fit_to(self, spec: AttachedSpec) -> None:
        """Called before the first run. Raises UsageError if the adapter does not fit the spec."""

    @abstractmethod
    def in_campaign(self) -> AbstractContextManager[None]:
        """A block around many runs, after which nothing is left of those that were broken off."""


BACKGROUND_ROUNDS = 12
"""The most rounds that a loop gets in one step, since it may wait for a batch or a backoff."""


def background_actions(adapter: object) -> tuple[str, ...]:
    """The actions that the code takes whenever it likes. To ask for one only lets the code run."""
    listed = getattr(adapter, "_in_background", tuple)  # A wrapper may hand it on.
    return listed()


def has_own_clock(adapter: object) -> bool:
    """True for code in another process whose timers fire only when Quorate lets time pass."""
    is_apart = getattr(adapter, "control", None) is Control.PROCESS_NETWORK
    return is_apart and bool(getattr(adapter, "has_clock", False))


def omitted_arguments(adapter: object, ir: SpecIR) -> Mapping[str, Collection[str]]:
    """The parameters of each action that surely do not reach the code."""
    return adapter._omitted_arguments(ir) if isinstance(adapter, LayeredAdapter) else {}


class LayeredSession(ABC):
    """A session of such an adapter. `glue` is the user's object."""

    glue: Any

    @abstractmethod
    def attach(self, driver: Any, spec: AttachedSpec | None) -> None:
        """Called before `begin`, with the session's `SessionDriver`."""

    @abstractmethod
    def takes_choices(self, label: Label) -> bool:
        """True if the user's method for a step gets its choices."""

    @abstractmethod
    def are_alike(self, first: Label, second: Label) -> bool:
        """True if two steps call the same method of the user's, with the same arguments."""

    @abstractmethod
    def has_open_calls(self) -> bool:
        """True if the code has made a call that only a step of the adapter can answer."""

    def lose_messages(self, key: int, before: Named, after: Named) -> None:  # noqa: B027
        """Drop the messages that a fault takes from another key than the selected one."""


def waits_for_answer(session: object) -> bool:
    """True if the code of a session is known to have an open call."""
    return isinstance(session, LayeredSession) and session.has_open_calls()


class AsyncSession(Protocol):
    """A `Session` whose methods are coroutines; those of the optional protocols may be, too."""

    async def apply(self, label: Label, before: Named, after: Named) -> object:
        """See `Session.apply`."""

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
