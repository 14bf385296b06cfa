"""Moves effects out of expressions, in Python's order of evaluation.

Expressions of the IR are pure. `self.x = self.n + self.q.pop()` is therefore translated as
`a = self.n; b = self.q.pop(); self.x = a + b`, and a short circuit becomes an `if`. The rest of
the compiler meets an effect only as a whole statement or through `valued`, with pure operands.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from typing import Any, cast

from ...base.diagnostics import Code
from ...declare import declarations
from ...ir.nodes import Bind, Expr, Local, Stmt
from ...schema.tables import SpecFeature
from ...syntax import idioms, scopes
from ...syntax.nodes import Comprehending
from ...syntax.templates import N, edited, located, store_to, substitute_for
from ..analysis import callees, effects
from ..analysis.aliases import elements_of, itself, may_be_live, roots_in
from ..analysis.callees import helper_of
from ..analysis.effects import (
    ANYWHERE,
    GUARD,
    WriteEffect,
    effects_of,
    is_property,
    own_effects,
    position_of,
)
from ..checks import sharing
from ..core import construct, symbols
from ..core.alias_facts import AliasTable, Facts
from ..core.builder import Builder
from ..core.context import LoadTimeConstant, SkipStatement
from ..dispatch import hooks
from ..functions import assertions
from ..functions.inlining import inline_effects
from ..values import none_checks
from . import dict_loops, edits, loop_sources, path_aliases, references


def valued(body: Builder, node: ast.expr) -> tuple[list[Stmt], Expr] | None:
    """Translate a call that has both effects and a value. Returns None for other expressions."""
    if not isinstance(node, ast.Call) or not own_effects(body, node):
        return None
    node = hooks.heap_method(body, node) or node
    if target := helper_of(body, node.func):
        return inline_effects(body, target, node)
    return edits.valued(body, node)


def sequenced(body: Builder, node: ast.stmt, out: list[Stmt]) -> ast.stmt:
    """Translate the effects inside a statement into `out`, and return the remaining statement."""
    order = _EffectHoister(body, out)
    node = hooks.as_stores(body, node)
    if SpecFeature.SPECIAL in body.shape.resolver.features:
        node = hooks.special_statement(body, node)
    if isinstance(node, ast.For) and (loop := hooks.as_while(body, node, order.emit)):
        return loop
    if body.unit.lost is None or references.BY_NAME.get(node):
        node = references.by_key(body, node, order.emit)
    else:
        node = hooks.addressed_statement(body, node, out, order.emit)
    match node:
        case ast.If() if effects_of(body, node.test):
            return order.branch(node)
        case ast.For() if effects_of(body, node.iter):
            return dict_loops.by_key(body, edited(node, iter=order.pure(node.iter)))
        case ast.For():
            return dict_loops.by_key(body, loop_sources.by_index(body, node))
        case ast.Match() if effects_of(body, node.subject):
            return edited(node, subject=order.pure(node.subject))
        case ast.Return(value=ast.Call() as call) if _is_procedure(body, call):
            order.emit(located(ast.Expr(call), node))
            return edited(node, value=None)
        case ast.Return(value=ast.expr() as value) if effects_of(body, value):
            return edited(node, value=order.test(value) if body.tested else order.pure(value))
        case ast.Expr():
            return order.discarded(node)
        case ast.Assign() if pairs := idioms.separate_stores(body.node, node):
            for name, value in pairs:
                order.emit(store_to(name, value))
            return located(ast.Pass(), node)
        case ast.Assign([ast.Tuple()], ast.GeneratorExp() as items) if effects_of(body, items):
            listed = located(ast.ListComp(items.elt, items.generators), items)
            return order.assignment(node, node.targets, listed)
        case ast.Assign(targets=targets, value=value):
            return order.assignment(node, targets, value)
        case ast.AnnAssign(target=target, value=ast.expr() as value):
            return order.assignment(node, [target], value)
        case ast.AugAssign() if order.inside(node.target) or effects_of(body, node.value):
            return order.augmented(node)
        case ast.Delete(targets=[target]) if order.inside(target):
            return edited(node, targets=[order.path(target, set())])
    return node


def _is_procedure(body: Builder, node: ast.Call) -> bool:
    """True for a call of a helper that has effects and returns nothing."""
    target = helper_of(body, node.func) if own_effects(body, node) else None
    return target is not None and not scopes.has_value(body.sources.function(target.function)[0])


def _is_setdefault(body: Builder, node: ast.expr) -> bool:
    """True for the method of a dict, unlike one of the author's with that name."""
    match node:
        case ast.Call(ast.Attribute(attr="setdefault") as method, [_, *_]):
            return helper_of(body, method) is None
    return False


def conjuncts(body: Builder, test: ast.expr, out: list[Stmt]) -> Iterator[ast.expr]:
    """Split a test that ends the step into pure parts. The effects of each go to `out` first."""
    both = isinstance(test, ast.BoolOp) and isinstance(test.op, ast.And)
    for part in _operands(test) if both and effects_of(body, test) else [test]:
        yield _EffectHoister(body, out).test(part)


def _operands(node: ast.AST) -> list[ast.expr]:
    """The operands of a node in their order of evaluation, without the function of a call."""
    match node:
        case ast.Call():
            return [*node.args, *(keyword.value for keyword in node.keywords)]
        case ast.Dict():
            return [one for pair in zip(node.keys, node.values, strict=True) for one in pair if one]
    return [one for one in ast.iter_child_nodes(node) if isinstance(one, ast.expr)]


def _replaced(node: N, new: dict[Any, ast.expr]) -> N:
    def part(old: Any) -> Any:
        if isinstance(old, list):
            return [part(item) for item in old]
        return _replaced(old, new) if isinstance(old, ast.keyword) else new.get(old, old)

    return edited(node, **{name: part(old) for name, old in ast.iter_fields(node)})


class _EffectHoister:
    """Rewrites one statement. `later` is always the effects between an operand and its use."""

    def __init__(self, body: Builder, out: list[Stmt]) -> None:
        self.body = body
        self.out = out

    def emit(self, node: ast.stmt) -> None:
        remaining = sequenced(self.body, node, self.out)
        self.out += self.body.statement(remaining)

    def saved(self, node: ast.expr) -> ast.Name:
        name = self.body.new_name(node)
        self.emit(store_to(name, node))
        return substitute_for(name, node)

    def unpacked(self, node: ast.expr) -> ast.Name:
        """Save the operand of `*` or `**`. Its elements are taken at once, so it is a copy."""
        name = self.saved(node)
        local = self.body.expression(name)
        if isinstance(local, Local) and may_be_live(local.type):
            unit = self.body.unit
            unit[AliasTable].facts[local.name] = elements_of(unit, local) - itself(local.name)
        return name

    def inside(self, node: ast.expr) -> bool:
        """True if an operand of a call or of a target has effects."""
        if isinstance(node, ast.Tuple | ast.List):
            return any(map(self.inside, node.elts))
        parts = [node.func, *_operands(node)] if isinstance(node, ast.Call) else _operands(node)
        return any(effects_of(self.body, part) for part in parts)

    # --- Statements ---

    def branch(self, node: ast.If) -> ast.stmt:
        """Nest the branches of a short circuit, so that each keeps its narrowing."""
        match node.test:
            case ast.UnaryOp(op=ast.Not(), operand=test):
                return self.branch(edited(node, test=test, body=node.orelse, orelse=node.body))
            case ast.BoolOp(op=op) as test if effects_of(self.body, others := _others(test)):
                arm = "body" if isinstance(op, ast.And) else "orelse"
                inner = {arm: [edited(node, test=others)]}
                return self.branch(edited(node, test=test.values[0], **inner))
        return edited(node, test=self.test(node.test))

    def discarded(self, node: ast.Expr) -> ast.stmt:
        body = self.body
        value = node.value
        match value:
            case ast.Call() if method := hooks.heap_method(body, value):
                return edited(node, value=self.call(method))
            case ast.Call() if not self.inside(value) or assertions.is_shown(body, value):
                return node
            case ast.Call(args=[test]) if body.is_call_of(value, declarations.require):
                for part in conjuncts(body, test, self.out):
                    self.emit(edited(node, value=edited(value, args=[part])))
                return located(ast.Pass(), node)
            case ast.Call():
                return edited(node, value=self.call(value))
            case ast.IfExp(test, then, orelse) if effects_of(body, value):
                made = ast.If(test, [edited(node, value=then)], [edited(node, value=orelse)])
                return self.branch(located(made, node))
            case ast.ListComp(ast.Call() as call) if own_effects(body, call):
                return sequenced(body, hooks.discarding_loop(body, value), self.out)
            case ast.BoolOp(op, [test, *_]) if effects_of(body, value.values[-1]):
                rest: list[ast.stmt] = [edited(node, value=_others(value))]
                arms = (rest, []) if isinstance(op, ast.And) else ([], rest)
                return self.branch(located(ast.If(test, *arms), node))
        return node

    def assignment(self, node: ast.stmt, targets: Sequence[ast.expr], value: ast.expr) -> ast.stmt:
        if len(targets) == 1 and not self.inside(targets[0]):
            if not effects_of(self.body, value):
                return node
            whole = isinstance(value, ast.Call) and not isinstance(targets[0], ast.Tuple | ast.List)
            whole = whole and not _is_setdefault(self.body, value)
            return edited(node, value=self.call(value) if whole else self.pure(value))
        names = (one for target in targets for one in ast.walk(target))
        stores = {WriteEffect(one.id) for one in names if isinstance(one, ast.Name)}
        value = self.pure(value)
        shared = len(targets) > 1 and not all(symbols.in_state(self.body, one) for one in targets)
        fresh = shared and not isinstance(value, ast.Constant)
        value = self.saved(value) if fresh else self.operand(value, {GUARD, *stores})
        for target in targets:
            made = located(ast.Assign([self.path(target, set())], value), node)
            self.out += self.body.statement(made)
        if len(targets) > 1 and not isinstance(value, ast.Constant):
            inner = (one for one in targets if not isinstance(one, ast.Name))
            paths = (path_aliases.followed(self.body, one) for one in inner)
            positions = [at for path in paths if (at := symbols.position(self.body, path))]
            sharing.note_chained(self.body, positions, node)
        return located(ast.Pass(), node)

    def augmented(self, node: ast.AugAssign) -> ast.stmt:
        later = effects_of(self.body, node.value)
        target: ast.expr = node.target
        if isinstance(target, ast.Name) and WriteEffect(target.id) not in later:
            return edited(node, value=self.pure(node.value))
        target = self.steps(target, later)
        read = edited(target, ctx=ast.Load())
        if may_be_live(self.body.expression(read).type):
            if self._is_hidden(read, later):
                self._refuse(node.target)
            self.path(read, later)
            return edited(node, target=target, value=self.pure(node.value))
        value = ast.BinOp(self.saved(read), node.op, self.pure(node.value))
        return located(ast.Assign([target], value), node)

    # --- Expressions ---

    def test(self, node: ast.expr) -> ast.expr:
        """Like `pure`, for an expression of which only the truth value is used."""
        body = self.body
        if isinstance(node, ast.Call) and own_effects(body, node):
            target = helper_of(body, node.func)
            if target is not None:
                call = cast(ast.Call, self.call(node))
                made, value = inline_effects(body, target, call, tested=True)
                name = body.new_name(node)
                self.out += [*made, body.assign_local(name, value, None)]
                return name
        if not (isinstance(node, ast.BoolOp) and effects_of(self.body, node)):
            return self.pure(node)
        if not effects_of(self.body, _others(node)):
            return edited(node, values=[self.test(node.values[0]), *node.values[1:]])
        return self.pure(located(ast.IfExp(node, ast.Constant(True), ast.Constant(False)), node))

    def pure(self, node: ast.expr) -> ast.expr:
        """Emit the effects of an expression, and return a pure expression for its value."""
        return substitute_for(self._pure(node), node)

    def _pure(self, node: ast.expr) -> ast.expr:
        body = self.body
        if not effects_of(body, node):
            return node
        match node:
            case ast.NamedExpr(target, value):
                self.emit(store_to(target, value))
                return edited(target, ctx=ast.Load())
            case ast.Call() if _is_setdefault(body, node):
                return self._entry(node)
            case ast.Call(args=[test]) if body.is_call_of(node, bool):
                return edited(node, args=[self.test(test)])
            case ast.Call():
                made = self.call(node)
                return self.saved(made) if own_effects(body, node) else made
            case ast.UnaryOp(op=ast.Not()):
                return edited(node, operand=self.test(node.operand))
            case ast.IfExp(test, then, orelse):
                name = body.new_name(node)
                branch = ast.If(test, [store_to(name, then)], [store_to(name, orelse)])
                self.emit(located(branch, node))
                return name
            case ast.BoolOp():
                return self._short_circuit(node)
            case ast.Compare(ops=[op, _, *_], comparators=[middle, *others]):
                left, middle = self.operands([node.left, middle], effects_of(body, node))
                first = ast.Compare(left, [op], [middle])
                second = ast.Compare(middle, node.ops[1:], others)
                return self.pure(located(ast.BoolOp(ast.And(), [first, second]), node))
            case ast.Subscript():
                return self.steps(node, set())
            case ast.ListComp() | ast.SetComp() | ast.DictComp() | ast.GeneratorExp():
                return self._comprehension(node)
            case ast.Lambda():
                return node
        return self._with_operands(node, set())

    def _entry(self, node: ast.Call) -> ast.expr:
        """Emit `d.setdefault(k, v)`, and return the path `d[k]`."""
        made: Any = self.call(node)
        key, *others = made.args
        key = key if isinstance(key, ast.Name | ast.Constant) else self.saved(key)
        self.emit(located(ast.Expr(edited(made, args=[key, *others])), node))
        return located(ast.Subscript(made.func.value, key, ast.Load()), node)

    def _short_circuit(self, node: ast.BoolOp) -> ast.expr:
        first = self.pure(node.values[0])
        others = _others(node)
        if not effects_of(self.body, others):
            return edited(node, values=[first, *node.values[1:]])
        arms = (others, first) if isinstance(node.op, ast.And) else (first, others)
        return self.pure(located(ast.IfExp(first, *arms), node))

    def _comprehension(self, node: Comprehending) -> ast.expr:
        first, *others = node.generators
        made = edited(node, generators=[edited(first, iter=self.pure(first.iter)), *others])
        if not effects_of(self.body, made):
            return made
        if isinstance(made, ast.GeneratorExp):
            message = "a generator would have its effects only when its elements are used"
            self.body.fail(Code.EFFECT, message, node, f"write `[{ast.unparse(node)[1:-1]}]`")
        return self._after(*hooks.collecting_loop(self.body, made))

    def _after(self, nodes: list[ast.stmt], value: ast.expr) -> ast.expr:
        errors = self.body.errors
        for node in nodes:
            self.emit(node)
        if self.body.errors > errors:
            raise SkipStatement
        return value

    def call(self, node: ast.expr) -> ast.expr:
        """A call with pure operands."""
        assert isinstance(node, ast.Call)
        if not self.inside(node):
            return node
        if node.args and isinstance(items := node.args[0], ast.GeneratorExp):
            function = getattr(self.body.meaning(node.func), "value", None)
            if function in (any, all):
                return self._after(*hooks.searching_loop(self.body, items, function is any))
            alone = len(_operands(node)) == 1  # Other operands would come before the elements.
            if alone and function in (sum, min, max, list, set, frozenset, tuple, sorted):
                listed = located(ast.ListComp(items.elt, items.generators), items)
                node = edited(node, args=[listed])
        later = {one for part in _operands(node) for one in effects_of(self.body, part)}
        if isinstance(node.func, ast.Attribute):
            receiver = node.func.value
            if (target := helper_of(self.body, node.func)) is None:
                receiver = self.path(receiver, later)
                if later:
                    self.out += none_checks.before_effects(self.body, receiver, node.func.attr)
            elif target.bound and later:
                receiver = self.operand(receiver, later)
            node = edited(node, func=edited(node.func, value=receiver))
        elif callees.calls_value(self.body, node):
            node = edited(node, func=self.operand(node.func, later))
        elif isinstance(node.func, ast.Subscript) and self.body.meaning(node.func.value):
            node = edited(node, func=self._looked_up(node.func, later))
        return self._with_operands(node, set())

    def _looked_up(self, lookup: ast.Subscript, later: set[WriteEffect]) -> ast.Subscript:
        """A function in a constant table. A missing key fails before the arguments have effects."""
        lookup = edited(lookup, slice=self.operand(lookup.slice, later))
        table = getattr(self.body.meaning(lookup.value), "value", None)
        if later and type(table) is dict:
            keys = self.body.new_name(lookup.value)
            self.body.names[keys.id] = LoadTimeConstant(dict.fromkeys(table, 0))
            self.saved(edited(lookup, value=keys))
        return lookup

    def _with_operands(self, node: ast.expr, later: set[WriteEffect]) -> ast.expr:
        old = _operands(node)
        pairs = zip(node.keys, node.values, strict=True) if isinstance(node, ast.Dict) else ()
        stars = {one: located(ast.Starred(one, ast.Load()), one) for key, one in pairs if not key}
        made = self.operands([stars.get(one, one) for one in old], later)
        new = dict(zip(old, made, strict=True))
        return _replaced(node, new | {one: cast(ast.Starred, new[one]).value for one in stars})

    def operands(self, nodes: Sequence[ast.expr], later: set[WriteEffect]) -> list[ast.expr]:
        each = [effects_of(self.body, node) for node in nodes]
        return [self.operand(node, later.union(*each[i + 1 :])) for i, node in enumerate(nodes)]

    def operand(self, node: ast.expr, later: set[WriteEffect]) -> ast.expr:
        """A pure expression that keeps its value during the later effects."""
        node = self.pure(node)
        match node:
            case _ if not later:
                return node
            case ast.Name():
                return self.saved(node) if WriteEffect(node.id) in later else node
            case ast.Constant() | ast.Lambda() | ast.Call(ast.Name("set" | "empty"), []):
                return node
            case ast.Starred():
                return edited(node, value=self.unpacked(node.value))
            case ast.Slice() | ast.Tuple() | ast.List() | ast.Set() | ast.Dict():
                return self._with_operands(node, later)
        return node if self.body.meaning(node) is not None else self.saved(node)

    def path(self, node: ast.expr, later: set[WriteEffect]) -> ast.expr:
        """A receiver or a container. It stays a path, so the effects must leave it in its place."""
        body = self.body
        if body.is_call_of(node, declarations.choose):
            node = references.chosen(body, cast(ast.Call, node), self.emit)
        root, depth = position_of(node)
        if isinstance(node, ast.Tuple | ast.List) and isinstance(node.ctx, ast.Store):
            return node
        sliced = isinstance(getattr(node, "slice", None), ast.Slice)
        if root == ANYWHERE or (later and (sliced or self._is_hidden(node, later))):
            return self.operand(node, later)
        for other, level in later:
            # A local may be another name for any collection.
            unknown = isinstance(other, str) and other != root and level > 0 and depth > 0
            facts = self._facts(other)
            aliased = unknown and bool(roots_in(facts) or body.unit.routes)
            same = other == root or (other == ANYWHERE and (depth or not isinstance(root, str)))
            if aliased or (same and level <= depth):
                self._refuse(node)
        made = self.steps(node, later)
        if later and isinstance(made, ast.Attribute):
            self.out += none_checks.before_effects(body, made)
        if later and isinstance(made, ast.Subscript):
            value = body.expression(made)
            if construct.may_trap(value):
                self.out.append(Bind(body.unit.fresh("operand"), value.type, value, value.span))
        return made

    def _facts(self, root: object) -> Facts:
        found = self.body.names.get(root) if isinstance(root, str) else None
        return self.body.unit[AliasTable].facts.get(getattr(found, "name", ""), frozenset())

    def _refuse(self, path: ast.expr) -> None:
        message = f"{ast.unparse(path)} may be replaced before this statement uses it"
        advice = "compute the operand on a line of its own: `value = ...`"
        self.body.fail(Code.ALIAS, message, path, advice)

    def _is_hidden(self, node: ast.expr, later: set[WriteEffect]) -> bool:
        """True if a property or a second name may hide that the effects replace a path."""
        body = self.body
        root, depth = position_of(node)
        changed = effects.attributes_among(one.root for one in later)
        facts = self._facts(root)
        through = any(isinstance(body.shape.constant(name), property) for name in changed)
        named = bool(changed & facts or (changed and body.unit.routes and isinstance(root, str)))
        while isinstance(node, ast.Attribute | ast.Subscript) and not is_property(body, node):
            node = node.value
        computed = isinstance(node, ast.Call) and helper_of(body, node.func) is not None
        return computed or is_property(body, node) or (depth > 0 and (through or named))

    def steps(self, node: ast.expr, later: set[WriteEffect]) -> ast.expr:
        """A path with its keys and indexes evaluated."""
        match node:
            case ast.Subscript(value=inner, slice=index):
                inner = self.path(inner, later | effects_of(self.body, index))
                return edited(node, value=inner, slice=self.operand(index, later))
            case ast.Name() | ast.Attribute(value=ast.Name()):
                return node
            case ast.Attribute():
                return edited(node, value=self.path(node.value, later))
        return self.operand(node, later)


def _others(node: ast.BoolOp) -> ast.expr:
    """A short circuit without its first operand."""
    return node.values[1] if len(node.values) == 2 else edited(node, values=node.values[1:])
