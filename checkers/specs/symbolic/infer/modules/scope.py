"""The names that a lemma can use in a module, and those that it must not bind."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from functools import cached_property
from typing import NamedTuple

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.tlaplus.core import terms
from quorate.language.tlaplus.core.structure import parts_of
from quorate.language.tlaplus.core.terms import Name, Term
from quorate.language.tlaplus.core.uses import Level, UseTable
from quorate.language.tlaplus.core.values import ModelValue, Value
from quorate.language.tlaplus.evaluation.errors import EvaluationError
from quorate.language.tlaplus.inspection.texts import source_lines, text_at
from quorate.language.tlaplus.instance import ModuleInstance
from quorate.language.tlaplus.translation.inference.notation import Vocabulary, operand

from ..atoms import hole

MOST_MEMBERS = 64
"""Members of a constant set that a lemma may name."""

_WORD = re.compile(r"\w+")
_DEFINED = re.compile(r"(\w+)\s*(?:\([^()]*\)|\[[^\[\]]*\])?\s*==(?!=)")


class OpenTerm(NamedTuple):
    """A term with the names of its holes."""

    term: Term
    names: tuple[Name, ...]


class ModuleScope(Vocabulary):
    """The scope at the end of a module.

    Only the actions, the constraint and the goals are read, so that a lemma owes nothing to an
    invariant that the module happens to define. `sets` has their constant sets by text, the
    declared ones first. `domains` are the texts of those over which something is bound.
    """

    def __init__(self, instance: ModuleInstance, goals: Sequence[str]) -> None:
        specification = instance.specification
        super().__init__(specification.module, {})
        self.evaluator = instance.module_evaluator
        self.uses = UseTable()
        roots = [specification.init, specification.constraint]
        roots += [action.body for action in specification.actions]
        roots += [claim.predicate for claim in specification.claims if claim.name in goals]
        self.roots: tuple[Term, ...] = tuple(root for root in roots if root is not None)
        self.domains: set[str] = set()
        self.strings: set[str] = set()
        self.numbers: set[int] = set()
        self.operators: set[str] = set()
        self._names: dict[ModelValue, str] = {}
        self._tried: set[str] = set()
        for name in self.module.constants:
            self._note(name)
        for part in parts_of(self.roots):
            self._read(part)

    def _read(self, part: object) -> None:
        match part:
            case terms.Literal(str() as text):
                self.strings.add(text)
            case terms.Literal(int() as number):
                self.numbers.add(number)
            case terms.Builtin(name):
                self.operators.add(name)
            case terms.Call(definition, ()) if self._is_constant(part):
                self._note(definition.name)
            case terms.Bound(_, domain) if domain is not None and self._is_constant(domain):
                text = operand(text_at(domain.span))
                self.domains.add(text)
                self._note(text)

    def _is_constant(self, term: Term) -> bool:
        uses = self.uses.of(term)
        return uses.level is Level.CONSTANT and not uses.names

    def _note(self, text: str) -> None:
        """Keep the text of a constant, if it means a small set or a model value here."""
        if text in self._tried:
            return
        self._tried.add(text)
        with suppress(SpecErrors, EvaluationError):
            term = self.module.term_of(text)
            if self._is_constant(term):
                value = self.evaluator.constant(term, limit=MOST_MEMBERS)
                if type(value) is ModelValue:
                    self._names.setdefault(value, text)
                elif type(value) is frozenset and value:
                    self.sets[text] = value

    def text_of(self, value: Value) -> str | None:
        """See `Vocabulary`. A model value needs a name."""
        if type(value) is ModelValue:
            return self._names.get(value)
        if type(value) is int and value < 0 and not self.knows("-1"):
            return f"(0 - {-value})"
        return super().text_of(value)

    def knows(self, text: str) -> bool:
        """See `Vocabulary`."""
        try:
            term = self.module.term_of(text)
        except SpecErrors:
            return False
        return not isinstance(term, terms.Call) or bool(term.definition.library)

    def resolved(self, text: str, holes: int) -> OpenTerm | None:
        """The term of a text with holes; None if it has no meaning here."""
        names = [f"{self._hole_stem}{number}" for number in range(holes)]
        head = rf"\A {', '.join(names)} \in {{}} : " if holes else ""
        try:
            term = self.module.term_of(head + text.format(*names))
        except SpecErrors:
            return None
        if not holes:
            return OpenTerm(term, ())
        assert isinstance(term, terms.Binding)
        return OpenTerm(term.body, tuple(name for bound in term.bounds for name in bound.names))

    @cached_property
    def _hole_stem(self) -> str:
        stem = hole(0).removesuffix("0")
        while any(word.startswith(stem) for word in self.words):
            stem += "_"
        return stem

    @cached_property
    def _text(self) -> str:
        return "\n".join(line for file in self.module.files for line in source_lines(str(file)))

    @cached_property
    def words(self) -> frozenset[str]:
        """All words in the files. A new definition with another name clashes with nothing."""
        return frozenset([*_WORD.findall(self._text), *self._declared])

    @cached_property
    def _declared(self) -> frozenset[str]:
        module = self.module
        variables = (variable.name for variable in module.variables)
        configured = (
            word for line in source_lines(str(module.files[-1])) for word in _WORD.findall(line)
        )
        named = _DEFINED.findall(self._text)  # Instances and theorems are among these.
        return frozenset([*module.definitions, *module.constants, *variables, *named, *configured])

    def is_declared(self, name: str) -> bool:
        """See `Vocabulary`."""
        return name in self._declared

    def new_name(self, stem: str) -> str:
        """See `Vocabulary`."""
        return next(self.bound_names([stem], self.words))
