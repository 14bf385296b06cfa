"""Finds dicts that have every key in every reachable state, so that reading them cannot trap."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import TypeVar

from ..evaluation.evaluator import IREvaluator
from ..ir import dicts
from ..ir.nodes import Apply, Assign, Expr, Key, Op, Path, SpecIR, Var
from ..ir.types import DictType, MapType, Type, cardinality, is_subtype
from ..ir.walk import find, rewritten
from ..values.core import Value
from ..values.labels import Trap

N = TypeVar("N")


def full_keys(spec: SpecIR) -> dict[str, list[Type]]:
    """For each variable, the key types of the outer levels that start full and lose no key."""
    states = [one for one in IREvaluator(spec).initial_states() if not isinstance(one, Trap)]
    found = {
        variable.name: _levels(variable.type, [state[at] for state in states])
        for at, variable in enumerate(spec.variables)
    }
    for store in find(tuple(map(dicts.unencoded, spec.actions)), Assign):
        del found[store.place.var][len(store.place.steps) - dicts.is_absent(store.value) :]
    return found


def _levels(kind: Type, values: list[Value]) -> list[Type]:
    if isinstance(kind, DictType | MapType) and {*map(len, values)} == {cardinality(kind.key)}:
        return [kind.key, *_levels(kind.value, [v for one in values for v in one.values()])]
    return []


def assuming(root: N, full: Mapping[str, list[Type]]) -> N:
    """An unencoded tree in which the keys of full dicts are known to be there."""

    def is_there(name: str, depth: int, key: Expr) -> bool:
        return depth < len(full[name]) and is_subtype(key.type, full[name][depth])

    def change(node: Apply | Path) -> Apply | Path:
        if isinstance(node, Path):
            steps = (
                Key(step.key)
                if isinstance(step, Key) and is_there(node.var, at, step.key)
                else step
                for at, step in enumerate(node.steps)
            )
            return replace(node, steps=tuple(steps))
        if not dicts.is_item(node):
            return node
        outer = node.args[0]
        depth = 0
        while isinstance(outer, Apply) and outer.op is Op.GET:
            outer = outer.args[0]
            depth = depth + 1
        there = isinstance(outer, Var) and is_there(outer.name, depth, node.args[1])
        return replace(node, name=dicts.KNOWN) if there else node

    return rewritten(root, Apply | Path, change)
