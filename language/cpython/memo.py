"""Remembers the result of a method by the parts of the state that it has read.

A method is a function of those: in a state that agrees on them, it would run in the same way, and
leave the other parts where they are. The parts that can be told apart are

1. a variable;
2. of a variable's `Set`, one element or the size, since every other use goes through `_items`;
3. a plain instance, with its collections but without the instances in these (its `shell`), since
   the only way to them is through its attributes.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Hashable, Iterable
from functools import lru_cache
from typing import Any

from .library import SetQuestion, WatchedSet
from .object_structure import ACCESSORS
from .snapshots import FrozenObject, Snapshot, SnapshotStore, is_set_of_values

MOST = 800_000
"""Results and branches that are kept. With more, all are forgotten."""

_MOST_READS = 64  # of one method. Beyond them, variables count as read as a whole.
_DEEPEST = 10  # objects inside one another, likewise

Path = tuple[int, ...]
"""The way from a variable to an object in it, as positions among `parts`."""
Read = tuple[int, Path | FrozenObject | SetQuestion]
"""The position of a variable, and the path of a shell, an element, or another question."""
Kept = tuple[tuple[int, "Kept"], ...]
"""The parts of a value in which a step keeps something. Without any, it keeps all of it."""


class ReadSet:
    """The parts of a state that a method has used in all its runs, in that order."""

    def __init__(self, store: SnapshotStore, *, instances: bool) -> None:
        self._store = store
        self._instances = instances
        self.parts: dict[Read, None] = {}
        self.whole: set[int] = set()
        """The variables on all of which the method depends."""
        self._fine = self._running = False
        self._unused: dict[int, tuple[Any, FrozenObject, int, Path]] = {}  # by `id`
        self._hooks: dict[type, dict[str, Callable[..., Any]]] = {}
        self._hooked: set[type] = set()

    def clear(self, *, fine: bool = False) -> None:
        """Begin anew. Without `fine`, every variable that is used counts as a whole."""
        self.parts = {}
        self.whole = set()
        # Threads would take away each other's hooks.
        self._fine = fine and threading.current_thread() is threading.main_thread()

    def taken(self) -> Iterable[Read]:
        """End the watch, and return the parts."""
        self._fine = False
        self._unused = {}
        return self.parts

    def __enter__(self) -> None:
        """Watch one run, unless `require_alive` will look at its objects."""
        self._running = self._fine and not self._store.has_weak
        self._unused = {}

    def __exit__(self, *_: object) -> None:
        self._running = False
        while self._hooked:
            cls = self._hooked.pop()
            for name in filter(vars(cls).__contains__, ACCESSORS):
                type.__delattr__(cls, name)

    def add(self, at: int) -> None:
        """Count a variable as a whole."""
        if at not in self.whole:
            self.whole.add(at)
            self.parts[at, SetQuestion.WHOLE] = None

    def widen(self, *, sets: bool = True) -> None:
        """Count each variable that was used as a whole; without `sets`, except those of a `Set`."""
        for at, asked in list(self.parts):
            if sets or asked == ():
                self.add(at)

    def restored(self, at: int, frozen: FrozenObject, value: Any) -> Any:
        """Note that a variable is read, and return the object that the method gets."""
        if self._running and is_set_of_values(frozen):
            return WatchedSet(value, at, self._asked)
        self.parts[at, ()] = None
        if self._running and self._instances and not self._store.holds_library:
            self._watch_inside(value, frozen, at, ())
        else:
            self.add(at)
        return value

    def _asked(self, at: int, asked: object) -> None:
        if asked is SetQuestion.WHOLE or at in self.whole or len(self.parts) > _MOST_READS:
            self.add(at)
        elif isinstance(asked, SetQuestion):
            self.parts[at, asked] = None
        elif element := self._store.known(asked) or self._store.immutable(asked):
            self.parts[at, element] = None
        else:
            self.add(at)

    def _watch_inside(self, value: Any, frozen: FrozenObject, at: int, path: Path) -> None:
        """Wait for the first use of each instance at the edge of a shell."""
        for place, part in enumerate(frozen.parts if frozen.shell is not frozen else ()):
            if len(path) > _DEEPEST:
                self.add(at)
            elif part.is_instance:
                one = _part_of(value, frozen, place)
                self._unused[id(one)] = one, part, at, (*path, place)
                if self._running and part.cls not in self._hooked:
                    self._hook(part.cls)
            elif part.shell is not part:
                self._watch_inside(_part_of(value, frozen, place), part, at, (*path, place))

    def _hook(self, cls: type) -> None:
        def hook(name: str) -> Callable[..., Any]:
            def accessed(one: Any, *given: Any) -> Any:
                if id(one) in self._unused:
                    self._use(id(one))
                return getattr(super(cls, one), name)(*given)

            return accessed

        if cls not in self._hooks:
            self._hooks[cls] = {name: hook(name) for name in ACCESSORS}
        self._hooked.add(cls)
        for name, method in self._hooks[cls].items():
            type.__setattr__(cls, name, method)

    def _use(self, key: int) -> None:
        value, frozen, at, path = self._unused.pop(key)
        if at in self.whole or len(self.parts) > _MOST_READS:
            self.add(at)
        else:
            self.parts[at, path] = None
            self._watch_inside(value, frozen, at, path)

    def ended(self, before: Snapshot, after: Snapshot, value_of: Callable[[int], Any]) -> None:
        """Count the unused instances that a step has moved or dropped as read."""
        while self._unused:
            key, (one, _, at, path) = next(iter(self._unused.items()))
            if at in self.whole or _is_at(one, path, value_of(at), before[at], after[at]):
                del self._unused[key]
            else:
                self._use(key)


def _part_of(value: Any, frozen: FrozenObject, place: int) -> Any:
    """A part of a list, dict or instance, past any hook."""
    if frozen.cls is list:
        return value[place]
    if frozen.cls is dict:
        return value[frozen.parts[place - 1].value]
    return object.__getattribute__(value, "__dict__")[frozen.head[3 + place]]


def _is_at(one: object, path: Path, value: Any, old: FrozenObject, new: FrozenObject) -> bool:
    """True if an object is unchanged at its place, under the same classes, names and keys."""
    for place in path:
        if not _is_alike(old, new) or place >= len(new.parts):
            return False
        if new.cls is dict and new.parts[place - 1] is not old.parts[place - 1]:
            return False
        value = _part_of(value, new, place)
        old = old.parts[place]
        new = new.parts[place]
    return value is one and new is old


def _is_alike(old: FrozenObject, new: FrozenObject) -> bool:
    return new.shell is not new and new.cls is old.cls and new.head == old.head


def kept_in(old: FrozenObject, new: FrozenObject) -> Kept | None:
    """The instances that a step has left as they were; None if there are none."""
    if new is old:
        return ()
    pairs = enumerate(zip(old.parts, new.parts, strict=False) if _is_alike(old, new) else ())
    inner = ((at, kept_in(a, b)) for at, (a, b) in pairs if a.is_instance or a.shell is not a)
    return tuple((at, kept) for at, kept in inner if kept is not None) or None


def grafted(store: SnapshotStore, new: FrozenObject, kept: Kept, old: FrozenObject) -> FrozenObject:
    """The result `new` of a step, with the parts that it keeps taken from another value."""
    parts = list(new.parts)
    for at, inner in kept:
        parts[at] = grafted(store, parts[at], inner, old.parts[at]) if inner else old.parts[at]
    return store.assembled(new.cls, new.head, tuple(parts))


class MemoByReadSet:
    """A decision tree for each method. A branch is a list, and its table has the subtrees."""

    def __init__(self) -> None:
        self._trees: dict[Hashable, Any] = {}
        self._size = 0
        self._answer = lru_cache(maxsize=1 << 18)(_answer)

    def get(self, method: Hashable, state: Snapshot) -> Any:
        """An earlier result that holds in a state too; None if there is none."""
        node = self._trees.get(method)
        while type(node) is list:
            table, at, asked = node
            if not asked:  # The commonest cases of `_key`, without the time of its call.
                node = table.get(state[at].shell)
            elif type(asked) is FrozenObject:
                node = table.get(self._answer(state[at], asked))
            else:
                node = table.get(self._key(state[at], asked))
        return node

    def put(self, method: Hashable, state: Snapshot, reads: Iterable[Read], result: object) -> None:
        """Keep a result, which is no list. The way to it tests all `reads`, and maybe more."""
        if self._size >= MOST:
            self._trees = {}
            self._size = 0
        left: dict[Read, None] = {}
        for at, asked in reads:
            is_all = asked is SetQuestion.WHOLE and state[at].shell is state[at]
            left[at, () if is_all else asked] = None
        table = self._trees
        key = method
        while type(node := table.get(key)) is list or left:
            if type(node) is not list:
                node = table[key] = [{}, *next(iter(left))]
                self._size += 1
            table, at, asked = node
            left.pop((at, asked), None)
            key = self._key(state[at], asked)
        table[key] = result
        self._size += 1

    def _key(self, value: FrozenObject, asked: Any) -> Hashable:
        if type(asked) is not tuple:
            return value if asked is SetQuestion.WHOLE else self._answer(value, asked)
        for place in asked:
            value = value.parts[place]
        return value.shell


def _answer(value: FrozenObject, asked: FrozenObject | SetQuestion) -> Hashable:
    """The declaration of a `Set`, its size, or the element that is equal to another.

    If the value has no such answer, the answer is all of it. Two NaNs are one part twice.
    """
    if not is_set_of_values(value) or len({*value.parts}) < len(value.parts):
        return (value,)
    if isinstance(asked, SetQuestion):
        return len(value.parts) if asked is SetQuestion.SIZE else value.head
    try:
        return dict(zip(value.value, value.parts, strict=True)).get(asked.value)
    except Exception:  # noqa: BLE001 - the author's `__eq__`, which the step meets again
        return (value,)
