"""The class that an adapter extends."""

from __future__ import annotations

import asyncio
import random
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from copy import copy
from functools import partial
from pathlib import Path
from typing import Any, ClassVar
from weakref import WeakKeyDictionary

from quorate.language.base.attributes import replaced
from quorate.language.ir.nodes import SpecIR
from quorate.support.annotations import annotations_of, signature_of
from quorate.support.errors import UsageError
from quorate.support.programs import scratch_folder
from quorate.support.system import memory_folder
from quorate.traces.trace import Setting

from ..adapter import AttachedSpec, Control, LayeredAdapter, StepRefused
from ..event_loop.scheduler import HostDied, here
from ..evidence.record import Fact, impossible, note_in_step
from ..host import Host
from .calls import Calls
from .hosts import HostDeclaration, HostMethod, called, host_behind
from .methods import background_methods, declared
from .network import Network
from .plan import SystemPlan, omitted_by_methods
from .session import SystemSession

__tracebackhide__ = True  # for pytest


class System(LayeredAdapter):
    """An adapter with one method for each action of the spec. Each run gets a shallow copy of it.

    A method has the action's name, or that name in snake case. It takes any of the action's
    parameters, as plain values, and returns the code's result.

    A method may also take `choices`, the results of the step's `choose` calls, and must then give
    that very outcome. It may take `payload`, that of the step's message. A method `deliver` serves
    every delivery that has no method of its own. If an action's name is taken, add an underscore.

    An action needs no method if it is background work, crashes or restarts a host, loses or
    duplicates a message of a `Network`, delivers intercepted bytes, or is in `plays`. If a crash or
    a restart has a method, that runs after the host has stopped and before it starts again.

    A request has been answered when its method returns. Any other step, and one that has called
    `spawn`, goes on until only held timers and open calls are left.
    """

    control = Control.SCHEDULED
    refusals: ClassVar[tuple[type[Exception], ...]] = ()
    """The exceptions with which the code refuses a step, other than a crash or a restart."""
    max_latency: ClassVar[float] = 0.05
    """The seconds up to which a timer is a delay within a step. A longer one waits for `fire`.

    It is held only once no method of the adapter is running, so a method that awaits a long sleep
    gets through it. Lower this number for a background loop that polls faster.
    """
    parameters: dict[str, Any]
    """The spec's parameters or constants. A set of nodes is a list of names."""
    initial: dict[str, Any]
    """The spec's first state."""
    flaws: tuple[str, ...]
    """The flaws that the code is to have, if it has switches for them."""
    calls: Calls
    """The calls that the code has made through stubs."""
    crashes = 0
    """The number of crashes so far."""
    _spawned: list[asyncio.Task[Any]]
    _advancing: asyncio.Lock
    _quorate_scratch: Path | None = None

    def __init_subclass__(cls) -> None:
        if "start" in vars(cls):
            raise UsageError(
                f"{cls.__name__} must not define `start`: prepare a run in `setup`, and call the "
                "method for an action of that name `start_`"
            )

    def setup(self) -> Any:
        """Make what outlasts crashes, such as a fake database. The hosts start afterwards."""

    def project(self) -> Any:
        """Return the code's state as plain values, under the names of the spec's variables.

        Only these variables are compared. A value may have any form that fits the declared type: a
        name for a node or a member of an enum, a list for a set, and a dict, a tuple or a dataclass
        for a record, whose further fields are left out. In a union, a dataclass stands for the
        variant with its name. The same goes for messages and results.

        Quorate adds the variables of each `Network`, and `up` and `crashes` of `CrashRestart`. It
        cannot tell the code's state from a copy that the adapter keeps. Such a copy is right
        whatever the code does, so read the code's own state where you can.
        """
        return {}

    def teardown(self) -> Any:
        """Release what `setup` has opened. The hosts stop afterwards."""

    def fire(self, target: object, *, may_do_nothing: bool = False) -> None:
        """Fire a host's next timer. The step is refused if there is none.

        Give the host, or a method of it that has set the timer or that the timer calls. The time
        limit of an open call is left to `time_out`. With `may_do_nothing`, the code may wake and
        find that an overlapping step has taken its reason to act.

        The step must do just what one round of the code's loop does; otherwise use `background`. If
        a host has several kinds of timers, give a method: in an overlap, Quorate cannot always tell
        which of them another step is waiting for.
        """
        note_in_step(Fact.FIRED)
        host = host_behind(target)
        timers = _loop().held_timers
        of_calls = self.calls.time_limits()
        own = [timer for timer in timers.running() if timer.host.name == host.name]
        text = f"{host.name} has set no timer"
        if isinstance(target, HostMethod):
            own = [timer for timer in own if target.code in timer.functions]
            text += f" in `{target.name}`"
        for timer in own:
            if timer not in of_calls and timers.may_fire(timer):
                is_named = isinstance(target, HostMethod)
                timers.fire(timer, may_do_nothing=may_do_nothing, is_named=is_named)
                return
        if any(timer in of_calls for timer in own):
            text += " but the time limit of an open call, which is left to `time_out`"
        raise impossible(StepRefused(text))

    async def advance(self, seconds: float) -> None:
        """Move the clock of all hosts, as for a lease that runs out. No held timer fires."""
        note_in_step(Fact.ADVANCED)
        with _loop().held_timers.calling(is_calling=False):
            async with self._advancing:  # Steps that overlap each move it by their whole time.
                await asyncio.sleep(seconds)

    def spawn(self, method: Callable[..., Any], /, *args: Any, **options: Any) -> asyncio.Task[Any]:
        """Call a host's method in a task of that host, for work that lasts for several steps.

        The step ends when that task waits. If it raises one of the `refusals`, the step is refused.
        A crash of the host cancels it. Until the step has ended, a crash may also undo the step.
        """
        with Host(host_behind(method).name):
            work = _unless_dead(partial(method, *args, **options))
            task: asyncio.Task[Any] = _loop().create_task(work)
        task.add_done_callback(self._hear_refusal)
        self._spawned.append(task)
        return task

    def _hear_refusal(self, task: Any) -> None:
        """A refusal after the first step is the request's answer, and no unhandled exception."""
        if isinstance(task._exception, self.refusals):
            task.exception()

    # -- the interface of every adapter ------------------------------------------------------------

    @property
    def message_variables(self) -> Collection[str] | None:
        """See `NamesNetwork`."""
        return tuple(declared(type(self), Network)) or None

    def _in_background(self) -> tuple[str, ...]:
        return tuple(background_methods(type(self)))

    def _omitted_arguments(self, ir: SpecIR) -> Mapping[str, Collection[str]]:
        return omitted_by_methods(type(self), ir, _RESERVED)

    def fit_to(self, spec: AttachedSpec) -> None:
        """See `LayeredAdapter`."""
        _plan(self, spec)

    @contextmanager
    def in_campaign(self) -> Iterator[None]:
        """See `LayeredAdapter`."""
        hosts = declared(type(self), HostDeclaration).values()
        with ExitStack() as stack:
            if any("folder" in signature_of(host.start).parameters for host in hosts):
                scratch = stack.enter_context(scratch_folder(parent=memory_folder()))
                stack.enter_context(replaced(self, "_quorate_scratch", scratch))
            yield

    def start(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> SystemSession:
        """See `Adapter`."""
        return SystemSession(copy(self), partial(_plan, self), parameters, flaws)


_RESERVED = {*vars(System), *annotations_of(System)}
_plans = WeakKeyDictionary[AttachedSpec, SystemPlan]()


def _plan(adapter: System, spec: AttachedSpec | None) -> SystemPlan:
    if spec is None:
        raise UsageError("a `System` can only be run against its spec")
    if spec not in _plans:
        _plans[spec] = SystemPlan(adapter, spec, _RESERVED)
    return _plans[spec]


async def _unless_dead(function: Callable[[], Any]) -> Any:
    """The result of a function. If its host dies in it, it waits like the host's other tasks."""
    try:
        return await called(function)
    except HostDied:
        await _loop().create_future()


def _loop() -> Any:
    assert here.scheduler is not None, "only a run has timers and tasks"
    return here.scheduler.loop


async def latency() -> None:
    """Wait for 1 to 5 ms, as a disk does. In a fake, it lets a crash or another step come first."""
    await asyncio.sleep(random.uniform(0.001, 0.005))
