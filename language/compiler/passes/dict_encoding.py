"""Replaces the operations of `ir/dicts.py` by operations on the encoding of dicts."""

from __future__ import annotations

import ast
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, TypeVar

from ...evaluation.traps import NO_ELEMENT, NO_KEY, OTHER_TYPE, place_name
from ...ir import dicts
from ...ir.analysis.definedness import FITS
from ...ir.capacity import parts
from ...ir.nodes import (
    UNTESTED,
    Action,
    Apply,
    Assign,
    Bind,
    Binder,
    Change,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    For,
    If,
    Index,
    Key,
    Local,
    Mutate,
    Op,
    Path,
    Refinement,
    SourceSpan,
    Stmt,
    Var,
)
from ...ir.signatures import applied, coercible, element_type
from ...ir.types import (
    BOOL,
    DictType,
    IntType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    is_subtype,
)
from ...ir.unions import content, family, is_mixed, variant_for
from ...ir.walk import mapped, parts_of
from ...schema.tables import SpecFeature
from ..changes import dict_loops
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import fits, is_blank, join
from ..dispatch import blocks, hooks
from ..values import unions

N = TypeVar("N")


def encoded(body: Builder, root: N, *, remember: bool = True) -> N:
    """Encode the dicts of a translated unit."""
    if body.unit[dict_loops.IteratedDicts]:
        hooks.check_dict_loops(body, root)
    root = hooks.insert_defaults(body, root)
    if body.sink.all():
        return root
    encoder = DictEncoder(body)
    if isinstance(root, Refinement):
        return replace(root, mapping=encoder.visit(root.mapping))
    made: N = encoder.visit(root)
    if remember and made is not root and isinstance(made, Action | Apply | Comprehension | Do):
        dicts.remember(made, root)
    return made


class DictEncoder:
    """Apart from `visit`, methods take operands that are encoded already."""

    def __init__(self, body: Builder) -> None:
        self.body = body
        self.span: SourceSpan | None = None
        self.literals: dict[int, tuple[Expr, list[tuple[Expr, Expr]]]] = {}  # by identity

    def visit(self, node: Any) -> Any:
        if isinstance(node, Comprehension) and node.fold is not Fold.MAP:
            node = mapped(node, _over_slots)
        old = node
        node = mapped(node, self.visit)
        self.span = getattr(node, "span", None) or self.span
        if isinstance(node, Assign | Mutate):
            return DictWrite(self, node).statements()
        if not isinstance(node, Apply):
            return node
        if node.op is Op.COERCE and not coercible(node.args[0].type, node.type):
            return self.convert(node.args[0], node.type, node.label)
        if node.op is Op.RECORD and isinstance(node.type, DictType):
            return self.literal(node.type, node.args)
        if node.args and isinstance(old.args[0].type, DictType):
            return self.operation(node)
        return node

    def operation(self, node: Apply) -> Expr:
        match node.op, node.name, node.args:
            case Op.GET, dicts.SLOT, (whole, key):
                return self.slot(whole, key)
            case Op.GET, dicts.KNOWN, (whole, key):
                return self.value(dicts.type_of(whole), self.slot(whole, key))
            case Op.GET, _, (whole, key):
                return self.item(whole, key, node.label)
            case Op.WITH, dicts.FRONT | dicts.BACK, args:
                return self.let(args, partial(self.placed, end=node.name))
            case Op.WITH, _, (whole, key, value):
                return self.stored(whole, key, value, node.label)
            case Op.FIELD, dicts.KEYS, (whole,):
                return self.keys(whole)
            case Op.FIELD, dicts.COPY, (whole,):
                return whole
            case Op.SIZE, _, (whole,):
                counted = self.held(whole) if _is_sparse(whole.type) else self.keys(whole)
                return self.convert(self.apply(Op.SIZE, counted), node.type)
        return node

    # --- Building blocks ---

    def apply(self, op: Op, *args: Expr, name: str = "", label: str = "") -> Expr:
        return replace(applied(op, *args, name=name), label=label, span=self.span)

    def local(self, name: str, value: Expr, out: list[Stmt]) -> Expr:
        """Evaluate a value once."""
        if isinstance(value, Const | Local | Var) or dicts.is_absent(value):
            return value
        out.append(bind := Bind(self.body.unit.fresh(name), value.type, value, self.span))
        return Local(bind.type, bind.name)

    def let(self, values: Sequence[Expr], use: Callable[..., Expr]) -> Expr:
        first: list[Stmt] = []
        result = use(*(self.local("operand", value, first) for value in values))
        return Do(result.type, tuple(first), result, self.span) if first else result

    def each(self, name: str, source: Expr) -> tuple[Binder, Local]:
        local = Local(element_type(source.type), self.body.unit.fresh(name))
        return Binder(local.name, local.type, source), local

    def folded(self, start: Expr, binder: Binder, step: Callable[[Expr], Expr]) -> Expr:
        """The value after one step for each element."""
        result = Local(start.type, self.body.unit.fresh("found"))
        again: Stmt = Bind(result.name, result.type, step(result), self.span)
        if binder.condition is not None:
            again = If(binder.condition, (again,), span=self.span)
        loop = For(replace(binder, condition=None), (again,), self.span)
        return Do(result.type, (Bind(result.name, result.type, start), loop), result, self.span)

    def collected(self, kind: Type, binder: Binder, element: Expr) -> Expr:
        """The sequence of an element for each round."""
        return self.folded(Apply(kind, Op.SEQ), binder, lambda old: self.added(old, element, FITS))

    def same(self, one: Expr, other: Expr) -> Expr:
        common = join(one.type, other.type)
        assert common is not None
        return self.apply(Op.EQ, self.convert(one, common), self.convert(other, common))

    # --- Reading ---

    def held(self, whole: Expr) -> Expr:
        if isinstance(whole, Apply) and whole.op is Op.RECORD:
            return whole.args[0]
        return self.apply(Op.FIELD, whole, name=dicts.HELD)

    def slot(self, whole: Expr, key: Expr) -> Expr:
        """The value of a key as an option, in a box if the value is one itself."""
        kind = dicts.type_of(whole)
        if id(whole) in self.literals and (pairs := self.literals[id(whole)][1]):
            return self.let((key,), lambda key: self.looked_up(kind, pairs, key))
        if not _is_sparse(kind) and is_subtype(key.type, kind.key):
            return self.apply(Op.GET, self.held(whole), self.convert(key, kind.key))
        return self.let((whole, key), self.searched)

    def looked_up(self, kind: DictType, pairs: list[tuple[Expr, Expr]], key: Expr) -> Expr:
        """The slot of a constant dict, which is never built. Halving keeps the tree shallow."""
        half = len(pairs) // 2 if len(pairs) > 8 else 1
        if not pairs:
            return construct.none(_slot_type(kind))
        test = construct.junction(Op.OR, [self.same(own, key) for own, _ in pairs[:half]])
        then = (
            self.looked_up(kind, pairs[:half], key) if half > 1 else self.filled(kind, pairs[0][1])
        )
        return self.apply(Op.IF, test, then, self.looked_up(kind, pairs[half:], key))

    def searched(self, whole: Expr, key: Expr) -> Expr:
        kind = dicts.type_of(whole)
        nothing = construct.none(_slot_type(kind))
        if kind.capacity == 0:
            return nothing
        if not _is_sparse(kind):
            found = self.apply(Op.GET, self.held(whole), self.convert(key, kind.key))
            return self.apply(Op.IF, self.within(key, kind.key), found, nothing)
        binder, own, value = self.entries(whole)
        binder = replace(binder, condition=self.same(own, key))
        return self.folded(nothing, binder, lambda _: self.filled(kind, value))

    def within(self, key: Expr, kind: Type) -> Expr:
        """Test that a value belongs to a type with few values."""
        if isinstance(key.type, IntType) and isinstance(kind, IntType):
            low = construct.integer(kind.low)
            high = construct.integer(kind.high)
            return self.apply(Op.AND, self.apply(Op.LE, low, key), self.apply(Op.LE, key, high))
        binder, other = self.each("key", construct.domain(kind))
        return Comprehension(BOOL, Fold.ANY, (binder,), self.same(other, key), span=self.span)

    def value(self, kind: DictType, slot: Expr, label: str = "") -> Expr:
        found = self.apply(Op.NARROW, slot, label=label)
        return construct.fields_of(found)[0] if isinstance(kind.value, OptionType) else found

    def item(self, whole: Expr, key: Expr, label: str) -> Expr:
        kind = dicts.type_of(whole)
        slot = self.slot(whole, key)
        if kind.family not in ("Counter", "defaultdict"):
            return self.value(kind, slot, NO_KEY + (label or "the dict"))
        default = self.visit(self.body.plain_value(kind.default, kind.value, ast.Constant(None)))

        def either(slot: Expr) -> Expr:
            return self.apply(Op.IF, self.apply(Op.IS_NONE, slot), default, self.value(kind, slot))

        return self.let((slot,), either)

    def entries(self, whole: Expr) -> tuple[Binder, Expr, Expr]:
        """A binder over a dict or a map, with the key and the value of each round."""
        kind = whole.type
        assert isinstance(kind, DictType | MapType)
        if _is_sparse(kind):
            binder, entry = self.each("entry", self.held(whole))
            first, second = construct.fields_of(entry)
            return binder, first, second
        binder, key = self.each("key", construct.domain(kind.key))
        if isinstance(kind, MapType):
            return binder, key, self.apply(Op.GET, whole, key)
        slot = self.slot(whole, key)
        present = construct.negation(self.apply(Op.IS_NONE, slot))
        return replace(binder, condition=present), key, self.value(kind, slot)

    def keys(self, whole: Expr) -> Expr:
        def listed(whole: Expr) -> Expr:
            binder, key, _ = self.entries(whole)
            if dicts.is_ordered(whole.type):
                return self.collected(dicts.keys(whole).type, binder, key)
            return Comprehension(dicts.keys(whole).type, Fold.SET, (binder,), key, span=self.span)

        return self.let((whole,), listed)

    # --- Writing ---

    def empty(self, kind: DictType) -> Expr:
        nothing = () if _is_sparse(kind) else (construct.none(_slot_type(kind)),)
        held = Apply(kind.fields[0][1], Op.EACH if nothing else _maker(kind), nothing)
        return Apply(kind, Op.RECORD, (held,), span=self.span)

    def literal(self, kind: DictType, args: Sequence[Expr]) -> Expr:
        """A constant dict, from its keys and values in turn."""
        pairs = list(zip(args[::2], args[1::2], strict=True))
        held = self.held(self.empty(kind))
        if _is_sparse(kind):
            held = Apply(held.type, _maker(kind), tuple(map(construct.tuple_display, pairs)))
        for key, value in () if _is_sparse(kind) else pairs:
            held = self.apply(Op.WITH, held, key, self.filled(kind, value))
        made = Apply(kind, Op.RECORD, (held,), span=self.span)
        self.literals[id(made)] = made, pairs
        return made

    def filled(self, kind: DictType, value: Expr) -> Expr:
        if dicts.is_absent(value):
            return construct.none(_slot_type(kind))
        value = self.convert(value, kind.value)
        boxed = construct.tuple_display([value]) if isinstance(kind.value, OptionType) else value
        return Apply(_slot_type(kind), Op.COERCE, (boxed,), span=self.span)

    def stored(self, whole: Expr, key: Expr, value: Expr, label: str) -> Expr:
        kind = dicts.type_of(whole)
        label = label or "the dict"

        def removed(whole: Expr, key: Expr) -> Expr:
            changed = self.stored(whole, self.convert(key, kind.key), value, label)
            return self.apply(Op.IF, self.apply(Op.IS_NONE, self.slot(whole, key)), whole, changed)

        def replaced(whole: Expr, key: Expr, value: Expr) -> Expr:
            binder, own, _ = self.entries(whole)
            binder = replace(binder, condition=construct.negation(self.same(own, key)))
            held = binder.source.type
            old = Local(binder.type, binder.name)
            others = Comprehension(held, Fold.SET, (binder,), old, span=self.span)
            if dicts.is_absent(value):
                return others
            entry = construct.tuple_display([key, self.convert(value, kind.value)])
            return self.added(others, entry, label)

        def counted(made: Expr) -> Expr:
            size = self.apply(Op.SIZE, self.keys(made))
            bounded = self.convert(size, IntType(0, dicts.most_keys(kind)), label)
            return self.let((bounded,), lambda _: made)

        if dicts.is_absent(value) and kind.capacity == 0:
            return whole
        if dicts.is_absent(value) and not is_subtype(key.type, kind.key):
            return self.let((whole, key), removed)
        key = self.convert(key, kind.key, f"a key of {label}")
        if dicts.is_ordered(kind):
            return self.let((whole, key, value), partial(self.placed, label=label))
        if _is_sparse(kind):
            return Apply(kind, Op.RECORD, (self.let((whole, key, value), replaced),))
        held = self.apply(Op.WITH, self.held(whole), key, self.filled(kind, value))
        made = Apply(kind, Op.RECORD, (held,), span=self.span)
        return made if kind.capacity is None else self.let((made,), counted)

    def placed(self, whole: Expr, key: Expr, value: Expr, label: str = "", end: str = "") -> Expr:
        """An OrderedDict with a key set or removed. An old key stays in place, or goes to `end`."""
        kind = dicts.type_of(whole)
        held = self.held(whole)
        binder, own, _ = self.entries(whole)
        entry = Local(binder.type, binder.name)
        hit = self.same(own, key)
        made = self.collected(held.type, replace(binder, condition=construct.negation(hit)), entry)
        if not dicts.is_absent(value):
            item = [self.convert(key, kind.key, FITS), self.convert(value, kind.value)]
            new = construct.tuple_display(item)
            if end == dicts.FRONT:
                longer = self.apply(Op.CONCAT, self.single(made, new), made)
                made = self.convert(longer, held.type, FITS)
            elif end:
                made = self.added(made, new, FITS)
            else:
                kept = self.collected(held.type, binder, self.apply(Op.IF, hit, new, entry))
                missing = self.apply(Op.IS_NONE, self.slot(whole, key))
                made = self.apply(Op.IF, missing, self.added(held, new, label), kept)
        return Apply(kind, Op.RECORD, (made,), span=self.span)

    def single(self, like: Expr, element: Expr) -> Expr:
        """The set or sequence of one element."""
        kind = like.type
        if isinstance(kind, SetType):
            return Apply(SetType(kind.element, kind.capacity and 1), Op.SET, (element,))
        return Apply(SeqType(element_type(kind), 1), Op.SEQ, (element,))

    def added(self, old: Expr, element: Expr, label: str) -> Expr:
        op = Op.UNION if isinstance(old.type, SetType) else Op.CONCAT
        return self.convert(self.apply(op, old, self.single(old, element)), old.type, label)

    # --- Converting ---

    def convert(self, value: Expr, target: Type, label: str = "") -> Expr:
        """COERCE, also between encodings, and from an option or a union to one of its parts."""
        if value.type == target:
            return value
        if coercible(value.type, target):
            return Apply(target, Op.COERCE, (value,), label=label, span=self.span)
        return self.let((value,), lambda held: self.rebuilt(held, target, label))

    def rebuilt(self, value: Expr, target: Type, label: str) -> Expr:
        match value.type, target:
            case OptionType(), _:
                needed = label and not isinstance(target, OptionType)
                said = f"{UNTESTED}{label} cannot take None" if needed else ""
                inner = self.convert(self.apply(Op.NARROW, value, label=said), target, label)
                if not isinstance(target, OptionType):
                    return inner
                return self.apply(Op.IF, self.apply(Op.IS_NONE, value), Const(target, None), inner)
            case _, OptionType(wanted):
                return self.convert(self.convert(value, wanted, label), target)
            case UnionType(), _ if variant := variant_for(value.type, target):
                block = blocks.PureBlock(self.body, ast.Constant(None), self.span)
                test, inner = construct.opened(value, variant)
                block.require(test, OTHER_TYPE)
                return block.done(self.convert(inner, target, label))
            case UnionType(variants), UnionType() if is_mixed(target):
                at = ast.Constant(None)
                boxes = ((one, variant_for(target, content(one))) for one in variants)
                able = [one for one, box in boxes if box and fits(content(one), content(box))]
                return hooks.by_mixed_variant(
                    self.body, value, able, lambda one: self.convert(one, target), at
                )
            case _, UnionType() if family(value.type) and (box := variant_for(target, value.type)):
                boxed = Apply(box, Op.RECORD, (self.convert(value, content(box)),))
                return self.convert(boxed, target)
            case _, UnionType() if variant_for(target, value.type):
                return unions.wrapped(self.body, value, target, ast.Constant(None))
            case RecordType("tuple"), SeqType(wanted):
                args = tuple(self.convert(one, wanted, label) for one in construct.fields_of(value))
                return self.convert(Apply(SeqType(wanted, len(args)), Op.SEQ, args), target, label)
            case DictType(capacity=0), DictType() as kind:
                return self.empty(kind)
            case _, DictType() as kind:
                return self.as_dict(value, kind, label)
            case MapType(), MapType(_, wanted):
                binder, _, item = self.entries(value)
                return Comprehension(target, Fold.MAP, (binder,), self.convert(item, wanted, label))
            case RecordType(), RecordType(_, fields):
                pairs = zip(construct.fields_of(value), fields, strict=True)
                args = tuple(self.convert(part, kind, label) for part, (_, kind) in pairs)
                return Apply(target, Op.RECORD, args, span=self.span)
            case _, SetType(wanted) | SeqType(wanted):
                start = Apply(target, Op.SET if isinstance(target, SetType) else Op.SEQ)
                if is_blank(value.type):
                    return start
                binder, element = self.each("element", value)
                new = self.convert(element, wanted, label)
                return self.folded(start, binder, lambda old: self.added(old, new, label))
        return Apply(target, Op.NARROW, (value,), span=self.span)

    def as_dict(self, value: Expr, kind: DictType, label: str) -> Expr:
        held = kind.fields[0][1]
        unchecked = kind.capacity is None or _is_sparse(kind)
        alike = isinstance(value.type, DictType) and value.type.name == kind.name
        if unchecked and alike and coercible(self.held(value).type, held):
            return Apply(kind, Op.RECORD, (self.convert(self.held(value), held, label),))
        binder, key, item = self.entries(value)
        item = self.convert(item, kind.value, f"{label}[]")
        if kind.capacity is None and isinstance(value.type, MapType) and key.type == kind.key:
            slots = Comprehension(held, Fold.MAP, (binder,), self.filled(kind, item))
            return Apply(kind, Op.RECORD, (slots,), span=self.span)
        return self.folded(self.empty(kind), binder, lambda old: self.stored(old, key, item, label))


def _over_slots(node: Any) -> Any:
    """A binder over the keys of a dict as one over its slots, which builds no set."""
    whole = dicts.owner_of(node.source) if isinstance(node, Binder) else None
    if not isinstance(whole, Var | Local) or dicts.type_of(whole).capacity is not None:
        return node
    tests = [dicts.has(whole, Local(node.type, node.name)), node.condition or construct.truth(True)]
    condition = construct.junction(Op.AND, tests)
    return Binder(node.name, node.type, construct.domain(node.type), condition)


def _is_sparse(kind: Type) -> bool:
    return isinstance(kind, DictType) and kind.name in ("sparse_dict", "ordered_dict")


def _maker(kind: DictType) -> Op:
    return Op.SEQ if dicts.is_ordered(kind) else Op.SET


def _slot_type(kind: DictType) -> OptionType:
    boxed = isinstance(kind.value, OptionType)
    return OptionType(RecordType("tuple", (("_0", kind.value),)) if boxed else kind.value)


def changes_ordered_dict(body: Builder, root: object) -> bool:
    """True if a unit may store to an OrderedDict.

    The analyses of loops must see such a unit encoded, as its stores at two keys do not commute.
    """
    if SpecFeature.DICTS not in body.shape.resolver.features or root is None:
        return False
    for node in parts_of(root.mapping if isinstance(root, Refinement) else root):
        if type(node) is Apply and node.op is Op.WITH and dicts.is_ordered(node.type):
            return True
        if type(node) is Assign and node.place.steps and not dicts.is_absent(node.value):
            kind = body.shape.variables[node.place.var].type
            if any(map(dicts.is_ordered, parts(kind))):
                return True
    return False


class DictWrite:
    """A store or a change below a dict, as a store of the outermost dict."""

    def __init__(self, encoder: DictEncoder, stmt: Assign | Mutate) -> None:
        self.make = encoder
        self.stmt = stmt
        self.out: list[Stmt] = []

    def statements(self) -> Stmt | tuple[Stmt, ...]:
        make = self.make
        stmt = self.stmt
        place = self.stmt.place
        old: Expr = Var(make.body.shape.variables[place.var].type, place.var)
        first = _first_dict(old.type, len(place.steps))
        if first is None:
            return stmt
        new = make.local("value", stmt.value, self.out) if isinstance(stmt, Assign) else None
        levels = []
        steps = []
        wanted = []
        for depth, step in enumerate(place.steps):
            at = make.local("key", step.key if isinstance(step, Key) else step.index, self.out)
            label = place_name(replace(place, steps=place.steps[:depth]))
            wanted.append(old.type)
            if isinstance(step, Key) and step.record:
                old = self.record(old, step.record)
            elif isinstance(old.type, OptionType):
                old = make.apply(Op.NARROW, old)
            levels.append((old, at, label))
            steps.append(type(step)(at))
            if new is None or depth < len(place.steps) - 1 or isinstance(step, Index):
                old = make.local("entry", self.inner(old, at, label), self.out)
        if new is None:
            new = self.changed(old)
        for holder, at, label in reversed(levels[first:]):
            new = make.convert(self.outer(holder, at, new, label), wanted.pop())
        outermost = Path(place.var, tuple(steps[:first]), new.type, place.span)
        return (*self.out, Assign(outermost, new, stmt.span))

    def record(self, holder: Expr, name: str) -> Expr:
        """The record in an option or a union, which a test has shown to be there."""
        if isinstance(holder.type, OptionType):
            holder = self.make.apply(Op.NARROW, holder)
        if isinstance(holder.type, UnionType):
            variant = next(one for one in holder.type.variants if one.name == name)
            holder = Apply(variant, Op.NARROW, (holder,), span=self.stmt.span)
        return holder

    def inner(self, holder: Expr, at: Expr, label: str) -> Expr:
        if isinstance(holder.type, DictType):
            return self.make.item(holder, at, label)
        if isinstance(holder.type, RecordType) and isinstance(at, Const):
            return self.make.apply(Op.FIELD, holder, name=str(at.value))
        op = Op.GET if isinstance(holder.type, MapType) else Op.AT
        return self.make.apply(op, holder, at, label=label)

    def outer(self, holder: Expr, at: Expr, new: Expr, label: str) -> Expr:
        make = self.make
        if isinstance(holder.type, DictType):
            return make.stored(holder, at, new, label)
        if isinstance(holder.type, RecordType) and isinstance(at, Const):
            pairs = zip(holder.type.fields, construct.fields_of(holder), strict=True)
            args = tuple(new if name == at.value else old for (name, _), old in pairs)
            return Apply(holder.type, Op.RECORD, args, span=self.stmt.span)
        if isinstance(holder.type, MapType):
            return make.apply(Op.WITH, holder, at, new)
        before = make.apply(Op.CONCAT, make.apply(Op.TAKE, holder, at), make.single(holder, new))
        after = make.apply(Op.DROP, make.apply(Op.DROP, holder, at), construct.integer(1))
        return make.convert(make.apply(Op.CONCAT, before, after), holder.type)

    def changed(self, old: Expr) -> Expr:
        make = self.make
        stmt = self.stmt
        label = place_name(self.stmt.place)
        assert isinstance(stmt, Mutate)
        args = [make.local("element", arg, self.out) for arg in stmt.args]
        match stmt.change:
            case Change.ADD | Change.APPEND:
                return make.added(old, args[0], label)
            case Change.UNITE:
                return make.convert(make.apply(Op.UNION, old, *args), old.type, label)
            case Change.CLEAR:
                return Apply(old.type, Op.SET if isinstance(old.type, SetType) else Op.SEQ)
            case Change.DISCARD | Change.REMOVE:
                if stmt.change is Change.REMOVE:
                    self.needs(make.apply(Op.CONTAINS, old, *args), label)
                return make.apply(Op.DIFFERENCE, old, make.single(old, *args))
        self.needs(make.apply(Op.LT, construct.integer(0), make.apply(Op.SIZE, old)), label)
        op, count = (Op.DROP, 1) if stmt.change is Change.POP_FIRST else (Op.TAKE, -1)
        return make.apply(op, old, construct.integer(count))

    def needs(self, test: Expr, label: str) -> None:
        """Trap for a missing element unless a test holds."""
        trapping: list[Stmt] = []
        nothing = construct.none(OptionType(BOOL))
        missing = self.make.apply(Op.NARROW, nothing, label=NO_ELEMENT + label)
        self.make.local("missing", missing, trapping)
        self.out.append(If(construct.negation(test), tuple(trapping), span=self.stmt.span))


def _first_dict(kind: Type, steps: int) -> int | None:
    """The number of steps of a path before it enters a dict or a record."""
    for depth in range(steps):
        if not isinstance(kind, MapType | SeqType):
            return depth
        kind = kind.value if isinstance(kind, MapType) else element_type(kind)
    return None
