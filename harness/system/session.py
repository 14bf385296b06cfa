"""The session of a `System`, which turns each step into a call of one of its methods."""

from __future__ import annotations

import asyncio
import inspect
import os
import shutil
import tempfile
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager
from functools import partial
from itertools import count
from pathlib import Path
from typing import Any

from quorate.language.base.attributes import assigned
from quorate.language.base.kinds import Kind
from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.support.system import memory_folder
from quorate.traces.partial_states import IGNORE, Named
from quorate.traces.trace import Setting

from ..adapter import BACKGROUND_ROUNDS, AttachedSpec, LayeredSession, StepRefused
from ..assumptions import played_actions
from ..event_loop.hosts import task_of
from ..event_loop.resources import COSTLY
from ..event_loop.scheduler import unscheduled
from ..event_loop.sessions import SessionDriver, differs, quick_copy
from ..evidence.record import REBOOTS, impossible
from ..lockstep.setup import NO_NUMBER
from ..lockstep.steps import BY_ENVIRONMENT
from ..user_errors import raised_by_code
from .calls import Calls, taking_step
from .hosts import IS_PROJECTING, HostGroup, RunningHost, called
from .keys import KEY, on_key
from .network import Network, Taken, put_back
from .plan import CHOICES, INTERCEPT, PAYLOAD, Method, StepPlan, SystemPlan
from .sockets import HeldTraffic, Packet
from .timers import HeldTimers

__tracebackhide__ = True  # for pytest

_ATTEMPTS = 5  # of a step in an overlap, since each of the others may go first


class SystemSession(LayeredSession):
    """One run. `glue` is a new object of the user's class."""

    def __init__(
        self,
        glue: Any,
        plan_for: Callable[[AttachedSpec | None], SystemPlan],
        parameters: Mapping[str, Setting],
        flaws: tuple[str, ...],
    ) -> None:
        self.glue = glue
        self._plan_for = plan_for
        self._replaced = {name: x for name, x in parameters.items() if x == NO_NUMBER}
        self._groups: dict[str, dict[Any, RunningHost]] = {}
        self._networks: dict[str, Network] = {}
        self._initial: Named = {}
        self._folder: Path | None = None
        self._working_directory = os.getcwd()
        self._is_set_up = False
        self._key = 0
        glue.flaws = flaws
        glue._spawned = []
        glue._advancing = asyncio.Lock()

    def attach(self, driver: SessionDriver, spec: AttachedSpec | None) -> None:
        """See `LayeredSession`."""
        self._driver = driver
        self._timers = HeldTimers(driver.loop, self.glue.max_latency)
        driver.loop.held_timers = self._timers
        self._plan = self._plan_for(spec)
        self._values = self._plan.values

    # -- the beginning and the end -----------------------------------------------------------------

    async def begin(self, initial: Named) -> None:
        """Call `setup`, and start all hosts."""
        glue = self.glue
        loop = self._driver.loop
        self._initial = initial
        glue.parameters = quick_copy(self._values.parameters) | self._replaced
        glue.initial = {name: self._values.plain(value) for name, value in initial.items()}
        glue.calls = self._calls = Calls(loop, self._timers)
        for name, network in self._plan.networks.items():
            self._networks[name] = network.opened(name, initial[name], self._values)
        vars(glue).update(self._networks)
        for name in self._plan.hosts:
            self._declare(name)
        if self._plan.has(INTERCEPT):
            HeldTraffic(loop.network, glue.intercept)
        with self._timers.calling():
            await _awaited(glue.setup())
            self._is_set_up = True
            for host in self._hosts():
                await host.start()
        await self._wait_for_work()

    def _declare(self, name: str) -> None:
        each = self._plan.hosts[name].each
        members = self.glue.parameters.get(each, self.glue.initial.get(each)) if each else [name]
        hosts = self._groups[name] = {}
        taken = {host.name for host in self._hosts()}
        for member in members:
            is_free = isinstance(member, str) and member not in taken
            host_name = member if is_free else f"{name} {member}"
            hosts[member] = RunningHost(host_name, self._maker(name, member))
        vars(self.glue)[name] = HostGroup(hosts) if each else hosts[name].proxy

    def _maker(self, name: str, member: Any) -> Callable[[], Any]:
        def value(argument: str) -> Any:
            return member if argument == "name" else self._new_folder(f"{name}/{member}")

        given = self._plan.starts[name].given(value)
        return partial(self._plan.hosts[name].start, self.glue, **given)

    def _new_folder(self, path: str) -> Path:
        """The run follows the files in it. Its making is no host's write, so no crash undoes it."""
        if self._folder is None:
            COSTLY.note()
            parent = self.glue._quorate_scratch or memory_folder()
            self._folder = Path(tempfile.mkdtemp(prefix="quorate-", dir=parent))
        folder = self._folder / path
        folder.mkdir(parents=True)
        return folder

    def _hosts(self) -> list[RunningHost]:
        return [host for group in self._groups.values() for host in group.values()]

    async def close(self) -> None:
        """Call `teardown`, and stop all hosts as a crash does."""
        try:
            if self._is_set_up:
                await _awaited(self.glue.teardown())
        finally:
            self._driver.loop.find_unretrieved()  # That of a dead host would be excused.
            for host in self._hosts():
                host.crash()
            if self._folder is not None:
                with unscheduled():
                    os.chdir(self._working_directory)  # The code may have moved into the folder.
                    shutil.rmtree(self._folder, ignore_errors=True)

    # -- steps -------------------------------------------------------------------------------------

    def select_key(self, key: int) -> None:
        """See `SelectsKey`."""
        self._key = key

    def _on_key(self) -> AbstractContextManager[None]:
        """Overlapping steps bring their own keys."""
        return on_key(self._key if KEY.get() is None else KEY.get())

    def lose_messages(self, key: int, before: Named, after: Named) -> None:
        """See `LayeredSession`."""
        with on_key(key):
            for name, network in self._networks.items():
                network.take(before[name], after[name], (), is_fault=True)

    def takes_choices(self, label: Label) -> bool:
        """See `LayeredSession`."""
        method = self._plan.step(label).method
        return method is not None and CHOICES in method.arguments.values()

    def has_open_calls(self) -> bool:
        """See `LayeredSession`."""
        return any(call.is_open for call in self._calls._made)

    def are_alike(self, first: Label, second: Label) -> bool:
        """See `LayeredSession`. Any argument may select the message that a method gets."""
        method = self._plan.step(first).method
        if method is None or PAYLOAD in (given := method.arguments.values()):
            return False
        ours, theirs = ([x for x in step.parameters if x[0] in given] for step in (first, second))
        return method == self._plan.step(second).method and ours == theirs

    async def apply(self, label: Label, before: Named, after: Named) -> object:
        """See `Session`."""
        with self._on_key(), taking_step():
            return await self._apply(label, before, after)

    async def _apply(self, label: Label, before: Named, after: Named) -> object:
        """Take a step. Only a request returns before the work that it has caused is done.

        Any other step that is refused in an overlap may have come too early, and is offered again.
        """
        self._timers.resume()
        if self._is_alone():
            self._timers.note_rest()
        if label.action in self._plan.background:
            await self._let_run(label, before, after)
            return IGNORE
        if label.kind is Kind.REQUEST:
            return await self._attempt(label, before, after)
        for attempt in count(1):
            try:
                result = await self._attempt(label, before, after)
            except StepRefused as refusal:
                is_early = self._timers.has_short_ones or not self._is_alone()
                if refusal.partly or not is_early or attempt == _ATTEMPTS:
                    raise
            else:
                break
            await self._wait_for_work()
        await self._wait_for_work()
        return result

    async def _let_run(self, label: Label, before: Named, after: Named) -> None:
        """Give a background loop rounds until the state changes. It may be waiting for a call."""
        lives = [life for life in self._driver.loop.hosts.lives.values() if not life.dead]
        for _ in range(BACKGROUND_ROUNDS):
            is_last = before == after
            try:
                await self._attempt(label, before, after)
            except StepRefused:
                is_last = True
            await self._wait_for_work()
            if is_last or self._driver.applying > 1 or any(life.dead for life in lives):
                return
            shown = await self._driver.shown()
            if differs(before, shown) or not differs(after, shown):
                return
            self._timers.resume()

    def _is_alone(self) -> bool:
        """True if no other step is under way, and no task is about to run."""
        return self._driver.applying == 1 and not any(map(task_of, self._driver.loop._ready))

    async def _attempt(self, label: Label, before: Named, after: Named) -> object:
        step = self._plan.step(label)
        taken: list[Taken] = []
        networks = {} if label.action in self._plan.background else self._networks
        try:
            for name, network in networks.items():
                taken += _taken_by(label, network, before[name], after[name])
            with self._timers.calling():
                result = await self._perform(step, label, taken)
            if self.glue._spawned:
                await self._follow_spawned()
        except StepRefused:
            put_back(taken)
            raise
        except self.glue.refusals as error:
            is_reboot = step.crashes or step.restarts or label.kind in REBOOTS
            if is_reboot or not raised_by_code(error, self.glue):
                raise
            put_back(taken)
            raise StepRefused(f"{type(error).__name__}: {error}") from error
        return self._values.result(label.action, result)

    async def _follow_spawned(self) -> None:
        """Let new tasks run until they wait, and raise the exception of one that has failed."""
        tasks = self.glue._spawned
        self.glue._spawned = []
        await self._wait_for_work()
        for task in tasks:
            if task.done() and not task.cancelled():
                task.result()

    async def _perform(self, step: StepPlan, label: Label, taken: list[Taken]) -> object:
        if crashing := self._hosts_in(step.crashes, label):
            # The crash may have struck a step, which then never ends.
            self._timers.callers &= {asyncio.current_task()}
            self.glue.crashes += 1
        for host in crashing:
            host.crash()
        packets = [one.held.payload for one in taken if isinstance(one.held.payload, Packet)]
        if label.kind is Kind.DELIVER and step.method is None and not packets:
            self._require_bytes(label, taken)
        for packet in packets:
            if label.kind not in BY_ENVIRONMENT:
                packet.deliver()
            packet.leave()
        result = None
        if step.method is not None:
            result = await self._call(step.method, label, taken)
        for host in self._hosts_in(step.restarts, label):
            if not host.is_up:
                await host.start()
        return result

    def _require_bytes(self, label: Label, taken: list[Taken]) -> None:
        if label.action in played_actions(self.glue):
            return
        if not taken:
            raise impossible(StepRefused("no such message is in flight"))
        raise TypeError(f"{label.action} has no method, so let `intercept` pass `data` to `send`")

    def _hosts_in(self, groups: tuple[str, ...], label: Label) -> list[RunningHost]:
        """The hosts of some declarations that a step concerns: those that it names, or else all."""
        if not groups:
            return []
        hosts = [pair for name in groups for pair in self._groups[name].items()]
        for _, value in label.parameters:
            argument = self._values.plain(value)
            if named := [host for member, host in hosts if member == argument]:
                return named
        is_for_all = not (label.parameters and all(self._plan.hosts[name].each for name in groups))
        return [host for _, host in hosts] if is_for_all else []

    async def _call(self, method: Method, label: Label, taken: list[Taken]) -> object:
        parameters = dict(label.parameters)

        def value(name: str) -> Any:
            if name in parameters:
                return self._values.plain(parameters[name])
            if name == CHOICES:
                return tuple(map(self._values.plain, label.choices))
            assert name == PAYLOAD
            if not taken:
                raise impossible(StepRefused("no such message is in flight"))
            return taken[0].held.payload

        return await called(partial(getattr(self.glue, method.name), **method.given(value)))

    async def _wait_for_work(self) -> None:
        """Wait until only held timers and polling loops are left."""
        self._driver.note_progress()
        await self._driver.loop.idle()
        await self._driver.pass_short_timers()
        self._timers.note_rest()

    # -- the state ---------------------------------------------------------------------------------

    def project(self) -> Any:
        """The adapter's variables, with those of its networks and of `CrashRestart`."""
        if inspect.iscoroutinefunction(self.glue.project):
            return self._awaited_state()
        with assigned(IS_PROJECTING, True), self._on_key():
            return self._completed(self.glue.project())

    async def _awaited_state(self) -> Any:
        with assigned(IS_PROJECTING, True), self._on_key():
            return self._completed(await self.glue.project())

    def _completed(self, state: Any) -> Any:
        if not isinstance(state, Mapping):
            return state  # The caller refuses it.
        items = {**self._inherited(), **state}
        shown = {name: self._values.shown(name, item) for name, item in items.items()}
        networks = {name: x.shown(self._initial[name]) for name, x in self._networks.items()}
        return networks | shown

    def _inherited(self) -> dict[str, Any]:
        if not self._groups or not {"up", "crashes"} <= self._values.inherited:
            return {}
        hosts = {member: x for group in self._groups.values() for member, x in group.items()}
        up = {
            name: hosts[name].is_up if name in hosts else IGNORE for name in self.glue.initial["up"]
        }
        return {"up": up, "crashes": self.glue.crashes}


def _taken_by(label: Label, network: Network, before: Value, after: Value) -> list[Taken]:
    """Let a network follow a step, and return the messages that the step concerns."""
    if label.kind is Kind.DUPLICATE:
        network.duplicate(before, after)
        return []
    arguments = [*(value for _, value in label.parameters), *label.choices]
    return network.take(before, after, arguments, is_fault=label.kind in BY_ENVIRONMENT)


async def _awaited(result: Any) -> None:
    if inspect.isawaitable(result):
        await result
