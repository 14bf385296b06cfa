"""The state of lowering a body: its function, the locations of variables and locals, its traps."""

from __future__ import annotations

import math
from collections.abc import Callable, Hashable, Iterable, Mapping
from dataclasses import dataclass, field
from functools import partial

from quorate.language.evaluation.traps import is_limit, trap_at
from quorate.language.ir.capacity import has_built_strings, is_growable
from quorate.language.ir.nodes import (
    EFFECT,
    Apply,
    Assign,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    Local,
    Mutate,
    Op,
    SourceSpan,
    TrapKind,
    Var,
)
from quorate.language.ir.type_text import shown
from quorate.language.ir.types import BagType, SeqType, SetType, Type, cardinality
from quorate.language.values.labels import Trap

from ..states.layout import (
    DENSE_LIMIT,
    LayoutError,
    ScalarLayout,
    StateLayout,
    ValueLayout,
    layout_of,
)
from .access import LlvmValue, MemoryLocation, write
from .collections import Refuse, relaid
from .llvm_builder import EFFECT_SYMBOL, LlvmFunction, Pointer
from .masks import SetFilterMaskBuilder

LOCAL_CAPACITY = 64
"""Elements of a local set whose type has no bound of its own and is too large for bits."""


OVER_CAPACITY = "more elements at once than the explorer has room for"
"""The message for a local set that outgrows this room without violating a declared bound."""


_READS = frozenset({Op.FIELD, Op.NARROW, Op.GET, Op.AT, Op.SIZE, Op.ADD, Op.SUB, Op.COERCE})


class TrapTable:
    """The traps that compiled code can run into, numbered from 1.

    A value that does not fit the narrow type of `sites[n]` traps with the number `-1 - n`.
    """

    def __init__(self, sites: tuple[str, ...] = ()) -> None:
        self.sites = sites
        self.numbers: dict[Trap, int] = {}

    def number(self, trap: Trap) -> int:
        """The number of a trap, new or not."""
        return self.numbers.setdefault(trap, len(self.numbers) + 1)


@dataclass
class LoweringContext:
    """The lowering of one body into one function.

    `variables` and `after` locate the state variables. A local is a value (parameter, bound
    variable) or a location (`Bind` and `Choose` targets, which change). `on_trap` is the block that
    handles the trap numbered in `trap_slot`. `left_out` has a counter for each bound of the model,
    if they are counted, and `arms` the first of two for each `If` of an action, by its `id`. With
    `goes_on`, a step that traps is skipped and later steps are still taken. A trap that may only be
    a lack of room goes to `on_overflow` instead, if there is one, and that of a narrow type always
    goes to `on_too_narrow`.
    """

    fn: LlvmFunction
    traps: TrapTable
    trap_slot: Pointer
    on_trap: str
    tables: SetFilterMaskBuilder
    variables: dict[str, MemoryLocation] = field(default_factory=dict)
    after: dict[str, MemoryLocation] = field(default_factory=dict)
    locals: dict[str, LlvmValue | MemoryLocation] = field(default_factory=dict)
    left_out: Mapping[str, Pointer] = field(default_factory=dict)
    arms: Mapping[int, int] = field(default_factory=dict)
    first_arm: Pointer = ""  # the counter to which `arms` are relative
    on_cut: Callable[[str], None] = lambda _: None  # writes code for a step that a bound ends
    goes_on: bool = False
    on_overflow: str = ""
    on_too_narrow: str = ""
    place: SourceSpan | None = None  # of the expression at hand
    _versions: dict[Hashable, tuple[object, int]] = field(default_factory=dict)
    _last_version: int = 0

    def once(self, expr: Expr, lower: Callable[[LoweringContext, Expr], LlvmValue]) -> LlvmValue:
        """Lower an expression, unless it is a read that every way to here has made."""
        key = self._key_of(expr)
        if key is None:
            return lower(self, expr)
        known: tuple[LlvmValue, Expr] | None = self.fn.remembered(("value", key))
        if known is None:
            known = lower(self, expr), expr  # The key has the identities of its types.
            self.fn.remember(("value", key), known)
        return known[0]

    def _key_of(self, expr: Expr) -> Hashable:
        """A key that two reads share only if they have the same value; None for other code."""
        if type(expr) is Local:
            return self._version(expr.name, self.locals[expr.name])
        if type(expr) is Var:
            places = self.after if expr.after else self.variables
            return self._version((expr.name, expr.after), places[expr.name])
        if type(expr) is Const:
            return id(expr.type), expr.value
        if type(expr) is not Apply or expr.op not in _READS:
            return None
        keys = tuple(map(self._key_of, expr.args))
        return None if None in keys else (expr.op, expr.name, id(expr.type), keys)

    def _version(self, name: Hashable, place: object) -> int:
        known = self._versions.get(name)
        if known is None or known[0] is not place:
            self._last_version += 1
            known = self._versions[name] = place, self._last_version
        return known[1]

    def note_change(self, *, of_locals: Iterable[str] = (), of_state: Iterable[str] = ()) -> None:
        """Outdate the keys of all reads of some locals and variables."""
        for name in (*of_locals, *((name, False) for name in of_state)):
            self._versions.pop(name, None)

    def step_ends_at(self, following: str) -> None:
        """From here on, `following` is the block in which the next step begins."""
        if self.goes_on:
            self.on_trap = following

    def refuse(self, kind: TrapKind, node: Apply | Comprehension | Assign | Mutate) -> Refuse:
        """Code that runs into a trap at a node."""
        site = node.place.var if isinstance(node, Mutate) else getattr(node, "label", "")
        if kind is TrapKind.BOUND and site in self.traps.sites:
            return partial(self._trap, -1 - self.traps.sites.index(site), self.on_too_narrow)
        trap = trap_at(kind, node)
        return self.refuse_with(trap, declared=not (self.on_overflow and _is_ours(trap, node)))

    def refuse_with(self, trap: Trap, *, declared: bool = False) -> Refuse:
        """Code that runs into a given trap; a `declared` one is part of the spec's meaning."""

        def trap_code() -> None:
            handler = self.on_trap if declared else self.on_overflow or self.on_trap
            self._trap(self.traps.number(trap), handler)

        return trap_code

    def report_effect(self) -> None:
        """Tell the listener of `jit/effects.py` that the spec prints here, and trap if it asks."""
        fn = self.fn
        state = "null" if fn.name == "initial" else "%state"
        is_of_steps = not fn.name.startswith(("predicates", "constraint"))
        answer = fn.call(EFFECT_SYMBOL, f"ptr {state}, i64 {int(is_of_steps)}")
        trap = Trap(TrapKind.LIMIT, EFFECT, "the spec prints", None)
        fn.unless(fn.compare("eq", answer, 0), self.refuse_with(trap))

    def _trap(self, number: int, handler: str) -> None:
        self.fn.leave(self.trap_slot, number, handler)

    def overflow(self, subject: str) -> Refuse:
        """Code for a set that outgrew what compiled code has room for, where no bound is given."""
        line = None if self.place is None else self.place.line
        return self.refuse_with(
            Trap(TrapKind.BOUND, subject, OVER_CAPACITY, line, is_overflow=True)
        )


def _is_ours(trap: Trap, node: Apply | Comprehension | Assign | Mutate) -> bool:
    """True if a trap may come from a limit of compiled code, and not from the spec."""
    kind = node.place.type if isinstance(node, Assign | Mutate) else node.type
    may_grow = is_growable(kind) or has_built_strings(kind)
    return is_limit(trap) or (trap.kind is TrapKind.BOUND and may_grow)


def state_places(
    layout: StateLayout, pointer: Pointer, fn: LlvmFunction
) -> dict[str, MemoryLocation]:
    """The places of the variables in a packed state."""
    return {
        name: MemoryLocation(part.layout, fn.offset(pointer, part.word), part.shift)
        for name, part in layout.parts.items()
    }


def result_layout(expr: Expr) -> ValueLayout:
    """The layout of an expression's value.

    That of its type; for a set whose type is too large, and which is only passed through, one
    with room for as many elements as the expression can give.
    """
    return layout_with_capacity(expr.type, lambda: most_elements(expr))


def local_slot(
    cx: LoweringContext, name: str, kind: Type, capacity: Callable[[], int]
) -> MemoryLocation:
    """The place of a local that changes, made where it is first set."""
    found = cx.locals.get(name)
    if isinstance(found, MemoryLocation):
        return found
    layout = layout_with_capacity(kind, lambda: max(64, capacity()))
    slot = MemoryLocation(layout, cx.fn.slot(layout.size), alone=layout.small)
    cx.locals[name] = slot
    return slot


def set_local(cx: LoweringContext, local: Local, slot: MemoryLocation, value: LlvmValue) -> None:
    """Store a local. Reads that surely follow take a small value from its register."""
    value = adapted(cx, value, slot.layout)
    write(cx.fn, slot, value)
    cx.note_change(of_locals=[local.name])
    if slot.layout.small:
        cx.once(local, lambda *_: value)


def adapted(cx: LoweringContext, value: LlvmValue, layout: ValueLayout) -> LlvmValue:
    """A value in another layout of the same type, or of an int type in which it fits."""
    if value.layout == layout:
        return value
    if isinstance(layout, ScalarLayout):
        return LlvmValue(layout, value.raw)
    return relaid(cx.fn, value, layout, cx.overflow(str(layout.kind)))


def layout_with_capacity(kind: Type, capacity: Callable[[], int]) -> ValueLayout:
    """The layout of a type; of a set or bag that is unbounded, with room for so many elements."""
    try:
        return layout_of(kind)
    except LayoutError:
        match kind:
            case SetType(element, None):
                return layout_of(SetType(element, _capacity(capacity(), kind)))
            case BagType(element, copies, None):
                return layout_of(BagType(element, copies, _capacity(capacity(), kind)))
        raise


def _capacity(wanted: int, kind: Type) -> int:
    if wanted > DENSE_LIMIT:
        raise LayoutError(f"a {shown(kind)} of up to {wanted} elements is too large to explore")
    return max(wanted, 1)


def most_elements(expr: Expr) -> int:
    """The most distinct elements that a collection expression can give."""
    match expr:
        case Apply(_, Op.SET | Op.BAG | Op.SEQ, args):
            return len(args)
        case Apply(_, Op.UNION, (left, right)):
            return most_elements(left) + most_elements(right)
        case Apply(_, Op.INTERSECTION, (left, right)):
            return min(most_elements(left), most_elements(right))
        case Apply(_, Op.DIFFERENCE | Op.TAKE | Op.DROP, (left, _)):
            return most_elements(left)
        case Apply(_, Op.IF, (_, left, right)):
            return max(most_elements(left), most_elements(right))
        case Apply(_, Op.COERCE, (inner,)):
            return min(most_elements(inner), _most_of(expr.type))
        case Comprehension(_, Fold.SET, binders):
            rounds = math.prod(most_elements(binder.source) for binder in binders)
            return min(rounds, _most_of(expr.type))
        case Local() if isinstance(expr.type, SetType | BagType) and expr.type.capacity is None:
            return min(LOCAL_CAPACITY, _most_of(expr.type))
        case Do(_, _, result):
            return most_elements(result)
    return _most_of(expr.type)


def _most_of(kind: Type) -> int:
    match kind:
        case SetType(element, capacity) | BagType(element, _, capacity):
            count = cardinality(element)
            return count if capacity is None else min(count, capacity)
        case SeqType(_, capacity):
            return capacity
    raise AssertionError(f"not a collection: {kind}")
