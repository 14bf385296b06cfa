"""Finds the parameters that only keep an instance small. The spec need not be compiled."""

from __future__ import annotations

import ast
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import NamedTuple

from .base.sources import module_syntax
from .cpython.reachable_code import ReachableCode
from .declare.flaws import with_flaws
from .declare.members import node_class_of
from .inference.variables import written_attributes
from .roles.table import Role, SpecRoles
from .roles.words import RAISED_BOUNDS


class BoundNames(NamedTuple):
    """The names that a spec reads in a `within`, and in a `between` or an `at_most`.

    Those `in_counts` end a `range`, or are what a `require` or a constraint wants something to stay
    below. `fixed` are the comparisons in a `within` or a constraint that end at a number or a
    constant of a module. The `named` ones are declared or guessed to be bounds, and may be raised.
    """

    in_guards: frozenset[str]
    in_sizes: frozenset[str]
    in_counts: frozenset[str] = frozenset()
    fixed: tuple[str, ...] = ()
    named: frozenset[str] = frozenset()

    def cuts_steps(self, parameter: str) -> bool:
        """True for a bound that leaves steps out: a `within` reads it, or it has that role."""
        return parameter in self.in_guards or parameter in self.named

    def is_bound(self, parameter: str) -> bool:
        """True for a bound of any kind. Other numbers, such as a quorum, belong to the protocol."""
        return self.cuts_steps(parameter) or parameter in self.in_sizes


class SizeAttributes(NamedTuple):
    """The attributes that may set the size of an instance. A bound counts if it is a number.

    `plain` has the values of those that become parameters by being given one: `max_writes = 2`.
    """

    node_sets: list[str]
    bounds: list[str]
    plain: dict[str, int]
    names: BoundNames


def size_attributes(spec: type | None, roles: SpecRoles | None = None) -> SizeAttributes:
    """The node sets and the bounds of a spec, in the order of the class bodies."""
    attributes = written_attributes(spec) if spec else ()
    names = bound_names(spec, roles) if spec else BoundNames(frozenset(), frozenset())
    node_sets = [attribute.name for attribute in attributes if node_class_of(attribute.annotation)]
    others = [attribute for attribute in attributes if attribute.name not in node_sets]
    bounds = [
        other.name
        for other in others
        if names.is_bound(other.name) or other.name in names.in_counts
    ]
    plain = {other.name: other.value for other in others if type(other.value) is int}
    plain = {name: value for name, value in plain.items() if names.is_bound(name)}
    return SizeAttributes(node_sets, bounds, plain, names)


def bound_names(spec: type, roles: SpecRoles | None = None) -> BoundNames:
    """Read the bounds of a spec from its source, through helpers and computed constants."""
    nodes = list(_syntax(with_flaws(spec)))
    definitions: dict[str, list[ast.AST]] = {}
    for owner in (node for node in nodes if isinstance(node, ast.ClassDef)):
        for member in owner.body:
            match member:
                case ast.FunctionDef(name):
                    definitions.setdefault(name, []).extend(member.body)
                case ast.Assign([ast.Name(name)], ast.BinOp() as value):
                    definitions.setdefault(name, []).append(value)
                case ast.AnnAssign(ast.Name(name), _, ast.BinOp() as value):
                    definitions.setdefault(name, []).append(value)
    conditions: list[ast.AST] = [x for call in _calls(nodes, "within") for x in call.args[:1]]
    while called := _names(conditions) & definitions.keys():
        conditions += [part for name in called for part in definitions.pop(name)]
    guards = _values(conditions)
    parts = (part for call in _calls(nodes, "between", "at_most") for part in ast.walk(call))
    sizes = _names(map(_unquoted, parts))
    counts = _values(_upper_ends(nodes))
    fixed = tuple(sorted(set(_fixed_bounds(nodes))))
    roles = roles or SpecRoles()
    attributes = (attribute.name for attribute in written_attributes(with_flaws(spec)))
    named = roles.declared.get(Role.BOUNDS, filter(RAISED_BOUNDS.fullmatch, attributes))
    return BoundNames(
        in_guards=frozenset(guards),
        in_sizes=frozenset(sizes),
        in_counts=frozenset(counts),
        fixed=fixed,
        named=frozenset(named),
    )


def lists_combinations(spec: type) -> bool:
    """True for a spec whose cost may grow exponentially with a size, as it lists all subsets."""
    return any(_calls(_syntax(with_flaws(spec)), "combinations", "permutations", "product"))


def _fixed_bounds(nodes: list[ast.AST]) -> Iterator[str]:
    for node in _conditions(nodes, "within"):
        match node:
            case ast.Compare(_, [*_, ast.Lt() | ast.LtE()], [*_, end]) if (
                isinstance(end, ast.Constant) or getattr(end, "id", "").isupper()
            ):
                yield ast.unparse(node)


def _upper_ends(nodes: list[ast.AST]) -> Iterator[ast.AST]:
    yield from (part for call in _calls(nodes, "range") for part in call.args[:2][-1:])
    for node in _conditions(nodes, "require"):
        match node:
            case ast.Compare(_, [*_, ast.Lt() | ast.LtE()], [*_, ast.Attribute() as end]):
                yield end


def _conditions(nodes: list[ast.AST], guard: str) -> Iterator[ast.AST]:
    """All syntax in the calls of a guard, and in the constraints."""
    for call in _calls(nodes, guard):
        yield from ast.walk(call)
    for node in nodes:
        if isinstance(node, ast.FunctionDef) and "constraint" in _names(node.decorator_list):
            yield from ast.walk(node)


def _syntax(spec: type) -> Iterator[ast.AST]:
    """All syntax of the modules that a spec uses, without the classes that it does not use."""
    classes = {*spec.__mro__, *ReachableCode(spec, ()).classes}
    used = {cls.__name__ for cls in classes}
    for module in {cls.__module__ for cls in classes}:
        for statement in module_syntax(sys.modules.get(module)).body:
            if not isinstance(statement, ast.ClassDef) or statement.name in used:
                yield from ast.walk(statement)


def _calls(nodes: Iterable[ast.AST], *functions: str) -> Iterator[ast.Call]:
    for node in nodes:
        match node:
            case ast.Call(ast.Name(name) | ast.Attribute(_, name)) if name in functions:
                yield node


def _unquoted(node: ast.AST) -> ast.AST:
    """The expression in a string; any other node as it is."""
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        with suppress(SyntaxError):
            return ast.parse(node.value.strip(), mode="eval")
    return node


def _values(parts: Iterable[ast.AST]) -> set[str]:
    """The names that some syntax reads without calling them, unlike `count` in `log.count(x)`."""
    nodes = [node for part in parts for node in ast.walk(part)]
    called = {node.func for node in nodes if isinstance(node, ast.Call)}
    named = (x for x in nodes if isinstance(x, ast.Name | ast.Attribute) and x not in called)
    return {node.id if isinstance(node, ast.Name) else node.attr for node in named}


def _names(parts: Iterable[ast.AST]) -> set[str]:
    nodes = (node for part in parts for node in ast.walk(part))
    named = (node for node in nodes if isinstance(node, ast.Name | ast.Attribute))
    return {node.id if isinstance(node, ast.Name) else node.attr for node in named}
