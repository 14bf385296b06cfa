"""The meaning of a spec's text by `copy.deepcopy`: the twin of the plain engine.

It imports nothing of Quorate, and knows nodes, `each`, actions, `choose` and invariants.
"""

import copy
import inspect
import itertools
import sys
import types
from dataclasses import dataclass
from typing import NamedTuple


class Disabled(BaseException):
    pass


class More(BaseException):
    """The step wants one more choice, among so many options."""


@dataclass(frozen=True, order=True)
class Node:
    number: int


class Each(NamedTuple):
    value: object


class Found(NamedTuple):
    """`verdict` is holds, violated or error. `length` counts the states of a shortest run there."""

    verdict: str
    length: int | None
    states: int


SCRIPT = []


def require(condition):
    if not condition:
        raise Disabled


def choose(options):
    options = list(options)
    if not SCRIPT:
        raise More(len(options))
    return options[SCRIPT.pop(0)]


def role(name):
    return lambda function: vars(function).update(role=name) or function


def key(value, seen):
    """A value with its classes, the order of its dicts, and a number for each mutable object."""
    if value is None or isinstance(value, int | str | Node | type):
        return type(value), value
    if isinstance(value, tuple | frozenset):
        return type(value), type(value)(key(one, seen) for one in value)
    if id(value) in seen:
        return seen[id(value)]
    seen[id(value)] = len(seen)
    if isinstance(value, set):
        return set, key(frozenset(value), seen)
    parts = (
        value.items() if isinstance(value, dict) else value if hasattr(value, "append") else None
    )
    return type(value), *[
        key(one, seen) for one in (vars(value).items() if parts is None else parts)
    ]


def loaded(source, nodes):
    module = sys.modules["twin_spec"] = types.ModuleType("twin_spec")
    words = {"Spec": object, "Node": Node, "Nodes": None, "each": Each, "choose": choose}
    vars(module).update(words, require=require, action=role("action"), invariant=role("invariant"))
    exec(source.replace("from quorate.language import *", ""), vars(module))
    first = module.Generated()
    first.nodes = tuple(map(Node, range(nodes)))
    names = [name for name in module.Generated.__annotations__ if name != "nodes"]
    for name, value in copy.deepcopy({name: getattr(first, name) for name in names}).items():
        each = isinstance(value, Each)
        setattr(
            first, name, {n: copy.deepcopy(value.value) for n in first.nodes} if each else value
        )
    return first


def methods(spec, name):
    return [one for one in vars(type(spec)).values() if getattr(one, "role", "") == name]


def successors(spec):
    """Yield each next object, or the exception of a step."""
    for function in methods(spec, "action"):
        kinds = [one.annotation for one in inspect.signature(function).parameters.values()][1:]
        for given in itertools.product(
            *(spec.nodes if k is Node else (False, True) for k in kinds)
        ):
            scripts = [[]]
            for script in scripts:
                after = copy.deepcopy(spec)
                SCRIPT[:] = script
                try:
                    function(after, *given)
                    yield after
                except More as more:
                    scripts += [[*script, at] for at in range(more.args[0])]
                except Disabled:
                    pass
                except Exception as error:  # noqa: BLE001
                    yield error


def search(source, nodes=2):
    level = [loaded(source, nodes)]
    seen = {key(level[0], {})}
    for length in itertools.count(1):
        broken = [s for s in level if not all(f(copy.deepcopy(s)) for f in methods(s, "invariant"))]
        if broken or not level:
            return Found("violated" if broken else "holds", length if broken else None, len(seen))
        ends = [one for spec in level for one in successors(spec)]
        if any(isinstance(one, Exception) for one in ends):
            return Found("error", length, len(seen))
        level = [one for one in ends if (k := key(one, {})) not in seen and not seen.add(k)]
    raise AssertionError
