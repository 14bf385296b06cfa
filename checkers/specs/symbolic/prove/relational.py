"""Encodes state functions as relations, to keep proofs in the decidable fragment.

A map from acceptors to ballots is a function, and every function is a way from one sort to another:
if there is a way back, Z3 may search for ever. A formula about `f(x)` says the same as one about
all `y` with `F(x, y)`, where `F` gives each `x` at most one `y`; for the nodes that a formula names
there is one, too. That `F` has a value everywhere else is left out: then there are more states than
the spec has, and what holds in all of them holds in the spec's. (Padon, Losa, Sagiv and Shoham,
'Paxos Made EPR', OOPSLA 2017, do this by hand.)
"""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

import z3

from ..terms import applications, innermost_function, joined, negated, operands_of, operator_of
from .clauses import opened
from .logic import occurs

_Bound = tuple[z3.ExprRef, ...]
"""The variables of the enclosing quantifiers."""


@dataclass(frozen=True)
class _ExistenceAxiom:
    """That for all variables of which a relation holds, a formula (an existence) holds too."""

    relation: z3.FuncDeclRef
    variables: list[z3.ExprRef]
    formula: z3.BoolRef


@dataclass
class RelationalEncoder:
    """Rewrites one formula; `facts` collects what is known of the relations.

    `orders` has the order of each sort that has one. A function with ordered values becomes two
    relations: of what is below its value, with and without the value itself.

    `cut` lists pairs of sorts. A forall-exists alternation from the first to the second is
    instantiated only for the terms in the formula. This over-approximates the spec's states, and
    keeps the query decidable. (Feldman, Padon, Immerman, Sagiv and Shoham, 'Bounded Quantifier
    Instantiation for Checking Inductive Invariants', TACAS 2017.)
    """

    orders: Mapping[str, z3.FuncDeclRef]
    cut: frozenset[tuple[str, str]] = frozenset()
    facts: list[z3.BoolRef] = field(default_factory=list)
    _functions: dict[str, z3.FuncDeclRef] = field(default_factory=dict)
    _promises: list[_ExistenceAxiom] = field(default_factory=list)
    _known: dict[tuple[str, int], z3.ExprRef] = field(default_factory=dict)
    _named: list[z3.ExprRef] = field(default_factory=list)  # so that no other term gets their id
    _numbers: Iterator[int] = field(default_factory=lambda: itertools.count(1))

    def rewritten(
        self, axioms: Sequence[z3.BoolRef], formula: z3.BoolRef
    ) -> tuple[z3.BoolRef, ...]:
        """Formulas without functions, but for those of the nodes that are named in them."""
        found = self._formula(formula, True, ())
        assumed = [self._formula(axiom, True, ()) for axiom in axioms]
        if self.cut:
            self._share(axioms, found)
            self._instantiate(found)
        self._complete(found)
        return (*assumed, *self.facts, found)

    def _complete(self, formula: z3.BoolRef) -> None:
        """Every function has a value for what is named."""
        named = _named([formula, *self.facts]) if self._functions else {}
        for function in list(self._functions.values()):
            sorts = [function.domain(i).name() for i in range(function.arity())]
            for values in itertools.product(*(named.get(sort, []) for sort in sorts)):
                self._value(function(*values))

    # --- Formulas, in negation normal form ---

    def _formula(self, formula: z3.ExprRef, positive: bool, bound: _Bound) -> z3.BoolRef:
        if z3.is_quantifier(formula):
            return self._quantified(formula, positive, bound)
        operator = operator_of(formula)
        if operator == z3.Z3_OP_NOT:
            return self._formula(operands_of(formula)[0], not positive, bound)
        if operator in (z3.Z3_OP_AND, z3.Z3_OP_OR):
            parts = [self._formula(part, positive, bound) for part in operands_of(formula)]
            return joined(parts, conjunction=(operator == z3.Z3_OP_AND) is positive)
        if operator == z3.Z3_OP_IMPLIES:
            premise = self._formula(formula.arg(0), not positive, bound)
            conclusion = self._formula(formula.arg(1), positive, bound)
            return z3.Or(premise, conclusion) if positive else z3.And(premise, conclusion)
        if operator == z3.Z3_OP_ITE or (operator == z3.Z3_OP_EQ and z3.is_bool(formula.arg(0))):
            return self._connective(formula, positive, bound)
        return self._literal(formula if positive else negated(formula), bound)

    def _connective(self, formula: z3.ExprRef, positive: bool, bound: _Bound) -> z3.BoolRef:
        """If-and-only-if, and if-then-else of formulas: both ways are written out."""
        if z3.is_eq(formula):
            test, then = formula.children()
            otherwise = then
            sign = not positive
        else:
            test, then, otherwise = formula.children()
            sign = positive
        return z3.Or(
            z3.And(self._formula(test, True, bound), self._formula(then, positive, bound)),
            z3.And(self._formula(test, False, bound), self._formula(otherwise, sign, bound)),
        )

    def _quantified(self, formula: z3.QuantifierRef, positive: bool, bound: _Bound) -> z3.BoolRef:
        variables, body = opened(formula, self._numbers, "relation")
        universal = formula.is_forall() is positive
        if not universal and not bound:
            return self._formula(body, positive, bound)  # the variables are constants now
        if not universal:
            exists = z3.Exists(variables, body if positive else negated(body))
            used = [variable for variable in bound if occurs(variable, exists)]
            edges = {(u.sort().name(), v.sort().name()) for u in used for v in variables}
            if edges & self.cut:
                return self._postponed(exists, used)
        inner = self._formula(body, positive, (*bound, *variables))
        return z3.ForAll(variables, inner) if universal else z3.Exists(variables, inner)

    # --- Bounded instantiation ---

    def _postponed(self, formula: z3.BoolRef, used: list[z3.ExprRef]) -> z3.BoolRef:
        """Replace an existential under universal variables by a relation over them."""
        name = f"some!{len(self._promises)}"
        relation = z3.Function(name, *(v.sort() for v in used), z3.BoolSort())
        self._promises.append(_ExistenceAxiom(relation, used, formula))
        return relation(*used)

    def _share(self, axioms: Sequence[z3.BoolRef], formula: z3.BoolRef) -> None:
        """Give names to what axioms promise of what is named: members that quorums share."""
        named = _named([formula])
        for axiom in axioms:
            if not (z3.is_quantifier(axiom) and axiom.is_forall() and _is_exists(axiom.body())):
                continue
            sorts = [axiom.var_sort(i).name() for i in range(axiom.num_vars())]
            for values in itertools.product(*(named.get(sort, []) for sort in sorts)):
                exists = z3.substitute_vars(axiom.body(), *reversed(values))
                self.facts.append(self._formula(exists, True, ()))

    def _instantiate(self, formula: z3.BoolRef) -> None:
        """Say of what is named that it has what it is promised."""
        named = _named([formula, *self.facts])
        for promise in list(self._promises):
            choices = [named.get(v.sort().name(), []) for v in promise.variables]
            self.facts += [self._instance(promise, one) for one in itertools.product(*choices)]

    def _instance(self, promise: _ExistenceAxiom, values: tuple[z3.ExprRef, ...]) -> z3.BoolRef:
        pairs = list(zip(promise.variables, values, strict=True))
        exists = self._formula(z3.substitute(promise.formula, *pairs), True, ())
        return z3.Or(negated(promise.relation(*values)), exists)

    # --- Literals ---

    def _literal(self, literal: z3.BoolRef, bound: _Bound) -> z3.BoolRef:
        split = next(applications([literal], z3.Z3_OP_ITE), None)
        if split is not None:
            condition, then, otherwise = split.children()
            either = z3.Or(
                z3.And(condition, z3.substitute(literal, (split, then))),
                z3.And(negated(condition), z3.substitute(literal, (split, otherwise))),
            )
            return self._formula(either, True, bound)
        applied = innermost_function(literal)
        if applied is None:
            return literal
        if not any(occurs(variable, applied) for variable in bound):
            return self._literal(z3.substitute(literal, (applied, self._value(applied))), bound)
        compared = self._compared(literal, applied)
        if compared is not None:
            return self._formula(compared, True, bound)
        value = z3.Const(f"{applied.decl().name()}!relation{next(self._numbers)}", applied.sort())
        rest = self._literal(z3.substitute(literal, (applied, value)), (*bound, value))
        other = self._formula(self._is(applied, value), False, bound)
        return z3.ForAll([value], z3.Or(other, rest))

    def _compared(self, literal: z3.BoolRef, applied: z3.ExprRef) -> z3.BoolRef | None:
        """A comparison of an ordered value of a function, in relations alone."""
        positive = not z3.is_not(literal)
        atom = literal if positive else literal.arg(0)
        order = self.orders.get(applied.sort().name())
        if order is None or atom.num_args() != 2:
            return None
        first, second = atom.children()
        if not (first.eq(applied) or second.eq(applied)):
            return None  # compared is the value of another function there
        if z3.is_eq(atom):
            other = second if first.eq(applied) else first
            found = self._is(applied, other)
        elif not atom.decl().eq(order):
            return None
        elif second.eq(applied):
            found = self._above(applied, first)
        else:
            found = negated(self._at_least(applied, second))
        return found if positive else negated(found)

    def _value(self, applied: z3.ExprRef) -> z3.ExprRef:
        """The value of a function for what a formula names: there is one."""
        key = applied.decl().name(), applied.get_id()
        if key not in self._known:
            value = z3.Const(f"{applied.decl().name()}@{len(self._known)}", applied.sort())
            self._known[key] = value
            self._named.append(applied)
            self.facts.append(self._is(applied, value))
        return self._known[key]

    # --- Relations ---

    def _is(self, applied: z3.ExprRef, value: z3.ExprRef) -> z3.BoolRef:
        """The function has this value."""
        if applied.sort().name() in self.orders:
            return z3.And(self._at_least(applied, value), negated(self._above(applied, value)))
        function = applied.decl()
        relation = self._relation(function, "is")
        if self._is_new(function):
            at, (one, other) = self._columns(function, "one", "other")
            some = z3.Or(negated(relation(*at, one)), negated(relation(*at, other)), one == other)
            self.facts.append(z3.ForAll([*at, one, other], some))
        return relation(*applied.children(), value)

    def _above(self, applied: z3.ExprRef, value: z3.ExprRef) -> z3.BoolRef:
        """The function's value comes after this one."""
        return self._ordered(applied.decl())[1](*applied.children(), value)

    def _at_least(self, applied: z3.ExprRef, value: z3.ExprRef) -> z3.BoolRef:
        """The function's value is this one, or comes after it."""
        return self._ordered(applied.decl())[0](*applied.children(), value)

    def _ordered(self, function: z3.FuncDeclRef) -> tuple[z3.FuncDeclRef, z3.FuncDeclRef]:
        """The relations "below the function's value", strict and non-strict."""
        least = self._relation(function, "at least")
        above = self._relation(function, "above")
        if self._is_new(function):
            less = self.orders[function.range().name()]
            at, (x, y) = self._columns(function, "x", "y")
            weaker = z3.Or(negated(above(*at, x)), least(*at, x))
            closed = z3.Or(negated(least(*at, y)), negated(less(x, y)), above(*at, x))
            self.facts += [z3.ForAll([*at, x], weaker), z3.ForAll([*at, x, y], closed)]
        return least, above

    def _is_new(self, function: z3.FuncDeclRef) -> bool:
        new = function.name() not in self._functions
        self._functions[function.name()] = function
        return new

    def _columns(
        self, function: z3.FuncDeclRef, *values: str
    ) -> tuple[list[z3.ExprRef], list[z3.ExprRef]]:
        """Variables for what a function is applied to, and for values of it."""
        name = function.name()
        at = [z3.Const(f"{name}.at{i}", function.domain(i)) for i in range(function.arity())]
        return at, [z3.Const(f"{name}.{value}", function.range()) for value in values]

    def _relation(self, function: z3.FuncDeclRef, what: str) -> z3.FuncDeclRef:
        columns = [function.domain(i) for i in range(function.arity())]
        name = f"{function.name()} {what}"
        return z3.Function(name, *columns, function.range(), z3.BoolSort())


def _named(formulas: list[z3.BoolRef]) -> dict[str, list[z3.ExprRef]]:
    """The constants in formulas, by sort."""
    found: dict[str, list[z3.ExprRef]] = {}
    for item in applications(formulas, z3.Z3_OP_UNINTERPRETED):
        if item.num_args() == 0 and item.sort().kind() == z3.Z3_UNINTERPRETED_SORT:
            found.setdefault(item.sort().name(), []).append(item)
    return found


def _is_exists(formula: z3.ExprRef) -> bool:
    return bool(z3.is_quantifier(formula) and formula.is_exists())
