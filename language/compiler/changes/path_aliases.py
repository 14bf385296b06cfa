"""Second names: after `log = self.logs[n]`, `log` is translated as the path that it stands for."""

from __future__ import annotations

import ast

from ...base.attributes import replaced
from ...base.diagnostics import Code
from ...ir.dicts import KNOWN
from ...ir.nodes import Apply, Expr, Local, Op, Var
from ...ir.types import Type, is_tuple
from ...syntax import scopes
from ...syntax.facts import SyntaxFact
from ...syntax.nodes import WANT, AddressMode
from ...syntax.scopes import parents_in
from ...syntax.templates import edited, located, noted, root_of, with_root
from ..analysis import aliases
from ..analysis.loop_elements import EnclosingLoopElements
from ..core import symbols
from ..core.alias_facts import FROZEN, SAME, STORED, AliasTable, has_other_name
from ..core.builder import Builder
from ..core.context import SpecReference
from ..core.typing_rules import typed_dict
from ..values import dict_reads, fields

_SPEC = "_spec_"

NARROWINGS = SyntaxFact[dict[str, Type]]()
"""The narrowings that hold if this one of two paths is taken."""


def _arm(body: Builder, path: Expr, at: ast.expr) -> ast.expr:
    """One of two paths. It carries its narrowings, which hold only if it is taken."""
    with replaced(body, "narrowed", {}):
        made = written(body, path, at)
        return noted(made, NARROWINGS, body.narrowed)


def written(body: Builder, path: Expr, at: ast.expr) -> ast.expr:
    """The syntax of a path."""
    made: ast.expr
    match path:
        case Var():
            body.names[_SPEC] = SpecReference(after=False)
            spec = next(name for name, found in body.names.items() if found == body.names[_SPEC])
            made = ast.Attribute(ast.Name(spec, ast.Load()), path.name, ast.Load())
        case Apply(op=Op.GET | Op.AT, args=(outer, key)):
            index = symbols.named(body, key, at)
            made = ast.Subscript(written(body, outer, at), index, ast.Load())
            if path.name == KNOWN and getattr(outer.type, "family", "") == "defaultdict":
                made = noted(made, dict_reads.PRESENT, True)  # This read inserts nothing.
        case Apply(op=Op.FIELD, args=(outer,)) if typed_dict(outer.type):
            made = ast.Subscript(written(body, outer, at), ast.Constant(path.name), ast.Load())
        case Apply(op=Op.FIELD, args=(outer,)) if is_tuple(outer.type):
            number = ast.Constant(int(path.name[1:]))
            made = ast.Subscript(written(body, outer, at), number, ast.Load())
        case Apply(op=Op.FIELD, args=(outer,)):
            made = ast.Attribute(written(body, outer, at), path.name, ast.Load())
        case Apply(op=Op.IF, args=(test, then, orelse)):
            arms = _arm(body, then, at), _arm(body, orelse, at)
            made = ast.IfExp(symbols.named(body, test, at), *arms)
        case Apply(op=Op.NARROW, args=(outer,)):
            made = written(body, outer, at)
            if text := scopes.key_of(made):
                body.narrowed[text] = path.type
        case Local(name=local):
            names = (n for n, f in body.names.items() if isinstance(f, Local) and f.name == local)
            made = ast.Name(next(names, "") or symbols.named(body, path, at).id, ast.Load())
            made = noted(made, WANT, AddressMode.OUTER)
        case _:
            made = symbols.named(body, path, at)
    return located(made, at)


def followed(body: Builder, node: ast.expr) -> ast.expr:
    """A path that starts at a second name, rewritten to start at the owner of the collection."""
    if body.unit.routes and (addressed := _from_address(body, node)):
        return addressed
    root = root_of(node)
    if isinstance(root, ast.Name):
        if not isinstance(body.names.get(root.id), Expr):
            return node
    elif not isinstance(root, ast.Call | ast.IfExp):
        return node
    path = aliases.path_of(body.unit, body.expression(root))
    own = body.names.get(getattr(root, "id", ""))
    is_owner = isinstance(own, Local) and isinstance(path, Local) and own.name == path.name
    if path is None or is_owner:
        return node
    return with_root(node, written(body, path, root))


def _from_address(body: Builder, node: ast.expr) -> ast.expr | None:
    """A path through a local collection of addresses, rewritten to start in the state."""
    if not isinstance(node, ast.Subscript | ast.Attribute):
        return None
    if outer := _from_address(body, node.value):
        return edited(node, value=outer)
    if not isinstance(node, ast.Subscript) or not isinstance(node.ctx, ast.Load):
        return None
    if not aliases.routes_in(body.unit, body.expression(node.value).type):
        return None
    path = aliases.state_path(body, body.expression(node))
    return written(body, path, node) if path else None


def current(body: Builder, local: str, node: ast.expr) -> Expr | None:
    """The present value of a second name whose collection has changed; None if it is lost."""
    unit = body.unit
    path = aliases.link_of(unit, local)
    if local in unit.types and not has_other_name(unit[AliasTable].facts.get(local, [SAME])):
        match parents_in(body.node).get(node):  # Only elements have changed, not their number.
            case (
                ast.If(test)
                | ast.IfExp(test)
                | ast.UnaryOp(ast.Not(), test)
                | ast.Call(ast.Name("len"), [test])
            ) if test is node:
                return Local(unit.type_of(local, unit.types[local]), local, body.span(node))
    return None if path is None else body.expression(written(body, path, node))


def require_own(body: Builder, node: ast.Name, depth: int) -> Local:
    """The local of a name, if nothing else can see a change `depth` steps below it."""
    found = body.names.get(node.id)
    name = ast.unparse(body.interim.get(node.id, node))
    unit = body.unit
    value = body.expression(node)
    if symbols.is_stand_in(body, name) and isinstance(found, Local):
        name = body.shown(found.name)
    facts = aliases.facts_of(unit, value) - aliases.itself(getattr(found, "name", ""))
    facts = facts.difference(*(turn.apart() for turn in unit[EnclosingLoopElements]))
    make = getattr(value.type, "spelled", "") or {"SetType": "set"}.get(type(value.type).__name__)
    make = {"frozenset": "set", "tuple": "list", None: "list"}.get(make, make)
    advice = f"change the state by its own name, or work on a copy: `{name} = {make}({name})`"
    of_record = fields.advice_on_change(name, value.type)
    advice = of_record or advice
    if STORED in facts:
        message = f"{name!r} was stored in the state, which keeps a copy"
        body.fail(Code.ALIAS, message, node, "store it after its last change")
    if FROZEN in facts or not aliases.may_be_live(value.type):
        advice = of_record or f"build another value, or work on a copy: `{name} = {make}({name})`"
        body.fail(Code.EFFECT, f"{name!r} is a value that cannot be changed in place", node, advice)
    shared = has_other_name(facts)
    if shared or not isinstance(found, Local) or found.name not in unit.types:
        message = (
            f"{name!r} may share its collection with another name, in a way that is not followed"
        )
        body.fail(Code.ALIAS, message, node, advice)
    if depth and aliases.roots_in(facts):
        named = {body.span(n): n.id for n in parents_in(body.node) if isinstance(n, ast.Name)}
        if name not in named.values() and (own := named.get(body.span(node))):
            message = f"{own!r} is taken from a collection whose elements may be shared"
            body.fail(Code.ALIAS, message, node, f"bind it on a line of its own: `{own} = ...`")
        advice = "build each element anew, `[[] for _ in ...]`, or use `copy.deepcopy(...)`"
        body.fail(Code.ALIAS, f"the elements of {name!r} may be shared", node, advice)
    if found.name in list(unit.names)[: unit.outside]:
        advice = "call the helper on a line of its own"
        message = f"{name!r} belongs to the caller, who expects no change"
        body.fail(Code.EFFECT, message, node, advice)
    return found
