"""Second names: after `log = self.logs[n]`, `log` is translated as the path that it stands for."""

from __future__ import annotations

import ast

from ..base.diagnostics import Code
from ..ir.dicts import KNOWN
from ..ir.nodes import Apply, Expr, Local, Op, Var
from ..ir.types import is_tuple
from . import addresses, aliases, expressions, fields, lowering, sequencing
from .context import Body, SpecObject
from .scopes import parents_in
from .syntax import Want

_SPEC = "_spec_"


def root_of(node: ast.expr) -> ast.expr:
    """The start of a chain of subscripts and attributes."""
    while isinstance(node, ast.Subscript | ast.Attribute):
        node = node.value
    return node


def with_root(node: ast.expr, root: ast.expr) -> ast.expr:
    """A chain of subscripts and attributes with another start."""
    if isinstance(node, ast.Subscript | ast.Attribute):
        return sequencing.edited(node, value=with_root(node.value, root))
    return root


def position(body: Body, node: ast.expr) -> tuple[str, ...]:
    """The root and the steps of a path, as `aliases` writes them. Empty for other syntax."""
    match node:
        case ast.Name() if isinstance(found := body.names.get(node.id), Local):
            return (aliases.LOCAL + found.name,)
        case ast.Attribute(ast.Name(name)) if isinstance(body.names.get(name), SpecObject):
            return (node.attr,)
        case ast.Subscript() | ast.Attribute() if outer := position(body, node.value):
            return *outer, getattr(node, "attr", aliases.ITEM)
    return ()


def _arm(body: Body, path: Expr, at: ast.expr) -> ast.expr:
    """One of two paths. It carries its narrowings, which hold only if it is taken."""
    before, body.narrowed = body.narrowed, {}
    made = written(body, path, at)
    shown, body.narrowed = body.narrowed, before
    return sequencing.edited(made, shown=shown)


def written(body: Body, path: Expr, at: ast.expr) -> ast.expr:
    """The syntax of a path."""
    made: ast.expr
    match path:
        case Var():
            body.names[_SPEC] = SpecObject(after=False)
            spec = next(name for name, found in body.names.items() if found == body.names[_SPEC])
            made = ast.Attribute(ast.Name(spec, ast.Load()), path.name, ast.Load())
        case Apply(op=Op.GET | Op.AT, args=(outer, key)):
            index = lowering.named(body, key, at)
            made = ast.Subscript(written(body, outer, at), index, ast.Load())
            if path.name == KNOWN and getattr(outer.type, "family", "") == "defaultdict":
                made = sequencing.edited(made, present=True)  # This read inserts nothing.
        case Apply(op=Op.FIELD, args=(outer,)) if fields.typed_dict(outer.type):
            made = ast.Subscript(written(body, outer, at), ast.Constant(path.name), ast.Load())
        case Apply(op=Op.FIELD, args=(outer,)) if is_tuple(outer.type):
            made = ast.Subscript(
                written(body, outer, at), ast.Constant(int(path.name[1:])), ast.Load()
            )
        case Apply(op=Op.FIELD, args=(outer,)):
            made = ast.Attribute(written(body, outer, at), path.name, ast.Load())
        case Apply(op=Op.IF, args=(test, then, orelse)):
            arms = _arm(body, then, at), _arm(body, orelse, at)
            made = ast.IfExp(lowering.named(body, test, at), *arms)
        case Apply(op=Op.NARROW, args=(outer,)):
            made = written(body, outer, at)
            if text := expressions.key_of(made):
                body.narrowed[text] = path.type
        case Local():
            names = (
                n for n, f in body.names.items() if isinstance(f, Local) and f.name == path.name
            )
            made = ast.Name(next(names, "") or lowering.named(body, path, at).id, ast.Load())
            made = sequencing.edited(made, want=Want.OUTER)
        case _:
            made = lowering.named(body, path, at)
    return sequencing.located(made, at)


def followed(body: Body, node: ast.expr) -> ast.expr:
    """A path that starts at a second name, rewritten to start at the owner of the collection."""
    if body.unit.routes and (addressed := _from_address(body, node)):
        return addressed
    root = root_of(node)
    if isinstance(root, ast.Name):
        if not isinstance(body.names.get(root.id), Expr):
            return node
    elif not isinstance(root, ast.Call | ast.IfExp):
        return node
    path = aliases.path_of(body.unit, expressions.expression(body, root))
    own = body.names.get(getattr(root, "id", ""))
    if path is None or (
        isinstance(own, Local) and isinstance(path, Local) and own.name == path.name
    ):
        return node
    return with_root(node, written(body, path, root))


def _from_address(body: Body, node: ast.expr) -> ast.expr | None:
    """A path through a local collection of addresses, rewritten to start in the state."""
    if not isinstance(node, ast.Subscript | ast.Attribute):
        return None
    if outer := _from_address(body, node.value):
        return sequencing.edited(node, value=outer)
    if not isinstance(node, ast.Subscript) or not isinstance(node.ctx, ast.Load):
        return None
    if not addresses.routes_in(body.unit, expressions.expression(body, node.value).type):
        return None
    path = addresses.state_path(body, expressions.expression(body, node))
    return written(body, path, node) if path else None


def current(body: Body, local: str, node: ast.expr) -> Expr | None:
    """The present value of a second name whose collection has changed; None if it is lost."""
    unit = body.unit
    path = aliases.link_of(unit, local)
    if local in unit.types and not any(f[0] == aliases.SAME for f in unit.aliases.get(local, "^")):
        match parents_in(body.node).get(node):  # Only elements have changed, not their number.
            case (
                ast.If(test)
                | ast.IfExp(test)
                | ast.UnaryOp(ast.Not(), test)
                | ast.Call(ast.Name("len"), [test])
            ) if test is node:
                return Local(unit.type_of(local, unit.types[local]), local, body.span(node))
    return None if path is None else expressions.expression(body, written(body, path, node))


def require_own(body: Body, node: ast.Name, depth: int) -> Local:
    """The local of a name, if nothing else can see a change `depth` steps below it."""
    found, name = body.names.get(node.id), ast.unparse(body.interim.get(node.id, node))
    unit = body.unit
    value = expressions.expression(body, node)
    if name.startswith("_given") and isinstance(found, Local):
        name = body.shown(found.name)
    facts = aliases.facts_of(unit, value) - aliases.itself(getattr(found, "name", ""))
    facts = facts.difference(*(turn.apart() for turn in unit.turns))
    make = getattr(value.type, "spelled", "") or {"SetType": "set"}.get(type(value.type).__name__)
    make = {"frozenset": "set", "tuple": "list", None: "list"}.get(make, make)
    advice = f"change the state by its own name, or work on a copy: `{name} = {make}({name})`"
    of_record = fields.advice_on_change(name, value.type)
    advice = of_record or advice
    if aliases.STORED in facts:
        message = f"{name!r} was stored in the state, which keeps a copy"
        body.fail(Code.ALIAS, message, node, "store it after its last change")
    if aliases.FROZEN in facts or not aliases.may_be_live(value.type):
        advice = of_record or f"build another value, or work on a copy: `{name} = {make}({name})`"
        body.fail(Code.EFFECT, f"{name!r} is a value that cannot be changed in place", node, advice)
    shared = any(fact[0] == aliases.SAME for fact in facts)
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
        body.fail(
            Code.EFFECT, f"{name!r} belongs to the caller, who expects no change", node, advice
        )
    return found
