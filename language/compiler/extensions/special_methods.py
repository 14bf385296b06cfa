"""The methods of records that Python calls for operators, `len`, truth, subscripts and loops."""

from __future__ import annotations

import ast
import dataclasses
import inspect
from typing import Any

from ...base.diagnostics import Code
from ...declare.records import ORDERS, compares_fields, options_of, own_method
from ...ir.capacity import parts
from ...ir.nodes import Expr, Op
from ...ir.types import BOOL, IntType, RecordType, Type, is_tuple
from ...schema.tables import SpecFeature
from ...syntax import scopes
from ...syntax.imports import global_named
from ...syntax.scopes import assigned_names, own_statements
from ...syntax.templates import cloned, edited, located
from ...syntax.wrappers import is_wrapper
from ...values.tuples import field_names
from ..analysis import aliases
from ..analysis.effects import effects_of, record_methods
from ..changes import path_aliases
from ..core import construct, symbols
from ..core.builder import Builder, InlineTarget
from ..core.context import SpecReference
from ..dispatch import blocks, hooks
from ..values import members, none_checks

_OPERATORS: dict[type, str] = {
    ast.Add: "add", ast.Sub: "sub", ast.Mult: "mul", ast.FloorDiv: "floordiv", ast.Mod: "mod",
    ast.BitOr: "or", ast.BitAnd: "and", ast.BitXor: "xor", ast.LShift: "lshift",
    ast.RShift: "rshift", ast.Div: "truediv", ast.Pow: "pow", ast.MatMult: "matmul",
}  # fmt: skip
_ORDERS: dict[type, tuple[str, str]] = {
    ast.Lt: ("__lt__", "__gt__"),
    ast.LtE: ("__le__", "__ge__"),
    ast.Gt: ("__gt__", "__lt__"),
    ast.GtE: ("__ge__", "__le__"),
}


@hooks.call_special.register
def call(
    body: Builder, base: Expr, name: str, node: ast.expr, *args: Expr | ast.expr
) -> Expr | None:
    """The result of a special method; None if the value has none."""
    if not symbols.special_method(body, base.type, name):
        return None
    given = [one if isinstance(one, ast.expr) else symbols.named(body, one, node) for one in args]
    function = located(ast.Attribute(node, name, ast.Load()), node)
    return members.use(body, base, function, located(ast.Call(function, given, []), node))


@hooks.call_object.register
def called(body: Builder, node: ast.Call) -> Expr | None:
    """The result of `__call__` of a record; None for any other call."""
    function = located(ast.Attribute(node.func, "__call__", ast.Load()), node.func)
    base = none_checks.operand(body, node.func)
    return members.use(body, base, function, edited(node, func=function))


@hooks.special_operator.register
def binary(
    body: Builder, operator: ast.operator, left: Expr, right: Expr, node: ast.expr
) -> Expr | None:
    """An operator that one of the operands defines."""
    name = _OPERATORS[type(operator)]
    if left.type == right.type or not symbols.special_method(body, right.type, f"__r{name}__"):
        return call(body, left, f"__{name}__", node, right)
    if symbols.special_method(body, left.type, f"__{name}__"):
        return None  # Their bases decide which one Python calls.
    return call(body, right, f"__r{name}__", node, left)


@hooks.special_length.register
def length(body: Builder, value: Expr, node: ast.expr) -> Expr | None:
    """The result of `__len__`, which must not be negative."""
    if (found := call(body, value, "__len__", node)) is None:
        return None
    block = blocks.PureBlock(body, node)
    size = block.let(body.require_int(found, node))
    block.require(construct.calculated(Op.LE, 0, size), "__len__")
    return block.done(size)


def _defines_order(body: Builder, kind: Type) -> bool:
    return any(symbols.special_method(body, kind, one) for one in ORDERS)


@hooks.special_comparison.register
def comparison(
    body: Builder, operator: ast.cmpop, left: Expr, right: Expr, node: ast.expr
) -> Expr | None:
    """`<`, `<=`, `>` or `>=` of two records of a class that defines it."""
    own, reflected = _ORDERS[type(operator)]
    if left.type != right.type or not _defines_order(body, left.type):
        return None
    cls = symbols.class_of(body, left.type)
    if getattr(cls, own) is getattr(object, own):
        own = reflected
        left, right = right, left
    if made := call(body, left, own, node, right):
        return body.coerce(made, BOOL, node)
    code = getattr(getattr(cls, own), "__code__", None)  # `total_ordering` has `_gt_from_lt`.
    wanted, _, root = getattr(code, "co_name", "").lstrip("_").partition("_from_")
    if (test := call(body, left, f"__{root}__", node, right)) is None:
        message = f"{cls.__name__} does not define this comparison"
        body.fail(Code.TYPE, message, node, f"define `{_ORDERS[type(operator)][0]}`")
    test = body.coerce(test, BOOL, node)
    test = test if wanted[0] == root[0] else construct.negation(test)
    if wanted[0] != root[0] and wanted[1] != root[1]:
        return test
    require_equality(body, left.type, node)
    same = construct.comparison(Op.EQ, left, right)
    if wanted[1] == "e":
        return construct.junction(Op.OR, [test, same])
    return construct.junction(Op.AND, [test, construct.negation(same)])


@hooks.sort_key.register
def sort_key(body: Builder, value: Expr, op: Op, node: ast.expr) -> Expr:
    """The fields that order a record with `__lt__` or `compare=False`; else the value itself."""
    kind = value.type
    if type(kind) is not RecordType or SpecFeature.SPECIAL not in body.shape.resolver.features:
        return value
    cls = symbols.class_of(body, kind)
    if any(own_method(cls, one) for one in ORDERS):
        names = _compared(body, cls) if op is Op.LT or "__le__" in vars(cls) else []
        if not names or not all(map(kind.field, names)):
            message = f"the methods of {kind.name} may not put all values in one order"
            body.fail(Code.ORDER, message, node, "give a `key=`, or compare two records directly")
    elif compares_fields(cls) or not options_of(cls).order:
        return value
    else:
        names = [one.name for one in dataclasses.fields(cls) if one.compare]
    fields = dict(zip(dict(kind.fields), construct.fields_of(value), strict=True))
    return construct.tuple_display([fields[name] for name in names])


def _written_key(body: Builder, cls: type) -> tuple[ast.expr, str] | None:
    """`f(self)` and the name `self`, if `__lt__` is only `return f(self) < f(other)`."""
    less, *others = (own_method(cls, one) for one in ORDERS)
    if less is None or any(others) or is_wrapper(less):
        return None
    greater = getattr(cls, ORDERS[2])
    if inspect.isfunction(greater) and greater.__code__.co_name != "_gt_from_lt":
        return None  # `max` would call the `>` that `order=True` gave a base class.
    function, _ = body.sources.function(less)
    names = [one.arg for one in function.args.args]
    stmts = scopes.without_docstring(function)
    match stmts:
        case [ast.If(ast.UnaryOp(ast.Not(), test), _, []), *rest] if _passes(
            less, cls, test, names
        ):
            stmts = rest
        case [ast.If(test, then, _), *_] if _passes(less, cls, test, names):
            stmts = then
    match stmts, names:
        case [ast.Return(ast.Compare(left, [ast.Lt()], [right]))], [own, other]:
            mirrored = cloned(left)
            for one in ast.walk(mirrored):
                if isinstance(one, ast.Lambda) or getattr(one, "id", "") == other:
                    return None
                if isinstance(one, ast.Name) and one.id == own:
                    one.id = other
            return (left, own) if ast.dump(mirrored) == ast.dump(right) else None
    return None


def _passes(function: Any, cls: type, test: ast.expr, parameters: list[str]) -> bool:
    """True for `isinstance(other, C)`, which holds for every instance of a class."""
    match test:
        case ast.Call(ast.Name("isinstance"), [ast.Name(name), named], []) if name in parameters:
            base = global_named(function, named)
            builtin = "isinstance" not in function.__globals__
            return builtin and isinstance(base, type) and base in cls.__mro__
    return False


def _compared(body: Builder, cls: type) -> list[str]:
    """The fields in `return (self.a, self.b) < (other.a, other.b)`, if `__lt__` is only that."""
    if (found := _written_key(body, cls)) is None:
        return []
    key, own = found
    items = key.elts if isinstance(key, ast.Tuple) else [key]
    names = [getattr(one, "attr", "") for one in items]
    # The `>` of `total_ordering` is true both ways for a tie.
    derived = hasattr(getattr(cls, ORDERS[2]), "__code__")
    tied = set(names) != set(field_names(cls)) or not compares_fields(cls)
    plain = list(map(ast.unparse, items)) == [f"{own}.{name}" for name in names]
    return names if plain and not (derived and tied) else []


@hooks.has_computed_order.register
def has_computed_order(body: Builder, kind: Type) -> bool:
    """True for a record that its own methods order by more than its fields."""
    if not (isinstance(kind, RecordType) and _defines_order(body, kind)):
        return False
    names = _compared(body, symbols.class_of(body, kind))
    return not (names and all(map(kind.field, names)))


@hooks.computed_key.register
def computed_key(body: Builder, value: Expr, node: ast.expr) -> Expr | None:
    """The int, or tuple of ints, that `__lt__` computes of a record; None if it does otherwise."""
    if (found := _written_key(body, symbols.class_of(body, value.type))) is None:
        return None

    def prepare(child: Builder) -> None:
        only = located(ast.Return(found[0]), found[0])
        child.node = edited(child.node, body=[only], returns=None)

    less = symbols.special_method(body, value.type, "__lt__")
    target = InlineTarget(less, None, None, prepare=prepare)
    named = symbols.named(body, value, node)
    key = body.inline_value(target, located(ast.Call(node, [named, named], []), node))
    items = construct.fields_of(key) if is_tuple(key.type) else [key]
    return key if all(isinstance(one.type, IntType) for one in items) else None


@hooks.require_equal_ties.register
def require_equal_ties(body: Builder, kind: Type, node: ast.expr) -> None:
    """Refuse keys that can tie and yet differ. `nlargest` and `nsmallest` are not stable then."""
    ordered = (one for one in parts(kind) if symbols.special_method(body, one, "__lt__"))
    for cls in (symbols.class_of(body, one) for one in ordered):
        if set(_compared(body, cls)) != set(field_names(cls)) or not compares_fields(cls):
            message = f"the order of ties in {cls.__name__}.__lt__ depends on the layout of a heap"
            body.fail(Code.ORDER, message, node, "write `sorted(...)[:n]`")


@hooks.require_equality.register
def require_equality(body: Builder, kind: Type, node: ast.expr) -> None:
    """Refuse to compare values with a record in them whose `==` is not that of its fields."""
    for part in parts(kind):
        if type(part) is RecordType and not compares_fields(symbols.class_of(body, part)):
            message = f"`==` of {part.name} does not compare all of its fields"
            body.fail(Code.TYPE, message, node, "compare the fields, or make it a plain @dataclass")


@hooks.special_statement.register
def as_call(body: Builder, node: ast.stmt) -> ast.stmt:
    """`x[k] = v`, `del x[k]` or `x += y` as the call of the method that a record has for it."""
    match node:
        case ast.Assign([ast.Subscript(whole, key)], value):
            name = "__setitem__"
            args = [key, value]
        case ast.AugAssign(ast.Subscript(whole, key) as entry, operator, value) if _of(
            body, whole, "__setitem__"
        ):
            read = edited(entry, ctx=ast.Load())
            if aliases.may_be_live(body.peek(read).type):
                return node
            name = "__setitem__"
            args = [key, ast.BinOp(read, operator, value)]
        case ast.Delete([ast.Subscript(whole, key)]):
            name = "__delitem__"
            args = [key]
        case ast.AugAssign(whole, operator, value):
            name = f"__i{_OPERATORS[type(operator)]}__"
            args = [value]
            if not _of(body, whole, name):
                return _rebinding(body, node)
        case _:
            return node
    if not (found := _of(body, whole, name)):
        return node
    if any(effects_of(body, one) for one in args):
        _refuse_effects(body, name, node)
    if name.startswith("__i") and not _returns_self(body.sources.function(found)[0]):
        advice = f"define __{name[3:]} instead"
        body.fail(Code.SUBSET, f"{name} must end in `return self`", node, advice)
    if name.startswith("__i") and not isinstance(whole, ast.Name):
        _refuse_property(body, whole)
        # The result is stored again, and the state keeps a copy.
        at = symbols.position(body, path_aliases.followed(body, edited(whole, ctx=ast.Load())))
        if at:
            aliases.note_change(body.unit, at, body.span(node))
    function = ast.Attribute(edited(whole, ctx=ast.Load()), name, ast.Load())
    return located(ast.Expr(ast.Call(function, args, [])), node)


def _rebinding(body: Builder, node: ast.AugAssign) -> ast.stmt:
    """`x += y` as `x = x + y` for a mutable record, whose other names keep the old object."""
    name = _OPERATORS[type(node.op)]
    read = edited(node.target, ctx=ast.Load())
    if not (record_methods(body, f"__{name}__") or record_methods(body, f"__r{name}__")):
        return node
    kind = body.peek(read).type
    if getattr(getattr(kind, "inner", kind), "spelled", "") != "mutable":
        return node
    if effects_of(body, read) or effects_of(body, node.value):
        _refuse_effects(body, f"__{name}__", node)
    return located(ast.Assign([node.target], ast.BinOp(read, node.op, node.value)), node)


def _refuse_property(body: Builder, target: ast.expr) -> None:
    """Refuse `x.p += y` for a property, to which Python would assign the result."""
    if not isinstance(target, ast.Attribute):
        return
    owner: Any = body.shape.spec
    if not isinstance(body.meaning(target.value), SpecReference):
        kind = body.peek(target.value).type
        owner = symbols.class_of(body, getattr(kind, "inner", kind))
    if isinstance(inspect.getattr_static(owner, target.attr, None), property):
        advice = f"give it a name first: `item = {ast.unparse(target)}`"
        body.fail(Code.EFFECT, f"this assigns to the property {target.attr}", target, advice)


def _refuse_effects(body: Builder, name: str, node: ast.stmt) -> None:
    advice = "compute it on a line of its own"
    body.fail(Code.EFFECT, f"an operand of {name} has effects", node, advice)


def _of(body: Builder, whole: ast.expr, name: str) -> Any:
    if not record_methods(body, name):
        return None
    kind = body.peek(edited(whole, ctx=ast.Load())).type
    return symbols.special_method(body, getattr(kind, "inner", kind), name)


def _returns_self(function: ast.FunctionDef) -> bool:
    ends = (one for one in own_statements(function) if isinstance(one, ast.Return))
    return "self" not in assigned_names(function) and all(
        ast.unparse(one) == "return self" for one in (*ends, function.body[-1])
    )
