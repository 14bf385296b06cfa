"""Keeps known mistakes out of a core: asked for flaws, it becomes an instance of a subclass.

    class Acceptor:                                      # acceptor.py
        def __init__(self, options):
            switch_to_flawed(self, options.flaws)

    class FlawedAcceptor(Acceptor, Flawed, of=Acceptor):   # flaws.py
        def _may_vote(self, state, ballot):
            return self.has(Flaw.ACCEPT_WITHOUT_CHECK) or super()._may_vote(state, ballot)

The package's `__init__` imports `flaws.py`; the core does not.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from dataclasses import is_dataclass
from functools import cache
from types import new_class
from typing import Any

from .errors import LocalError


class FlawedVariant:
    """Mixin for the subclass that holds the known mistakes of the class named by `of`.

    `switch_to_flawed` does not call its `__init__`, so extra state needs immutable class-level
    defaults.
    """

    _flaws: frozenset[Hashable] = frozenset()
    _correct: type

    def __init_subclass__(cls, of: Any = None, **options: Any) -> None:
        """Register the class as the flawed variant of `of`."""
        super().__init_subclass__(**options)
        if of is not None:
            of._flawed_variant = cls
            cls._correct = of

    def has(self, flaw: Hashable) -> bool:
        """True if a flaw is switched on."""
        return flaw in (self._flaws or getattr(self, "flaws", frozenset()))


def switch_to_flawed(core: object, flaws: Iterable[Hashable]) -> None:
    """Turn an object into its flawed variant, unless `flaws` is empty.

    Call it first in `__init__`, so that it also covers recovery, and subclasses with other
    constructors. A subclass keeps its overrides, and their `super()` reaches the flawed methods.
    Raises LocalError if the class has no flawed variant.
    """
    kind: type = type(core)
    if chosen := frozenset(flaws):
        object.__setattr__(core, "__class__", _variant(kind))
        # Options are copied field by field, so they must have no other state.
        if not (is_dataclass(core) and getattr(core, "flaws", None) == chosen):
            object.__setattr__(core, "_flaws", chosen)
    elif "_correct" in vars(kind) and is_dataclass(core) and isinstance(core, Hashable):
        # `replace(options, flaws=frozenset())` must equal options that never had flaws.
        object.__setattr__(core, "__class__", vars(kind)["_correct"])


@cache
def _variant(kind: type) -> type:
    """The subclass of `kind` that has the flaws of all its bases."""
    known = [one for base in kind.__mro__ if (one := vars(base).get("_flawed_variant"))]
    if not known:
        raise LocalError(f"{kind.__name__} has no flawed variant: import the module of its flaws")
    variant = kind
    for flawed in known:
        if issubclass(flawed, variant):
            variant = flawed
        elif not issubclass(variant, flawed):
            variant = _combined(kind, variant, flawed)
    return variant


def _combined(kind: type, *bases: type) -> type:
    # Pickle cannot find a generated class by name, so instances refer to `kind` instead.
    body = {
        "_correct": kind,
        "__module__": kind.__module__,
        "__reduce__": lambda self: (_blank, (kind,), self.__getstate__()),
    }
    return new_class(kind.__name__, bases, exec_body=lambda names: names.update(body))


def _blank(kind: type) -> object:
    return object.__new__(_variant(kind))
