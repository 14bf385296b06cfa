"""Finds the node that takes a step, and the guess on which that answer rests."""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache

from quorate.language.instance import Instance
from quorate.language.roles.table import UNDECLARED, Guess, Role, SpecRoles
from quorate.language.roles.words import PROCESS
from quorate.language.values.core import Node
from quorate.language.values.labels import Label
from quorate.language.values.tla import NodeParameter
from quorate.support.annotations import annotations_of
from quorate.support.omissions import Omission

from ..formatting import show
from .events import infer_event
from .messages import named_values
from .numbered import plain_node


def node_of(label: Label, roles: SpecRoles = UNDECLARED) -> str:
    """The receiver of a step's message, or else its first node. Without one, it is `SYSTEM`."""
    # It is not cached, since equal labels of two modules may differ in it.
    node = plain_node(label, roles)
    return _inferred_node(label, roles) if node is None else show(node)


@lru_cache(1 << 12)
def _inferred_node(label: Label, roles: SpecRoles) -> str:
    parameters = dict(label.parameters)
    if PROCESS in parameters and roles.plays(Role.NODES, PROCESS):
        return show(parameters[PROCESS])
    return infer_event(label, roles=roles).target


def guess_behind(label: Label, roles: SpecRoles) -> Guess | None:
    """The name, if there is one, without which a step would belong to another node or to none."""
    node = node_of(label, roles)
    names = [name for name, _ in named_values(label)]
    blind = roles
    for role in (Role.RECEIVERS, Role.SENDERS):
        if guessed := roles.guesses(role, names):
            blind = blind.with_declared(role, ())
            if node_of(label, blind) != node:
                return Guess(role, str(guessed[0]))
    own = [name for name, x in label.parameters if show(x) == node and not isinstance(x, Node)]
    guessed = roles.guesses(Role.NODES, _sources(own))
    return Guess(Role.NODES, guessed[0]) if guessed else None


def node_doubt(instance: Instance, guess: Guess, effect: str) -> Omission:
    """The doubt about a `guess_behind` some step."""
    return instance.roles.doubt(*guess, effect, names_in_use(instance, guess.role))


def names_in_use(instance: Instance, role: Role) -> list[str]:
    """The sets that parameters take their nodes from or, for another role, the fields."""
    parameters = [x.name for action in instance.ir.actions for x in action.parameters]
    if role is Role.NODES:
        return list(_sources(parameters))
    fields = (
        name for record in instance.universe.records.values() for name in annotations_of(record)
    )
    return [*fields, *instance.universe.words, *parameters]


def _sources(parameters: list[str]) -> Iterator[str]:
    for parameter in parameters:
        if isinstance(parameter, NodeParameter):
            yield from parameter.sets
        elif parameter == PROCESS:
            yield PROCESS
