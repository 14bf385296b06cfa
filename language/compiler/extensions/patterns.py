"""Patterns of `match` on sequences, dicts and classes with subclasses."""

from __future__ import annotations

import ast

from ...base.diagnostics import Code
from ...ir.nodes import Expr, Op
from ...ir.types import SeqType, UnionType
from ...ir.unions import variant_for
from ...syntax.templates import written
from ..analysis.narrowing import CONTRADICTION, classes_of, narrow_to
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.context import PatternMatch
from ..core.typing_rules import BLANK_LIST, describe, is_positional, typed_dict
from ..dispatch import hooks
from ..dispatch.tables import PATTERNS
from ..values import tuples, unions


@PATTERNS.entry(ast.MatchSequence)
def sequence(
    body: Builder, node: ast.MatchSequence, subject: Expr, source: ast.expr
) -> PatternMatch:
    """A pattern such as `[a, *rest]`."""
    tests, inner = unions.opened_option(body, subject, node)
    shown = None if inner is subject else inner.type
    if box := variant_for(inner.type, BLANK_LIST):
        test, inner = construct.opened(inner, box)
        tests.append(test)
    count = len(node.patterns)
    star = next((at for at, p in enumerate(node.patterns) if isinstance(p, ast.MatchStar)), None)
    if isinstance(inner.type, SeqType):
        fits, items = tuples.spread(inner, count, star, body.span(node))
        tests.append(fits)
    elif is_positional(inner.type):
        wanted = star is not None and ast.unparse(node.patterns[star]) != "*_"
        items = tuples.gathered(body, inner, count, star, source if wanted else None)
        if len(items) != count:
            return PatternMatch([construct.truth(False)], {}, CONTRADICTION)
    else:
        body.fail(Code.TYPE, f"{describe(subject.type)} is not a tuple or a list", node)
    names: dict[str, Expr] = {}
    for inside, item in zip(node.patterns, items, strict=True):
        matched = body.pattern(inside, item, source)
        if matched.narrowed is CONTRADICTION:
            return matched
        tests.extend(matched.tests)
        names.update(matched.names)
    return PatternMatch(tests, names, shown)


@PATTERNS.entry(ast.MatchMapping)
def mapping(
    body: Builder, node: ast.MatchMapping, subject: Expr, source: ast.expr
) -> PatternMatch | None:
    """A pattern such as `{"key": value}`, without `**rest`."""
    if node.rest:
        return None
    tests, inner = unions.opened_option(body, subject, node)
    if not (typed_dict(inner.type) or getattr(inner.type, "family", "") == "dict"):
        body.fail(Code.TYPE, f"{describe(subject.type)} is not a plain dict", node)
    whole = symbols.named(body, inner, source)
    names = {}
    for key, inside in zip(node.keys, node.patterns, strict=True):
        there = body.condition(written("K in D", key, K=key, D=whole))
        entry = body.expression(written("D[K]", key, K=key, D=whole))
        matched = body.pattern(inside, entry, source)
        if matched.narrowed is CONTRADICTION:
            return matched
        tests += [there, *matched.tests]
        names.update(matched.names)
    return PatternMatch(tests, names, None if inner is subject else inner.type)


@hooks.base_class_pattern.register
def base_class(
    body: Builder, node: ast.MatchClass, subject: Expr, source: ast.expr
) -> PatternMatch:
    """A pattern of a class with subclasses."""
    tests, inner = unions.opened_option(body, subject, node)
    named = classes_of(body, node.cls)
    able = [one for one in getattr(inner.type, "variants", [inner.type]) if one in named]
    if not able:
        return PatternMatch([construct.truth(False)], {}, CONTRADICTION)
    kind = able[0] if len(able) == 1 else UnionType(tuple(able))
    if kind != inner.type:
        tests.append(construct.junction(Op.OR, [construct.opened(inner, one)[0] for one in able]))
    inner = narrow_to(body, inner, kind, source)
    names = {}
    fields = getattr(getattr(body.meaning(node.cls), "value", None), "__match_args__", ())
    if len(node.patterns) > len(fields):
        body.fail(Code.CALL, f"{ast.unparse(node.cls)} has {len(fields)} field(s)", node)
    wanted = [*fields[: len(node.patterns)], *node.kwd_attrs]
    for name, inside in zip(wanted, [*node.patterns, *node.kwd_patterns], strict=True):
        if not all(one.field(name) for one in able):
            body.fail(Code.TYPE, f"not all of {describe(kind)} have a field {name!r}", node)
        attribute = ast.copy_location(ast.Attribute(source, name, ast.Load()), node)
        matched = body.pattern(inside, body.field_of(inner, attribute), source)
        tests += matched.tests
        names.update(matched.names)
    return PatternMatch(tests, names, kind)
