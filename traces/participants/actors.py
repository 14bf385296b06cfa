"""Reads from the decorators and docstrings of a class who takes each step."""

from __future__ import annotations

import builtins
import inspect
import re
from collections import Counter
from collections.abc import Container, Mapping, Sequence
from typing import Annotated, Any, get_args, get_origin

from quorate.language.base.kinds import Kind
from quorate.language.declare.declarations import (
    ParameterDeclaration,
    actor_of,
    mark_of,
)
from quorate.language.roles.words import PROCESS_PARAMETER, RECEIVERS
from quorate.language.values.core import Node, singular
from quorate.support.annotations import annotations_of, signature_of, without_aliases

from ..trace import DATA, ROLE_KEYS

ANY_STEP = ""
"""The key of the role that takes all steps which have no role of their own."""

WITHOUT_NODE = "?"
"""Before the name of an action, the key of the role that takes it if no argument is a node."""

RECEIVER_OF = ">"
"""Before the name of a message without an address, the key of its receiver: a role or a field."""

NUMBERED = "#"
"""The key of the name that parameters have whose numbers stand for processes."""

OF_ROLES = "#roles"
"""The key of the `steps_of_roles`, with spaces between them."""

OF_THE_NETWORK = (Kind.DROP, Kind.DUPLICATE, Kind.PARTITION, Kind.HEAL)

_SUBJECT = re.compile(
    r"(The|An?) ((?:[\w-]+ )??[\w-]+)(?:'s\b|,| (?:\w\w+s|of|that|who|may|can|must)\b)"
)
"""The subject of a sentence: one or two words between the article and the verb, or a clause."""


def _actions(spec: type) -> dict[str, list[Any]]:
    """The definitions of each action, the most basic first."""
    found: dict[str, list[Any]] = {}
    for owner in reversed(spec.__mro__):
        for name, function in vars(owner).items():
            if name in found or getattr(mark_of(function), "role", "") == "action":
                found.setdefault(name, []).append(function)
    return found


def step_kinds(spec: type) -> dict[str, Kind | None]:
    """The kind of each action, also of those that some parameters switch off."""
    return {name: getattr(mark_of(one[0]), "kind", None) for name, one in _actions(spec).items()}


def step_meanings(spec: type) -> dict[str, str]:
    """The first paragraph of each action's docstring. An override without one inherits it."""

    def meaning(functions: list[Any]) -> str:
        return summary(next((one.__doc__ for one in reversed(functions) if one.__doc__), ""))

    return {name: meaning(functions) for name, functions in _actions(spec).items()}


def roles_of(spec: type) -> dict[str, str]:
    """The role or the parameter that takes each step, and the keys of this module's constants.

    `by` in a step's decorator decides. Otherwise the role is the subject of the docstring, as in
    "The coordinator decides". It only describes an argument if it is indefinite, or if in each of
    its steps it may be the process that is given. The most common role takes the steps of nobody.
    Without any, they go to the subject of the spec's docstring, or to its name.
    """
    actions = _actions(spec)
    kinds = step_kinds(spec)
    parameters = {name: _parameters(functions[0]) for name, functions in actions.items()}
    definite = {}
    indefinite = {}
    addressees = {}
    for name, functions in actions.items():
        subject = next(filter(None, map(_subject, functions)), None)
        is_delivery = kinds[name] is Kind.DELIVER
        if subject is None or kinds[name] in OF_THE_NETWORK:
            continue
        if subject[1] == "The" and not (is_delivery and _is_addressed(functions[0])):
            definite[name] = subject[2]
        elif not is_delivery:
            indefinite[name] = subject[2]
        elif subject[2] in _fields(functions[0]):  # "A client learns", of a Reply(client)
            addressees[name] = subject[2]
    acting = {*definite.values(), *indefinite.values()}
    known = {
        role
        for name, role in definite.items()
        if role in parameters[name] or not _may_be_its_process(actions[name], acting)
    }
    roles = {name: role for name, role in definite.items() if role in known}
    roles |= {name: actor for name in actions for actor in map(actor_of, actions[name]) if actor}
    standing = Counter(
        role
        for name, role in roles.items()
        if role not in (*parameters[name], *_fields(actions[name][0]))
    )
    for name, role in indefinite.items():  # "A new master" is the master
        roles[WITHOUT_NODE + name] = next((x for x in standing if role.endswith(f" {x}")), role)
    anyone = standing.most_common(1)[0][0] if standing else _whole(spec)
    receivers = _receivers(spec, addressees | roles)
    roles |= {ANY_STEP: anyone, OF_ROLES: " ".join(sorted(steps_of_roles(spec)))}
    return roles | receivers | _numbered(spec) | _data(spec)


def _may_be_its_process(functions: Sequence[Any], acting: Container[str]) -> bool:
    """True if a step is given a process, of which its docstring does not speak as of another."""
    first = next(iter(_parameters(functions[0])), "")
    if not (first in acting or PROCESS_PARAMETER.fullmatch(first)):
        return False
    sentence = next(filter(None, map(_subject, functions))).string
    return not re.search(rf" (an?|the) {first}\b", sentence)


def _receivers(spec: type, actors: Mapping[str, str]) -> dict[str, str]:
    """The receiver of each message without an address, if all its deliveries have the same one."""
    kinds = step_kinds(spec)
    found: dict[str, set[str]] = {}
    for name, (function, *_) in _actions(spec).items():
        if kinds[name] is Kind.DELIVER and not _is_addressed(function):
            actor = actors.get(name, "") if len(_parameters(function)) == 1 else ""
            for record in _records(function):
                found.setdefault(RECEIVER_OF + record.__name__, set()).add(actor)
    return {key: min(names) for key, names in found.items() if len(names) == 1 and all(names)}


def steps_of_roles(spec: type) -> set[str]:
    """The actions that no node seems to take. This guesses less than a diagram does.

    A role counts only if it has a step that names no node. "The primary" may well be an argument.
    """
    kinds = step_kinds(spec)
    definite = {}
    found = set()
    for name, functions in _actions(spec).items():
        subject = next(filter(None, map(_subject, functions)), None)
        if subject is None or kinds[name] in OF_THE_NETWORK:
            continue
        if subject[1] == "The":  # "The first bank" is as "the other bank".
            definite[name] = subject[2].rpartition(" ")[2]
        has_node = _names_nodes(functions[0]) or not _fields(functions[0]).isdisjoint(RECEIVERS)
        if not has_node and (name in definite or kinds[name] is not Kind.DELIVER):
            found.add(name)
    nouns = {noun for name, noun in definite.items() if name in found}
    return found | {name for name, noun in definite.items() if noun in nouns}


def declared_actors(spec: type) -> set[str]:
    """The actions whose `by` names a role, and not a parameter or a field."""
    return {
        name
        for name, functions in _actions(spec).items()
        for actor in map(actor_of, functions)
        if actor and actor not in (*_parameters(functions[0]), *_fields(functions[0]))
    }


def certain_roles(roles: Mapping[str, str]) -> dict[str, str]:
    """Some `roles_of` without those that only choose the lanes of a diagram."""
    kept = {ANY_STEP, NUMBERED, *ROLE_KEYS.values(), *roles.get(OF_ROLES, "").split()}
    return {key: role for key, role in roles.items() if key in kept}


def _parameters(function: Any) -> list[str]:
    return list(signature_of(inspect.unwrap(function)).parameters)[1:]


def _data(spec: type) -> dict[str, str]:
    values = {name: value for owner in spec.__mro__[::-1] for name, value in vars(owner).items()}
    names = [
        name
        for name, value in values.items()
        if isinstance(value, ParameterDeclaration) and value.is_data
    ]
    return {DATA: " ".join(names)} if names else {}


def _subject(described: Any) -> re.Match[str] | None:
    return _SUBJECT.match(summary(described.__doc__ or ""))


def _whole(spec: type) -> str:
    """The subject of a spec's docstring, unless that may be a node; else the name in words."""
    nodes = {singular(name) for one in spec.__mro__ for name in annotations_of(one)}
    nodes |= set(re.findall(r"\w+", " ".join(step_meanings(spec).values())))
    found = _subject(spec)
    if found and found[1] != "The" and found[2].isalpha() and found[2] not in nodes:
        return found[2]
    return re.sub(r"(?<=[a-z])(?=[A-Z])", " ", spec.__name__).lower()


def _numbered(spec: type) -> dict[str, str]:
    """The parameter of a crash that is no node. What crashes is a process, even as a number."""
    for name, kind in step_kinds(spec).items():
        function = _actions(spec)[name][0]
        parameters = _parameters(function)
        if kind is Kind.CRASH and parameters and not _names_nodes(function):
            return {NUMBERED: parameters[0]}
    return {}


def _names_nodes(function: Any) -> bool:
    """True if a parameter may be a node."""
    return any(not isinstance(hint, type) or issubclass(hint, Node) for hint in _hints(function))


def _is_addressed(function: Any) -> bool:
    """True if a delivery names its receiver, in a parameter or in the message."""
    return not set(RECEIVERS).isdisjoint([*_parameters(function), *_fields(function)])


def _fields(function: Any) -> set[str]:
    """The names of the fields of a step's messages."""
    return {name for record in _records(function) for name in annotations_of(record)}


def _records(function: Any) -> list[type]:
    """The classes of a step's parameters that have fields, with each member of a union."""
    hints = (one for hint in _hints(function) for one in (hint, *get_args(hint)))
    classes = (one for one in hints if isinstance(one, type) and not issubclass(one, Node))
    return [one for one in classes if annotations_of(one)]


def _hints(function: Any) -> list[Any]:
    """The types of a step's parameters, as far as they can be resolved."""
    hints = []
    function = inspect.unwrap(function)
    for one in list(signature_of(function).parameters.values())[1:]:
        hint = one.annotation
        if isinstance(hint, str):
            first, *rest = hint.split(".")
            hint = function.__globals__.get(first, vars(builtins).get(first))
            for name in rest:
                hint = getattr(hint, name, None)
        hint = without_aliases(hint)
        hints.append(get_args(hint)[0] if get_origin(hint) is Annotated else hint)
    return hints


def summary(docstring: str) -> str:
    """The first paragraph of a docstring, in one line."""
    return " ".join(inspect.cleandoc(docstring).split("\n\n")[0].split())
