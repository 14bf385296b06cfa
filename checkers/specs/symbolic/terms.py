"""Builds and searches Z3 terms through its C API.

Z3's Python layer makes about ten foreign calls to check and wrap each operand or child. For the
formulas of a protocol that takes longer than solving them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

import z3


def joined(parts: Sequence[z3.BoolRef], *, conjunction: bool) -> z3.BoolRef:
    """`z3.And` or `z3.Or` of formulas."""
    context = parts[0].ctx if parts else z3.main_ctx()
    operands = (z3.Ast * len(parts))(*[part.ast for part in parts])
    make = z3.Z3_mk_and if conjunction else z3.Z3_mk_or
    return z3.BoolRef(make(context.ref(), len(parts), operands), context)


def negated(formula: z3.BoolRef) -> z3.BoolRef:
    """`z3.Not` of a formula."""
    return z3.BoolRef(z3.Z3_mk_not(formula.ctx.ref(), formula.ast), formula.ctx)


def operator_of(term: z3.ExprRef) -> int | None:
    """The `Z3_OP_` constant of an application; None for a quantifier or a bound variable."""
    return _operator(term.ctx.ref(), term.ast)


def operands_of(formula: z3.BoolRef) -> list[z3.BoolRef]:
    """The children of a Boolean connective."""
    context = formula.ctx.ref()
    found = []
    for ast in _children(context, formula.ast):
        quantified = z3.Z3_get_ast_kind(context, ast) == z3.Z3_QUANTIFIER_AST
        found.append((z3.QuantifierRef if quantified else z3.BoolRef)(ast, formula.ctx))
    return found


def applications(roots: Iterable[z3.ExprRef], operator: int) -> Iterator[z3.ExprRef]:
    """The distinct subterms with a given operator, outermost and last first."""
    seen: set[int] = set()
    kept = list(roots)  # alive until the end, so that no address in `seen` is reused
    for root in reversed(kept):
        context = root.ctx.ref()
        for ast in _subterms(root, seen):
            if _operator(context, ast) == operator:
                yield z3.ExprRef(ast, root.ctx)


def contains(term: z3.ExprRef, part: z3.ExprRef) -> bool:
    """True if `part` is a subterm of `term`."""
    return any(ast.value == part.ast.value for ast in _subterms(term, set()))


def innermost_function(term: z3.ExprRef) -> z3.ExprRef | None:
    """The first innermost application of an uninterpreted function into an uninterpreted sort."""
    context = term.ctx.ref()

    def search(ast: z3.Ast) -> z3.ExprRef | None:
        children = _children(context, ast)
        for child in children:
            if (found := search(child)) is not None:
                return found
        if children and _operator(context, ast) == z3.Z3_OP_UNINTERPRETED:
            sort = z3.Z3_get_sort_kind(context, z3.Z3_get_sort(context, ast))
            return z3.ExprRef(ast, term.ctx) if sort == z3.Z3_UNINTERPRETED_SORT else None
        return None

    return search(term.ast)


def _subterms(root: z3.ExprRef, seen: set[int]) -> Iterator[z3.Ast]:
    """Bare pointers, which the root keeps alive. Z3 shares equal terms, so addresses are ids."""
    context = root.ctx.ref()
    todo = [root.ast]
    while todo:
        ast = todo.pop()
        if ast.value not in seen:
            seen.add(ast.value)
            yield ast
            todo += _children(context, ast)


def _children(context: z3.ContextObj, ast: z3.Ast) -> list[z3.Ast]:
    kind = z3.Z3_get_ast_kind(context, ast)
    if kind == z3.Z3_QUANTIFIER_AST:
        return [z3.Z3_get_quantifier_body(context, ast)]
    count = z3.Z3_get_app_num_args(context, ast) if kind == z3.Z3_APP_AST else 0
    return [z3.Z3_get_app_arg(context, ast, place) for place in range(count)]


def _operator(context: z3.ContextObj, ast: z3.Ast) -> int | None:
    if not z3.Z3_is_app(context, ast):
        return None
    return int(z3.Z3_get_decl_kind(context, z3.Z3_get_app_decl(context, ast)))
