"""Gives the parameters of a spec their values, and makes its node sets."""

from __future__ import annotations

import typing
from collections.abc import Callable, Iterable, Mapping
from enum import Enum
from typing import Any

from quorate.support.errors import UsageError

from ..base.diagnostics import Code, UnusableSpec
from ..base.kinds import NodeSort
from ..collections.collections import Nodes, OrderedNodes
from ..values.core import Node
from .declarations import FlawDeclaration, ParameterDeclaration
from .members import DeclarationError, DeclaredAttribute, node_class_of

MAX_NODES = 64


def bind(
    spec: type, declared: Iterable[DeclaredAttribute], given: Mapping[str, Any]
) -> dict[str, Any]:
    """The value of each parameter, given or by default. Raises UsageError."""
    known = {a.name: a for a in declared}
    for name in given:
        if name not in known:
            allowed = ", ".join(known) or "none"
            raise UsageError(f"{spec.__name__} has no parameter {name!r} (parameters: {allowed})")
    values: dict[str, Any] = {}
    for name, attribute in known.items():
        value = given.get(name, _default(attribute))
        if value is None:
            raise UsageError(f"{spec.__name__} needs a value for its parameter {name!r}")
        try:
            values[name] = _checked(attribute, value)
        except UsageError as error:
            if value != _default(attribute):
                raise
            raise UnusableSpec(str(error), Code.DEFAULT, attribute.owner, name) from None
    return values


def _default(attribute: DeclaredAttribute) -> Any:
    if isinstance(attribute.value, ParameterDeclaration):
        return attribute.value.default
    return False if isinstance(attribute.value, FlawDeclaration) else None


def _checked(attribute: DeclaredAttribute, value: Any) -> Any:
    name = attribute.name
    annotation = attribute.annotation
    if node_class_of(annotation) is not None:
        if isinstance(value, Nodes):
            return value
        if type(value) is not int:
            raise UsageError(f"{name} is a node set, given by its size; got {value!r}")
        return _in_range(attribute, value, 1, MAX_NODES)
    if typing.get_origin(annotation) is typing.Annotated:
        annotation = typing.get_args(annotation)[0]
    if annotation is bool:
        if type(value) is not bool:
            raise UsageError(f"{name} is true or false; got {value!r}")
        return value
    if annotation is int:
        if type(value) is not int:
            raise UsageError(f"{name} is an int; got {value!r}")
        return _in_range(attribute, value, None, None)
    if isinstance(annotation, type) and issubclass(annotation, Enum):
        if not isinstance(value, annotation) or value not in list(annotation):
            allowed = ", ".join(m.name.lower() for m in annotation)
            raise UsageError(f"{name} is one of {allowed}; got {value!r}")
        return value
    message = f"the parameter {name} is neither a node set, an int, a bool nor an enumeration"
    advice = f"make it a constant, without an annotation: `{name} = {value!r}`"
    raise DeclarationError(message, attribute.owner, name, advice)


def _in_range(attribute: DeclaredAttribute, value: int, low: int | None, high: int | None) -> int:
    if isinstance(attribute.value, ParameterDeclaration):
        low = attribute.value.at_least if attribute.value.at_least is not None else low
        high = attribute.value.at_most if attribute.value.at_most is not None else high
    if (low is not None and value < low) or (high is not None and value > high):
        if low is None or high is None:
            allowed = f"at most {high}" if low is None else f"at least {low}"
        else:
            allowed = f"{low} .. {high}"
        raise UsageError(f"{attribute.name} = {value} is out of range (allowed: {allowed})")
    return value


def node_sets(
    declared: Iterable[DeclaredAttribute],
    values: Mapping[str, Any],
    is_ordered: Callable[[str], bool],
) -> tuple[dict[type[Node], NodeSort], dict[str, Any]]:
    """The sorts by class of node, and the parameters with node sets in place of their sizes."""
    classes: dict[type[Node], list[DeclaredAttribute]] = {}
    for attribute in declared:
        if node_class := node_class_of(attribute.annotation):
            classes.setdefault(node_class, []).append(attribute)
    sorts = {node_class: _sort(sets, values, is_ordered) for node_class, sets in classes.items()}
    parameters = dict(values)
    for node_class, sets in classes.items():
        group = range(0)
        for one in sets:
            if not isinstance(values[one.name], Nodes):
                group = range(group.stop, group.stop + values[one.name])
                parameters[one.name] = _class_of(one).of(sorts[node_class], node_class, group)
    return sorts, parameters


def _class_of(attribute: DeclaredAttribute) -> Any:
    return typing.get_origin(attribute.annotation) or attribute.annotation


def _sort(
    sets: list[DeclaredAttribute], values: Mapping[str, Any], is_ordered: Callable[[str], bool]
) -> NodeSort:
    """The sort of the node sets with members of one class. Their order tells several apart."""
    last = sets[-1]
    given = [values[one.name] for one in sets]
    advice = "give each set its own class: `class Acceptor(Node): ...`, `Nodes[Acceptor]`"
    if passed := [one for one in given if isinstance(one, Nodes)]:
        sort = passed[0].sort
        nodes = [node for one in passed for node in one]
        if len(passed) < len(given) or len(nodes) != sort.size or set(nodes) != set(Nodes.of(sort)):
            message = "node sets with members of one class must be passed on together"
            raise DeclarationError(message, last.owner, last.name, advice)
        return sort
    if len(sets) == 1:
        ordered = issubclass(_class_of(last), OrderedNodes) or is_ordered(last.name)
        return NodeSort(last.name, given[0], ordered)
    groups = {one.name: values[one.name] for one in sets}
    sort = NodeSort("_and_".join(groups), sum(given), True, tuple(groups.items()))
    if sort.size > MAX_NODES:
        message = f"{' and '.join(groups)} have more than {MAX_NODES} nodes together"
        raise DeclarationError(message, last.owner, last.name, advice)
    if len({node.name for node in Nodes.of(sort)}) < sort.size:
        message = f"nodes of {' and '.join(groups)} would have the same name"
        raise DeclarationError(message, last.owner, last.name, "rename one of the sets")
    return sort


def integers_of(parameters: Mapping[str, Any]) -> dict[str, int]:
    """Collect the names that bounds may use: int parameters, and `mode.value` of int enums."""
    found: dict[str, int] = {}
    for name, parameter in parameters.items():
        if type(parameter) is int:
            found[name] = parameter
        elif isinstance(parameter, Enum) and type(parameter.value) is int:
            found[f"{name}.value"] = parameter.value
    return found
