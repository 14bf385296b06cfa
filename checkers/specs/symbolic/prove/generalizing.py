"""Generalises a spec over its sizes, by comparing the IRs of instances of different sizes.

Sizes are literals in the IR, so the IR is taken at several sizes and compared: the smallest, the
next larger one, and a much larger one. A type of integers whose upper end moves with a parameter
becomes an ordered type (`OrderedIntType`), of which only the order counts; a literal that moves
with a size becomes `LIMIT`, one that depends on it in any other way is of the type
`SizeDependentType`.

No sample shows what `terms > 200` does. So the IRs are translated without folding the sizes
(`Instance.unfolded`): the comparison only has to find the literals that are sizes.
"""

from __future__ import annotations

import contextlib
import dataclasses
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum
from itertools import islice
from typing import Any

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.declare.declarations import ParameterDeclaration
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Apply, Const, Expr, Op, SourceSpan, SpecIR
from quorate.language.ir.types import BagType, IntType, NodeSort, SeqType, SetType
from quorate.language.ir.walk import find, types_of
from quorate.language.schema.shape import computed_attributes, parameter_attributes
from quorate.support.errors import UsageError

LIMIT = "limit"
"""The value of a literal that is the parameter plus a number: the `above` of its type."""
FAR = 10
"""Distance from the size at hand to the largest sample."""


@dataclass(frozen=True)
class OrderedIntType:
    """Integers from `low` to the parameter plus `above`, of which only the order counts."""

    parameter: str
    low: int
    above: int


@dataclass(frozen=True)
class SizeDependentType:
    """The type of a literal that depends on sizes, and is not one of them plus a number."""


@dataclass(frozen=True)
class SizeGenericSpec:
    """A spec without its sizes.

    `ir` is a `SpecIR` in whose types `OrderedIntType` may stand for an integer type. `nodes` are
    the parameters that are node sets of any size, `ordered` those that are the end of ordered
    types; `fixed` are the others, with their values, and `reasons` says of some why they are.
    `least` has the least values that the spec declares.
    """

    ir: Any
    nodes: tuple[str, ...]
    ordered: tuple[str, ...]
    fixed: Mapping[str, object]
    reasons: Mapping[str, str] = field(default_factory=dict)
    least: Mapping[str, int] = field(default_factory=dict)


class SizeDependentSpec(UsageError):
    """A spec that depends on its sizes, and why."""

    def __init__(self, reason: str) -> None:
        advice = "--engine induction may prove it for the given sizes"
        super().__init__(f"{reason}: it can be explored, but not proved for any size; {advice}")
        self.reason = reason


Build = Callable[[Mapping[str, Any]], Instance]
"""The instance with other values of some parameters."""


@dataclass(frozen=True)
class _ResizedSpec:
    """The spec with other sizes, and by how much these are larger."""

    more: Mapping[str, int]
    ir: SpecIR


def generalize_sizes(
    instance: Instance, build: Build, properties: Sequence[str] | None = None
) -> SizeGenericSpec:
    """Forget the sizes of an instance; raises SizeDependentSpec where the spec depends on them.

    Only the named properties are considered; None selects all.
    """
    if any(sort.groups for sort in instance.ir.sorts):
        advice = "give each its own: `class Acceptor(Node): ...`, `Nodes[Acceptor]`"
        raise SizeDependentSpec(f"two node sets have members of one class; {advice}")
    nodes = tuple(sort.name for sort in instance.ir.sorts)
    sizes = {name: value for name, value in instance.parameters.items() if type(value) is int}
    least = _declared_least(instance)
    resized: dict[str, list[Instance]] = {}
    reasons: dict[str, str] = {}

    def sample(other: Instance, ir: SpecIR) -> _ResizedSpec:
        more = {name: other.parameters[name] - size for name, size in sizes.items()}
        grown = {name: by for name, by in more.items() if by}
        return _ResizedSpec(grown, _provable(ir, properties))

    computed = _computed_from(instance)
    for name, size in sizes.items():
        if name in computed:
            reasons[name] = f"the initial value of {computed[name]} is computed from {name}"
            if name in nodes:
                raise SizeDependentSpec(reasons[name])
            continue
        found = _resized(build, name, size)
        why = None
        if name not in nodes:
            here, *there = (sample(one, one.ir) for one in (instance, *found))
            bound = instance.scaled_bound(name)
            why = f"{bound} is not linear" if bound else _why_fixed(here.ir, there, name, size)
        elif not found:
            raise SizeDependentSpec(f"{name} can have no other size than {size}")
        elif least.get(name, 1) < 1:
            raise SizeDependentSpec(f"{name} may be empty (at_least={least[name]})")
        if why is None:
            resized[name] = found
        elif why:
            reasons[name] = why
    every = [instance, *(one for found in resized.values() for one in found)]
    try:
        ours, *others = (sample(one, one.unfolded(resized)) for one in every)
    except SpecErrors as errors:
        first = errors.diagnostics[0]
        raise SizeDependentSpec(f"in another size, {first.message}{_at(first.span)}") from None
    ir = _SizeGeneralizer(sizes, others, nodes).spec(ours.ir)
    fixed = {name: value for name, value in instance.parameters.items() if name not in resized}
    ordered = tuple(name for name in resized if name not in nodes)
    return SizeGenericSpec(ir, nodes, ordered, fixed, reasons, least)


def _computed_from(instance: Instance) -> dict[str, str]:
    """The sizes that the class body folds into a value, each with the name of that value."""
    computed = computed_attributes(instance.spec) if instance.spec else []
    return {name: one.name for one in computed for name in one.value.sizes()}


def _declared_least(instance: Instance) -> dict[str, int]:
    """The least values that a spec declares for its parameters."""
    if instance.spec is None:
        return {}
    found = {one.name: one.value for one in parameter_attributes(instance.spec)}
    return {
        name: value.at_least
        for name, value in found.items()
        if isinstance(value, ParameterDeclaration) and value.at_least is not None
    }


def _provable(ir: SpecIR, properties: Sequence[str] | None) -> SpecIR:
    """A spec without what no proof of these properties is about."""
    asked = [item for item in ir.properties if properties is None or item.name in properties]
    return dataclasses.replace(ir, refinements=(), constraint=None, properties=tuple(asked))


def _resized(build: Build, name: str, size: int) -> list[Instance]:
    """Instances with other values of one parameter, as far as the spec allows them."""

    def allowed(values: Iterable[int]) -> Iterator[Instance]:
        for value in values:
            with contextlib.suppress(UsageError, SpecErrors):
                yield build({name: value})

    return [*islice(allowed(range(size)), 1), *allowed((size + 1, size + FAR))]


def _at(span: SourceSpan | None) -> str:
    return "" if span is None else f" ({span.file}, line {span.line})"


def _why_fixed(ours: SpecIR, samples: Sequence[_ResizedSpec], name: str, size: int) -> str | None:
    """The reason that a parameter is more than an upper bound of types and ranges, or None.

    Empty where it is none at all.
    """
    try:
        ir = _SizeGeneralizer({name: size}, samples, strict=True).spec(ours)
    except SizeDependentSpec as reason:
        return reason.reason
    return None if name in extents(ir) else ""


def extents(ir: Any) -> dict[str, OrderedIntType]:
    """The values of each ordered parameter: over the types of variables and of parameters.

    These types have values in every size. Where a range goes one further, so do the values.
    """
    found: dict[str, OrderedIntType] = {}
    for one in declared(ir):
        known = found.setdefault(one.parameter, one)
        low = min(one.low, known.low)
        above = max(one.above, known.above)
        found[one.parameter] = OrderedIntType(one.parameter, low, above)
    for one in _ranges(ir):
        known = found.get(one.parameter, one)
        if one.above == known.above + 1:
            found[one.parameter] = dataclasses.replace(known, above=one.above)
    return found


def _ranges(ir: Any) -> Iterator[OrderedIntType]:
    """The ordered element types of ranges."""
    return _ordered(tuple(one.type for one in find(ir, Apply) if one.op is Op.RANGE))


def declared(ir: Any) -> Iterator[OrderedIntType]:
    """The ordered types of variables and of parameters of actions."""
    parameters = (one for action in ir.actions for one in action.parameters)
    return _ordered(tuple(one.type for one in (*ir.variables, *parameters)))


def _ordered(root: Any) -> Iterator[OrderedIntType]:
    return (kind for kind in types_of(root) if isinstance(kind, OrderedIntType))


@dataclass
class _SizeGeneralizer:
    """Goes through IRs side by side: that with the sizes at hand, and those of the samples.

    `nodes` are the sizes that are those of node sets. `strict`: no literal may depend on a size in
    another way than by moving with it.
    """

    sizes: Mapping[str, int]
    samples: Sequence[_ResizedSpec]
    nodes: Sequence[str] = ()
    strict: bool = False

    def spec(self, ir: SpecIR) -> Any:
        """The spec without its sizes."""
        others = [one.ir for one in self.samples]
        for place, other in enumerate(others):  # what is never enabled is left out of the IR
            here, there = ({each.name: each.span for each in one.actions} for one in (ir, other))
            if here.keys() != there.keys():
                odd = next(iter(here.keys() ^ there.keys()))
                raise self._differs(place, here.get(odd) or there.get(odd))
        return self._same(ir, others, None)

    def _same(self, one: Any, others: Sequence[Any], span: SourceSpan | None) -> Any:
        """Generalise an object and its counterparts in the samples."""
        if isinstance(one, Apply) or any(isinstance(other, Apply) for other in others):
            one = _plain(one)
            others = [_plain(other) for other in others]
        match one:
            case IntType():
                return self._integers(one, others, span)
            case Const():
                return self._literal(one, others, span)
            case NodeSort():
                return one
            case SetType(element) | BagType(element) | SeqType(element):
                self._require_alike(one, others, span)
                inner = self._same(element, [other.element for other in others], span)
                if isinstance(one, SeqType):
                    return dataclasses.replace(one, element=inner)
                return dataclasses.replace(one, element=inner, capacity=None)
            case tuple():
                for place, other in enumerate(others):
                    if not isinstance(other, tuple) or len(other) != len(one):
                        raise self._differs(place, span)
                return tuple(
                    self._same(item, [other[i] for other in others], span)
                    for i, item in enumerate(one)
                )
        if dataclasses.is_dataclass(one) and not isinstance(one, Enum):
            return self._parts(one, others, span)
        for place, other in enumerate(others):
            if other != one:
                raise self._differs(place, span)
        return one

    def _parts(self, one: Any, others: Sequence[Any], span: SourceSpan | None) -> Any:
        span = getattr(one, "span", None) or span
        self._require_alike(one, others, span)
        changed = {
            f.name: self._same(getattr(one, f.name), [getattr(o, f.name) for o in others], span)
            for f in dataclasses.fields(one)
            if f.name not in ("span", "beyond", "level")
        }
        return dataclasses.replace(one, **changed)

    def _integers(self, one: IntType, others: Sequence[Any], span: SourceSpan | None) -> Any:
        self._require_alike(one, others, span)
        name = self._moving(one.high, [other.high for other in others], one.low)
        if not name or name in self.nodes or any(other.low != one.low for other in others):
            return one  # counts and sums: what is said of one is looked at where it is used
        return OrderedIntType(name, one.low, one.high - self.sizes[name])

    def _literal(self, one: Const, others: Sequence[Any], span: SourceSpan | None) -> Const:
        span = one.span or span
        self._require_alike(one, others, span)
        values = [other.value for other in others]
        if all(value == one.value for value in values):
            kinds = [other.type for other in others]
            return dataclasses.replace(one, type=self._same(one.type, kinds, span))
        name = self._moving(one.value, values) if type(one.value) is int else None
        if name:
            assert isinstance(one.value, int)
            kind: Any = OrderedIntType(name, 0, one.value - self.sizes[name])
            return Const(kind, LIMIT, span)
        if self.strict:
            raise self._differs([value == one.value for value in values].index(False), span)
        return Const(SizeDependentType(), None, span)  # type: ignore[arg-type]

    def _moving(self, value: int, others: Sequence[int], least: int | None = None) -> str | None:
        """The parameter with which a number grows by the same, and does not fall below `least`."""
        for name in self.sizes:
            grown = [value + sample.more.get(name, 0) for sample in self.samples]
            expected = [one if least is None else max(one, least) for one in grown]
            if expected == list(others) and any(one != value for one in others):
                return name
        return None

    def _require_alike(self, one: Any, others: Sequence[Any], span: SourceSpan | None) -> None:
        for place, other in enumerate(others):
            if type(other) is not type(one):
                raise self._differs(place, span)

    def _differs(self, place: int, span: SourceSpan | None) -> SizeDependentSpec:
        more = self.samples[place].more
        other = ", ".join(f"{name}={self.sizes[name] + by}" for name, by in more.items())
        here = ", ".join(f"{name}={self.sizes[name]}" for name in more)
        return SizeDependentSpec(
            f"the spec means something else with {other} than with {here}{_at(span)}"
        )


def _plain(expr: Any) -> Any:
    """An expression without the checks that integers and sequences keep to their bounds.

    Whether there is one depends on the size: with a single value, the front end needs none.
    """
    while _checks(expr):
        expr = expr.args[0]
    return expr


def _checks(expr: Expr) -> bool:
    if not isinstance(expr, Apply) or expr.op is not Op.COERCE:
        return False
    match expr.args[0].type, expr.type:
        case SeqType(element), SeqType(wanted):
            return element == wanted
    return isinstance(expr.type, IntType) and isinstance(expr.args[0].type, IntType)
