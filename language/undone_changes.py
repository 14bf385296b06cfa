"""Finds the steps that give a dict or a deque back the elements which a waiting loop has noted.

A loop compares the elements, so it cannot see such a change, but Python's iterator does. A trial of
the step finds it with stand-ins for these classes, which look after each change. A collection that
the step itself has made is no stand-in, and iterators of its own tell.
"""

from __future__ import annotations

import contextlib
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from itertools import islice
from typing import Any

from .base.failures import UNFOLLOWED, WHY_UNFOLLOWED, ActionDisabled
from .base.kinds import TrapKind
from .declare.processes import WATCHED_LOOPS, WaitingLoop
from .values.labels import Trap, Trapped

_ADDING = {"append", "appendleft", "extend", "extendleft", "__iadd__"}
_CHANGING = {*_ADDING, "insert", "remove", "pop", "popleft", "popitem", "clear", "rotate"}
_CHANGING |= {"reverse", "update", "setdefault", "move_to_end", "__ior__", "__imul__"}
_CHANGING |= {"__setitem__", "__delitem__"}


class _WatchedLoops(dict[tuple[str, Any], Callable[[], Any]]):
    """The loops of one trial. `undone` has the `keys` of those whose iterator has seen a change."""

    def __init__(self) -> None:
        self.undone: list[str] = []
        self._iterators: dict[tuple[str, Any], tuple[Any, list[Any], list[Iterator[Any]]]] = {}

    def __setitem__(self, key: tuple[str, Any], collection: Callable[[], Any]) -> None:
        self.ask(key)
        super().__setitem__(key, collection)
        with contextlib.suppress(Exception):  # Its place may be empty for a moment.
            if isinstance(one := collection(), dict | deque) and type(one).__module__ != __name__:
                iterators = [iter(one) for _ in range(len(one) + 1)]
                for position, iterator in enumerate(iterators):
                    deque(islice(iterator, position), maxlen=0)
                self._iterators[key] = one, [*one], iterators

    def ask(self, key: tuple[str, Any]) -> None:
        """Look at the collection of a loop when a round or a step ends, from each position."""
        one, noted, iterators = self._iterators.pop(key, ([], [], []))
        if [*one] == noted:
            with contextlib.suppress(RuntimeError):
                if all([*rest] == noted[at:] for at, rest in enumerate(iterators)):
                    return
            self.undone.append(key[0])


class UndoneChanges(dict[type, type]):
    """The stand-ins by class, and the trials of the actions of a spec with some loops."""

    def __init__(self, loops: Sequence[WaitingLoop]) -> None:
        super().__init__({set: set, frozenset: frozenset})
        self._loops = {one.keys: one for one in loops}
        self._live: Any = None  # None while no change is to be looked at
        self._found: WaitingLoop | None = None

    def get(self, cls: type, default: Any = None) -> Any:
        """The class of an object in a trial."""
        if cls not in self and issubclass(cls, dict | deque):
            names = (name for name in _CHANGING if hasattr(cls, name))
            methods = {name: self._looking(name, getattr(cls, name)) for name in names}
            self[cls] = type(cls.__name__, (cls,), {"__slots__": (), **methods})
        return super().get(cls, default)

    def trial(self, action: Callable[..., object]) -> Callable[..., None]:
        """An action that fails where another undoes a change, and is disabled elsewhere."""

        def tried(live: Any, *arguments: Any) -> None:
            token = WATCHED_LOOPS.set(watched := _WatchedLoops())
            self._found = None
            try:
                self._announce(live)
                self._live = live
                with contextlib.suppress(Exception):  # The machine knows of a false guard.
                    action(live, *arguments)
            finally:
                self._live = None
                WATCHED_LOOPS.reset(token)
            for key in watched:
                watched.ask(key)
            self._found = next(map(self._loops.get, watched.undone), self._found)
            raise Trapped(_trap(self._found)) if self._found else ActionDisabled

        return tried

    def _announce(self, live: Any) -> None:
        for loop in self._loops.values():
            kept = getattr(live, loop.keys)
            count = len(loop.process.parameters)
            for key, elements in kept.items() if count else [((), kept)]:
                if elements:
                    loop.announce(live, *([key] if count == 1 else key))

    def _looking(self, name: str, method: Callable[..., Any]) -> Callable[..., Any]:
        def changing(one: Any, /, *given: Any, **named: Any) -> Any:
            before = self._running()
            result = method(one, *given, **named)
            # These change a deque although it may look the same at all times.
            moves = name == "rotate" or (name in _ADDING and one.maxlen is not None)
            for key, (noted, now) in self._running().items():
                was_changed = key in before and before[key][1] != noted
                if now == noted and (was_changed or (moves and now == [*one])):
                    self._found = self._loops[key[0]]
            return result

        return changing

    def _running(self) -> dict[tuple[str, Any], tuple[list[Any], list[Any]]]:
        """The elements that each running loop has noted, and those that it has now."""
        live = self._live
        self._live = None
        found: dict[tuple[str, Any], tuple[list[Any], list[Any]]] = {}
        for (keys, instance), elements in () if live is None else WATCHED_LOOPS.get().items():
            noted = getattr(live, keys)
            noted = noted[instance] if self._loops[keys].process.parameters else noted
            with contextlib.suppress(Exception):  # Its place may be empty for a moment.
                found |= {(keys, instance): (noted, [*elements()])} if noted else {}
        self._live = live
        return found


def _trap(loop: WaitingLoop) -> Trap:
    why = WHY_UNFOLLOWED.replace("...", loop.text)
    return Trap(TrapKind.LIMIT, UNFOLLOWED, f"in line {loop.line}, {why}", loop.line)
