"""The group of permutations that a `SYMMETRY` generates."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from itertools import pairwise

from ...base.diagnostics import Code, Diagnostic, SpecErrors
from ...base.graphs import depth_first
from ..core.order import ValueOrder
from ..core.symmetry import Symmetry
from ..core.terms import Builtin, Definition, Term, behind_names
from ..core.values import Function, ModelValue, Value

MOST_PERMUTATIONS = 50_000
"""The size of a group that has to be listed, since it does not permute whole sets."""


def group_of(
    definition: Definition, value_of: Callable[[Term], Value], order: ValueOrder
) -> Symmetry:
    """All products of the permutations that a definition has. Raises SpecErrors."""
    generators = _generators(definition.body, value_of, order)
    if type(generators) is not frozenset or not all(map(_is_permutation, generators)):
        message = f"the symmetry {definition.name} is not a set of permutations of model values"
        advice = "use Permutations(S), where the configuration gives S as {a, b, c}"
        raise SpecErrors([Diagnostic(Code.TYPE, message, definition.span, advice)])
    moving = [generator for generator in generators if _moved(generator)]
    whole = Symmetry(_orbits(moving, order))
    swaps = [generator for generator in moving if len(_moved(generator)) == 2]
    if _orbits(swaps, order) == whole.sets:  # Swaps that connect a set generate all its orders.
        return whole
    listed = _products(moving, whole.members, definition)
    if len(listed) + 1 == whole.size:
        return whole
    images = order.sorted(listed)
    return Symmetry(
        whole.sets, tuple(Function(zip(whole.members, it, strict=True)) for it in images)
    )


def _generators(term: Term, value_of: Callable[[Term], Value], order: ValueOrder) -> Value:
    """The value of a term, with a few swaps in place of each `Permutations(S)`."""
    match behind_names(term):
        case Builtin("Permutations", (argument,)) if (
            type(values := value_of(argument)) is frozenset
        ):
            members = order.sorted(values)
            pairs = pairwise([*members[:1], *members])
            return frozenset(Function({first: second, second: first}) for first, second in pairs)
        case Builtin(r"\cup", parts):
            sets = [_generators(part, value_of, order) for part in parts]
            if all(type(part) is frozenset for part in sets):
                return frozenset().union(*sets)
    return value_of(term)


def _moved(generator: Value) -> list[Value]:
    return [value for value in generator if generator[value] != value]


def _orbits(generators: Iterable[Function], order: ValueOrder) -> tuple[tuple[Value, ...], ...]:
    images: dict[Value, set[Value]] = {}
    for generator in generators:
        for value in _moved(generator):
            images.setdefault(value, set()).add(generator[value])
    orbits = (depth_first([value], images.__getitem__) for value in order.sorted(images))
    return tuple(dict.fromkeys(tuple(order.sorted(orbit)) for orbit in orbits))


def _products(
    generators: Collection[Function], identity: tuple[Value, ...], definition: Definition
) -> set[tuple[Value, ...]]:
    """The images of some values under all products of some permutations but the identity."""
    group = {identity}
    needed: list[Function] = []
    for generator in generators:
        if tuple(map(generator.get, identity, identity)) in group:
            continue
        needed.append(generator)
        new = set(group)
        while new:
            new = {tuple(map(step.get, image, image)) for image in new for step in needed} - group
            group |= new
            if len(group) > MOST_PERMUTATIONS:
                message = f"{definition.name} has more than {MOST_PERMUTATIONS:,} permutations"
                advice = "permute whole sets, with Permutations(S), or fewer or smaller ones"
                raise SpecErrors([Diagnostic(Code.SIZE, message, definition.span, advice)])
    return group - {identity}


def _is_permutation(value: Value) -> bool:
    if type(value) is not Function:
        return bool(value == ())
    return set(value) == set(value.values()) and all(type(key) is ModelValue for key in value)
