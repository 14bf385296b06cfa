"""Makes records: a call of their class, and `replace`."""

from __future__ import annotations

import ast
import dataclasses
from functools import partial
from typing import NoReturn

from ...base.diagnostics import Code
from ...declare.records import default_of, own_method, positional
from ...ir.nodes import Apply, Expr, Op
from ...ir.types import DictType, OptionType, RecordType, Type, UnionType
from ...syntax.idioms import needs_hint
from ...syntax.scopes import is_none
from ...syntax.templates import edited
from ...values.tuples import field_names
from ..core import symbols
from ..core.builder import Builder
from ..core.typing_rules import describe, is_positional
from ..dispatch import hooks
from . import eager_operands, none_checks, tuples


def made(body: Builder, cls: type, node: ast.Call) -> Expr:
    """A call of the class of a record."""
    kind = body.record(cls, node)
    if missing := sorted(getattr(cls, "__abstractmethods__", ())) * (not issubclass(cls, tuple)):
        message = f"{cls.__name__} is abstract, so Python makes no instance of it"
        body.fail(Code.CALL, message, node, f"define `{missing[0]}` in {cls.__name__}")
    optional = node.keywords or getattr(cls, "_field_defaults", None)
    exact = kind.spelled == "NamedTuple" and not optional
    node = tuples.unstarred(body, node, len(kind.fields) if exact else None)
    if init := own_method(cls, "__init__"):
        return hooks.run_constructor(body, kind, init, {}, node)
    if node.keywords and node.keywords[-1].arg is None:
        return hooks.record_of_dict(body, cls, kind, node)
    given = by_name(body, cls, node)
    hooks.require_default_deques(body, kind, given)
    defaults = {name: default_of(cls, name) for name, _ in kind.fields if name not in given}
    args = {}
    for name, field in kind.fields:
        label = f"{kind.name}.{name}"
        if name in given:
            value = body.expression_stored(given[name], field, label)
            if isinstance(value.type, OptionType) and isinstance(given[name], ast.Constant):
                value = body.expression(given[name], field)
            args[name] = body.coerce(value, field, given[name], label)
        elif defaults[name] is not dataclasses.MISSING:
            changeable = kind.spelled == "mutable" and isinstance(defaults[name], list | set | dict)
            if changeable and default_of(cls, name) is defaults[name]:
                advice = "have its `default_factory` make a copy"
                body.fail(Code.ALIAS, f"every {label} would be the same object", node, advice)
            args[name] = body.plain_value(defaults[name], field, node)
        elif is_argument(cls, name) or not own_method(cls, "__post_init__"):
            body.fail(Code.CALL, f"{kind.name} needs a value for {name!r}", node)
    return _finished(body, kind, args, node)


def refuse_spread(body: Builder, cls: type, keyword: ast.keyword) -> NoReturn:
    """Refuse a `**` in the call of a record's class."""
    first = (*field_names(cls), "field")[0]
    text = ast.unparse(keyword.value)
    message = "`**` must come last, with a dict from strings to values that cannot change"
    advice = f'name the fields: `{cls.__name__}({first}={text}["{first}"], ...)`'
    body.fail(Code.CALL, message, keyword, advice)


def is_argument(cls: type, field: str) -> bool:
    """True for a field that the constructor takes."""
    return not dataclasses.is_dataclass(cls) or cls.__dataclass_fields__[field].init


def _finished(body: Builder, kind: RecordType, args: dict[str, Expr], node: ast.Call) -> Expr:
    after = kind.spelled != "NamedTuple" and symbols.special_method(body, kind, "__post_init__")
    if after:
        return hooks.run_constructor(body, kind, after, args, edited(node, args=[], keywords=[]))
    return Apply(kind, Op.RECORD, tuple(args.values()), span=body.span(node))


def by_name(body: Builder, cls: type, node: ast.Call) -> dict[str, ast.expr]:
    """The arguments in the call of a record's class, by their fields."""
    names = positional(cls)
    what = cls.__name__
    if len(node.args) > len(names) or any(isinstance(a, ast.Starred) for a in node.args):
        body.fail(Code.CALL, f"{what} takes {len(names)} value(s): {', '.join(names)}", node)
    given = dict(zip(names, node.args, strict=False))
    for keyword in node.keywords:
        if keyword.arg is None:
            refuse_spread(body, cls, keyword)
        known = keyword.arg in field_names(cls) and is_argument(cls, keyword.arg)
        if not known or keyword.arg in given:
            body.fail(Code.CALL, f"{what} has no further field {keyword.arg!r}", node)
        given[keyword.arg] = keyword.value
    return given


def replaced(body: Builder, node: ast.Call, expected: Type | None, named: bool = False) -> Expr:
    """`replace(record, field=value)`, or if `named`, `_replace` of a NamedTuple."""
    if len(node.args) != 1:
        body.fail(Code.CALL, "replace(record, field=value, ...)", node)
    base = none_checks.operand(body, node.args[0])
    if isinstance(base.type, UnionType):
        names = [keyword.arg or "" for keyword in node.keywords]
        able = [one for one in base.type.variants if all(map(one.field, names))]
        # What `_replace` raises depends on the version of Python, and a handler may catch it.
        able = able if able and not named else list(base.type.variants)
        use = partial(_replaced, body, node=node, named=named)
        return none_checks.by_variant(body, base, able, use, node.args[0], ", ".join(names))
    return _replaced(body, base, node, named)


def _replaced(body: Builder, base: Expr, node: ast.Call, named: bool) -> Expr:
    if not isinstance(base.type, RecordType) or isinstance(base.type, DictType):
        body.fail(Code.TYPE, f"a record is needed, this is {describe(base.type)}", node.args[0])
    if is_positional(base.type) and not named:
        advice = f"write `{ast.unparse(node.args[0])}._replace(...)`"
        body.fail(Code.CALL, "replace() is for dataclasses", node, advice)
    cls = symbols.class_of(body, base.type)
    if own_method(cls, "__init__") or not all(is_argument(cls, n) for n, _ in base.type.fields):
        message = f"the arguments of {cls.__name__} are not its fields"
        body.fail(Code.CALL, message, node, "call the class")
    given = {k.arg: k.value for k in node.keywords}
    span = body.span(node)
    args = []
    for name, field in base.type.fields:
        if name in given:
            new = given.pop(name)
            hinted = is_none(new) or needs_hint(new)
            value = body.expression_hinted(new, field) if hinted else body.expression(new)
            args.append(body.coerce(value, field, node, f"{base.type.name}.{name}"))
        else:
            args.append(Apply(field, Op.FIELD, (base,), name=name, span=span))
    if given:
        body.fail(Code.CALL, f"{base.type.name} has no field {next(iter(given))!r}", node)
    made = _finished(body, base.type, dict(zip(dict(base.type.fields), args, strict=True)), node)
    return eager_operands.after(body, [base], made) if len(node.keywords) == len(args) else made
