"""The reductions that are sound for some claims of a spec, and their analysis for a class."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass, field, replace
from functools import partial

from .instance import Instance
from .ir import nodes
from .ir.analysis.unread_fields import Field, asserts, unread_fields
from .ir.nodes import Stmt
from .ir.walk import locals_read, state_read
from .symmetry.order_dependence import dependences, needs_graph, symmetric_sorts
from .values.tuples import is_record_class


@dataclass(frozen=True)
class SoundReduction:
    """A way to search fewer states. `applied` gives the instance whose search does so."""

    applied: Callable[[], Instance] = field(compare=False)
    left_out: tuple[str, ...] = ()
    """The variables and fields in which states may differ, and still count as one."""
    symmetric: tuple[tuple[str, ...], ...] = ()
    """The sets whose members are permuted, beyond those that the spec declares."""
    obstacles: tuple[str, ...] = ()
    """The places that keep values from being permuted, in words."""
    blanked: tuple[Field, ...] = ()
    """The fields of a class's records that the explorer keeps constant."""
    declined: tuple[str, ...] = ()
    """The reasons why a symmetry that the spec declares is not used, or only in part."""
    renames: bool = True
    """False if nothing is left of such a symmetry, and no other takes its place."""

    @property
    def strength(self) -> tuple[int, int]:
        """A guess of its gain, for sorting."""
        return sum(name.isidentifier() for name in self.left_out), sum(map(len, self.symmetric))


Reducer = Callable[[Collection[str]], list[SoundReduction]]
"""Gives the reductions for some claims, the strongest first.

All but the last fail with an error where the search shows them to be unsound.
"""


def class_reductions(
    instance: Instance, claims: Collection[str], *, symmetry: bool
) -> list[SoundReduction]:
    """See `Reducer`."""
    ir = instance.ir
    asked = tuple(claim for claim in ir.properties if claim.name in claims)
    refinements = tuple(refinement for refinement in ir.refinements if refinement.name in claims)
    if not instance.compiled:
        return [SoundReduction(lambda: instance)]
    checked = replace(ir, properties=asked, refinements=refinements)
    breaks = dependences(checked)
    sorts = frozenset().union(*(symmetric_sorts(variable.type) for variable in ir.variables))
    sorts = sorts.difference(*(place.sorts for place in breaks if place.claim is None))
    members = (map(str, instance.universe.nodes[sort]) for sort in sorted(sorts) if symmetry)
    may_share_objects = instance.shape and instance.shape.unsafe
    needs_all = may_share_objects or refinements or any(map(needs_graph, asked))
    hidden = () if needs_all else _unneeded(ir, asked)
    records = [name for name, made in instance.universe.records.items() if is_record_class(made)]
    fields: tuple[Field, ...] = ()
    # A step that changes only such a field would change nothing, which a step property can see.
    if not (needs_all or instance.processes or any(claim.kind.of_steps for claim in asked)):
        fields = tuple(unread_fields(replace(checked, hidden=hidden), records))
    plain = SoundReduction(partial(instance.hiding, hidden), hidden, tuple(map(tuple, members)))
    return [replace(plain, left_out=(*hidden, *map(".".join, fields)), blanked=fields), plain]


def _unneeded(ir: nodes.SpecIR, asked: Iterable[nodes.Property]) -> tuple[str, ...]:
    """The variables that cannot influence a guard, an assertion, the constraint or some claims."""
    needed = set(state_read((ir.constraint, *asked)))
    count = -1
    while count < len(needed):
        count = len(needed)
        for action in ir.actions:
            needed |= _needs_of(action.body, needed)
    return tuple(variable.name for variable in ir.variables if variable.name not in needed)


def _needs_of(body: tuple[Stmt, ...], variables: set[str]) -> frozenset[str]:
    """The variables that influence an action's guards, assertions and stores into some others."""
    names: frozenset[str] = frozenset()
    while True:
        parts = tuple(_deciding(body, variables, names))
        if locals_read(parts) <= names:
            return state_read(parts)
        names |= locals_read(parts)


def _deciding(body: Iterable[Stmt], variables: set[str], names: frozenset[str]) -> Iterator[object]:
    """The parts of some statements that matter, if some variables and locals do."""
    for statement in body:
        match statement:
            case nodes.If(head, then, orelse):
                inner = (*then, *orelse)
            case nodes.For(head, inner):
                pass
            case nodes.Assign(place) | nodes.Mutate(_, place) if place.var not in variables:
                yield from filter(asserts, [statement])
                continue
            case nodes.Bind(name) if name not in names:
                yield from filter(asserts, [statement])
                continue
            case _:
                yield statement
                continue
        parts = list(_deciding(inner, variables, names))
        if parts or asserts(head):
            yield from (head, *parts)
