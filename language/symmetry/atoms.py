"""The atoms of a temporal formula under renamings of the nodes that they name."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping
from dataclasses import replace
from itertools import product

from ..ir.nodes import Atom, Const, Property
from ..ir.types import NodeType
from ..ir.walk import find, rewritten
from ..values.domains import values_of
from ..values.universe import Universe
from .patterns import Interchangeable, Pattern, pattern_of

_MOST_RENAMED = 720  # copies of one atom, each of which is compiled, and evaluated in every state


def family_of(atom: Atom, nodes: Interchangeable) -> Atom:
    """All that the renamings of an atom have in common."""
    if atom.patterns:  # Its parameter stands for the nodes, whatever its code has in tables.
        return atom
    return _renamed(atom, nodes, dict(enumerate(nodes.firsts)))


def patterns_of(atom: Atom, nodes: Interchangeable, universe: Universe) -> list[Pattern]:
    """For each binding of an atom, the rest of it beside its family."""
    if atom.patterns:
        return list(atom.patterns)
    named = tuple(_named(atom, nodes))
    positions = positions_in(universe, nodes)
    bindings = product(*(values_of(parameter.type, universe) for parameter in atom.parameters))
    return [(named, pattern_of(values, positions)) for values in bindings]


def positions_in(universe: Universe, nodes: Interchangeable) -> dict[Hashable, int]:
    """The position of each interchangeable node of a universe."""
    return {
        universe.nodes[sort.name][position - nodes.firsts[position]]: position
        for position, sort in enumerate(nodes.sorts)
    }


def with_all_renamings(claim: Property, nodes: Interchangeable) -> Property:
    """A claim of a class with further atoms, so that a node can be followed under any name."""
    atoms = dict.fromkeys(claim.atoms)
    families = set()
    for atom in claim.atoms:
        named = tuple(_named(atom, nodes))
        distinct = tuple(dict.fromkeys(named))
        orbit = family_of(atom, nodes), tuple(map(distinct.index, named))
        if orbit not in families and nodes.count_of_placements(distinct) <= _MOST_RENAMED:
            families.add(orbit)
            for placement in nodes.placements(distinct):
                atoms[_renamed(atom, nodes, dict(zip(distinct, placement, strict=True)))] = None
    added = (atom for atom in atoms if atom not in claim.atoms)
    return replace(claim, atoms=(*claim.atoms, *added))


def _position(literal: Const, nodes: Interchangeable) -> int | None:
    if not isinstance(literal.type, NodeType):
        return None
    assert isinstance(literal.value, int)
    return nodes.position(literal.type.sort, literal.value)


def _named(atom: Atom, nodes: Interchangeable) -> Iterator[int]:
    arguments = [literal for _, literal in atom.steps.arguments] if atom.steps else []
    for literal in (*find(atom.predicate, Const), *arguments):
        if (position := _position(literal, nodes)) is not None:
            yield position


def _renamed(atom: Atom, nodes: Interchangeable, names: Mapping[int, int]) -> Atom:
    def change(literal: Const) -> Const:
        position = _position(literal, nodes)
        if position is None:
            return literal
        return replace(literal, value=names[position] - nodes.firsts[position])

    steps = atom.steps
    if steps is not None:
        arguments = tuple((name, change(literal)) for name, literal in steps.arguments)
        steps = replace(steps, arguments=arguments)
    return replace(atom, predicate=rewritten(atom.predicate, Const, change), steps=steps)
