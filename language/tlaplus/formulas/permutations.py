"""The group of permutations that a `SYMMETRY` generates."""

from __future__ import annotations

from ...base.diagnostics import Code, Diagnostic, SpecErrors
from ..core.order import ValueOrder
from ..core.terms import Definition
from ..core.values import Function, ModelValue, Value

MOST_PERMUTATIONS = 50_000


def group_of(
    generators: Value, definition: Definition, order: ValueOrder
) -> tuple[dict[ModelValue, ModelValue], ...]:
    """All products of some permutations but the identity. Raises SpecErrors."""
    if type(generators) is not frozenset or not all(map(_is_permutation, generators)):
        message = f"the symmetry {definition.name} is not a set of permutations of model values"
        advice = "use Permutations(S), where the configuration gives S as {a, b, c}"
        raise SpecErrors([Diagnostic(Code.TYPE, message, definition.span, advice)])
    identity = tuple(order.sorted({value for generator in generators for value in generator}))
    group = {identity}
    needed: list[Function] = []
    for generator in filter(None, generators):
        if tuple(map(generator.get, identity, identity)) in group:
            continue
        needed.append(generator)
        new = set(group)
        while new:
            new = {tuple(map(step.get, image, image)) for image in new for step in needed} - group
            group |= new
            if len(group) > MOST_PERMUTATIONS:
                message = f"{definition.name} has more than {MOST_PERMUTATIONS:,} permutations"
                advice = "permute fewer or smaller sets"
                raise SpecErrors([Diagnostic(Code.SIZE, message, definition.span, advice)])
    images = order.sorted(group - {identity})
    return tuple(dict(zip(identity, image, strict=True)) for image in images)


def _is_permutation(value: Value) -> bool:
    if type(value) is not Function:
        return bool(value == ())
    return set(value) == set(value.values()) and all(type(key) is ModelValue for key in value)
