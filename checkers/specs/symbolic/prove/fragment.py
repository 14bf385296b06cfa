"""Checks that a query is in a fragment that Z3 can decide.

Formulas in which sorts can be put in an order, such that whatever depends on universally quantified
variables is of a later sort than they are, have finite models if they have any: the stratified
extension of effectively propositional logic (EPR). A circle of sorts is the obstacle.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

import networkx
import z3

from ..terms import operands_of, operator_of
from ..unrolling import unknowns
from .clauses import opened


@dataclass(frozen=True)
class SortDependency:
    """Something of a sort that depends on something of another, in words."""

    source: str
    target: str
    words: str


def obstacle(formulas: Iterable[z3.BoolRef]) -> list[SortDependency]:
    """A circle of dependences among the sorts of clauses; empty where there is none."""
    graph = networkx.DiGraph()
    names = itertools.count()
    for formula in formulas:
        for found in _dependences(formula, (), names):
            graph.add_edge(found.source, found.target, dependence=found)
    try:
        circle = networkx.find_cycle(graph)
    except networkx.NetworkXNoCycle:
        return []
    return [graph.edges[edge[:2]]["dependence"] for edge in circle]


def _dependences(
    formula: z3.BoolRef, universal: tuple[z3.ExprRef, ...], names: Iterator[int]
) -> Iterator[SortDependency]:
    """The dependences of a formula on the enclosing universal variables.

    After `RelationalEncoder`, the only functions left map to enumerations. These are finite, and do
    not affect decidability.
    """
    if z3.is_quantifier(formula):
        variables, inside = opened(formula, names)
        if formula.is_forall():
            universal = (*universal, *variables)
        else:
            there = unknowns([inside])
            used = [one for one in universal if one.decl().name() in there]
            for outer, inner in itertools.product(filter(_is_open, used), variables):
                if _is_open(inner):
                    yield _dependence(outer, inner)
        yield from _dependences(inside, universal, names)
    elif operator_of(formula) in (z3.Z3_OP_AND, z3.Z3_OP_OR):
        for part in operands_of(formula):
            yield from _dependences(part, universal, names)


def _is_open(variable: z3.ExprRef) -> bool:
    """True if its sort is unbounded."""
    return bool(variable.sort().kind() == z3.Z3_UNINTERPRETED_SORT)


def _dependence(outer: z3.ExprRef, inner: z3.ExprRef) -> SortDependency:
    source = outer.sort().name()
    target = inner.sort().name()
    one, other = (variable.decl().name().partition("!")[0] for variable in (outer, inner))
    words = f"for every {one} ({source}) there is some {other} ({target})"
    return SortDependency(source, target, words)
