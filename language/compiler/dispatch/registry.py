"""Tables with which handlers register themselves. A look-up imports an extension on demand."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator
from typing import Generic, TypeVar

from ...base.hooks import load

K = TypeVar("K", bound=Hashable)
M = TypeVar("M", bound=Hashable)
V = TypeVar("V")

EXTENSIONS = {
    "bitwise": (
        "builtins.int.BitAnd builtins.int.BitOr builtins.int.BitXor builtins.int.LShift "
        "builtins.int.RShift builtins.int.Pow builtins.int.MatMult"
    ),
    "closures": "ast.FunctionDef",
    "exceptions": "ast.Try",
    "floats": "math statistics builtins.float builtins.round",
    "introspection": "builtins.getattr builtins.hasattr builtins.type",
    "iterators": (
        "itertools builtins.filter builtins.iter builtins.map builtins.reversed builtins.zip"
    ),
    "library.bisection": "bisect",
    "library.copying": "copy",
    "library.counters": "collections.Counter",
    "library.default_dicts": "collections.defaultdict",
    "library.flags": "enum.Flag",
    "library.heaps": "heapq",
    "library.operator_functions": "operator",
    "library.ordered_dicts": "collections.OrderedDict",
    "library.reduction": "functools.reduce math.prod",
    "patterns": "ast.MatchSequence ast.MatchMapping",
    "slicing": "builtins.list.Mult builtins.tuple.Mult",
    "strings": (
        "ast.JoinedStr builtins.str builtins.repr builtins.format builtins.chr builtins.ord "
        "builtins.bin builtins.hex builtins.int.bit_count builtins.int.bit_length "
        "math.gcd math.lcm"
    ),
}
"""The modules, classes, functions, methods or operators whose table entries an extension makes."""

_CLAIMANTS = {key: name for name, keys in EXTENSIONS.items() for key in keys.split()}


def claimant(key: object) -> str | None:
    """The extension that claims a function, a class, or a class with a method or an operator."""
    owner, member = key if type(key) is tuple and len(key) == 2 else (key, "")
    owner = getattr(owner, "__objclass__", owner)
    if isinstance(bound := getattr(owner, "__self__", None), type):
        owner = bound
    module = str(getattr(owner, "__module__", "")).lstrip("_").removesuffix(".integer")  # of math
    name = f"{module}.{str(getattr(owner, '__qualname__', '')).partition('.')[0]}"
    member = member.__name__ if isinstance(member, type) else member if type(member) is str else ""
    return _CLAIMANTS.get(f"{name}.{member}") or _CLAIMANTS.get(name) or _CLAIMANTS.get(module)


class HandlerTable(Generic[K, V]):
    """Handlers by key. A key has one handler, so the order of registration means nothing."""

    def __init__(self) -> None:
        self._entries: dict[K, V] = {}

    def add(self, key: K, handler: V) -> None:
        """Make an entry."""
        if self._entries.setdefault(key, handler) is not handler:
            raise ValueError(f"{key!r} has a handler already")

    def entry(self, *keys: K) -> Callable[[V], V]:
        """Decorate the handler of some keys."""

        def register(handler: V) -> V:
            for key in keys:
                self.add(key, handler)
            return handler

        return register

    def get(self, key: K) -> V | None:
        """The handler of a key, if the core or an extension has one."""
        try:
            found = self._entries.get(key)
        except TypeError:  # A spec may call any object, also one without a hash.
            return None
        if found is None and (extension := claimant(key)) and load(extension):
            return self._entries.get(key)
        return found

    def inherited(self: HandlerTable[type, V], cls: type) -> V | None:
        """The handler of a class, or else of its nearest base."""
        return self._entries.get(cls) or next(filter(None, map(self.get, cls.__mro__)), None)

    def members(self: HandlerTable[tuple[type, M], V], cls: type, member: M) -> Iterator[V]:
        """The handlers of a method or an operator: that of a class, then those of its bases."""
        return filter(None, (self.get((base, member)) for base in cls.__mro__))

    def __iter__(self) -> Iterator[K]:
        return iter(self._entries)
