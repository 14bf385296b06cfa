"""Takes atoms from the text of a module: the tests in its actions and in the goals.

A bound name becomes a hole over the range that has its values in the samples. A wrong guess costs
only time, since an atom means whatever its own text means.
"""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

from quorate.language.tlaplus.core import terms
from quorate.language.tlaplus.core.terms import Binder, Definition, Name, Term
from quorate.language.tlaplus.core.uses import Level
from quorate.language.tlaplus.core.values import FALSE, TRUE, State, Value
from quorate.language.tlaplus.evaluation.errors import EvaluationError
from quorate.language.tlaplus.inspection.texts import text_at
from quorate.language.tlaplus.library.index import PRINTS
from quorate.language.tlaplus.translation.inference.notation import operand

from ..atoms import AtomTemplate, escaped
from .ranges import Form, ModuleRanges

MOST_ATOMS = 60
_MOST_HOLES = 3
_MOST_STATES = 30
_MOST_BINDINGS = 64
_LONGEST = 160  # characters
_TESTS = {"=", "#", r"\in", r"\notin", r"\subseteq", "<", "<=", ">", ">="}
_NEGATED = {
    "#": (re.compile(r"\s*(?:#|/=)\s*"), " = "),
    r"\notin": (re.compile(r"\s*\\notin\b\s*"), r" \in "),
}
_ARITHMETIC = {"%", "+", "-"}
_TOKEN = re.compile(r'"(?:[^"\\]|\\.)*"|(?<!\.)\.\s*\w+|\\\w+|\w+\s*\|->|(\w+)')
_BULLET = re.compile(r"(^|[:(~]|=>|/\\|\\/|\b(THEN|ELSE|IN)\b|==)\s*(/\\|\\/)")

_Ranges = Mapping[Name, str]


class QuotedAtoms:
    """Walks the definitions that a spec uses. `states` are some that it reaches."""

    def __init__(self, ranges: ModuleRanges, states: Sequence[State]) -> None:
        self._ranges = ranges
        self._scope = ranges.scope
        self._states = states[:: max(1, len(states) // _MOST_STATES)]
        self._entered: set[tuple[Definition, tuple[str | None, ...]]] = set()
        self._values: dict[Form, frozenset[Value] | None] = {}
        self._found: dict[Form, AtomTemplate] = {}
        for root in self._scope.roots[1:]:  # The tests of the initial predicate are assignments.
            self._walk(root, {})

    def atoms(self) -> list[AtomTemplate]:
        """The atoms, the shortest first."""
        return sorted(self._found.values(), key=lambda atom: len(atom.text))[:MOST_ATOMS]

    def _walk(self, term: Term, known: _Ranges) -> None:
        self._consider(term, known)
        match term:
            case terms.Binding(_, bounds, body):
                inner = dict(known)
                for bound in bounds:
                    if bound.domain is not None and not bound.is_tuple:
                        self._walk(bound.domain, inner)
                        if name := self._range_of(bound.domain, inner, of_members=True):
                            inner[bound.names[0]] = name
                self._walk(body, inner)
                return
            case terms.Call(definition, arguments) if not definition.library:
                ranges = tuple(self._range_of(argument, known) for argument in arguments)
                if (definition, ranges) not in self._entered:
                    self._entered.add((definition, ranges))
                    pairs = zip(definition.parameters, ranges, strict=True)
                    given = {parameter: name for parameter, name in pairs if name}
                    self._walk(definition.body, {**known, **given})
        for part in terms.subterms(term):
            self._walk(part, known)

    def _range_of(self, term: Term, known: _Ranges, *, of_members: bool = False) -> str | None:
        """The range for the values of a term, or for their members."""
        if isinstance(term, terms.Reference) and not of_members:
            return known.get(term.name)
        values = self._values_of(self._form(term, known))
        if values is not None and of_members:
            are_sets = all(type(value) is frozenset for value in values)
            values = frozenset().union(*values) if are_sets else None
        return None if values is None else self._ranges.around(values)

    def _consider(self, term: Term, known: _Ranges) -> None:
        match term:
            case terms.Builtin(name) if name in _TESTS:
                may_be_test = True
            case terms.Binding(Binder.FORALL | Binder.EXISTS):
                may_be_test = True
            case terms.Call() | terms.Builtin("apply"):
                may_be_test = False
            case terms.Builtin(name) if name in _ARITHMETIC:
                may_be_test = False
            case _:
                return
        uses = self._scope.uses.of(term)
        is_read = isinstance(term, terms.Builtin) and not may_be_test and uses.variables
        if is_read or not (uses.variables or uses.names):
            return
        form = self._form(term, known)
        if form is None or form in self._found or not (values := self._values_of(form)):
            return
        if values <= {TRUE, FALSE}:
            if len(values) == 2 or uses.variables:
                self._note(term, form, of_variables=not uses.variables)
            return
        # A function such as the successor in a ring relates two variables.
        is_function = not uses.variables and len(form.holes) == 1
        if is_function and values <= set(self._ranges.values[form.holes[0]]):
            text = f"{{1}} = {operand(form.text)}"
            self._found[form] = AtomTemplate(text, holes=form.holes * 2)

    def _note(self, term: Term, form: Form, *, of_variables: bool) -> None:
        """Keep a test, in its positive form if it has one, since the types may give that too."""
        text = form.text
        if isinstance(term, terms.Builtin) and term.name in _NEGATED:
            spelling, positive = _NEGATED[term.name]
            sides = spelling.split(text)
            text = positive.join(sides) if len(sides) == 2 else text
        if isinstance(term, terms.Binding):
            text = f"({text})"
        atom = AtomTemplate(text, holes=form.holes)
        self._found[form] = replace(atom, of_variables=of_variables and len(form.holes) == 1)

    def _form(self, term: Term, known: _Ranges) -> Form | None:
        """The text of a term about one state, with a hole for each of its free names."""
        uses = self._scope.uses.of(term)
        if uses.level > Level.STATE or uses.effects - PRINTS or not uses.names <= known.keys():
            return None
        text = text_at(term.span)
        is_simple = len(text) <= _LONGEST and len(uses.names) <= _MOST_HOLES
        if not text or not is_simple or _BULLET.search(text):
            return None
        ranges = {name.text: known[name] for name in uses.names}
        holes: list[str] = []

        def replaced(token: re.Match[str]) -> str:
            if token[1] not in ranges:
                return token[0]
            if token[1] not in holes:
                holes.append(token[1])
            return f"{{{holes.index(token[1])}}}"

        text = _TOKEN.sub(replaced, escaped(text))
        return Form(text, tuple(ranges[name] for name in holes))

    def _values_of(self, form: Form | None) -> frozenset[Value] | None:
        """Some values of a text; None if it has none here, or fails somewhere."""
        if form is None:
            return None
        if form not in self._values:
            self._values[form] = None
            with suppress(EvaluationError):
                self._values[form] = frozenset(self._evaluated(form))
        return self._values[form]

    def _evaluated(self, form: Form) -> Iterator[Value]:
        found = self._scope.resolved(form.text, len(form.holes))
        if found is None or (uses := self._scope.uses.of(found.term)).level > Level.STATE:
            return
        function = self._scope.evaluator.function(found.term, found.names)
        bindings = itertools.product(*(self._ranges.values[name] for name in form.holes))
        for binding in itertools.islice(bindings, _MOST_BINDINGS):
            for state in self._states if uses.variables else self._states[:1]:
                yield function(state, None, *binding)
