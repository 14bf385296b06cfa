"""Refuses a spec in which one step gives an object a second place, and a later one could tell.

The state keeps copies. `sharing.py` guards that within a step. Across steps it is the rule of the
language, except where the author relies on identity: with `is`, or with a class that has no `==`.
Other such specs are accepted, and the second opinion finds where they differ.
A variable without annotation cannot start with a shared object and change it.
The copy in a tagged tuple is frozen, so hashing such a tuple could tell too.
"""

from __future__ import annotations

import ast
from collections import Counter, deque
from collections.abc import Iterator
from functools import cached_property
from itertools import islice, product

from ...base.diagnostics import Code, DiagnosticSink
from ...declare.computed import parts_of
from ...declare.members import spec_classes
from ...declare.records import has_identity
from ...ir.nodes import SourceSpan
from ...ir.types import Type
from ...schema.hashability import ADVICE
from ...schema.shape import SpecSchema
from ..core.alias_facts import AliasTable, Root, local_of
from ..core.builder import Builder
from ..core.context import CompileUnit
from ..core.typing_rules import is_table
from . import sharing
from .class_uses import CollectionUses
from .sharing import ClassesOfConstants, CopyingAssignments

_ANEW = "build each value anew: `[[] for _ in ...]`, `copy.deepcopy(...)`, or a line for each"
_BY_KEY = "keep the object in one place and its key or index in the other, or store a copy"
_OR_DECLARE = (
    "build each value anew where it is stored, as in `[[] for _ in ...]`; "
    "if nothing is shared, annotate the variable in the class"
)


class IsOperatorUses(dict[str, SourceSpan]):
    """The forms of the objects that one round compares with `is`."""


def note_identity(body: Builder, kind: Type, node: ast.expr) -> None:
    """Note an `is` that compares places."""
    body.unit[IsOperatorUses].update(dict.fromkeys(sharing.own_forms(kind), body.span(node)))


class AliasingReport:
    """Collects, by the form of an object, the lines that share, compare and change it."""

    def __init__(self, shape: SpecSchema) -> None:
        self._shape = shape
        self.start: CompileUnit | None = None  # that of the `@start` methods
        self._started: dict[tuple[str, str], SourceSpan] = {}  # by variable and form
        self._possible: dict[str, SourceSpan] = {}
        self._evident: dict[str, SourceSpan] = {}
        self._identified: dict[str, SourceSpan] = {}
        self._changed: dict[tuple[Root, str], SourceSpan] = {}  # by variable and form
        self._constants: set[str] = set()  # the classes of which a constant holds objects
        self._boxed: SourceSpan | None = None
        self._hashed: SourceSpan | None = None
        self._inferred = shape.unannotated

    def note(self, body: Builder) -> None:
        """Take note of a translated unit."""
        unit = body.unit
        self._boxed = self._boxed or unit[CollectionUses].boxes_mutable
        self._hashed = self._hashed or unit[CollectionUses].hashes_tagged
        self._identified |= unit[IsOperatorUses]
        self._constants |= unit[ClassesOfConstants]
        for (site, forms, _), token in unit[CopyingAssignments].tokens.items():
            if len(unit[AliasTable].places.get(token, ())) > 1:
                self._possible |= dict.fromkeys(forms, site[-1])
                evident = sharing.stays_twice(body, token, forms, starting=unit is self.start)
                self._evident |= dict.fromkeys(forms if evident else (), site[-1])
                if unit is self.start and (evident or sharing.may_repeat(unit, token)):
                    names = sharing.variables_with(unit, token) & self._inferred
                    self._started |= dict.fromkeys(product(names, forms), site[-1])
        for at, site in dict(unit[AliasTable].changes).items():
            for end in range(2, len(at) + 1):
                forms = sharing.forms_changed(body, at[:end])
                self._changed |= {(at[0], form): site[-1] for form in forms}

    def judge(self, sink: DiagnosticSink) -> None:
        """Note an error for the first use that plain Python may answer in another way."""
        if self._boxed and self._hashed and not sink.all():
            message = f"this has no hash in Python if it holds the value of line {self._boxed.line}"
            sink.error(Code.TYPE, message, self._hashed, ADVICE)
        for verb, span, store in islice(self._conflicts(), 1):
            advice = _OR_DECLARE if store in self._started.values() else _BY_KEY
            cause = f"line {store.line}" if store else "the class body"
            message = (
                f"this {verb} an object that {cause} may have put in two places: "
                "Python has one object, but the state keeps copies"
            )
            sink.error(Code.ALIAS, message, span, advice if store else _ANEW)

    def _conflicts(self) -> Iterator[tuple[str, SourceSpan, SourceSpan | None]]:
        for form, span in sorted(self._identified.items()):
            if form in self._possible or self._starts_shared(form, *self._shape.variables):
                yield "compares", span, self._possible.get(form)
        for (name, form), span in sorted(self._changed.items(), key=_locals_first):
            if form in self._evident and has_identity(self._shape.resolver.records.get(form)):
                yield "changes", span, self._evident[form]
            elif form in self._constants and form in self._possible:
                yield "changes", span, self._possible[form]
            if not isinstance(name, str):
                continue
            if (name, form) in self._started:
                yield "changes", span, self._started[name, form]
            if name in self._inferred and self._starts_shared(form, name):
                yield "changes", span, None

    def _starts_shared(self, form: str, *names: str) -> bool:
        """True if a variable starts with an object of a form's class that has another place."""
        starts = (one for name in names for one in parts_of(self._shape.variables[name].initial))
        shared = (one for one in starts if self._counts[id(one)] > 1)
        return any(_class_name(one) == form.split()[0] for one in shared)

    @cached_property
    def _counts(self) -> Counter[int]:
        shape = self._shape
        values = {n: v for cls in spec_classes(shape.spec) for n, v in vars(cls).items()}
        others = (v for n, v in values.items() if n not in shape.variables and n[:2] != "__")
        tables = (one for one in others if is_table(one) and not isinstance(one, range))
        every = [*tables, *(one.initial for one in shape.variables.values())]
        return Counter(map(id, list(parts_of(every))))


def _locals_first(change: tuple[tuple[Root, str], SourceSpan]) -> tuple[bool, str, str]:
    (root, form), _ = change
    return isinstance(root, str), local_of(root) or str(root), form


def _class_name(value: object) -> str:
    if isinstance(value, deque | dict):
        return "dict" if isinstance(value, dict) else "list"
    return type(value).__name__
