"""A `Counter` as a multiset: operators, comparisons and `elements()`."""

from __future__ import annotations

import ast
from collections import Counter
from typing import Any, cast

from quorate.language.base.diagnostics import Code
from quorate.language.ir import dicts
from quorate.language.ir.nodes import Expr, Op, Stmt
from quorate.language.ir.types import INT, Type
from quorate.language.syntax.templates import written

from ...analysis import ordering
from ...changes import dict_changes
from ...core import symbols
from ...core.builder import Builder
from ...core.context import LazyIterable, LoadTimeConstant
from ...core.typing_rules import is_blank_dict, is_counter
from ...dispatch import blocks, hooks, tables
from ...values import dict_making
from ...values.dict_reads import key_for, of_family
from ...values.streams import folded

COUNTS: dict[type, str] = {
    ast.Add: "A[_key] + B[_key]",
    ast.Sub: "A[_key] - B[_key]",
    ast.BitAnd: "min(A[_key], B[_key])",
    ast.BitOr: "max(A[_key], B[_key])",
}


@tables.OPERATORS.entry(*((Counter, sign) for sign in COUNTS))
def _binary(body: Builder, sign: ast.AST, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    both = is_counter(left) and is_counter(right)
    return combined(body, sign, left, right, node) if both else None


def combined(body: Builder, sign: ast.AST, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`+`, `-`, `&` or `|`, which keep only positive counts."""
    count = COUNTS[type(sign)]
    form = f"C({{_key: {count} for _key in {{*A, *B}} if {count} > 0}})"
    return _filled(body, form, left, right, node)


@hooks.sum_of_counters.register
def summed(body: Builder, start: Expr, source: ast.expr, node: ast.expr) -> Expr:
    """`sum(source, start)`. Each step drops negative counts, so the order matters."""
    block = blocks.PureBlock(body, node)
    items = block.let(body.listed(source))
    ordering.require_fixed(body, items, source)

    def step(total: Expr, item: Expr) -> Expr:
        if not is_counter(item):
            body.fail(Code.TYPE, "only a Counter can be added to a Counter", source)
        return combined(body, ast.Add(), total, item, node)

    return folded(block, items, start, step)


@tables.SIGNS.entry((Counter, ast.UAdd), (Counter, ast.USub))
def signed(body: Builder, value: Expr, node: ast.UnaryOp) -> Expr:
    """`+c` or `-c`."""
    count = "-A[_key]" if isinstance(node.op, ast.USub) else "A[_key]"
    return _filled(body, f"C({{_key: {count} for _key in A if {count} > 0}})", value, value, node)


@hooks.compare_counters.register
def compared(body: Builder, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`==`, `<=` or `<`. An absent key counts as 0."""
    same, within = (f"all(A[_key] {sign} B[_key] for _key in {{*A, *B}})" for sign in ("==", "<="))
    forms = {Op.EQ: same, Op.LE: within, Op.LT: f"{within} and not {same}"}
    return _filled(body, forms[op], left, right, node)


def _filled(body: Builder, form: str, left: Expr, right: Expr, node: ast.expr) -> Expr:
    if is_blank_dict(left.type) or is_blank_dict(right.type):
        left, right = body.unify(left, right, node)
    block = blocks.PureBlock(body, node)
    a, b = (symbols.named(body, block.let(one), node) for one in (left, right))
    body.names["_Counter_"] = LoadTimeConstant(Counter)
    maker = ast.copy_location(ast.Name("_Counter_", ast.Load()), node)
    return block.done(body.expression(written(form, node, A=a, B=b, C=maker)))


@hooks.augment_counter.register
def augmented(body: Builder, node: ast.AugAssign) -> list[Stmt]:
    """An operator with `=`, in place."""
    operation = ast.unparse(ast.BinOp(ast.Name("D"), node.op, ast.Name("V")))
    lines = f"_new = {operation}", "D.clear()", "D.update(_new)"
    first, *calls = (written(line, node, D=node.target, V=node.value) for line in lines)
    return body.block([first, *(ast.copy_location(ast.Expr(one), node) for one in calls)], None)[0]


@tables.ITERATORS.entry(Counter.elements)
def elements(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    """Each key as often as it is counted."""
    assert isinstance(node.func, ast.Attribute)
    form = "(_key for _key in D for _copy in range(D[_key]))"
    return block.body.stream(written(form, node, D=node.func.value))


@hooks.top_count.register
def top_count(body: Builder, node: ast.Subscript) -> Expr | None:
    """`c.most_common(1)[0][1]`, to which a tie makes no difference. None for anything else."""
    match node:
        case ast.Subscript(
            ast.Subscript(
                ast.Call(ast.Attribute(whole, "most_common"), [] | [ast.Constant(1)], []),
                ast.Constant(0),
            ),
            ast.Constant(1),
        ) if getattr(body.expression(whole).type, "family", "") == "Counter":
            return body.expression(written("([max(D.values())] if D else [])[0]", node, D=whole))
    return None


@tables.METHODS.entry((Counter, "total"), (Counter, "most_common"))
def _method(body: Builder, base: Expr, name: str, node: ast.Call) -> Expr | None:
    match name, node.args, node.keywords:
        case "total", [], []:
            form = "sum(D.values())"
        case "most_common", [count], [] if ast.unparse(count) == "1":
            form = "[max(D.items(), key=lambda item: item[1])] if D else []"
        case "most_common", [], []:
            form = "sorted(D.items(), key=lambda item: -item[1])"
        case "most_common", [ast.Constant() as count], []:
            form = f"D.most_common()[:{ast.unparse(count)}]"
        case _:
            return None
    return body.expression(written(form, node, D=cast(ast.Attribute, node.func).value))


@tables.DICT_CHANGES.entry((Counter, "update"), (Counter, "subtract"))
def _update(body: Builder, whole: Expr, receiver: ast.expr, node: ast.Call) -> tables.Outcome:
    sign = "+" if cast(ast.Attribute, node.func).attr == "update" else "-"
    other = _counted(body, node, None)
    return dict_changes.updated(body, whole, receiver, other, node, sign)


def _counted(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    """The Counter of the arguments of `Counter(...)`, `update(...)` or `subtract(...)`."""
    if node.keywords and not node.args:
        given = symbols.named(body, dict_making.from_arguments(body, node, None), node)
        node = ast.copy_location(ast.Call(node.func, [given], []), node)
    if len(node.args) > 1 or node.keywords:
        body.fail(Code.CALL, f"{ast.unparse(node.func)}() takes one collection here", node)
    start = dict_making.with_default(body, "Counter", 0, expected, node)
    if not node.args:
        return start
    (source,) = node.args
    if (found := dict_making.mapping(body, source, None)) is not None:
        kind = dicts.type_of(found)
        counts = dicts.dict_of(kind.key, INT, kind.capacity, kind.family, kind.default)
        return dicts.copy(of_family(body.coerce(found, counts, source), "Counter", 0))
    lazy = isinstance(source, ast.GeneratorExp)
    whole: Any = source if lazy else written("(_key for _key in S)", node, S=source)
    with body.binders_of(whole.generators) as binders:
        key = key_for(body, dicts.type_of(start), whole.elt)
        return dict_making.gathered(body, start, binders, key, None, node)


tables.FUNCTIONS.add(Counter, _counted)
