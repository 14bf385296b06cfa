"""Selects a part of a definition: `Inv!2`, `Inv!label`, `Next!(p)`, `Op!Local` and `Theorem!:`."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from ...base.diagnostics import Code
from ..core import terms
from ..core.terms import Definition, Name, Term
from ..core.uses import UseTable
from ..core.values import TRUE
from ..syntax import tree
from ..syntax.errors import error
from .scope import Notation


def selected(
    whole: Definition, parts: Sequence[tree.Use], notation: Notation, *, is_applied: bool = True
) -> Definition:
    """A definition of a part. It takes the arguments of the whole, and then those of `parts`.

    Unless it `is_applied`, it is passed as an operator, and `parts` have no arguments.
    """
    descent = _Descent(notation, list(whole.parameters))
    name = whole.name
    body = whole.body
    for part in parts:
        count = len(descent.parameters) + len(part.arguments)
        found = descent.step(body, part)
        if found is None or (is_applied and len(descent.parameters) != count):
            message = f"`{name}` has no part `{part.name or '(...)'}` that can be selected"
            raise error(Code.NAME, message, part.span, "give the part a definition of its own")
        name += f"!{part.name}"
        body = found
    for let in reversed(descent.lets):
        body = terms.Let(let.definitions, body, body.span)
    uses = UseTable()
    if unbound := uses.of(body).names - uses.of(whole.body).names - set(descent.parameters):
        message = f"`{name}` needs a value for `{min(name.text for name in unbound)}`"
        raise error(Code.NAME, message, parts[-1].span, "give the part a definition of its own")
    return Definition(name, tuple(descent.parameters), body, body.span, is_local=whole.is_local)


def _starts(part: Term, whole: Term) -> bool:
    return (part.span.line, part.span.column) == (whole.span.line, whole.span.column)


@dataclass
class _Descent:
    """The names and local definitions that were passed on the way to a part."""

    notation: Notation
    parameters: list[Name]
    lets: list[terms.Let] = field(default_factory=list)

    def step(self, term: Term, part: tree.Use) -> Term | None:
        if part.name == ":":
            return term
        if part.name in ("", "@") and isinstance(term, terms.Binding):
            self.parameters += term.names
            return term.body
        if part.name.isdigit() or part.name in ("<<", ">>"):
            operands = self._operands(term)
            position = {"<<": "1", ">>": str(len(operands))}.get(part.name, part.name)
            return {str(index): operand for index, operand in enumerate(operands, 1)}.get(position)
        if isinstance(term, terms.Let):
            for definition in term.definitions:
                if definition.name == part.name:
                    self.lets.append(term)
                    self.parameters += definition.parameters
                    return definition.body
        return self._labelled(term, part.name)

    def _operands(self, term: Term) -> Sequence[Term]:
        match term:
            case terms.Builtin(name, (*front, last)) if term in self.notation.chains and front[1:]:
                left = terms.Builtin(name, tuple(front), term.span)
                self.notation.chains.add(left)
                return left, last
            case terms.Builtin("WF_" | "SF_"):
                return term.arguments[::-1]
            case terms.Builtin() | terms.Reference() | terms.Record():
                return list(terms.subterms(term))
            case terms.Call() if "!" not in term.definition.name:
                return term.arguments
            case terms.Case() if term in self.notation.conditionals:
                return list(terms.subterms(term))
            case terms.Case(arms, other):
                pairs = [*arms, (terms.Literal(TRUE, term.span), other)] if other else arms
                return [terms.Builtin("tuple", pair, term.span) for pair in pairs]
            case terms.Except(function):
                is_earlier_clause = isinstance(function, terms.Except) and _starts(function, term)
                return self._operands(function) if is_earlier_clause else (function,)
            case terms.Binding():
                return list(dict.fromkeys(term.domains))
            case terms.Let():
                self.lets.append(term)
                return (term.body,)
        return ()

    def _labelled(self, term: Term, label: str) -> Term | None:
        if (term, label) in self.notation.labels:
            self.parameters += self.notation.labels[term, label]
            return term
        depth = len(self.lets)
        for inner in terms.subterms(term):
            if found := self._labelled(inner, label):
                if isinstance(term, terms.Let):
                    self.lets.insert(depth, term)
                return found
        return None
