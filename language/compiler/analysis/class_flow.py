"""Follows the Python classes of collections through the IR of a finished unit, at every depth.

`classes.py` notes the expressions that make a collection, and the uses to check. Every way to put
a value into a collection and take it out again has become one of a few operators by now.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from ...ir import dicts, nodes, types
from ...ir.unions import is_variant
from ...ir.walk import children
from ...schema.hashability import freezes
from ..core.context import CompileUnit

Step = int | str
Facts = frozenset[tuple[tuple[Step, ...], "str | BoxedClass"]]
"""The classes that the parts of a value may have, each with the steps that lead to the part."""

# The steps to any element or value, and to any key. The step to a field is its position.
EACH = "each"
KEY = "key"

OWN = "own"
"""The class of `Set`, `Seq` and `Map`, which mix with all others and convert their parts."""


class BoxedClass(NamedTuple):
    """A class inside a mixed value. That is frozen, so it counts only in comparisons."""

    name: str


EITHER_SET = BoxedClass("frozenset")
"""The class of a set from a mixed value, which may have been a `set` or a `frozenset`."""

_NONE: Facts = frozenset()
SCALARS = types.BoolType, types.IntType, types.EnumType, types.NodeType
_RESULTS: dict[str | BoxedClass, str] = {
    "dict_keys": "set",
    "dict_items": "set",
    "NamedTuple": "tuple",
}  # of operators
_DEEPEST = 12  # steps; ends the rounds of a loop whatever it does


Origin = str | tuple[nodes.Expr, ...]
"""The class of a new collection, or the operands from which it takes its class."""


class CollectionOrigins(dict[int, tuple[nodes.Expr, Origin]]):
    """The expressions of one round that make a collection, by identity."""


def meets(one: Step, other: Step) -> bool:
    """True if two steps may lead to the same part."""
    return one == other or (EACH in (one, other) and KEY not in (one, other))


def part(facts: Facts, step: Step) -> Facts:
    """The facts of a part."""
    return frozenset((at[1:], name) for at, name in facts if at and meets(at[0], step))


def outermost(facts: Facts) -> set[str | BoxedClass]:
    """The classes of the value itself."""
    return {name for at, name in facts if not at}


def _holding(parts: Iterable[tuple[Step, Facts]]) -> Facts:
    pairs = (((step, *at), name) for step, facts in parts for at, name in facts)
    return frozenset(pair for pair in pairs if len(pair[0]) < _DEEPEST)


def _as(facts: Facts, *names: str | BoxedClass) -> Facts:
    return frozenset([*(one for one in facts if one[0]), *(((), name) for name in names if name)])


def _spelled(kind: types.Type) -> str:
    return "tuple" if types.is_tuple(kind) else getattr(kind, "spelled", "")


@types.per_object
def declared(kind: types.Type) -> Facts:
    """The facts of a variable or parameter."""
    match kind:
        case types.OptionType(inner):
            return declared(inner)
        case types.SeqType(element) | types.SetType(element):
            return _as(_holding([(EACH, declared(element))]), kind.spelled or OWN)
        case types.DictType() | types.MapType():
            inside = _holding([(KEY, declared(kind.key)), (EACH, declared(kind.value))])
            return _as(inside, "dict" if isinstance(kind, types.DictType) else OWN)
        case types.RecordType(spelled="plain"):  # NOTE(mixed)
            held = declared(kind.fields[0][1])
            return frozenset((at, BoxedClass(n) if isinstance(n, str) else n) for at, n in held)
        case types.RecordType(_, fields) if not freezes(kind):
            return _as(_holding(enumerate(declared(one) for _, one in fields)), _spelled(kind))
        case types.UnionType(variants):
            return _NONE.union(*map(declared, variants))
    return _NONE


def _frozen(kind: types.Type) -> Facts:
    """The facts of a new `Set` or `Seq`, which freezes the collections in it."""
    return frozenset((at, OWN) for at, name in declared(kind) if name in (OWN, "list", "set"))


class ClassFlowAnalysis:
    """Runs a unit on classes in place of values."""

    def __init__(self, root: object, origins: Mapping[int, tuple[nodes.Expr, Origin]]) -> None:
        self._origins = origins
        self._seen: dict[int, Facts] = defaultdict(frozenset)
        self._ever: dict[str, Facts] = defaultdict(frozenset)
        self._locals: dict[str, Facts] = {}
        self._reads: dict[tuple[str, nodes.SourceSpan | None], Facts] = defaultdict(frozenset)
        self._finished = False
        self._run(root)
        # An operand may not be in the tree: it was folded away, or translated twice.
        self._locals = dict(self._ever)
        self._finished = True

    def of(self, expr: nodes.Expr) -> Facts:
        """The facts of an expression, over all its evaluations."""
        return self._seen[id(expr)] if id(expr) in self._seen else self._value(expr)

    def _run(self, node: Any) -> None:
        kind = type(node)
        if kind in (nodes.Apply, nodes.Local, nodes.Var, nodes.Comprehension, nodes.Do):
            self._value(node)
        elif kind is nodes.Bind:
            self._set(node.name, self._value(node.value))
        elif kind is nodes.Binder:
            self._set(node.name, part(self._value(node.source), EACH))
            self._run(node.condition)
        elif kind is nodes.If:
            self._value(node.condition)
            before = dict(self._locals)
            self._run(node.then)
            then = self._locals
            self._locals = before
            self._run(node.orelse)
            self._merge(then)
        elif kind is nodes.For:
            self._run(node.binder)
            last = None
            while last != self._locals:
                last = dict(self._locals)
                self._run(node.body)
                self._merge(last)
        else:
            for child in children(node):
                self._run(child)

    def _set(self, name: str, facts: Facts) -> None:
        self._locals[name] = facts
        self._ever[name] |= facts

    def _merge(self, other: Mapping[str, Facts]) -> None:
        for name, facts in other.items() - self._locals.items():
            self._locals[name] = facts | self._locals.get(name, _NONE)

    def _value(self, expr: nodes.Expr) -> Facts:
        if type(expr.type) in SCALARS:
            for child in children(expr):
                self._run(child)
            return _NONE
        facts = self._computed(expr)
        _, origin = self._origins.get(id(expr), (None, None))
        if isinstance(origin, str):
            facts = _as(_frozen(expr.type) if origin == OWN else facts, origin)
        elif origin:
            each = [outermost(self.of(one)) for one in origin]
            names: set[str | BoxedClass]
            names = {OWN} if {OWN} in each else next(filter(None, each), set())
            facts = _as(facts, *(_RESULTS.get(name, name) for name in names))
        self._seen[id(expr)] |= facts
        return facts

    def _computed(self, expr: nodes.Expr) -> Facts:
        match expr:
            case nodes.Apply():
                return _applied(expr, [self._value(one) for one in expr.args])
            case nodes.Local(_, name, span) if self._finished and (name, span) in self._reads:
                return self._reads[name, span]
            case nodes.Local(_, name, span) if name in self._locals:
                self._reads[name, span] |= self._locals[name]
                return self._locals[name]
            case nodes.Local() | nodes.Var():
                return declared(expr.type)
            case nodes.Do(_, body, result):
                self._run(body)
                return self._value(result)
            case nodes.Comprehension(_, fold, binders, value):
                self._run(binders)
                return _as(
                    _holding([(EACH, self._value(value))]), "dict" * (fold is nodes.Fold.MAP)
                )
        return _NONE


def _applied(expr: nodes.Apply, args: list[Facts]) -> Facts:
    whole = expr.args[0].type if args else None
    match expr.op:
        case nodes.Op.AT | nodes.Op.GET:
            default = getattr(whole, "default", None)
            made = _NONE if default is None else _as(_NONE, type(default).__name__)
            return part(args[0], EACH) | made
        case nodes.Op.FIELD if is_variant(whole):  # NOTE(mixed)
            inside = declared(expr.type)
            return inside | {(at, EITHER_SET) for at, name in inside if name == "frozenset"}
        case nodes.Op.RECORD if is_variant(expr.type):
            return args[0]
        case nodes.Op.FIELD if dicts.owner_of(expr):
            return _holding([(EACH, part(args[0], KEY))])
        case nodes.Op.FIELD if type(whole) is types.RecordType:
            if freezes(whole):
                return frozenset(one for one in declared(expr.type) if one[1] in (OWN, "tuple"))
            return part(args[0], [name for name, _ in whole.fields].index(expr.name))
        case nodes.Op.RECORD if isinstance(expr.type, types.DictType):
            return _as(_holding(((KEY, EACH)[at % 2], one) for at, one in enumerate(args)), "dict")
        case nodes.Op.RECORD if not freezes(expr.type):
            return _as(_holding(enumerate(args)), _spelled(expr.type))
        case nodes.Op.RECORD | nodes.Op.EACH | nodes.Op.BAG:
            return _NONE
        case nodes.Op.DOMAIN:
            return declared(expr.type)
        case nodes.Op.SEQ | nodes.Op.SET:
            return _as(_holding((EACH, one) for one in args), _spelled(expr.type))
        case nodes.Op.TAKE | nodes.Op.DROP if _spelled(expr.type) != _spelled(expr.args[0].type):
            return _as(args[0], _spelled(expr.type))  # a starred target
        case nodes.Op.WITH:
            return args[0] | _holding([(KEY, args[1]), (EACH, args[2])])
        case nodes.Op.CONCAT if any(outermost(one) == {OWN} for one in args):
            # It takes the elements as values.
            both = args[0] | args[1]
            return frozenset((at, OWN if name in ("list", "set") else name) for at, name in both)
        case nodes.Op.CONCAT | nodes.Op.UNION:
            return _as(args[0] | args[1], *(outermost(args[0]) or outermost(args[1])))
        case nodes.Op.INTERSECTION | nodes.Op.DIFFERENCE:
            return args[0]
    return _NONE.union(*args)


def note_class(unit: CompileUnit, value: nodes.Expr, origin: Origin) -> nodes.Expr:
    """Record the class of a value."""
    unit[CollectionOrigins][id(value)] = value, origin
    return value


def keep_class(unit: CompileUnit, old: nodes.Expr, new: nodes.Expr) -> nodes.Expr:
    """Keep the record of a node that is replaced by a copy."""
    found = unit[CollectionOrigins].get(id(old))
    return note_class(unit, new, found[1]) if found else new
