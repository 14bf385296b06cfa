"""The functions, constants and classes of a spec as text, and digests of their meaning."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property

SYMBOL = re.compile(r"\bearlier\d+_(\w*)")
"""The identifier by which code refers to a definition. It ends with the author's name for it."""


class DefinitionKind(Enum):
    """The kinds of definition, each with the form of its `code`."""

    FUNCTION = auto()  # a `def`
    VALUE = auto()  # an expression
    ATTRIBUTE = auto()  # a list of classes and their members of one name; None is the spec
    CLASS = auto()  # `module:name`
    LIBRARY = auto()  # `module:name`
    OPAQUE = auto()  # a description, which can be compared but not run


@dataclass
class Definition:
    """A piece of a spec. `text` is for readers, and `form` is its `code` without local names."""

    name: str
    kind: DefinitionKind = DefinitionKind.OPAQUE
    code: str = ""
    form: str = ""
    text: str = ""
    reads: set[str] = field(default_factory=set)
    """The variables and parameters that it names."""
    assigns: set[str] = field(default_factory=set)
    settings: dict[str, str] = field(default_factory=dict)
    """The statements in which a `@start` or `__init__` gives attributes plain values."""
    implicit: list[str] = field(default_factory=list)
    """The definitions that it may run without naming them, such as `__lt__`."""
    types: list[str] = field(default_factory=list)
    """The declarations that lead to the classes of its values."""


def symbols_in(code: str) -> list[str]:
    """The symbols in some code, in order."""
    return [found[0] for found in SYMBOL.finditer(code)]


def readable(code: str) -> str:
    """Some code or a message, with the author's names in place of symbols."""
    return SYMBOL.sub(r"\1", code)


class Definitions(dict[str, Definition]):
    """Definitions by symbol. Each comes after those that it uses, except in a cycle."""

    def used_by(self, roots: Iterable[str], *, indirectly: bool = False) -> list[str]:
        """Some definitions and all that they name; `indirectly`, also their types and the like."""
        found = list(dict.fromkeys(roots))
        seen = set(found)
        for symbol in found:
            used = symbols_in(self[symbol].form)
            if indirectly:
                used += [*self[symbol].implicit, *self[symbol].types]
            found += [other for other in dict.fromkeys(used) if other in self and other not in seen]
            seen.update(used)
        return found

    def digest(self, symbol: str) -> str:
        """A digest that layout, comments, and the names and places of helpers do not affect."""
        numbers = {used: f"#{at}" for at, used in enumerate(self.used_by([symbol]))}
        forms = "\0".join(self[used].form for used in numbers)
        numbered = SYMBOL.sub(lambda found: numbers.get(found[0], found[0]), forms)
        return hashlib.sha256(numbered.encode(errors="backslashreplace")).hexdigest()

    @cached_property
    def by_digest(self) -> dict[str, str]:
        """A symbol for each digest. The table has to be complete."""
        return {self.digest(symbol): symbol for symbol in self}

    def reads(self, root: str) -> set[str]:
        """The variables and parameters that a definition names at any depth."""
        return {name for symbol in self.used_by([root]) for name in self[symbol].reads}

    def implicit_changes(self, root: str, later: Definitions) -> list[str]:
        """The names of the implicit uses of a definition that a later table lacks."""
        used = self.used_by([root], indirectly=True)
        implicit = dict.fromkeys(other for symbol in used for other in self[symbol].implicit)
        return [self[other].name for other in implicit if self.digest(other) not in later.by_digest]
