"""Records what one's own clients ask and are answered, from threads or asyncio tasks."""

from __future__ import annotations

import functools
import inspect
import json
import sys
import threading
import time
from collections.abc import Awaitable, Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from os import PathLike
from pathlib import Path
from typing import Any, TypeVar, cast
from weakref import WeakKeyDictionary

from quorate.support.annotations import signature_of
from quorate.support.errors import UsageError
from quorate.support.outputs import forms, write_output

from .fields import RESPONSE
from .models import MODELS
from .values import frozen, thawed

T = TypeVar("T")
Errors = type[BaseException] | tuple[type[BaseException], ...]

_ACKNOWLEDGED = {
    f for one in MODELS.values() for f, x in one.signatures.items() if x.answers.means_done
}


@dataclass
class PendingCall:
    """An operation that is under way. Set `result` to the answer, and `node` to who gave it."""

    result: Any = None
    node: Any = None


class Recorder:
    """A history in the making. Each thread or task is a process.

    An exception leaves an operation open for ever, since it may still take effect. Only those in
    `fails`, which can also be set as an attribute, say that it did not happen.
    """

    def __init__(self, *, fails: Errors = ()) -> None:
        # The garbage collector may end an abandoned call while the lock is held.
        self.fails = fails
        self._lock = threading.RLock()
        self._events: list[dict[str, Any]] = []
        self._idle: WeakKeyDictionary[Any, int] = WeakKeyDictionary()
        self._processes = 0

    @property
    def events(self) -> list[dict[str, Any]]:
        """The events so far, with Jepsen's keys."""
        with self._lock:
            return list(self._events)

    def _add(
        self, process: int | str, kind: str, f: str, key: Any, value: Any, node: Any = None
    ) -> None:
        event = {"process": process, "type": kind, "f": f, "value": _data(value)}
        if kind == "ok" and f in _ACKNOWLEDGED and not isinstance(value, int | None):
            event[RESPONSE] = type(value).__name__
        if key is not None:
            event["key"] = _data(key)
        if node is not None:
            event["node"] = _data(node)
        with self._lock:
            # A coarse clock repeats itself, and equal times would let operations overlap.
            least = self._events[-1]["time"] + 1 if self._events else 0
            self._events.append(event | {"time": max(time.monotonic_ns(), least)})

    @contextmanager
    def call(
        self, f: str, value: Any = None, *, key: Any = None, node: Any = None
    ) -> Iterator[PendingCall]:
        """Record the operation that the block carries out. The block may `await`.

        For example: `with recorder.call("get", key="a") as call: call.result = client["a"]`.
        """
        owner = _owner()
        made = PendingCall(node=node)
        with self._lock:
            process = self._idle.pop(owner, self._processes)
            self._processes += process == self._processes
        self._add(process, "invoke", f, key, value, node)
        try:
            yield made
        except self.fails:
            self._add(process, "fail", f, key, value, made.node)
            self._idle[owner] = process
            raise
        except BaseException:
            # As in Jepsen, this process ends here.
            self._add(process, "info", f, key, value, made.node)
            raise
        self._add(process, "ok", f, key, made.result, made.node)
        self._idle[owner] = process

    def wrap(self, client: T, *, keyed: bool = False, on_node: Any = None, **names: str) -> T:
        """A stand-in for a client that records each call of a public method, `async` or not.

        The method's name is `f`, unless `names` gives another: `set="put"`. With `names`, only
        these methods are recorded. The positional arguments are the value, a list if there are
        several. With `keyed`, the first is the key. Keyword arguments count if they are required,
        or named `key` or `value`. A call that returns a future ends when the future does.
        `on_node` names the node that the client talks to.

        The stand-in supports neither `with` nor subscripts. Record those, and answers that need
        unpacking, with `call`.
        """
        for name in names:
            if not callable(getattr(client, name, None)):
                raise UsageError(f"{type(client).__name__} has no method {name} to record")
        recording = functools.partial(self._recording, keyed, on_node)
        return cast(T, _RecordingProxy(client, recording, names))

    def _recording(
        self, keyed: bool, node: Any, f: str, method: Callable[..., Any]
    ) -> Callable[..., Any]:
        def recorded(*given: Any, **options: Any) -> Any:
            every = _positional(method, given, options)
            key, rest = (every[0], every[1:]) if keyed and every else (None, every)
            value = rest[0] if len(rest) == 1 else rest or None
            with ExitStack() as failing:
                made = failing.enter_context(self.call(f, value, key=key, node=node))
                result = method(*given, **options)
                block = failing.pop_all()
            if all(hasattr(type(result), name) for name in ("add_done_callback", "result", "done")):
                if result.done():
                    _settled(block, made, result)
                else:
                    result.add_done_callback(functools.partial(_settled, block, made))
                return result
            if inspect.isawaitable(result):
                return _finished(block, made, result)
            with block:
                made.result = result
            return result

        async def when_awaited(*given: Any, **options: Any) -> Any:
            return await recorded(*given, **options)

        return when_awaited if inspect.iscoroutinefunction(method) else recorded

    def fault(self, name: str, value: Any = None) -> None:
        """Note a fault, such as a partition. It is drawn, and changes no verdict."""
        self._add("nemesis", "info", name, None, value)

    def save(self, path: str | PathLike[str]) -> None:
        """Write the events as JSON lines, which `quorate histories` reads.

        Raises FileExistsError for a file that is no such history.
        """
        rows = ({name: thawed(one) for name, one in event.items()} for event in self.events)
        write_output(Path(path), "".join(json.dumps(row) + "\n" for row in rows), forms.HISTORY)


def _data(value: Any) -> Any:
    """A copy of a value, with the text of each object that is no data, such as a UUID."""
    try:
        return frozen(value, repr)
    except RecursionError:  # A server's response may refer to itself.
        return repr(value)


def _settled(block: ExitStack, made: PendingCall, future: Any) -> None:
    """End a call whose future is done. The exception stays in the future, for the caller."""
    try:
        made.result = future.result()
    except BaseException:  # noqa: BLE001
        block.__exit__(*sys.exc_info())
    else:
        block.close()


async def _finished(block: ExitStack, made: PendingCall, answer: Awaitable[Any]) -> Any:
    with block:
        made.result = await answer
    return made.result


def _positional(method: Any, given: tuple[Any, ...], options: dict[str, Any]) -> tuple[Any, ...]:
    """The arguments, with `key`, `value` and the required ones that are given by name."""
    if not options:
        return given
    try:
        later = list(signature_of(method).parameters.values())[len(given) :]
    except ValueError:  # a built-in one
        later = []
    usual = ("key", "value")
    names = [one.name for one in later if one.default is one.empty or one.name in usual]
    return *given, *(options[name] for name in dict.fromkeys((*names, *usual)) if name in options)


def _owner() -> object:
    """The current task, or else the current thread."""
    asyncio = sys.modules.get("asyncio")
    running = asyncio and asyncio._get_running_loop() and asyncio.current_task()
    return running or threading.current_thread()


class _RecordingProxy:
    def __init__(self, client: Any, recording: Callable[..., Any], names: dict[str, str]) -> None:
        vars(self)["_RecordingProxy__parts"] = client, recording, names

    def __getattr__(self, name: str) -> Any:
        client, recording, names = self.__parts
        found = getattr(client, name)
        wanted = name in names if names else not name.startswith("_")
        return recording(names.get(name, name), found) if wanted and callable(found) else found

    def __setattr__(self, name: str, value: Any) -> None:
        setattr(self.__parts[0], name, value)
