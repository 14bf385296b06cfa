"""Finds the `volatile` variables of crashing nodes that no crash resets.

`lose_volatile(node)` resets only maps over nodes, so a set of nodes survives it. No declaration
says whose a variable is. It is taken to belong to the nodes that crash if only their steps use it.
The search goes by the names in the bytecode, so it is the same for compiled and other classes.
"""

from __future__ import annotations

import dis
import inspect
import typing
from collections import defaultdict
from collections.abc import Collection, Iterator
from itertools import pairwise
from types import CodeType, FunctionType
from typing import TYPE_CHECKING, Any

from .base.kinds import Durability, Kind
from .declare.computed import ComputedDefault
from .declare.declarations import InitialValue, mark_of
from .declare.members import annotated_attributes
from .values.core import Node

if TYPE_CHECKING:  # A check that holds may never need the plain engine.
    from .cpython.machine import SpecMachine
    from .cpython.reachable_code import ReachableCode
    from .cpython.rules import ActionRule

_LOSE = "lose_volatile"
_ANY_ATTRIBUTE = frozenset({"setattr", "getattr", "vars", "__dict__", "exec"})


def may_keep_volatile(spec: type) -> bool:
    """False if the declarations alone show that `kept_volatile` would find nothing."""
    members = [member for owner in spec.__mro__ for member in vars(owner).items()]
    methods = [value for _, value in members if inspect.isfunction(value)]
    if not any(mark and mark.kind is Kind.CRASH for mark in map(mark_of, methods)):
        return False
    names = {name for name, value in members if _may_be_volatile(value)}
    if any(_LOSE in method.__code__.co_names for method in methods if mark_of(method)):
        names -= {one.name for one in annotated_attributes(spec) if _is_by_node(one.annotation)}
    return bool(names)


def _may_be_volatile(value: object) -> bool:
    if isinstance(value, ComputedDefault):
        return "volatile" in value.text
    return isinstance(value, InitialValue) and value.durability is Durability.VOLATILE


def _is_by_node(hint: Any) -> bool:
    match typing.get_args(hint):
        case (type() as key, _) if hasattr(typing.get_origin(hint), "keys"):
            return issubclass(key, Node)
    return False


def kept_volatile(machine: SpecMachine, taken: Collection[str]) -> list[str]:
    """The volatile variables that survive the crashes among the `taken` actions, by mistake."""
    usage = _Usage(machine)
    crashes = (rule for rule in usage.faults if rule.kind is Kind.CRASH and rule.name in taken)
    return list(dict.fromkeys(name for crash in crashes for name in usage.kept_by(crash)))


class _Usage:
    """The names that each action of a spec mentions, with those of its helpers."""

    def __init__(self, machine: SpecMachine) -> None:
        self._program = program = machine.program
        rules = machine.rules.actions.values()
        self.faults = [rule for rule in rules if rule.kind in (Kind.CRASH, Kind.RESTART)]
        self._steps = [rule for rule in rules if rule not in self.faults]
        self._helpers = _by_name(program.reach)
        self._names = {rule.name: self._mentioned(rule) for rule in rules}

    def _mentioned(self, rule: ActionRule) -> set[str]:
        names: set[str] = set()
        todo = {rule.name}
        while todo:
            names |= todo
            helpers = (helper for name in todo for helper in self._helpers.get(name, ()))
            todo = {name for helper in helpers for name in _names_in(helper)} - names
        return names

    def kept_by(self, crash: ActionRule) -> Iterator[str]:
        """The volatile variables of the nodes of a crash that nothing resets."""
        by_hand = {name for rule in self.faults for name in self._names[rule.name]}
        if by_hand & _ANY_ATTRIBUTE:
            return
        reach = self._program.reach
        loses_others = any(map(_loses_without_node, reach.codes()))
        for name, variable in self._program.variables.items():
            if variable.durability is not Durability.VOLATILE or name in by_hand:
                continue
            if keys := self._program.node_keys(name):
                if _LOSE not in reach.names and _nodes_of(crash).intersection(keys):
                    yield name
            elif not loses_others and self._is_of_victims(name, crash):
                yield name

    def _is_of_victims(self, variable: str, crash: ActionRule) -> bool:
        """True if every step that uses a variable seems to be one of the nodes that crash.

        Such a step consults a map like `up`. A parameter is a weaker sign, since a coordinator
        names these nodes too, so it suffices only where no step consults that map.
        """
        victims = _nodes_of(crash)
        flags = {
            name
            for name in self._names[crash.name] & self._program.variables.keys()
            if victims.intersection(self._program.node_keys(name))
        }
        guarded = {rule.name for rule in self._steps if flags & self._names[rule.name]}
        naming = {rule.name for rule in self._steps if victims & _nodes_of(rule)}
        users = {rule.name for rule in self._steps if variable in self._names[rule.name]}
        return users <= guarded | naming and not users.isdisjoint(guarded or naming)


def _nodes_of(rule: ActionRule) -> set[Node]:
    values = (one for kind in rule.parameters.values() for one in getattr(kind, "members", ()))
    return {value for value in values if isinstance(value, Node)}


def _by_name(reach: ReachableCode) -> dict[str, set[FunctionType]]:
    """The author's functions, under their own names and those that classes and modules use."""
    named: list[tuple[str, object]] = [item for cls in reach.classes for item in vars(cls).items()]
    for function in reach.functions:
        named.append((function.__name__, function))
        named += [(name, function.__globals__.get(name)) for name in _names_in(function)]
    found = defaultdict(set)
    for name, value in named:
        if isinstance(value, FunctionType) and value in reach.functions:
            found[name].add(value)
    return found


def _names_in(function: FunctionType) -> Iterator[str]:
    from .cpython.reachable_code import nested

    for code in nested(function.__code__):
        yield from (*code.co_names, *code.co_freevars)


def _loses_without_node(code: CodeType) -> bool:
    """True if some code has `lose_volatile()` or `lose_volatile(None)`."""
    if _LOSE not in code.co_names:
        return False
    steps = (step for step in dis.get_instructions(code) if step.opname != "PUSH_NULL")
    return any(
        step.argval == _LOSE and following.opname in ("PRECALL", "CALL", "LOAD_CONST")
        for step, following in pairwise(steps)
    )
