"""Expressions: Python's to IR's."""

from __future__ import annotations

import ast
import inspect
import math
from collections.abc import Callable
from dataclasses import replace
from enum import Enum
from functools import cache, lru_cache
from typing import Any, NoReturn

from ..base.diagnostics import REDEFINE, Code
from ..declare.computed import Computed
from ..declare.plain_classes import admitted
from ..ir.nodes import Apply, Comprehension, Const, Expr, Fold, Local, Op, Var
from ..ir.types import (
    ANY_INT,
    BOOL,
    BoolType,
    DictType,
    IntType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    is_string,
    is_subtype,
    is_tuple,
)
from ..ir.unions import INFINITY, NUMBERS, family, variant_for
from ..ir.walk import parts_of
from ..runtime.collections import Nodes
from ..values.tuples import is_record_class
from . import (
    aliases,
    class_uses,
    classes,
    construct,
    eager,
    enumerations,
    fields,
    levels,
    mixed,
    ordering,
    refusals,
    revisions,
    tables,
    texts,
    tuples,
    untested,
)
from .context import Body, Constant, Lost, Meaning, SpecObject
from .scopes import assigned_names
from .typing_rules import describe, fits, has_blank, join


def expression(body: Body, node: ast.expr, expected: Type | None = None, label: str = "") -> Expr:
    """Translate an expression; with `expected`, to exactly that type, as where it is stored.

    `label` names the place whose bound the value is checked against.
    """
    expr = translate(body, node, expected)
    if body.narrowed:
        expr = narrowed(body, node, expr)
    return expr if expected is None else _stored(body, expr, expected, node, label)


def condition(body: Body, node: ast.expr) -> Expr:
    """Translate an expression to its truth value."""
    return _tested()(body, node)


@cache
def _tested() -> Callable[[Body, ast.expr], Expr]:
    from .truths import tested

    return tested


def _addresses() -> Any:
    from . import addresses

    return addresses


def coerce(body: Body, expr: Expr, target: Type, node: ast.expr, label: str = "") -> Expr:
    """The expression as a value of `target`; ints that may not fit are checked at run time."""
    if expr.type is target:
        return expr
    if body.unit.routes and not _addresses().routes_in(body.unit, target):
        expr = _addresses().looked_up(body, expr, node)
    if "chain" in body.shape.resolver.features:
        expr = levels.converted(body, expr, target, node)
    if "mixed" in body.shape.resolver.features:
        expr = mixed.prepared(body, expr, target, node)
    if label and not tuples.is_positional(expr.type):
        expr = untested.stored(body, expr, target, node, label)
    if isinstance(expr.type, SeqType):
        expr = tuples.of_sequence(body, expr, target, label)
    if tuples.is_positional(expr.type) and expr.type != target:
        expr = tuples.converted(body, expr, target, node, label)
        expr = untested.stored(body, expr, target, node, label) if label else expr
    expr = mixed.wrapped(body, expr, target, node)
    if label and getattr(expr.type, "spelled", "") == "TypedDict":
        expr = fields.stored(body, expr, target, node)
    if isinstance(expr, Const) and is_string(expr.type):
        expr = texts.retyped(body, expr, target, node)
    if expr.type == target:
        return expr
    span = body.span(node)
    if isinstance(target, OptionType) and body.unit.is_blank(expr):
        return construct.none(target, span)
    if (
        isinstance(expr, Const)
        and expr.value is None
        and isinstance(target, OptionType)
        and not fits(expr.type, target)
    ):
        return construct.none(target, span)
    if isinstance(expr, Const) and isinstance(target, IntType) and isinstance(expr.type, IntType):
        assert isinstance(expr.value, int)
        outside = not target.low <= expr.value <= target.high
        if outside and (body.unit.dead or not _is_literal(node)):
            return Apply(target, Op.COERCE, (expr,), label=label, span=span)
        if outside:
            message = f"{expr.value} is outside {target.low} .. {target.high}"
            body.fail(Code.TYPE, message, node, "correct the number, or widen `between(...)`")
        return Const(target, expr.value, span)
    optional = isinstance(expr.type, OptionType) and not isinstance(target, OptionType)
    if optional and isinstance(expr.type, OptionType) and fits(expr.type.inner, target):
        advice = f"test it first: `if {ast.unparse(node)} is not None:`"
        body.fail(Code.NONE, "this may be None here", node, advice)
    if not fits(expr.type, target) and isinstance(expr, Const) and expr.value is None:
        body.fail(
            Code.TYPE, f"None is no {describe(target)}", node, "add `| None` to the annotation"
        )
    if not fits(expr.type, target):
        message = f"{describe(target)} is needed, this is {described(expr)}"
        if isinstance(expr.type, UnionType) and untested.exceeds_hint(expr, target):
            names = " | ".join(one.name for one in expr.type.variants if fits(one, target))
            advice = f"write `assert isinstance({ast.unparse(node)}, {names})` first"
            body.fail(Code.TYPE, message, node, advice)
        advice = _on_defaults(target, expr.type) or enumerations.apart(body, target, expr.type)
        body.fail(Code.TYPE, message, node, advice)
    if has_blank(expr.type) and not has_blank(target):
        from .blanks import converted

        expr = converted(body, expr, target, node)
        if expr.type == target:
            return expr
    return Apply(target, Op.COERCE, (expr,), label=label, span=span)


def _stored(body: Body, expr: Expr, kind: Type, node: ast.expr, label: str) -> Expr:
    """The value of a node in a type that it is checked against, part by part where it has some."""
    if expr.type is kind or expr.type == kind or is_subtype(expr.type, kind):
        return coerce(body, expr, kind, node, label)

    def part(inner: Expr, kind: Type, node: ast.expr) -> Expr:
        while isinstance(inner, Apply) and inner.op is Op.COERCE:
            if not is_subtype(inner.args[0].type, inner.type):
                break
            inner = inner.args[0]
        inner = untested.stored(body, inner, kind, node, label) if label else inner
        return _stored(body, inner, kind, node, "")

    match node, expr, kind:
        case ast.IfExp(), Apply(op=Op.IF, args=(test, then, orelse)), _:
            then, orelse = part(then, kind, node.body), part(orelse, kind, node.orelse)
            return construct.conditional(test, then, orelse, expr.span)
        case (
            (ast.Set(elts=nodes) | ast.List(elts=nodes)),
            Apply(op=Op.SET | Op.SEQ as op, args=items),
            (SetType(element) | SeqType(element)),
        ) if len(nodes) == len(items):
            parts = tuple(part(i, element, n) for i, n in zip(items, nodes, strict=True))
            whole = SetType(element) if op is Op.SET else SeqType(element, len(parts))
            expr = classes.copied(body.unit, expr, Apply(whole, op, parts, span=expr.span))
        case (
            (ast.SetComp(elt=value) | ast.GeneratorExp(elt=value) | ast.DictComp(value=value)),
            Comprehension(fold=Fold.SET | Fold.MAP),
            (SetType(element) | MapType(value=element)),
        ):
            inner = part(expr.body, element, value)
            made = replace(kind, capacity=None) if isinstance(kind, SetType) else kind
            expr = classes.copied(body.unit, expr, replace(expr, type=made, body=inner))
    return coerce(body, expr, kind, node, label)


def settled(body: Body, expr: Expr, hint: Type, node: ast.expr) -> Expr:
    """The value in the type that the author names, with room for all that it can be.

    Python checks what an annotation says of a local, a parameter or a result no more than a hint.
    """
    if expr.type is hint and not isinstance(hint, SetType):
        return expr
    if body.unit.routes and _addresses().routes_in(body.unit, expr.type):
        return expr
    if tuples.is_positional(expr.type) and not fits(expr.type, hint):
        made = tuples.converted(body, expr, hint, node, "", checked=False)
        expr = made if is_tuple(expr.type) else classes.made(body.unit, made, "NamedTuple")
    if family(hint) and variant_for(getattr(expr.type, "inner", expr.type), hint):
        expr = mixed.prepared(body, expr, hint, node)
    if not fits(expr.type, hint):
        return expr if untested.exceeds_hint(expr, hint) else coerce(body, expr, hint, node)
    if hint == NUMBERS and isinstance(expr.type, IntType):
        return expr
    if hint == ANY_INT and body.unit.flow is not None:
        return expr
    kind = expr.type
    if isinstance(expr, Apply) and expr.op is Op.SET and isinstance(kind, SetType):
        kind = replace(kind, capacity=len(expr.args))
    return coerce(body, expr, join(hint, kind) or hint, node)


def _is_literal(node: ast.expr) -> bool:
    """True if an int is written in the source, rather than computed from parameters."""
    inner = node.operand if isinstance(node, ast.UnaryOp) else node
    return isinstance(inner, ast.Constant)


def unify(body: Body, left: Expr, right: Expr, node: ast.expr) -> tuple[Expr, Expr]:
    """Both as values of the least common type."""
    if left.type is right.type and not body.unit.blank:
        return left, right
    given = left, right
    left, right = tuples.alike(body, left, right, node)
    left = mixed.wrapped(body, left, right.type, node)
    right = mixed.wrapped(body, right, left.type, node)
    common = join(left.type, right.type)
    for one, other in ((left, right.type), (right, left.type)):
        if body.unit.is_blank(one):
            common = other if isinstance(other, OptionType) else OptionType(other)
    if common is None:
        if advice := untyped_field(body, *given):
            body.fail(
                Code.TYPE, "a field without a type cannot be compared with this", node, advice
            )
        message = f"{described(left)} and {described(right)} have no common type"
        body.fail(Code.TYPE, message, node, enumerations.apart(body, left.type, right.type))
    return coerce(body, left, common, node), coerce(body, right, common, node)


def meaning(body: Body, node: ast.expr) -> Meaning | None:
    """Resolve a name or dotted name. Returns None for any other expression."""
    if isinstance(node, ast.Name):
        if hasattr(node, "builtin"):  # See `dict_reads.written`.
            return Constant(node.builtin)
        if node.id in body.names or node.id in assigned_names(body.node):
            return body.names.get(node.id)  # As in Python, a name stored to is never a global.
        return body.global_value(node.id)
    if isinstance(node, ast.Attribute):
        base = meaning(body, node.value)
        if isinstance(base, Constant) and hasattr(base.value, node.attr):
            found = member(body, base.value, node)
            if found is None and is_record_class(type(base.value)):
                return None  # It gets its type from the field.
            return None if callable(found) and tables.is_table(base.value) else Constant(found)
    return None


def member(body: Body, owner: object, node: ast.Attribute) -> object:
    """An attribute of a constant. A class has the written value, whatever the instance sets."""
    spec, name = body.shape.spec, node.attr
    if isinstance(owner, type) and owner in spec.__mro__:
        given = inspect.getattr_static(spec, name, None)
        if name in body.shape.parameters or isinstance(given, Computed):
            message = f"{name} depends on the instance, so it cannot be read through a class"
            body.fail(Code.NAME, message, node, f"write `self.{name}`")
    return getattr(owner, name)


@lru_cache(maxsize=8192)
def key_of(node: ast.expr) -> str | None:
    """A key for flow typing: names, attributes and subscripts of them; else None."""
    match node:
        case ast.Name():
            return ast.unparse(node)
        case ast.Attribute(value=inner):
            return ast.unparse(node) if key_of(inner) else None
        case ast.Subscript(value=inner, slice=ast.Name() | ast.Constant() | ast.Attribute()):
            return ast.unparse(node) if key_of(inner) else None
    return None


def narrowed(body: Body, node: ast.expr, expr: Expr) -> Expr:
    """The expression with what the tests on the way here have shown of it."""
    key = key_of(node) if body.narrowed else None
    if key is None or key not in body.narrowed:
        return expr
    return narrow_to(body, expr, body.narrowed[key], node)


def narrow_to(body: Body, expr: Expr, target: Type, node: ast.expr) -> Expr:
    """The value as one of a type that a test has shown it to have."""
    span = body.span(node)
    if isinstance(expr.type, OptionType) and not isinstance(target, OptionType):
        expr = Apply(expr.type.inner, Op.NARROW, (expr,), span=span)
    if isinstance(expr.type, UnionType) and isinstance(target, RecordType):
        expr = mixed.unwrapped(Apply(target, Op.NARROW, (expr,), span=span))
    if isinstance(expr.type, UnionType) and isinstance(target, UnionType) and expr.type != target:
        expr = Apply(target, Op.COERCE, (expr,), span=span)
    return expr


_HASHING = frozenset({ast.Set, ast.SetComp, ast.Dict, ast.DictComp, ast.Call})
_READING = frozenset({ast.Name, ast.Attribute, ast.Subscript})


def translate(body: Body, node: ast.expr, expected: Type | None) -> Expr:
    """Translate an expression; `expected` is a hint for displays and None, not a demand."""
    if translator := _translators().get(type(node)):
        unit, form = body.unit, type(node)
        claims = unit.assertions + unit.late_reads
        value = translator(body, node, expected)
        if "chain" in body.shape.resolver.features:
            value = levels.outermost(body, value, node)
        if form in _HASHING:
            fields.require_hashable(body, value.type, node)
            class_uses.method(body, node)
        value = _sized()(body, value) if type(value.type) is SetType else value
        if form in _READING and type(value) not in (Local, Var):
            value = aliases.looked_up(body, value, node)
        if unit.loosened:
            ordering.check(body, node, value)
        if unit.assertions + unit.late_reads > claims:
            value = eager.keeping_claims(body, node, value)
        if type(value.type) in classes.TRACKED and form not in (ast.Name, ast.Attribute):
            classes.note(body, node, value)
        if unit.lost is not None:
            value = _addresses().as_wanted(body, node, value)
        unit.translated[node] = value
        return value
    what = type(node).__name__
    advice = "docs/reference/python.md lists what a spec may contain"
    if isinstance(node, ast.Lambda):
        advice = f"write `def helper({ast.unparse(node.args)}): return {ast.unparse(node.body)}`"
    body.fail(Code.SUBSET, f"{SUBSET_NAMES.get(what, what)} is outside the language", node, advice)


@cache
def _sized() -> Callable[[Body, Expr], Expr]:
    from .ranges import sized

    return sized


@cache
def _translators() -> dict[type, Callable[[Body, Any, Type | None], Expr]]:
    from . import (
        attributes,
        calls,
        comprehensions,
        dict_making,
        dispatch,
        formulas,
        functions,
        generators,
        infinity,
        introspection,
        operators,
        subscripts,
        text_operations,
        truths,
    )

    return {
        generators.Wanted: generators.wanted,
        dispatch.KnownName: introspection.known_name,
        infinity.Extended: infinity.translated,
        ast.Constant: _literal,
        ast.Name: _name,
        ast.Attribute: attributes.attribute,
        ast.Subscript: subscripts.item_or_slice,
        ast.BoolOp: truths.bool_operator,
        ast.UnaryOp: lambda body, node, _: (
            infinity.revise if infinity.sign_of(body, node) else operators.unary
        )(body, node),
        ast.Compare: lambda body, node, _: (
            generators.compared(body, node)
            or formulas.compared(body, node)
            or operators.comparisons(body, node)
        ),
        ast.BinOp: operators.binary_operator,
        ast.IfExp: operators.conditional,
        ast.Call: calls.call,
        ast.Set: operators.set_display,
        ast.Tuple: tuples.display,
        ast.JoinedStr: text_operations.formatted,
        ast.List: operators.list_display,
        ast.ListComp: functions.list_comprehension,
        ast.GeneratorExp: functions.iterator,
        ast.SetComp: comprehensions.set_comprehension,
        ast.Dict: dict_making.display,
        ast.DictComp: comprehensions.dict_comprehension,
    }


SUBSET_NAMES = {
    "Lambda": "a lambda",
    "Await": "await",
    "Yield": "yield",
    "YieldFrom": "yield",
    "NamedExpr": "an assignment expression",
    "Starred": "a starred expression",
}


def constant(body: Body, value: Any, node: ast.expr, expected: Type | None = None) -> Expr:
    """A Python object as a literal."""
    span = body.span(node)
    match value:
        case None if isinstance(expected, OptionType):
            return construct.none(expected, span)
        case bool():
            return construct.truth(value, span)
        case Enum():
            return enumerations.literal(body, value, node)
        case int() if abs(value) > construct.LIMIT:
            body.fail(Code.RANGE, "this number does not fit in 64 bits", node)
        case int():
            return construct.integer(value, span)
        case str():
            return texts.literal(value, span)
        case type() if issubclass(value, Enum):
            return enumerations.listed(body, value, node)
        case _ if admitted(type(value)):
            from .initial import plain_value

            tables.note_objects(body, value, node)
            return plain_value(body, value, body.record(type(value), node), node)
        case float(math.inf) if INFINITY.name in body.shape.resolver.records:
            return Apply(NUMBERS, Op.COERCE, (Apply(INFINITY, Op.RECORD, span=span),), span=span)
        case _ if isinstance(value, float) or hasattr(value, "_operands"):  # see `formulas.py`
            refusals.refuse_float(body, node)
        case Nodes():
            from .ranks import members

            return members(body, value, node)
        case _ if tables.is_table(value):
            return tables.table(body, value, node, expected)
    if value is None and isinstance(node, ast.Attribute):
        record = getattr(meaning(body, node.value), "value", None)
        if is_record_class(type(record)):
            from .attributes import field_of

            return field_of(body, constant(body, record, node.value), node)
    if value is None:
        body.fail(
            Code.TYPE,
            "None is not expected here",
            node,
            "compare with `is None`, or store it where the annotation has `| None`",
        )
    if value is NotImplemented:
        advice = "return it only behind `if not isinstance(other, ...)`, and pass no other class"
        body.fail(Code.TYPE, "this NotImplemented may be reached, and is no value", node, advice)
    shown = getattr(value, "__name__", type(value).__name__)
    name = ast.unparse(node).rpartition(".")[2]
    advice = f'write `{name} = "{name.lower()}"`, and compare with `==`' * (type(value) is object)
    if is_record_class(value):
        advice = f"call the class where you pick it: `{shown}(...) if test else ...`"
    advice = advice or "use ints, strings, members of an Enum, dataclasses, or collections of these"
    body.fail(Code.TYPE, f"{shown} is not a value of the spec language", node, advice)


def _literal(body: Body, node: ast.Constant, expected: Type | None) -> Expr:
    if node.value is None or isinstance(node.value, bool | int | str):
        return constant(body, node.value, node, expected)
    if isinstance(node.value, float):
        refusals.refuse_float(body, node)
    what = type(node.value).__name__
    advice = "use a str" if what == "bytes" else "use ints"
    body.fail(Code.SUBSET, f"a {what} is outside the language", node, advice)


def _name(body: Body, node: ast.Name, expected: Type | None) -> Expr:
    found = body.names.get(node.id) or meaning(body, node)
    if isinstance(found, Local):
        read = _local(body, found.name, found, node)
        return revisions.present(body, read, node) if found.name in body.unit.late else read
    match found:
        case None if node.id in assigned_names(body.node):
            revisions.unbound(body, node)
        case None:
            _unknown(body, node)
        case Lost(line):
            revisions.keep_loop_name(body, node.id)
            message = f"{node.id!r} was bound by a loop or a case (line {line}) that is over"
            body.fail(Code.NAME, message, node, "use another name there")
        case SpecObject():
            advice = "use its variables and methods"
            body.fail(Code.SUBSET, f"{node.id!r} as a value is outside the language", node, advice)
        case Constant() if node.id == getattr(body.node.args.kwarg, "arg", None):
            message = f"{node.id!r} can only be passed on, as `**{node.id}`"
            body.fail(Code.SUBSET, message, node, "name the parameters that the helper reads")
        case Constant(value):
            return constant(body, value, node, expected)
    return found


def require_known(body: Body, node: ast.expr) -> None:
    """Refuse a name that nothing has, as that of a function."""
    match node:
        case ast.Name(id=name) if name not in assigned_names(body.node):
            if meaning(body, node) is None:
                _unknown(body, node)


def _unknown(body: Body, node: ast.Name) -> NoReturn:
    """A name that nothing has; of the language's own, the import is what is missing."""
    from ... import language

    known = node.id in language.__all__
    advice = f"import it: `from quorate.language import {node.id}`" if known else ""
    body.fail(Code.NAME, f"the name {node.id!r} is not known", node, advice)


def _local(body: Body, name: str, found: Local, node: ast.Name) -> Expr:
    unit = body.unit
    if name in unit.types and name not in unit.defined:
        revisions.unbound(body, node)
    if name in unit.stale:
        from .links import current
        from .references import is_changed

        if (present := current(body, name, node)) is not None:
            return present
        span = unit.stale[name]
        line = span.line if span else "?"
        if node.id in body.interim:
            message = "this collection is changed by a later part of the statement"
            body.fail(Code.ALIAS, message, node, "make the change on a line of its own")
        advice = f"take a copy: `{node.id} = copy.deepcopy(...)`, or read the variable again"
        if is_changed(body, ast.Name(node.id, ast.Store()), body.node):  # A copy would lose that.
            advice = "keep its key or index in a local, and read the variable again with that"
        message = f"{node.id!r} is a collection that was changed since (line {line})"
        body.fail(Code.ALIAS, message, node, advice)
    return Local(unit.type_of(name, found.type), name, body.span(node))


def label_for(body: Body, expr: Expr, node: ast.expr) -> str:
    """`label_of`, or the author's text where that would be a name which the front end made up."""
    root = expr
    while isinstance(root, Apply) and root.op in (Op.GET, Op.AT):
        root = root.args[0]
    label = label_of(body, expr)
    if isinstance(root, Local):
        stem = body.shown(root.name)
        codes = (one.__code__ for one in body.calls)
        named = any({stem, root.name} & {*one.co_varnames, *one.co_cellvars} for one in codes)
    else:
        named = label[:1].isalpha()
    return label if named else body.quoted(node)


def label_of(body: Body, expr: Expr) -> str:
    """The name of a collection in trap messages: its variable, plus `[]` for a map entry."""
    match expr:
        case Apply(_, Op.GET | Op.AT as op, (inner, *_)):
            return label_of(body, inner) + ("[]" if op is Op.GET else "[.]")
        case Apply(_, Op.FIELD):
            return expr.name
        case Var():
            return expr.name
        case Local():
            return body.shown(expr.name)
    return ""


def int_expression(body: Body, node: ast.expr) -> Expr:
    """Translate an expression that must be an int."""
    return require_int(body, untested.operand(body, node), node)


def end_expression(body: Body, node: ast.expr) -> Expr:
    """Translate an int in whose place None has a meaning, such as the end of a slice."""
    value = expression(body, node)
    if isinstance(value.type, OptionType):
        advice = f"test it first: `if {ast.unparse(node)} is not None:`"
        body.fail(Code.NONE, "this may be None here", node, advice)
    return require_int(body, value, node)


def require_int(body: Body, expr: Expr, node: ast.expr) -> Expr:
    """The expression, if it is an int; a bool counts as 0 or 1."""
    if isinstance(expr.type, BoolType):
        unit = IntType(0, 1)
        return construct.conditional(expr, Const(unit, 1), Const(unit, 0), body.span(node))
    expr = mixed.taken(expr)
    if not isinstance(expr.type, IntType):
        advice = enumerations.apart(body, ANY_INT, expr.type)
        body.fail(Code.TYPE, f"an int is needed, this is {describe(expr.type)}", node, advice)
    return expr


def is_none(node: ast.expr) -> bool:
    """True for the literal None."""
    return isinstance(node, ast.Constant) and node.value is None


def _on_defaults(target: Type, given: Type) -> str:
    """Advice where a defaultdict meets a plain dict. Converting it would lose its default."""
    match getattr(target, "inner", target), given:
        case DictType(family="dict"), DictType(family="defaultdict"):
            return (
                "a place holds one class of dict: write `defaultdict[...]` in its annotation, "
                "and `defaultdict(...)` for each value that it gets, the initial one too"
            )
        case DictType(value=wanted) | MapType(value=wanted), DictType() | MapType():
            return _on_defaults(wanted, given.value)
    return ""


def described(value: Expr) -> str:
    """The type of a value in a message. A bare None has that of an optional bool in the IR."""
    match value:
        case Const(value=None):
            return "None"
        case Apply(op=Op.SEQ | Op.SET, args=[_, *_] as items) if {*map(described, items)} == {
            "None"
        }:
            return "list[None]" if value.op is Op.SEQ else "set[None]"
    return describe(value.type)


def untyped_field(body: Body, *values: Expr) -> str:
    """Advice if an operand is a `namedtuple` without types, or a field of one; else empty."""
    for part in (one for value in values for one in parts_of(value) if isinstance(one, Expr)):
        kind = getattr(part.type, "inner", part.type)
        if type(kind) is not RecordType or kind.spelled != "NamedTuple":
            continue
        cls = body.shape.resolver.records.get(kind.name)
        if cls and not any(map(inspect.get_annotations, cls.__mro__)):
            fields = "; ".join(f"{name}: ..." for name, _ in kind.fields)
            return f"{REDEFINE}{kind.name} to `class {kind.name}(NamedTuple): {fields}`, with types"
    return ""


def declines(body: Body, node: ast.expr) -> bool:
    """True for `NotImplemented`, which may stand where the types rule it out."""
    return isinstance(node, ast.Name) and (
        getattr(meaning(body, node), "value", None) is NotImplemented
    )


def expression_stored(body: Body, node: ast.expr, expected: Type, label: str = "") -> Expr:
    """To exactly the expected type; but None is an option of anything, to be refused later."""
    if is_none(node) and not isinstance(expected, OptionType):
        return construct.none(OptionType(BOOL), body.span(node))
    return expression(body, node, expected, label)


def expression_hinted(body: Body, node: ast.expr, expected: Type | None) -> Expr:
    """With the expected type as a hint only; None becomes an option of anything, to be unified."""
    if is_none(node) and not isinstance(expected, OptionType):
        return construct.none(OptionType(BOOL), body.span(node))
    expr = narrowed(body, node, translate(body, node, expected))
    return expr if expected is None else settled(body, expr, expected, node)


def common_type(body: Body, items: list[Expr], node: ast.expr) -> Type:
    """The least type that holds all the items."""
    present = [one for one in items if not (isinstance(one, Const) and one.value is None)]
    if present and any(
        join(present[0].type, one.type) is None for one in items if one not in present
    ):
        kind = common_type(body, present, node)  # A bare None has no type of its own.
        return kind if isinstance(kind, OptionType) else OptionType(kind)
    common = items[0].type
    for item in items[1:]:
        joined = join(common, item.type) or mixed.common(body, [common, item.type], node)
        if joined is None:
            message = f"{describe(common)} and {describe(item.type)} have no common type"
            body.fail(Code.TYPE, message, node)
        common = joined
    return common
