"""Many mutants in one spec, so that they are compiled together: a mutant schema.

A variable that no action changes holds the number of the mutant, and each site asks for it. With 0
the schema takes the steps of the spec.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from quorate.language.ir.analysis.guarded_parameters import (
    leading_guards,
    parameter_of,
    source_collection,
)
from quorate.language.ir.capacity import is_open
from quorate.language.ir.nodes import (
    Action,
    Apply,
    Assign,
    Const,
    Expr,
    If,
    Mutate,
    Op,
    Parameter,
    Require,
    SpecIR,
    Var,
    Variable,
)
from quorate.language.ir.types import BOOL, IntType, cardinality
from quorate.language.ir.verifier import verify
from quorate.language.ir.walk import conjuncts, find, mapped, parts_of

from .specs import SpecMutation, mutations_at

SELECTOR = "__mutant__"
"""The last variable of a schema."""

_MANY = 256
"""Values of a parameter from which on the guard that supplies them must stay as it is."""


@dataclass(frozen=True)
class MutantSchema:
    """A spec with mutants built in, and their numbers. Others have to be compiled one by one."""

    ir: SpecIR
    numbers: Mapping[SpecMutation, int]

    @classmethod
    def of(cls, ir: SpecIR, wanted: Iterable[SpecMutation]) -> MutantSchema:
        """Build in the mistakes that leave the start and the supply of parameters alone."""
        fixed = (ir.start, *(_supplying(action) for action in ir.actions))
        apart = {one for node in parts_of(fixed) for one in mutations_at(node)}
        apart |= {one for action in ir.actions for one in _around_supply(action)}
        # The larger of two numbers may not have the type of the smaller.
        extremes = (one for one in find(ir.actions, Apply) if one.op in (Op.MIN, Op.MAX))
        swapped = {one for extreme in extremes for one in mutations_at(extreme)}
        apart |= {one for one in swapped if not one.made_in(ir)}
        numbers = {one: n for n, one in enumerate((one for one in wanted if one not in apart), 1)}
        kind = IntType(0, len(numbers) + 1)
        weaver = _MutantSchemaBuilder(numbers, Var(kind, SELECTOR))
        woven = replace(
            ir,
            variables=(*ir.variables, Variable(SELECTOR, kind, Const(kind, 0))),
            actions=weaver.woven(ir.actions, frozenset()),
        )
        if numbers and verify(replace(woven, properties=(), refinements=(), fairness=())):
            return cls.of(ir, ())
        return cls(woven, numbers)


def supplying_guards(action: Action) -> tuple[Expr, ...]:
    """The guards that give the values of large parameters, and all guards before them."""
    first = action.body[: leading_guards(action)]
    tests = [p for one in first if isinstance(one, Require) for p in conjuncts(one.condition)]
    if any(is_open(one.type) for one in action.parameters):
        return tuple(tests)
    large = [one for one in action.parameters if cardinality(one.type) > _MANY]
    ends = (n for n, test in enumerate(tests, 1) if any(_supplies(test, one) for one in large))
    return tuple(tests[: max(ends, default=0)])


def _supplies(test: Expr, parameter: Parameter) -> bool:
    asked = isinstance(test, Apply) and test.op is Op.CONTAINS and parameter_of(test.args[1])
    return asked == parameter.name or source_collection(test, parameter) is not None


def _supplying(action: Action) -> tuple[Any, ...]:
    """The code that the values of parameters depend on."""
    if any(is_open(one.type) for one in action.parameters):
        return action.body[: leading_guards(action)]
    return tuple(Require(test) for test in supplying_guards(action))


def _around_supply(action: Action) -> Iterator[SpecMutation]:
    """The mistakes in an `and` that has such a guard among its operands."""
    supply = set(map(id, supplying_guards(action)))
    for node in parts_of(action.body[: leading_guards(action)]) if supply else ():
        if isinstance(node, Apply) and node.op is Op.AND and supply & set(map(id, conjuncts(node))):
            yield from mutations_at(node)


@dataclass(frozen=True)
class _MutantSchemaBuilder:
    """Makes each site depend on the selector. A mistake that is `made` further out is left out."""

    numbers: Mapping[SpecMutation, int]
    selector: Var

    def woven(self, node: Any, made: frozenset[SpecMutation]) -> Any:
        """The node with all its mistakes, and those of the nodes below it."""
        if isinstance(node, Require) and node.beyond:
            return node
        here = [one for one in dict.fromkeys(mutations_at(node)) if one in self.numbers]
        here = [one for one in here if one not in made]
        inside = made.union(here) if here else made
        if isinstance(node, Require):
            missing = {one.span: one for one in here}
            return replace(node, condition=self._guard(node.condition, missing, inside))
        new = mapped(node, lambda child: self.woven(child, inside))
        for one in here:
            wrong = one.apply(node)
            chosen = self._chosen(one)
            if isinstance(node, Assign | Mutate):
                new = If(chosen, (), (new,))
            elif isinstance(node, If):
                test = Apply(BOOL, Op.IF, (chosen, wrong.condition, new.condition))
                new = replace(new, condition=test)
            else:
                new = Apply(node.type, Op.IF, (chosen, wrong, new))
        return new

    def _guard(
        self, test: Expr, missing: Mapping[Any, SpecMutation], made: frozenset[SpecMutation]
    ) -> Expr:
        """A guard in which each conjunct can be left out."""
        if not (isinstance(test, Apply) and test.op is Op.AND):
            new: Expr = self.woven(test, made)
            one = missing.get(test.span)
            return new if one is None else Apply(BOOL, Op.OR, (self._chosen(one), new))
        here = [one for one in mutations_at(test) if one in self.numbers and one not in made]
        parts = tuple(self._guard(part, missing, made.union(here)) for part in test.args)
        new = replace(test, args=parts)
        for one in here:
            new = Apply(BOOL, Op.IF, (self._chosen(one), one.apply(test), new))
        return new

    def _chosen(self, mistake: SpecMutation) -> Expr:
        return Apply(BOOL, Op.EQ, (self.selector, Const(self.selector.type, self.numbers[mistake])))
