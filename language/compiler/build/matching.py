"""`match`: on records, enumerations, None and ints; a chain of branches in the IR."""

from __future__ import annotations

import ast
from collections.abc import Sequence

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Const, Expr, If, Local, Op, Stmt
from ...ir.types import BOOL, EnumType, OptionType, RecordType, Type, UnionType, is_tuple
from ...ir.unions import is_variant
from ...syntax.scopes import assigned_in, assigned_names, key_of
from ..analysis import aliases, ordering
from ..analysis.flow import BranchFlow
from ..analysis.narrowing import CONTRADICTION, classes_of, forget, narrow_to
from ..checks import class_uses
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.context import OutOfScopeName, PatternMatch
from ..core.typing_rules import describe
from ..dispatch import hooks
from ..dispatch.tables import BRANCHES, PATTERNS, STATEMENTS
from ..values import texts, unions
from ..variables.local_variables import rebindable


@BRANCHES.entry(ast.Match)
def match_statement(
    body: Builder, node: ast.Match, rest: Sequence[ast.stmt], result: str | None
) -> tuple[list[Stmt], bool]:
    """Translate a match; `rest` is what follows it where an arm may return."""
    out: list[Stmt] = []
    subject = body.expression(node.subject)
    again = isinstance(node.subject, ast.Name) and assigned_names(body.node).get(node.subject.id, 0)
    ordering.require_fixed(body, subject, node.subject)
    if again or aliases.may_be_live(subject.type) or not isinstance(subject, Const | Local):
        # Captured fields must not change under the arm that uses them.
        subject = body.bind_local("subject", subject, out, node.subject)
    flow = BranchFlow(body)
    statements, ended = _cases(body, node, subject, list(node.cases), rest, result, flow)
    flow.join()
    return [*out, *statements], ended


def _cases(
    body: Builder,
    node: ast.Match,
    subject: Expr,
    cases: list[ast.match_case],
    rest: Sequence[ast.stmt],
    result: str | None,
    flow: BranchFlow,
) -> tuple[list[Stmt], bool]:
    flow.enter({})
    if not cases:
        statements, ended = body.block(rest, result)
        flow.leave(ended)
        return statements, ended
    case, *others = cases
    matched = pattern(body, case.pattern, subject, node.subject)
    body.names = {**body.names, **matched.names}
    for name in matched.names:
        forget(body, name)
    key = key_of(node.subject)
    if key is not None and matched.narrowed is not None:
        body.narrowed = {**body.narrowed, key: matched.narrowed}
    tests = list(matched.tests)
    if case.guard is not None and matched.narrowed is not CONTRADICTION:
        tests.append(body.condition(case.guard))
    test = construct.junction(Op.AND, tests, body.span(case.pattern))
    reached = matched.narrowed is not CONTRADICTION
    then: list[Stmt] = []
    then_ended = not reached
    if reached:
        following = [*case.body, *rest]
        then = rebindable(body, list(matched.names), following)
        statements, then_ended = body.block(following, result)
        then += statements
    unreachable = construct.is_false(test)
    flow.leave(then_ended or unreachable)
    # Also where the guard is False: CPython has bound the names by then.
    body.names.update(dict.fromkeys(matched.names, OutOfScopeName(case.pattern.lineno)))
    if construct.is_true(test) or (not others and _is_exhaustive(body, node, subject.type)):
        return then, then_ended
    orelse, else_ended = _cases(body, node, subject, others, rest, result, flow)
    if unreachable:
        return orelse, else_ended
    ended = then_ended and else_ended
    return [If(test, tuple(then), tuple(orelse), body.span(case.pattern))], ended


def _is_exhaustive(body: Builder, node: ast.Match, kind: Type) -> bool:
    """True if the cases name every member or variant, and each gives a result or sets a local."""
    gives = (
        isinstance(c.body[-1], ast.Return | ast.Raise) or assigned_in(c.body) for c in node.cases
    )
    if not isinstance(kind, EnumType | UnionType) or not all(gives):
        return False
    left = set(kind.members) if isinstance(kind, EnumType) else {v.name for v in kind.variants}
    for whole in (case.pattern for case in node.cases if case.guard is None):
        for one in whole.patterns if isinstance(whole, ast.MatchOr) else [whole]:
            match one:
                case ast.MatchValue() if isinstance(value := body.expression(one.value), Const):
                    left.discard(str(value.value))
                case ast.MatchClass(cls, first, _, second) if isinstance(kind, UnionType):
                    if all(isinstance(p, ast.MatchAs) and not p.pattern for p in (*first, *second)):
                        left -= {record.name for record in classes_of(body, cls)}
    return not left


def pattern(body: Builder, node: ast.pattern, subject: Expr, source: ast.expr) -> PatternMatch:
    """Translate a pattern against a subject."""
    if (handler := PATTERNS.get(type(node))) and (matched := handler(body, node, subject, source)):
        return matched
    body.fail(Code.SUBSET, "this pattern is outside the language", node)


@PATTERNS.entry(ast.MatchAs, ast.MatchStar)
def _capture(
    body: Builder, node: ast.MatchAs | ast.MatchStar, subject: Expr, source: ast.expr
) -> PatternMatch:
    if isinstance(node, ast.MatchStar) or node.pattern is None or node.name is None:
        return PatternMatch([], {node.name: subject} if node.name else {})
    matched = pattern(body, node.pattern, subject, source)
    shown = matched.narrowed
    value = subject if shown is None else narrow_to(body, subject, shown, source)
    return PatternMatch(matched.tests, {**matched.names, node.name: value}, shown)


@PATTERNS.entry(ast.MatchSingleton)
def _singleton(
    body: Builder, node: ast.MatchSingleton, subject: Expr, source: ast.expr
) -> PatternMatch:
    if node.value is None:
        absent = Apply(BOOL, Op.IS_NONE, (subject,), span=body.span(node))
        is_optional = isinstance(subject.type, OptionType)
        return PatternMatch([absent if is_optional else construct.truth(False)], {})
    unions.wrapped(body, construct.truth(node.value), subject.type, source)
    hooks.require_exact(body, subject.type, node)
    return _equal(body, construct.truth(node.value), subject, node, source)


@PATTERNS.entry(ast.MatchValue)
def _value(body: Builder, node: ast.MatchValue, subject: Expr, source: ast.expr) -> PatternMatch:
    return _equal(body, body.expression(node.value), subject, node, source)


def _equal(
    body: Builder, value: Expr, subject: Expr, node: ast.pattern, source: ast.expr
) -> PatternMatch:
    tests, inner = unions.opened_option(body, subject, node)
    class_uses.compared(body, inner, value, source)
    left, right = body.unify(
        texts.comparable(body, inner, value), texts.comparable(body, value, inner), source
    )
    shown = inner.type if tests else None
    same = construct.comparison(Op.EQ, left, right, body.span(node))
    return PatternMatch([*tests, same], {}, shown)


@PATTERNS.entry(ast.MatchOr)
def _either(body: Builder, node: ast.MatchOr, subject: Expr, source: ast.expr) -> PatternMatch:
    found = [pattern(body, item, subject, source) for item in node.patterns]
    tests = [construct.junction(Op.AND, item.tests) for item in found]
    names: dict[str, Expr] = {}
    for test, item in reversed(list(zip(tests, found, strict=True))):
        for name, value in item.names.items():
            if aliases.holds_live(value.type):
                message = "a pattern with `|` cannot bind a name to anything mutable"
                body.fail(Code.SUBSET, message, node.patterns[0], "write a case for each")
            arms = body.unify(value, names.get(name, value), source)
            names[name] = construct.conditional(test, *arms) if name in names else value
    shown = [item.narrowed for item in found]
    records = [kind for kind in shown if isinstance(kind, RecordType)]
    union: Type | None = None
    if len(records) == len(shown):
        variants = tuple(sorted(set(records), key=lambda record: record.name))
        union = variants[0] if len(variants) == 1 else UnionType(variants)
    elif shown[0] is not None and all(kind == shown[0] for kind in shown):
        union = shown[0]
    return PatternMatch([construct.junction(Op.OR, tests)], names, union)


@PATTERNS.entry(ast.MatchClass)
def _record(body: Builder, node: ast.MatchClass, subject: Expr, source: ast.expr) -> PatternMatch:
    tests, inner = unions.opened_option(body, subject, node)
    kind, *others = classes_of(body, node.cls)
    is_class = isinstance(getattr(body.meaning(node.cls), "value", None), type)
    if others and is_class and not any(map(is_variant, (kind, *others))):
        return hooks.base_class_pattern(body, node, subject, source)
    if others:
        advice = f"write `case _ if isinstance(x, {ast.unparse(node.cls)}):`, or a case for each"
        body.fail(Code.SUBSET, "this pattern stands for several classes", node, advice)
    span = body.span(node)
    inner = unions.testable(body, inner, [kind], source)
    if isinstance(inner.type, UnionType) and kind in inner.type.variants:
        tests.append(Apply(BOOL, Op.IS, (inner,), name=kind.name, span=span))
        inner = Apply(kind, Op.NARROW, (inner,), span=span)
    elif inner.type != kind:
        if isinstance(inner.type, RecordType | UnionType) and not is_tuple(inner.type):
            # Ruled out by what was tested before: the arm is never taken.
            return PatternMatch([construct.truth(False)], {}, CONTRADICTION)
        body.fail(Code.TYPE, f"{describe(subject.type)} is never a {kind.name}", node)
    names: dict[str, Expr] = {}
    fields = [name for name, _ in kind.fields]
    if not is_variant(kind):
        fields = list(getattr(symbols.class_of(body, kind), "__match_args__", ()))
    elif kind.name not in ("int", "Text"):
        fields = []
    if len(node.patterns) > len(fields):
        body.fail(Code.CALL, f"{kind.name} has {len(fields)} field(s)", node)
    pairs = [*zip(fields, node.patterns, strict=False)]
    pairs += [*zip(node.kwd_attrs, node.kwd_patterns, strict=True)]
    for name, inside in pairs:
        attribute = ast.copy_location(ast.Attribute(source, name, ast.Load()), node)
        value = hooks.outermost_level(body, body.field_of(inner, attribute), attribute)
        matched = pattern(body, inside, value, source)
        tests.extend(matched.tests)
        names.update(matched.names)
    return PatternMatch(tests, names, kind)


STATEMENTS.add(ast.Match, lambda body, node: match_statement(body, node, (), None)[0])
