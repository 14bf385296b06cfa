"""Specs that keep optional, mixed and unbounded elements in each kind of collection."""

from __future__ import annotations

from random import Random

from quorate.language import Instance
from quorate.tests.generated.sources import instance_of

ELEMENTS = {
    "int | None": ("None", "0", "-7", "2**40"),
    "int": ("0", "1", "-1", "2**40"),
    "bool | None": ("None", "False", "True"),
    "str | None": ("None", "''", "'b'", "'a'"),
    "Node | None": ("None", "node"),
    "int | str": ("'a'", "0", "-3", "''"),
    "int | str | None": ("'a'", "None", "0"),
    "Node | int": ("node", "0", "5"),
    "Colour | int | None": ("None", "Colour.RED", "Colour.GREEN", "3"),
    "tuple[int | None, int | None]": ("(None, 0)", "(0, None)", "(None, None)", "(0, 0)"),
    "tuple[int, bool] | None": ("None", "(0, False)", "(-1, True)"),
    "tuple[int | None, ...]": ("()", "(None,)", "(0,)", "(None, 1)"),
    "frozenset[int | None]": ("frozenset()", "frozenset({0, None})"),
    "Reply | None": ("None", "Reply(None, False)", "Reply(0, True)", "Reply(None, True)"),
    "Reply | Ping | None": ("None", "Reply(None, False)", "Ping()", "Reply(0, False)"),
    "Reply | int": ("Reply(None, False)", "0", "Reply(2, True)"),
}
"""Annotations, each with some of its values."""

COLLECTIONS = {
    "set": ("set[{}]", "set()", "{c}.add({x})", "{c}.discard({x})", "{c}"),
    "frozenset": ("frozenset[{}]", "frozenset()", "{c} |= {{{x}}}", "{c} -= {{{x}}}", "{c}"),
    "Set": ("Annotated[Set[{}], at_most(2)]", "empty()", "{c}.add({x})", "{c}.remove({x})", "{c}"),
    "Bag": (
        "Annotated[Bag[{}], at_most(2, copies=2)]",
        *("empty()", "{c}.add({x})", "{c}.remove({x})", "{c}"),
    ),
    "list": ("list[{}]", "[]", "{c}.append({x})", "{c}.remove({x})", "{c}"),
    "tuple": ("tuple[{}, ...]", "()", "{c} += ({x},)", "{c} = {c}[1:]", "{c}"),
    "Seq": ("Annotated[Seq[{}], at_most(2)]", "empty()", "{c}.append({x})", "{c}.pop()", "{c}"),
    "keys": ("dict[{}, int | None]", "{}", "{c}[{x}] = None", "del {c}[{x}]", "{c}"),
    "values": ("dict[Node, {}]", "{}", "{c}[node] = {x}", "del {c}[node]", "{c}.values()"),
    "Map": (
        "Map[Node, set[{}]]",
        *("each(set())", "{c}[node].add({x})", "{c}[node].discard({x})"),
        "[one for some in {c}.values() for one in some]",
    ),
}
"""For each kind: its annotation and first value, how to add and to take out, and its elements."""

_SOURCE = """
from enum import Enum
from typing import Annotated

from quorate.language import *


class Colour(Enum):
    RED = 1
    GREEN = 2


@record
class Reply:
    value: int | None
    present: bool


@record
class Ping:
    pass


class Generated(Spec):
    nodes: Nodes
    held: {annotation} = {first}

    @action
    def put(self, node: Node, other: bool) -> None:
        require(len({elements}) < 2)
        x: {element} = {one}
        if other:
            x = {another}
        {add}

    @action
    def take(self, node: Node) -> None:
        x: {element} = {any}
        {take}

    @invariant
    def distinct(self) -> bool:
        return all(a == b for a in {elements} for b in {elements})

    @invariant
    def absent(self) -> bool:
        return all(x != {any} for x in {elements} for node in self.nodes)
"""


def elements_instance(collection: str, element: str, seed: int = 0) -> Instance:
    """A spec that adds two values of a type to a collection, and takes one of them out."""
    chance = Random(f"{collection} {element} {seed}")
    annotation, first, add, take, elements = COLLECTIONS[collection]
    one, *others = ELEMENTS[element]
    another = chance.choice(others)
    names = {"c": "self.held", "x": "x"}
    return instance_of(
        _SOURCE.format(
            annotation=annotation.format(element),
            first=first,
            element=element,
            one=one,
            another=another,
            any=chance.choice((one, another)),
            add=add.format(**names),
            take=take.format(**names),
            elements=elements.format(**names),
        )
    )
