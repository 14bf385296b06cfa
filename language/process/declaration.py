"""`@process` and `point`, as the author of a spec writes them."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Coroutine, Generator
from dataclasses import dataclass
from typing import Any, Concatenate, Generic, Literal, ParamSpec, Self, overload

from quorate.support.errors import UsageError

from ..base.kinds import Kind
from ..declare.declarations import action, mark_given_by, mark_of
from ..declare.processes import expansion_of

P = ParamSpec("P")
OnCrash = Literal["restart", "end"]


@dataclass(frozen=True)
class YieldPoint:
    """The object that a real coroutine yields at a point, if somebody steps it by hand."""

    name: str
    until: Callable[[], object] | None

    def __await__(self) -> Generator[YieldPoint, None, None]:
        yield self


def point(
    name: str = "", *, until: Callable[[], object] | None = None, kind: object = action
) -> YieldPoint:
    """A place at which others may run: a process awaits it, and that ends its step.

    Claims and traces know the point by its `name`. With `until=lambda: ...`, the process goes
    on only in a state in which that is true. `kind`, such as `timeout`, is that of the next step.
    """
    return YieldPoint(name, until)


def kind_of(decorator: object) -> Kind | None:
    """The kind of step that a decorator such as `timeout` stands for."""
    mark = mark_given_by(decorator)
    return mark.kind if mark and isinstance(mark.kind, Kind) else None


class ProcessInstances(Generic[P]):
    """`self.worker`: the instances of a process, each named by its arguments.

    `self.worker.pc` and `self.worker.LOCAL` are their program counters and locals.
    """

    def __init__(self, spec: object, declared: ProcessMethod[P]) -> None:
        self._spec = spec
        self._process = declared

    def __getattr__(self, name: str) -> Any:
        own = self._process.__name__
        expansion = expansion_of(type(self._spec))
        dies = own in expansion.tables and name in expansion.tables[own].locals
        if dies and (own, name) not in expansion.members:
            raise UsageError(f"{name} is not kept everywhere: read it as `self.{own}.{name}`")
        return getattr(self._spec, f"{own}_{name}")

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> Coroutine[Any, Any, Any]:
        """The real coroutine."""
        return self._process.function(self._spec, *args, **kwargs)

    def at(self, name: str, /, *args: P.args, **kwargs: P.kwargs) -> bool:
        """True if the instance waits at a point of this name."""
        return bool(self.__getattr__("at")(name, *args, **kwargs))

    def ended(self, *args: P.args, **kwargs: P.kwargs) -> bool:
        """True if the instance has ended."""
        return bool(self.__getattr__("ended")(*args, **kwargs))

    def stop(self, *args: P.args, **kwargs: P.kwargs) -> None:
        """End the instance where it is. No `finally` runs."""
        self.__getattr__("stop")(*args, **kwargs)

    def reset(self, *args: P.args, **kwargs: P.kwargs) -> None:
        """Put the instance back to its beginning. No `finally` runs."""
        self.__getattr__("reset")(*args, **kwargs)


class ProcessMethod(Generic[P]):
    """A method with `@process`."""

    def __init__(
        self, function: Callable[..., Coroutine[Any, Any, Any]], kind: Kind, on_crash: OnCrash
    ) -> None:
        self.function = function
        self.kind = kind
        self.on_crash = on_crash
        self.__name__ = function.__name__
        self.__doc__ = function.__doc__

    def __set_name__(self, owner: type, name: str) -> None:
        self.__name__ = name

    @overload
    def __get__(self, spec: None, owner: type) -> Self: ...
    @overload
    def __get__(self, spec: object, owner: type) -> ProcessInstances[P]: ...
    def __get__(self, spec: object, owner: type) -> Self | ProcessInstances[P]:
        return self if spec is None else ProcessInstances(spec, self)

    def __call__(self, spec: Any, *args: P.args, **kwargs: P.kwargs) -> Coroutine[Any, Any, Any]:
        """The real coroutine."""
        return self.function(spec, *args, **kwargs)


@overload
def process(
    function: Callable[Concatenate[Any, P], Coroutine[Any, Any, Any]], /
) -> ProcessMethod[P]: ...
@overload
def process(
    *, kind: object = action, on_crash: OnCrash = "restart"
) -> Callable[[Callable[Concatenate[Any, P], Coroutine[Any, Any, Any]]], ProcessMethod[P]]: ...
def process(
    function: Any = None, /, *, kind: object = action, on_crash: OnCrash = "restart"
) -> Any:
    """An `async def` that is sequential code: one instance for each value of its parameters.

    It runs atomically from one `await point()` to the next. `kind`, such as `request`, is that of
    its first step. With `CrashRestart`, a crash of its node makes it `"restart"` or `"end"`.

    A parameter can be a node, an enumeration, a bool or an int with a declared size. The first node
    among them is the one on which the process runs. A crash of that node loses the locals, and runs
    no `finally` block.

    The body can have loops, branches, `try` and `with`. It can await only points and helpers, so
    write `await point()` in place of `asyncio.sleep`. A helper is an `async def` that is not
    recursive. Define it in the spec, or above it.

    - If a `require` is false, the whole step from the last point cannot be taken.
    - As in Python, `self.count += await self.amount()` reads `self.count` before the helper runs.
    - If a `for` loop has a point, other steps can change its collection. Where Python leaves the
      effect open, the verdict is inconclusive, so loop over a copy such as `sorted(self.waiting)`.
    - An uncaught exception first runs the `finally` blocks with their points, and then fails the
      step.
    - A function or an iterator cannot be kept across a point.

    A claim can ask `self.worker.at("write", n)` and `self.worker.ended(n)`. `self.worker.seen[n]`
    is the local `seen`, or `None` before it is assigned. A step can call `self.worker.stop(n)` and
    `self.worker.reset(n)`. Nothing forces a process to go on, so a liveness property needs
    `weak_fairness(worker, per="me")`.

    Traces, logs and adapters see a process `worker(me)` as these actions and variables:

    - `worker_start(me)` is the code before the first point, if there is any.
    - `worker_write(me)` is the step from the point `write` to the next. Points without a name are
      called `point1`, `point2` and so on, or `read_point1` in the helper `read`. A second use of a
      name gives `worker_write_2`, and a clash with a local gives `worker_write_step`.
    - `worker_pc` has the point at which each instance waits, or `"start"` or `"ended"`.
    - `worker_seen` has the local `seen`. It becomes `None` once nothing can read it any more.
    - `processes_ended` changes nothing, and keeps the final state from being a deadlock.
    """
    first = kind_of(kind)
    if first is None:
        raise UsageError(f"kind is the decorator of a step, such as request; got {kind!r}")
    if on_crash not in ("restart", "end"):
        raise UsageError(f'on_crash is "restart" or "end"; got {on_crash!r}')

    def decorate(function: Any) -> ProcessMethod[Any]:
        if not inspect.iscoroutinefunction(function) or mark_of(function):
            raise UsageError("@process stands alone, right above an `async def`")
        return ProcessMethod(function, first, on_crash)

    return decorate if function is None else decorate(function)
