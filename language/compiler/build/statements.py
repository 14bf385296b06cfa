"""Statements: guards, choices, stores, branches, loops."""

from __future__ import annotations

import ast
import inspect
from collections.abc import Sequence

from ...base.diagnostics import Code
from ...declare import declarations
from ...evaluation.traps import place_name
from ...ir.nodes import Binder, Choose, Const, Expr, If, Local, Require, Stmt
from ...ir.signatures import element_type
from ...ir.types import SetType, Type
from ...schema.tables import SpecFeature
from ...syntax import idioms, scopes
from ...syntax.idioms import is_only_tested
from ...syntax.nodes import CallInTry
from ...syntax.scopes import assigned_in, assigned_names, tested_in
from ...syntax.templates import root_of
from ..analysis import aliases, narrowing, ordering
from ..analysis.aliases import may_be_live, note_element
from ..analysis.callees import helper_of
from ..analysis.effects import ANYWHERE, own_effects
from ..analysis.flow import BranchFlow
from ..analysis.narrowing import contradictory, learn
from ..changes import dict_changes, edits, sequencing, stores
from ..changes.places import assign, lose_volatile, mutate, place
from ..checks import class_uses
from ..core import construct, symbols
from ..core.alias_facts import UNKNOWN, AliasTable
from ..core.builder import Builder, Result
from ..core.context import LoadTimeConstant, SkipStatement
from ..core.symbols import declines, require_known
from ..core.typing_rules import fits
from ..dispatch import hooks, refusals
from ..dispatch.tables import BRANCHES, PROCEDURES, STATEMENTS
from ..functions import assertions, returns
from ..functions.inlining import inline_procedure
from ..values import constants, eager_operands, streams, targets
from ..values.comprehensions import set_comprehension
from ..variables import alternatives, empty_collections, retyping


def block(body: Builder, nodes: Sequence[ast.stmt], result: Result) -> tuple[list[Stmt], bool]:
    """Translate statements in a row; True where every way through ends in a jump.

    Statements after a branch that may jump are translated inside its arms, so that control stays
    structured.
    """
    out: list[Stmt] = []
    released = body.states[retyping.RetypedLocals]
    dead = body.unit.dead
    count = len(released)
    try:
        for position, written in enumerate(nodes):
            try:
                if isinstance(written, CallInTry):
                    out += hooks.call_in_try(body, written)
                    continue
                if empty_collections.never_runs(body, written):
                    continue
                node = sequencing.sequenced(body, written, out)
                rest = nodes[position + 1 :]
                split = retyping.branched(body, node) or hooks.branch_on_move(body, node, rest)
                if split or scopes.jumps(node):
                    statements, ended = _branch(body, split or node, rest, result)
                    return [*out, *statements], ended
                done = statement(body, node)
            except SkipStatement:
                alternatives.split(body, written)
                empty_collections.explore(body, written)
                body.errors += 1
                body.failed.update(assigned_in([written]), tested_in(written))
                if body.shape.is_survey:
                    _survey(body, written, result)
                if isinstance(written, ast.Return):
                    return out, True
                continue
            out.extend(done)
            if any(isinstance(s, Require) and construct.is_false(s.condition) for s in done):
                body.unit.dead += 1
    finally:
        body.unit.dead = dead
        while len(released) > count:
            body.names.update([released.pop()])
    return out, False


def _survey(body: Builder, failed: ast.AST, result: Result) -> None:
    """Look for further errors in the blocks of a statement that was given up."""
    for child in ast.iter_child_nodes(failed) if not isinstance(failed, ast.FunctionDef) else ():
        if isinstance(child, ast.match_case | ast.ExceptHandler):
            _survey(body, child, result)
        elif isinstance(child, ast.stmt):
            if any(isinstance(part, ast.Break | ast.Continue) for part in ast.walk(child)):
                body.failed.update(tested_in(child))
                _survey(body, child, result)  # A jump has no meaning without its loop.
            else:
                block(body, [child], result)


def _branch(
    body: Builder, node: ast.stmt, rest: Sequence[ast.stmt], result: Result
) -> tuple[list[Stmt], bool]:
    if handler := BRANCHES.inherited(type(node)):
        return handler(body, node, rest, result)
    return [*statement(body, node), *assertions.no_result(result)], True


@BRANCHES.entry(ast.Return)
def _return(
    body: Builder, node: ast.Return, _: Sequence[ast.stmt], result: Result
) -> tuple[list[Stmt], bool]:
    return returns.leave(body, node, result), True


def statement(body: Builder, node: ast.stmt) -> list[Stmt]:
    """Translate one statement that does not jump."""
    features = body.shape.resolver.features
    if SpecFeature.MAXLEN in features and (parts := hooks.bounded_append(body, node)):
        return block(body, parts, None)[0]
    if isinstance(node, ast.AugAssign) and SpecFeature.MIXED in features:
        hooks.refuse_mixed_change(body, node)
    made = edits.statement(body, node, _plain)
    class_uses.method(body, node.value if isinstance(node, ast.Expr) else node)
    return made


def _plain(body: Builder, node: ast.stmt) -> list[Stmt]:
    if (changes := dict_changes.statement(body, node)) is not None:
        return changes
    if handler := STATEMENTS.inherited(type(node)):
        return handler(body, node)
    refusals.refuse_statement(body, node)


STATEMENTS.add(ast.Pass, lambda body, node: [])
STATEMENTS.add(ast.If, lambda body, node: _branch(body, node, (), None)[0])


@STATEMENTS.entry(ast.Expr)
def _discarded(body: Builder, node: ast.Expr) -> list[Stmt]:
    match node.value:
        case ast.Constant():
            return []
        case ast.Call(ast.Name("print")) as call if body.is_call_of(call, print):
            return hooks.printed(body, call)
        case ast.Call() as call:
            logged = assertions.is_logged(body, call)
            return hooks.printed(body, call) if logged else change_statement(body, call)
    refusals.refuse_statement(body, node)


@STATEMENTS.entry(ast.Assign, ast.AnnAssign)
def _assignment(body: Builder, node: ast.Assign | ast.AnnAssign) -> list[Stmt]:
    match node:
        case ast.Assign([target], value):
            return _assign(body, target, value, None)
        case ast.AnnAssign(target, annotation, ast.expr() as value):
            return _assign(body, target, value, body.hint(annotation))
        case ast.AnnAssign(ast.Name()):
            return []
    refusals.refuse_statement(body, node)


def _assign(body: Builder, target: ast.expr, value: ast.expr, annotated: Type | None) -> list[Stmt]:
    if body.is_call_of(value, declarations.choose):
        assert isinstance(value, ast.Call)
        return _choose(body, target, value, annotated)
    if made := sequencing.valued(body, value):
        before, taken = made
        return [*before, *_store(body, target, taken, value)]
    if isinstance(target, ast.Name):
        if (computed := hooks.name_float(body, target, value)) is not None:
            return computed
        if isinstance(value, ast.BoolOp) and is_only_tested(body.node, target.id):
            return [body.assign_local(target, body.condition(value), None)]
        hint = annotated or _annotated_local(body, target.id)
        return [body.assign_local(target, body.expression_hinted(value, hint), annotated)]
    if not symbols.in_state(body, target):
        return _store(body, target, _unpacked(body, target, value), value)
    where = place(body, target)
    stored = body.expression_stored(value, where.type, place_name(where))
    return [stores.assign_place(body, target, where, stored, value)]


def _unpacked(body: Builder, target: ast.expr, value: ast.expr) -> Expr:
    """The right side of `a, b = ...`. None and `[]` in it take their types from the targets."""
    match target, value:
        case ast.Tuple(left) | ast.List(left), ast.Tuple(right) if len(left) == len(right):
            if not any(isinstance(one, ast.Starred) for one in (*left, *right)):
                items = [_unpacked(body, *pair) for pair in zip(left, right, strict=True)]
                return construct.tuple_display(items)
        case ((ast.Tuple() | ast.List()), _) if body.is_lazy(value):
            return hooks.unzipped(body, value) or body.listed(value)
        case ast.Name(id=name), _:
            return body.expression_hinted(value, _annotated_local(body, name))
        case ((ast.Attribute() | ast.Subscript()), _):
            return body.expression_hinted(value, body.translate(target, None).type)
    return body.expression(value)


def _annotated_local(body: Builder, name: str) -> Type | None:
    found = body.names.get(name)
    return body.unit.hints.get(found.name) if isinstance(found, Local) else None


def _store(body: Builder, target: ast.expr, value: Expr, node: ast.expr) -> list[Stmt]:
    if isinstance(target, ast.Tuple | ast.List):
        if isinstance(value.type, SetType):
            value = body.listed(symbols.named(body, value, node))
        if len(target.elts) > 1 and not idioms.only_tests_agreement(body.node, target):
            ordering.require_fixed(body, value, node)
        return targets.unpack(body, target, value, _store)
    if isinstance(target, ast.Name):
        return [body.assign_local(target, value, None)]
    return edits.assigned(body, target, value, node)


def _choose(body: Builder, target: ast.expr, node: ast.Call, annotated: Type | None) -> list[Stmt]:
    if not body.guards:
        body.fail(Code.EFFECT, "choose() belongs in an action or in start", node)
    if len(node.args) != 1 or node.keywords:
        body.fail(Code.CALL, "choose() takes one collection", node)
    options = node.args[0]
    if isinstance(options, ast.GeneratorExp):
        source: Expr = set_comprehension(body, options, None)
    else:
        source = streams.options(body, options)
    element = element_type(source.type)
    name = body.unit.fresh(target.id if isinstance(target, ast.Name) else "chosen")
    choice = Choose(Binder(name, element, source), body.span(node))
    note_element(body.unit, name, element, source)
    displayed = name in body.unit[AliasTable].facts and _is_display(body, options)
    if displayed and not aliases.elements_of(body.unit, source):
        body.unit[AliasTable].facts[name] -= {UNKNOWN}  # Each option is new.
    local = Local(element, name)
    if not isinstance(target, ast.Name):
        return [choice, *_store(body, target, local, node)]
    once = assigned_names(body.node).get(target.id) == 1
    if once and annotated is None and not _is_parameter(body, target.id):
        body.unit.set_once(name, element)
        body.unit.defined.add(name)
        body.names[target.id] = local
        narrowing.forget(body, target.id)
        return [choice]
    return [choice, body.assign_local(target, local, annotated)]


def _is_display(body: Builder, options: ast.expr) -> bool:
    """True for `[a, b]`, and for a comprehension that makes a set for each option."""
    if isinstance(options, ast.ListComp):
        return isinstance(options.elt, ast.Set | ast.SetComp) or body.is_call_of(options.elt, set)
    return isinstance(options, ast.List)


def _is_parameter(body: Builder, name: str) -> bool:
    given = body.node.args
    return any(one.arg == name for one in (*given.posonlyargs, *given.args, *given.kwonlyargs))


@STATEMENTS.entry(ast.AugAssign)
def _augmented(body: Builder, node: ast.AugAssign) -> list[Stmt]:
    if isinstance(node.target, ast.Name):
        name = node.target.id
        current = stores.read(body, node.target)
        if may_be_live(current.type):
            message = "a local collection is not changed in place: other names may share it"
            body.fail(Code.ALIAS, message, node, f"write `{name} = {name} | ...`")
        value = body.binary(node.op, current, body.expression(node.value), node.value)
        grown = len(body.unit.grown)
        bind = body.assign_local(node.target, value, None)
        # A sum that widens its own operand does so again in the next round.
        body.unit.endless |= len(body.unit.grown) > grown and isinstance(node.op, ast.Add | ast.Sub)
        return [bind]
    where = place(body, node.target)
    current = body.expression(node.target)
    if isinstance(node.op, ast.BitOr) and isinstance(where.type, SetType):
        value = body.expression_hinted(node.value, where.type)
        if fits(value.type, where.type):
            return [mutate(body, where, "update", node.value)]
    hint = where.type if isinstance(where.type, SetType) else None
    operand = body.expression_hinted(node.value, hint)
    class_uses.joined(body, current, operand, node.value)
    return [assign(body, where, body.binary(node.op, current, operand, node.value), node.value)]


@BRANCHES.entry(ast.If)
def _if(
    body: Builder, node: ast.If, rest: Sequence[ast.stmt], result: Result
) -> tuple[list[Stmt], bool]:
    test = body.condition(node.test)
    arms = []
    entry = BranchFlow(body)
    # Both before the first arm is entered: what that one knows does not hold in the other.
    known = learn(body, node.test, True), learn(body, node.test, False)
    for nodes, outcome, learnt in zip((node.body, node.orelse), (True, False), known, strict=True):
        entry.enter(learnt)
        dead = isinstance(test, Const) and test.value is not outcome
        if dead:
            _check_unreached(body, nodes, result)
        reached = not (dead or contradictory(learnt))
        statements, ended = block(body, [*nodes, *rest], result) if reached else ([], True)
        entry.leave(ended)
        arms.append((tuple(statements), ended))
    entry.join()
    (then, then_ended), (orelse, orelse_ended) = arms
    if isinstance(test, Const):
        return (list(then), then_ended) if test.value else (list(orelse), orelse_ended)
    ended = then_ended and orelse_ended
    for nodes, learnt in zip((node.body, node.orelse), known, strict=True):
        if contradictory(learnt) and assigned_in(nodes):  # An empty arm would leave them unbound.
            return [*eager_operands.evaluated(body, [test]), *then, *orelse], ended
    if not then and not orelse:
        return eager_operands.evaluated(body, [test]), ended
    if not then:
        return [If(construct.negation(test), orelse, (), body.span(node))], ended
    return [If(test, then, orelse, body.span(node))], ended


def _check_unreached(body: Builder, nodes: Sequence[ast.stmt], result: Result) -> None:
    """Check dead code for errors, at one call site only, and discard it.

    What follows it is reached another way, and translated there.
    """
    match nodes:
        case [ast.Return(ast.expr() as value)] if declines(body, value):
            return
    if nodes and nodes[0] not in body.unit.ruled_out:
        body.unit.ruled_out.add(nodes[0])
        with body.unit.unreached(True):
            block(body, nodes, result)


def change_statement(body: Builder, node: ast.Call) -> list[Stmt]:
    """A call as a statement: require, a helper with effects, or a change of a collection."""
    _meet_receiver(body, node.func)
    target = helper_of(body, node.func)
    if target is not None:
        if not body.effects and any(
            e.root != ANYWHERE or not e.depth for e in own_effects(body, node)
        ):
            body.fail(Code.EFFECT, "this helper has effects, so it belongs in an action", node)
        if target.function.__name__ == "lose_volatile" and target.spec is not None:
            return lose_volatile(body, node)
        return inline_procedure(body, target, node)
    found = body.meaning(node.func)
    if isinstance(found, LoadTimeConstant):
        if handler := PROCEDURES.get(found.value):
            return handler(body, node)
        refusals.refuse_call(body, found.value, node)
        message = f"{ast.unparse(node.func)}() is outside the language as a statement"
        advice = "a guard is require(...); state is changed by methods"
        body.fail(Code.SUBSET, message, node, advice)
    if isinstance(node.func, ast.Attribute):
        return [mutate(body, place(body, node.func.value), node.func.attr, node)]
    require_known(body, node.func)
    advice = 'call each method by its name: `if kind == "ack": self.on_ack(...)`'
    body.fail(Code.SUBSET, "this calls a function that is only known at run time", node, advice)


def _meet_receiver(body: Builder, function: ast.expr) -> None:
    """Make the methods known that a call such as `STEPS[i].run()` may mean."""
    if inspect.isfunction(getattr(body.meaning(function), "value", None)):
        return  # An object that only holds the function need not be a record.
    root = root_of(function)
    owner = None if root is function else body.meaning(root)
    if isinstance(owner, LoadTimeConstant) and constants.note_objects(body, owner.value, root):
        body.peek(getattr(function, "value", root))  # for its errors
