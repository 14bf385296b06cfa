"""Shows the state out of which a proof fails, where no small instance has such a step.

The state is a finite model of the obligation. It may need more nodes than were tried, or a step
that only the logic's approximation of the spec allows.
"""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

import z3

from quorate.checkers.result import SolverQuery, Violation
from quorate.language.ir.types import DictType, EnumType, OptionType, RecordType, UnionType
from quorate.language.values.core import singular
from quorate.support.limits import Deadline

from .. import bits
from ..bits import holds
from ..queries import SmtSolver, SolverAnswer
from .obligations import ProofGoal, ProofGoals
from .values import (
    LogicMap,
    LogicOption,
    LogicRecord,
    LogicSet,
    LogicUnion,
    Meaning,
    OrdinalValue,
    SortElement,
    UnboundedInt,
)

SIZES = (1, 2, 3, 4, 6, 8, 12)
"""The most members of each sort, attempt after attempt."""
SECONDS = 2.0
"""For one attempt."""


def counterexample(
    claims: ProofGoals, claim: ProofGoal, what: str, deadline: Deadline, queries: list[SolverQuery]
) -> Violation | None:
    """Describe a state that goes against a claim, after `what` fails. Raises LimitReached."""
    assert claim.bad is not None
    for size in SIZES:
        solver = SmtSolver(deadline, queries, z3.Solver())
        for formula in (*claim.axioms, *claim.given, claim.bad):
            solver.add(formula)
        members = {}
        for sort in claims.theory.logic.sorts:
            any_one, *some = (z3.Const(f"{sort}!member{n}", sort) for n in range(size + 1))
            solver.add(z3.ForAll([any_one], z3.Or([any_one == one for one in some])))
            members[sort.name()] = some
        if solver.ask(f"a state of size {size}: {what}", seconds=SECONDS) is SolverAnswer.SAT:
            lines = _FiniteSolverModel(claims, solver.model(), members).lines(claim.action)
            return Violation(claim.item.item.name, "inductive", None, "\n".join([what, *lines]))
    return None


@dataclass
class _FiniteSolverModel:
    """A model, with constants that stand for all members of each sort."""

    claims: ProofGoals
    model: z3.ModelRef
    members: Mapping[str, list[z3.ExprRef]]

    def lines(self, action: str) -> Iterator[str]:
        """The sizes, the state, and the step out of it."""
        claims = self.claims
        found = self.claims.theory.lifted
        yield "a state that the logic allows, and that need not be reachable:"
        for name in (name for name in found.nodes if name in self.members):
            nodes = (self._text(SortElement(name, one), None) for one in self._all(name))
            yield f"  {name} = {{{', '.join(nodes)}}}"
        world = claims.before if action else claims.start.after
        for one in found.ir.variables:
            yield f"  {one.name} = {self._text(world.variables[one.name], one.type)}"
        for move in claims.moves:
            if move.action is not None and move.name == action:
                given = move.action.parameters
                told = (f"{p.name}={self._text(move.parameters[p.name], p.type)}" for p in given)
                yield f"  then {action}({', '.join(told)})"

    def _value(self, term: z3.ExprRef) -> z3.ExprRef:
        return self.model.eval(term, model_completion=True)

    def _all(self, sort: str) -> list[z3.ExprRef]:
        """The distinct members of a sort, in its order if it has one."""
        found = list({str(one): one for one in map(self._value, self.members[sort])}.values())
        less = self.claims.theory.logic.orders.get(sort)
        if less is None:
            return found
        return sorted(found, key=lambda one: sum(holds(less(x, one), self.model) for x in found))

    def _place(self, term: z3.ExprRef) -> int:
        return [one.eq(self._value(term)) for one in self._terms(term.sort())].index(True)

    def _terms(self, sort: z3.SortRef) -> list[z3.ExprRef]:
        """The values of a sort. Of the integers, those that the model names."""
        if sort == z3.IntSort():
            named = re.findall(r"(\(- )?(?<![\w!#])(\d+)\b", self.model.sexpr())
            return list(map(z3.IntVal, sorted({-int(n) if sign else int(n) for sign, n in named})))
        if isinstance(sort, z3.DatatypeSortRef):
            return [sort.constructor(place)() for place in range(sort.num_constructors())]
        return self._all(sort.name())

    def _values(self, kind: Any) -> Iterator[Meaning]:
        for case in self.claims.theory.meanings.cases(kind, exactly=False):
            for terms in itertools.product(*(self._terms(one.sort()) for one in case.variables)):
                pairs = list(zip(case.variables, terms, strict=True))
                if holds(z3.substitute(bits.term(case.fits), *pairs), self.model):
                    yield _substituted(case.value, pairs)

    def _text(self, value: Meaning, kind: Any) -> str:
        match value, kind:
            case SortElement(_, term), EnumType(_, members):
                return members[self._place(term)]
            case SortElement(sort, term), _:
                return f"{singular(sort)}{self._place(term) + 1}"
            case OrdinalValue(parameter, term, offset), _:
                low = self.claims.theory.meanings.extents[parameter].low
                return str(low + self._place(term) + offset)
            case UnboundedInt(term), _:
                return str(self._value(term))
            case LogicOption(present, inner), OptionType():
                if inner is None or not holds(present, self.model):
                    return "None"
                return self._text(inner, kind.inner)
            case LogicRecord((LogicMap() as held,)), DictType():
                items = ((key, held.get(key)) for key in self._values(held.key))
                return self._items(held, ((k, v) for k, v in items if self._is_there(v)))
            case LogicRecord(parts), RecordType(name, fields):
                told = (self._text(p, field) for p, (_, field) in zip(parts, fields, strict=True))
                return f"{name.removeprefix('tuple')}({', '.join(told)})"
            case LogicUnion(cases), UnionType(variants):
                place = next(at for at, (is_it, _) in cases.items() if holds(is_it, self.model))
                return self._text(cases[place][1], variants[place])
            case LogicSet(element, contains), _:
                inside = (x for x in self._values(element) if holds(contains(x), self.model))
                return f"{{{', '.join(self._text(x, element) for x in inside)}}}"
            case LogicMap(key, _, get), _:
                return self._items(value, ((one, get(one)) for one in self._values(key)))
        return str(holds(value, self.model) if isinstance(value, bool | z3.BoolRef) else "?")

    def _is_there(self, slot: Meaning) -> bool:
        return isinstance(slot, LogicOption) and holds(slot.present, self.model)

    def _items(self, table: LogicMap, items: Iterator[tuple[Meaning, Meaning]]) -> str:
        told = (f"{self._text(k, table.key)}: {self._text(v, table.value)}" for k, v in items)
        return f"{{{', '.join(told)}}}"


def _substituted(value: Any, pairs: list[tuple[z3.ExprRef, z3.ExprRef]]) -> Any:
    """The value of a case, with terms for its variables."""
    match value:
        case SortElement() | OrdinalValue() | UnboundedInt():
            return replace(value, term=z3.substitute(value.term, *pairs))
        case LogicOption(present, inner):
            return LogicOption(present, _substituted(inner, pairs))
        case LogicRecord(fields):
            return LogicRecord(tuple(_substituted(one, pairs) for one in fields))
        case LogicUnion(cases):
            return LogicUnion({at: (b, _substituted(one, pairs)) for at, (b, one) in cases.items()})
    return value
