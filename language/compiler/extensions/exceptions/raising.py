"""Finds the operations in Python syntax that may raise an exception which a `try` catches."""

from __future__ import annotations

import ast
import contextlib
import heapq
import inspect
from collections.abc import Iterator
from enum import EnumMeta
from typing import Any, NoReturn

from quorate.language.base.diagnostics import Code
from quorate.language.declare.records import ORDERS, own_method
from quorate.language.ir import types
from quorate.language.ir.nodes import Expr
from quorate.language.ir.unions import is_mixed
from quorate.language.schema.tables import SpecFeature
from quorate.language.syntax.imports import global_named
from quorate.language.syntax.source import SourceError
from quorate.language.syntax.templates import edited, written
from quorate.language.syntax.wrappers import is_helper, uncached
from quorate.language.values.mutable_records import original_class
from quorate.language.values.tuples import is_record_class

from ...analysis.effects import effects_of
from ...core.builder import Builder
from ...core.context import SpecReference
from ...dispatch import hooks

Classes = tuple[type, ...]

_LOOKUP = KeyError, IndexError
_CALLS: dict[str, Classes] = {
    **dict.fromkeys(("pop", "itemgetter", "getitem", "__getitem__"), _LOOKUP),
    **dict.fromkeys(
        ("index", "rindex", "int", "min", "max", "islice", "combinations", "permutations"),
        (ValueError,),
    ),
    "heappop": (IndexError,),
    "popleft": (IndexError,),
    "move_to_end": (KeyError,),
    "popitem": (KeyError,),
    "remove": (KeyError, ValueError),
}
_HARMLESS = (
    ast.Name, ast.Constant, ast.Attribute, ast.Tuple, ast.UnaryOp, ast.JoinedStr, ast.FormattedValue
)  # fmt: skip


def _own(function: Any, node: ast.AST) -> Classes:
    """The exceptions of an operation itself, whatever the types of its operands."""
    match node:
        case ast.Subscript() if not isinstance(node.slice, ast.Slice):
            return _LOOKUP
        case ast.Call(ast.Name("min" | "max"), args, keywords) if len(args) > 1 or any(
            one.arg == "default" for one in keywords
        ):
            return ()
        case ast.Call(ast.Attribute(ast.Name("set" | "frozenset")), [ast.Starred(), *_]):
            return (IndexError,)  # of the empty list of arguments, which no handler may take
        case ast.Call(called) if hooks.has_partial_domain(global_named(function, called)):
            return (ValueError,)
        case ast.Call(ast.Name("next"), [_]):
            return (StopIteration,)
        case ast.Call(ast.Name("zip"), _, [_]):
            return (ValueError,)
        case ast.Call(ast.Name("range"), [_, _, by]) | ast.BinOp(
            _, ast.LShift() | ast.RShift(), by
        ):
            by = getattr(by, "operand", by) if isinstance(node, ast.Call) else by
            return () if isinstance(by, ast.Constant) and by.value else (ValueError,)
        case ast.Call(ast.Name(name) | ast.Attribute(attr=name)):
            by_value = isinstance(global_named(function, node.func), EnumMeta)
            return (ValueError,) if by_value else _CALLS.get(name, ())
        case ast.Tuple(ctx=ast.Store()) | ast.List(ctx=ast.Store()):
            return (ValueError,)
    return ()


def class_of(function: Any, node: ast.Raise) -> type | None:
    """The class that a `raise` names, if it names one."""
    named = node.exc.func if isinstance(node.exc, ast.Call) else node.exc
    found = None if named is None else global_named(function, named)
    return found if isinstance(found, type) else None


def _helpers(body: Builder, function: Any, node: ast.AST) -> Iterator[Any]:
    """The functions and properties that a name may stand for."""
    found = [global_named(function, node)] if isinstance(node, ast.Name | ast.Attribute) else []
    if isinstance(node, ast.Name):
        scopes = body, getattr(function, "enclosing", body)
        found += [getattr(scope.names.get(node.id), "value", None) for scope in scopes]
    elif isinstance(node, ast.Attribute):
        owners = (*body.shape.spec.__mro__, *body.shape.resolver.records.values())
        found += [inspect.getattr_static(one, node.attr, None) for one in owners]
    records = filter(is_record_class, found)
    found += [own_method(one, name) for one in records for name in ("__init__", "__post_init__")]
    if SpecFeature.SPECIAL in body.shape.resolver.features:
        classes = map(original_class, body.shape.resolver.records.values())
        found += [own_method(cls, name) for cls in classes for name in _special(node, cls)]
    functions = (getattr(f, "fget", getattr(f, "__func__", f)) for f in map(uncached, found))
    return filter(is_helper, functions)


def _special(node: ast.AST, cls: type) -> list[str]:
    """The special methods that a piece of syntax may call."""
    if isinstance(node, ast.Subscript):
        return ["__getitem__", "__setitem__", "__delitem__"]
    if isinstance(node, ast.BinOp | ast.AugAssign | ast.Compare):
        special = (one for one in dir(cls) if one[:2] == "__")
        return [one for one in special if not one.endswith(("item__", "init__", "call__"))]
    return []


def _implicit(body: Builder, function: Any, node: ast.AST) -> list[Any]:
    """The methods of records that a call may run without naming them."""
    if not isinstance(node, ast.Call) or SpecFeature.SPECIAL not in body.shape.resolver.features:
        return []
    name = getattr(node.func, "attr", None) or getattr(node.func, "id", "")
    names = [*ORDERS] if name in ("min", "max", "sorted", "sort") else []
    # Of methods only `sort` takes a function, unlike `functools.reduce` and its kind.
    method = isinstance(node.func, ast.Attribute) and global_named(function, node.func) is None
    if not method or node.keywords or name in body.shape.variables:
        names.append("__call__")
    classes = map(original_class, body.shape.resolver.records.values())
    return [found for cls in classes for one in names if (found := own_method(cls, one))]


def may_raise(body: Builder, node: ast.AST, caught: Classes) -> bool:
    """False if neither a piece of syntax nor its helpers raise one of some classes."""
    return _raises(body, [(body.function, node)], caught)


def _raises(body: Builder, work: list[tuple[Any, ast.AST]], caught: Classes) -> bool:
    seen = set[object]()
    for function, root in work:
        for part in ast.walk(root):
            raised = [class_of(function, part)] if type(part) is ast.Raise else _own(function, part)
            if any(one is None or issubclass(one, caught) for one in raised):
                return True
            helpers = {*_helpers(body, function, part), *_implicit(body, function, part)}
            for helper in helpers - seen:
                seen.add(helper)
                with contextlib.suppress(SourceError):
                    work += [(helper, one) for one in body.sources.function(helper)[0].body]
    return False


def is_harmless(body: Builder, node: ast.AST) -> bool:
    """True if an operation neither fails nor has effects, given its operands."""
    if _needs_test(body, node):
        return False
    match node:
        case ast.BinOp(op=ast.Add() | ast.Sub() | ast.Mult()) | ast.Call(ast.Name("len")):
            return True
    plain = isinstance(node, _HARMLESS) or not isinstance(node, ast.expr)
    stores = isinstance(getattr(node, "ctx", None), ast.Store)
    return plain and not stores and not any(_helpers(body, body.function, node))


def _needs_test(body: Builder, node: ast.AST) -> bool:
    """True if an operand may be None, or a variant without the field that is read."""
    if not isinstance(node, ast.Attribute | ast.BinOp | ast.UnaryOp | ast.Call):
        return False
    other = isinstance(node, ast.Call) and getattr(node.func, "id", "") != "len"
    if other or isinstance(getattr(node, "op", None), ast.Not):
        return False
    for one in node.args if isinstance(node, ast.Call) else ast.iter_child_nodes(node):
        root = one
        while isinstance(root, ast.Attribute | ast.Subscript | ast.Call):
            root = root.func if isinstance(root, ast.Call) else root.value
        found = body.names.get(getattr(root, "id", ""))
        known = isinstance(found, Expr) or (isinstance(found, SpecReference) and root is not one)
        known = known or isinstance(one, ast.Subscript)
        if not (known and isinstance(one, ast.expr)) or effects_of(body, one):
            continue
        match body.peek(one).type:
            case types.OptionType():
                return True
            case types.UnionType(variants) if isinstance(node, ast.Attribute):
                return not all(variant.field(node.attr) for variant in variants)
            case kind if is_mixed(kind):
                return True
    return False


def refuse(body: Builder, node: ast.AST) -> NoReturn:
    """Refuse an operation whose exception cannot be led to its handler."""
    text = ast.unparse(node)
    message = f"`{text}` may raise an exception that cannot be caught in this position"
    advice = "give the look-up or call a statement of its own, `value = ...`, or test first"
    body.fail(Code.SUBSET, message, node, advice)


def _in_order(node: ast.AST) -> Iterator[ast.AST]:
    """The operations of a statement as they run. A conditional one stands for all inside it."""
    parts = list(ast.iter_child_nodes(node))
    match node:
        case ast.Assign():
            parts = [node.value, *node.targets]
        case ast.AnnAssign():
            parts = [node.value, node.target] if node.value else []
        case ast.AugAssign():
            parts = [edited(node.target, ctx=ast.Load()), node.value]
    for part in () if _is_conditional(node) else parts:
        yield from _in_order(part)
    yield node


def _is_conditional(node: ast.AST) -> bool:
    lazy = isinstance(node, ast.BoolOp | ast.IfExp | ast.Lambda | ast.Assert)
    return lazy or hasattr(node, "generators") or len(getattr(node, "ops", ())) > 1


def preconditions(body: Builder, node: ast.AST, caught: Classes) -> list[tuple[ast.expr, type]]:
    """Tests to make before a statement, in order, each with the exception if it is false."""
    found: list[tuple[ast.expr, type]] = []
    earlier: set[ast.AST] = set()  # operations that a jump to the handler must not skip
    for part in _in_order(node) if may_raise(body, node, caught) else ():
        opaque = _is_conditional(part) or any(_helpers(body, body.function, part))
        if opaque and may_raise(body, part, caught):
            refuse(body, part)
        for method in _implicit(body, body.function, part):
            with contextlib.suppress(SourceError):
                lines = body.sources.function(method)[0].body
                if _raises(body, [(method, one) for one in lines], caught):
                    refuse(body, part)
        risky = any(issubclass(one, caught) for one in _own(body.function, part))
        needed = _precondition(body, part) if risky else None
        if needed and issubclass(needed[1], caught):
            if earlier - set(ast.walk(needed[0])) or effects_of(body, needed[0]):
                refuse(body, part)
            found.append(needed)
            earlier = {part} if effects_of(body, part) else set()
        elif not is_harmless(body, part):
            earlier.add(part)
    return found


def _precondition(body: Builder, node: ast.AST) -> tuple[ast.expr, type] | None:
    """The test under which one operation succeeds. None if it always does."""
    match node:
        case ast.Subscript(whole, key, context):
            name = type(context).__name__
            args = [key]
        case ast.Call(function, [whole]) if global_named(body.function, function) is heapq.heappop:
            name = "pop"
            args = []
        case ast.Call(ast.Attribute(whole, name), args, []):
            pass
        case ast.Call(ast.Name("int"), [whole]) if not types.is_string(body.peek(whole).type):
            return None
        case ast.Call(ast.Name("min" | "max"), [whole]) if not body.is_lazy(whole):
            return whole, ValueError
        case ast.Call(ast.Name("next"), [whole]):
            test = written("any(True for _each in S)", node, S=whole)
            return test, StopIteration
        case _:
            refuse(body, node)
    if effects_of(body, whole):
        refuse(body, node)
    kind = body.peek(whole).type
    match kind, name, args:
        case (types.DictType(), "Store", _) | (types.DictType(), "pop", [_, _]):
            return None
        case types.DictType(family="dict" | "OrderedDict"), "Load" | "Del" | "pop", [key]:
            return ast.Compare(key, [ast.In()], [whole]), KeyError
        case types.MapType(), _, [key] if types.is_subtype(body.peek(key).type, kind.key):
            return None
        case types.SetType() | types.SeqType(), "remove" | "index", [key]:
            error = KeyError if isinstance(kind, types.SetType) else ValueError
            return ast.Compare(key, [ast.In()], [whole]), error
        case types.SeqType(), "pop" | "popleft", []:
            return whole, IndexError
        case _, "Load" | "Store" | "Del" | "pop", [at] if isinstance(
            kind, types.SeqType
        ) or types.is_tuple(kind):
            size = ast.Call(ast.Name("len", ast.Load()), [whole], [])
            least = ast.UnaryOp(ast.USub(), size)
            return ast.Compare(least, [ast.LtE(), ast.Lt()], [at, size]), IndexError
    refuse(body, node)
