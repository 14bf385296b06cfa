"""The hosts of a `System`: their declarations, their lives, and the way to their code."""

from __future__ import annotations

import inspect
from collections.abc import Awaitable, Callable, Coroutine, Iterator, Mapping
from contextvars import ContextVar
from dataclasses import dataclass
from functools import partial
from typing import Any, Generic, Protocol, TypeVar, cast, overload

from quorate.support.suggestions import unknown
from quorate.traces.partial_states import IGNORE

from ..adapter import StepRefused
from ..event_loop.threaded.threads import in_thread, local
from ..evidence.record import impossible
from ..host import Host
from .firings import FIRINGS, Firing
from .keys import KEY, on_key

__tracebackhide__ = True  # for pytest

T = TypeVar("T")

IS_PROJECTING = ContextVar("is projecting", default=False)
"""While it is true, the code is only read, and so no host is entered."""


class HostDown(StepRefused, ConnectionRefusedError):
    """A call of a host that is down. Another host's code may handle it as a refused connection."""


async def called(function: Callable[[], Any]) -> Any:
    """The result of a function of the adapter. In threaded code, a plain one gets a thread."""
    service = local.threads.service
    needs_thread = service and service.takes_steps and not inspect.iscoroutinefunction(function)
    within_step = partial(_within_step, KEY.get(), FIRINGS.get(), function)
    result = await in_thread(within_step) if needs_thread else function()
    return await result if inspect.iscoroutine(result) else result


def _within_step(key: int | None, firings: list[Firing] | None, function: Callable[[], T]) -> T:
    """A thread does not inherit its task's context."""
    FIRINGS.set(firings)
    with on_key(key):
        return function()


@dataclass(frozen=True)
class HostDeclaration(Generic[T]):
    """The result of `@host`. In a run, the adapter's attribute is a `T`."""

    start: Callable[..., Any]
    each: str
    crash: tuple[str, ...]
    restart: tuple[str, ...]

    def __get__(self, adapter: object, owner: type) -> T:
        return cast(T, self)


class _OneHost(Protocol):
    @overload
    def __call__(self, start: Callable[..., Awaitable[T]], /) -> HostDeclaration[T]: ...
    @overload
    def __call__(self, start: Callable[..., T], /) -> HostDeclaration[T]: ...


class _EachHost(Protocol):
    @overload
    def __call__(self, start: Callable[..., Awaitable[T]], /) -> HostDeclaration[HostGroup[T]]: ...
    @overload
    def __call__(self, start: Callable[..., T], /) -> HostDeclaration[HostGroup[T]]: ...


Actions = str | tuple[str, ...]


@overload
def host(start: Callable[..., Awaitable[T]], /) -> HostDeclaration[T]: ...
@overload
def host(start: Callable[..., T], /) -> HostDeclaration[T]: ...
@overload
def host(*, crash: Actions = (), restart: Actions = ()) -> _OneHost: ...
@overload
def host(*, each: str, crash: Actions = (), restart: Actions = ()) -> _EachHost: ...
def host(
    start: Callable[..., Any] | None = None,
    /,
    *,
    each: str = "",
    crash: Actions = (),
    restart: Actions = (),
) -> Any:
    """Declare a process of your system, by the method that starts it and returns its object.

    Quorate calls the method at the beginning of a run, and again for each restart. It may take
    `name`, and `folder`, a `Path` that outlasts crashes. With `each`, there is one host for every
    member of that set of the spec. `crash` and `restart` name the actions that concern the host.

    You can often leave `crash` and `restart` out. A step such as `crash(server2)` then strikes
    the host of that name among those with `each`, and a step without arguments strikes the only
    host without `each`. Hosts that name their actions are struck by no others.

    The adapter's attribute stands for the host's present object, and is false while the host is
    down. Its methods run inside the host, but those of an object behind it do not, as in
    `self.shop.store.save()`. A call of a host that is down raises a `ConnectionRefusedError`, which
    refuses the step unless the code handles it.
    """

    def declare(start: Callable[..., Any]) -> HostDeclaration[Any]:
        return HostDeclaration(start, each, _listed(crash), _listed(restart))

    return declare if start is None else declare(start)


def _listed(actions: Actions) -> tuple[str, ...]:
    return (actions,) if isinstance(actions, str) else tuple(actions)


class RunningHost:
    """A host in one run. Only it refers to the object of the present life."""

    def __init__(self, name: str, make: Callable[[], Any]) -> None:
        self.name = name
        self.is_up = False
        self.proxy = HostProxy(self)
        self._make = make
        self._object: Any = None

    async def start(self) -> None:
        """Begin a life."""
        if inspect.iscoroutinefunction(self._make):
            self._object = await self.within(self._make)
        else:
            self._object = await called(lambda: self.call(self._make))
        if self._object is None:
            raise TypeError(f"the method that starts {self.name} has to return its object")
        self.is_up = True

    def crash(self) -> None:
        """End the present life."""
        Host(self.name).crash()
        self.is_up = False
        self._object = None

    @property
    def code(self) -> Any:
        """The object of the present life. Raises HostDown."""
        if self.is_up:
            return self._object
        if IS_PROJECTING.get():
            raise TypeError(
                f"{self.name} is down, so `project` cannot read it: use `each`, or write "
                "`self.NAME.value if self.NAME else IGNORE`"
            )
        raise impossible(HostDown(f"{self.name} is down"))

    def call(self, function: Callable[[], Any]) -> Any:
        """Call a plain function inside the host. A coroutine that it returns runs there too."""
        with Host(self.name):
            result = function()
        return self.within(lambda: result) if inspect.iscoroutine(result) else result

    async def within(self, function: Callable[[], Coroutine[Any, Any, Any]]) -> Any:
        """Call a coroutine function inside the host."""
        with Host(self.name):
            return await function()


class HostProxy:
    """Stands for the present object of a host, and is true while the host is up."""

    def __init__(self, host: RunningHost) -> None:
        vars(self)["_quorate_host"] = host

    def __getattr__(self, name: str) -> Any:
        host: RunningHost = self._quorate_host
        found = getattr(host.code, name)
        if inspect.isroutine(found) and not IS_PROJECTING.get():
            return HostMethod(host, name, found)
        return found

    def __setattr__(self, name: str, value: object) -> None:
        setattr(self._quorate_host.code, name, value)

    def __bool__(self) -> bool:
        return bool(self._quorate_host.is_up)

    def __repr__(self) -> str:
        return f"<host {self._quorate_host.name}>"


class HostMethod:
    """A method of a host's object. A call goes to the present life, and runs inside the host."""

    def __init__(self, host: RunningHost, name: str, method: Callable[..., Any]) -> None:
        self.host = host
        self.name = name
        self.code = getattr(inspect.unwrap(method), "__code__", None)
        self._is_async = inspect.iscoroutinefunction(method)

    def __call__(self, *args: Any, **options: Any) -> Any:
        """Call the method. Raises HostDown."""
        if self._is_async:
            return self._awaited(args, options)
        method = getattr(self.host.code, self.name)
        return self.host.call(lambda: method(*args, **options))

    async def _awaited(self, args: tuple[Any, ...], options: dict[str, Any]) -> Any:
        method = getattr(self.host.code, self.name)
        return await self.host.within(lambda: method(*args, **options))


def host_behind(target: object) -> RunningHost:
    """The host of a proxy or of its method. Raises TypeError for anything else."""
    if isinstance(target, HostMethod):
        return target.host
    if isinstance(target, HostProxy):
        return cast(RunningHost, target._quorate_host)
    raise TypeError(f"{target!r} is neither a host of the adapter nor a method of one")


class HostGroup(Mapping[Any, T]):
    """The hosts of `@host(each=...)`, by the names of the spec's nodes."""

    def __init__(self, hosts: Mapping[Any, RunningHost]) -> None:
        self._hosts = hosts

    def __getitem__(self, name: Any) -> T:
        if name not in self._hosts:
            raise KeyError(str(unknown("host", str(name), map(str, self._hosts))))
        return cast(T, self._hosts[name].proxy)

    def __iter__(self) -> Iterator[Any]:
        return iter(self._hosts)

    def __len__(self) -> int:
        return len(self._hosts)

    def each(self, read: Callable[[T], Any]) -> dict[Any, Any]:
        """Read a value from each host, for `project`. That of a host that is down is `IGNORE`."""
        hosts = self._hosts.items()
        return {name: read(host.code) if host.is_up else IGNORE for name, host in hosts}

    def up(self) -> dict[Any, bool]:
        """True for each host that is running."""
        return {name: host.is_up for name, host in self._hosts.items()}
