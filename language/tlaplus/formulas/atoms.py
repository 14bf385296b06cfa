"""Reads any temporal formula as one of `language/ltl`, whose atoms are predicates and actions."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import cache
from typing import NamedTuple

from ...base.diagnostics import SpecErrors
from ...ltl import formulas as ltl
from ...ltl.formulas import Formula, Operator
from ..core import terms
from ..core.specification import Atom, ConfiguredModule
from ..core.terms import Binder, Binding, Builtin, Call, Let, Name, Term
from ..core.uses import Level, UseTable
from ..core.values import FALSE, TRUE, Value
from ..evaluation.errors import EvaluationError
from ..evaluation.evaluator import Evaluator
from .enabling import enabling_action
from .rewriting import Copier, applied, enclosed, negated, unfolded
from .temporal import has_constant_domains, rewritten

_MOST_PARTS = 20_000  # of one formula, once its quantifiers are expanded
_BARE_ACTION = "it has an action outside [][A]_v and <><<A>>_v"
_OTHER_OPERATOR = r"it has \EE, \AA, -+->, or a temporal formula in a value"


class UnsupportedFormula(Exception):
    """A formula cannot be decided. The argument is the reason."""


class _Scope(NamedTuple):
    """The local definitions around a term, and the values of its bound names."""

    names: tuple[Name, ...]
    values: tuple[Value, ...]
    lets: tuple[Let, ...] = ()

    def with_values(self, names: tuple[Name, ...], values: Iterable[Value]) -> _Scope:
        """The scope with further names. In a recursion, they replace their earlier values."""
        bound = dict(zip((*self.names, *names), (*self.values, *values), strict=True))
        return _Scope(tuple(bound), tuple(bound.values()), self.lets)


class FormulaReader:
    """Reads the formulas of one module. Atoms that differ only in values share their term."""

    def __init__(self, module: ConfiguredModule, evaluator: Evaluator, uses: UseTable) -> None:
        self._module = module
        self._evaluator = evaluator
        self._uses = uses
        self._rewritten = cache(rewritten)
        self._unfolded = cache(unfolded)
        self._enclosed = cache(enclosed)
        self._step_of = cache(_step_of)
        self._enabled = cache(self._enabling)
        self._atoms: dict[tuple[Term, tuple[Value, ...]], Atom] = {}
        self._count = 0

    def formula(self, term: Term, names: tuple[Name, ...], values: tuple[Value, ...]) -> Formula:
        """The formula of a term, for some values of its names. Raises UnsupportedFormula."""
        self._atoms = {}
        self._count = 0
        try:
            found = self._read(term, _Scope(names, values))
        except EvaluationError as error:
            raise UnsupportedFormula(error.diagnostic().message) from None
        except RecursionError:
            raise UnsupportedFormula("its recursion is too deep") from None
        except SpecErrors as errors:
            raise UnsupportedFormula(errors.diagnostics[0].message) from None
        if not ltl.ignores_stuttering(found):
            raise UnsupportedFormula(_BARE_ACTION)
        return found

    def _read(self, term: Term, scope: _Scope) -> Formula:
        self._count += 1
        if self._count > _MOST_PARTS:
            raise UnsupportedFormula(f"it has more than {_MOST_PARTS:,} parts")
        match term:
            case Builtin("~", (inner,)):
                return ltl.negation(self._read(inner, scope))
        level = self._uses.of(term).level
        if level is Level.CONSTANT:
            return self._truth(term, scope)
        if level is Level.STATE:
            return self._literal(Operator.PREDICATE, term, scope)
        if simpler := self._rewritten(term):
            return self._read(simpler, scope)
        match term:
            case Let():
                return self._read(term.body, scope._replace(lets=(*scope.lets, term)))
            case Call():  # The conditions on the way here have not ended its recursion.
                return self._read(self._unfolded(term), scope)
            case Builtin("apply", (function, argument)):
                return self._application(function, argument, scope)
            case Binding(Binder.FORALL | Binder.EXISTS):
                join = ltl.all_of if term.binder is Binder.FORALL else ltl.any_of
                return join(self._read(term.body, inner) for inner in self._scopes(term, scope))
            case Builtin() if (found := self._of_operator(term, scope)) is not None:
                return found
        raise UnsupportedFormula(_BARE_ACTION if level is Level.ACTION else _OTHER_OPERATOR)

    def _of_operator(self, term: Builtin, scope: _Scope) -> Formula | None:
        parts = (self._read(argument, scope) for argument in term.arguments)
        match term.name:
            case "/\\":
                return ltl.all_of(parts)
            case "\\/":
                return ltl.any_of(parts)
            case "<=>":
                left, right = parts
                neither = ltl.all_of([ltl.negation(left), ltl.negation(right)])
                self._count += sum(1 for _ in ltl.subformulas(neither))
                return ltl.any_of([ltl.all_of([left, right]), neither])
            case "[]":
                return ltl.always(next(parts))
            case "<>":
                return ltl.eventually(next(parts))
            case "<<>>_":
                return self._literal(Operator.ACTION, term, scope)
            case "[]_":
                return ltl.negation(self._literal(Operator.ACTION, self._step_of(term), scope))
            case "WF_" | "SF_":
                return self._fairness(term, scope)
        return None

    def _application(self, function: Term, argument: Term, scope: _Scope) -> Formula:
        """The body of a function, for a constant argument."""
        while isinstance(function, Call):
            function = self._unfolded(function)
        is_constant = self._uses.of(argument).level is Level.CONSTANT
        if not (
            is_constant and isinstance(function, Binding) and function.binder is Binder.FUNCTION
        ):
            raise UnsupportedFormula(_OTHER_OPERATOR)
        if not has_constant_domains(function, self._uses):
            raise UnsupportedFormula("it has a function whose domain is not constant")
        rows = replace(function, body=_tuple_of_names(function))
        row = self._constant(applied("apply", rows, argument), scope)
        return self._read(function.body, scope.with_values(function.names, row))

    def _fairness(self, term: Builtin, scope: _Scope) -> Formula:
        step = self._step_of(term)
        taken = Formula(Operator.ACTION, atom=self._fair_step(term, step, scope))
        written, evaluated = self._enabled(step, scope.lets)
        atom = self._atom(evaluated, written, scope)
        disabled = Formula(Operator.PREDICATE, atom=atom, is_negated=True)
        if term.name == "WF_":
            excused = ltl.always(ltl.eventually(disabled))
        else:
            excused = ltl.eventually(ltl.always(disabled))
        return ltl.any_of([excused, ltl.always(ltl.eventually(taken))])

    def _fair_step(self, fairness: Builtin, step: Term, scope: _Scope) -> Atom:
        atom = self._atom(self._enclosed(step, scope.lets), step, scope)
        if atom.fairness is None:
            atom = replace(atom, fairness=replace(atom, written=fairness))
            self._atoms[atom.term, atom.values] = atom
        return atom

    def _enabling(self, step: Term, lets: tuple[Let, ...]) -> tuple[Term, Term]:
        """`ENABLED step` as it would be written, and as it is meant in an instance."""
        action = self._enclosed(step, lets)
        if variables := self._module.own_variables.get(step.span):
            action = enabling_action(action, variables) or action
        return applied("ENABLED", step), Builtin("ENABLED", (action,), step.span)

    def _literal(self, operator: Operator, term: Term, scope: _Scope) -> Formula:
        return Formula(operator, atom=self._atom(self._enclosed(term, scope.lets), term, scope))

    def _atom(self, term: Term, written: Term, scope: _Scope) -> Atom:
        free = self._uses.of(term).names
        bound = zip(scope.names, scope.values, strict=True)
        used = {name: value for name, value in bound if name in free}
        values = tuple(used.values())
        return self._atoms.setdefault((term, values), Atom(term, written, tuple(used), values))

    def _constant(self, term: Term, scope: _Scope) -> Value:
        bound = zip(scope.names, scope.values, strict=True)
        literals = {name: terms.Literal(value, term.span) for name, value in bound}
        return self._evaluator.constant(Copier(literals).term(enclosed(term, scope.lets)))

    def _truth(self, term: Term, scope: _Scope) -> Formula:
        value = self._constant(term, scope)
        if value is not TRUE and value is not FALSE:
            raise UnsupportedFormula("a part of it is neither TRUE nor FALSE")
        return ltl.TRUE if value is TRUE else ltl.FALSE

    def _scopes(self, binding: Binding, scope: _Scope) -> Iterator[_Scope]:
        """Yield the scope of a quantifier's body for each value of its names."""
        if not has_constant_domains(binding, self._uses):
            raise UnsupportedFormula("it has a quantifier whose set is not constant")
        image = replace(binding, binder=Binder.IMAGE, body=_tuple_of_names(binding))
        rows = self._constant(image, scope)
        for row in self._module.order.sorted(rows):
            yield scope.with_values(binding.names, row)


def _tuple_of_names(binding: Binding) -> Term:
    span = binding.span
    return Builtin("tuple", tuple(terms.Reference(name, (), span) for name in binding.names), span)


def _step_of(term: Builtin) -> Term:
    """`<<A>>_v` for a fairness of A, and `<<~A>>_v` for `[A]_v`, which is its negation."""
    action, subscript = term.arguments
    if term.name == "[]_":
        action = negated(action)
    return Builtin("<<>>_", (action, subscript), term.span)
