"""Statements: guards, choices, stores, branches, loops."""

from __future__ import annotations

import ast
from collections.abc import Sequence
from functools import lru_cache

from ..base.diagnostics import Code
from ..declare import declarations
from ..evaluation.traps import place_name
from ..ir.nodes import (
    Apply,
    Bind,
    Binder,
    Change,
    Choose,
    Const,
    Expr,
    For,
    If,
    Local,
    Op,
    Path,
    Require,
    Stmt,
)
from ..ir.types import OptionType, RecordType, SetType, Type, UnionType, is_tuple
from . import (
    addresses,
    aliases,
    assertions,
    blanks,
    catching,
    class_uses,
    closures,
    construct,
    dict_changes,
    eager,
    edits,
    fields,
    formulas,
    idioms,
    iteration,
    loops,
    lowering,
    mixed,
    moves,
    nested,
    optionals,
    ordering,
    refusals,
    returns,
    retyping,
    revisions,
    sequencing,
    sliding,
    streams,
    targets,
    tuples,
    turns,
    windows,
)
from .aliases import may_be_live, note_alias, note_element
from .comprehensions import element_type, set_comprehension, source_of
from .context import Body, Constant, Lost, Skip, SpecObject
from .effects import ANYWHERE, effects_of
from .expressions import (
    coerce,
    condition,
    declines,
    expression,
    expression_hinted,
    expression_stored,
    key_of,
    meaning,
    translate,
)
from .flow import Flow
from .following import passes
from .inlining import bind_local, reads_property
from .narrowing import contradictory, learn
from .operators import binary
from .places import assign, change_statement, mutate, place
from .scopes import assigned_in, assigned_names, attributes_changed, attributes_in, tested_in
from .truths import is_only_tested
from .typing_rules import describe, fits, most_elements

Result = str | None
"""The local that receives a helper's return value; None in a procedure or an action."""


def block(body: Body, nodes: Sequence[ast.stmt], result: Result) -> tuple[list[Stmt], bool]:
    """Translate statements in a row; True where every way through ends in a jump.

    Statements after a branch that may jump are translated inside its arms, so that control stays
    structured.
    """
    out: list[Stmt] = []
    dead, released = body.unit.dead, len(body.released)
    try:
        for position, written in enumerate(nodes):
            try:
                if isinstance(written, catching.Attempt):
                    out += catching.attempt(body, written)
                    continue
                if blanks.never_runs(body, written):
                    continue
                node = sequencing.sequenced(body, written, out)
                split = retyping.branched(body, node) or moves.branched(
                    body, node, nodes[position + 1 :]
                )
                if split or loops.jumps(node):
                    node = split or node
                    statements, ended = _branch(body, node, nodes[position + 1 :], result)
                    out.extend(statements)
                    return out, ended
                done = statement(body, node)
            except Skip:
                blanks.explore(body, written)
                body.errors += 1
                body.failed.update(assigned_in([written]), tested_in(written))
                if isinstance(written, ast.Return):
                    return out, True
                continue
            out.extend(done)
            if any(isinstance(s, Require) and construct.is_false(s.condition) for s in done):
                body.unit.dead += 1
    finally:
        body.unit.dead = dead
        while len(body.released) > released:
            body.names.update([body.released.pop()])
    return out, False


def _branch(
    body: Body, node: ast.stmt, rest: Sequence[ast.stmt], result: Result
) -> tuple[list[Stmt], bool]:
    match node:
        case ast.If():
            return _if(body, node, rest, result)
        case ast.Match():
            from .matching import match_statement

            return match_statement(body, node, rest, result)
        case ast.For() | ast.While():
            return loops.loop(body, node, rest, result)
        case ast.Try():
            return block(body, [*catching.opened(body, node), *rest], result)
        case ast.Return():
            return returns.leave(body, node, result), True
        case ast.Break() | ast.Continue():
            return loops.jump(body, node), True
    return [*statement(body, node), *assertions.no_result(result)], True


def statement(body: Body, node: ast.stmt) -> list[Stmt]:
    """Translate one statement that does not jump."""
    if "maxlen" in body.shape.resolver.features and (parts := sliding.appended(body, node)):
        return block(body, parts, None)[0]
    if isinstance(node, ast.AugAssign) and "mixed" in body.shape.resolver.features:
        nested.require_unchanged(body, node)
    made = edits.statement(body, node, _plain)
    class_uses.method(body, node.value if isinstance(node, ast.Expr) else node)
    return made


def _plain(body: Body, node: ast.stmt) -> list[Stmt]:
    if (changes := dict_changes.statement(body, node)) is not None:
        return changes
    match node:
        case ast.Pass() | ast.Expr(value=ast.Constant()):
            return []
        case ast.Expr(value=ast.Call(func=ast.Name(id="print")) as call) if is_call_of(
            body, call, print
        ):
            return assertions.printed(body, call)
        case ast.Expr(value=ast.Call() as call):
            if assertions.is_logged(body, call):
                return assertions.printed(body, call)
            return change_statement(body, call)
        case ast.Assign(targets=[target], value=value):
            return _assign(body, target, value, None)
        case ast.AnnAssign(target=target, value=ast.expr() as value, annotation=annotation):
            return _assign(body, target, value, body.hint(annotation))
        case ast.AugAssign():
            return _augmented(body, node)
        case ast.If():
            return _if(body, node, (), None)[0]
        case ast.For() | ast.While() if not loops.is_plain(body, node):
            return loops.loop(body, node, (), None)[0]
        case ast.For():
            return _for(body, node)
        case ast.Match():
            from .matching import match_statement

            return match_statement(body, node, (), None)[0]
        case ast.Try():
            return block(body, catching.opened(body, node), None)[0]
        case ast.Assert() | ast.Raise():
            return assertions.claim(body, node)
        case ast.FunctionDef():
            closures.define(body, node)
            return []
        case ast.AnnAssign(target=ast.Name(), value=None):
            return []
    refusals.refuse_statement(body, node)


def is_call_of(body: Body, node: ast.expr, function: object) -> bool:
    """True if an expression calls the given function of the language."""
    if not isinstance(node, ast.Call):
        return False
    found = meaning(body, node.func)
    return isinstance(found, Constant) and found.value is function


def _assign(body: Body, target: ast.expr, value: ast.expr, annotated: Type | None) -> list[Stmt]:
    if is_call_of(body, value, declarations.choose):
        assert isinstance(value, ast.Call)
        return _choose(body, target, value, annotated)
    if made := sequencing.valued(body, value):
        before, taken = made
        return [*before, *_store(body, target, taken, value)]
    if isinstance(target, ast.Tuple | ast.List):
        return _store(body, target, _unpacked(body, target, value), value)
    if isinstance(target, ast.Name):
        if (computed := formulas.named(body, target, value)) is not None:
            return computed
        if isinstance(value, ast.BoolOp) and is_only_tested(body.node, target.id):
            return [_assign_local(body, target, condition(body, value), None)]
        hint = annotated or _annotated_local(body, target.id)
        return [_assign_local(body, target, expression_hinted(body, value, hint), annotated)]
    if not edits.in_state(body, target):
        return _store(body, target, _unpacked(body, target, value), value)
    where = place(body, target)
    stored = expression_stored(body, value, where.type, place_name(where))
    return [_assign_place(body, target, where, stored, value)]


def _unpacked(body: Body, target: ast.expr, value: ast.expr) -> Expr:
    """The right side of `a, b = ...`. None and `[]` in it take their types from the targets."""
    match target, value:
        case ((ast.Tuple(elts=left) | ast.List(elts=left)), ast.Tuple(elts=right)) if len(
            left
        ) == len(right):
            if not any(isinstance(one, ast.Starred) for one in (*left, *right)):
                return tuples.make([_unpacked(body, *p) for p in zip(left, right, strict=True)])
        case ((ast.Tuple() | ast.List()), _) if streams.is_lazy(body, value):
            return windows.unzipped(body, value) or streams.listed(body, value)
        case ast.Name(id=name), _:
            return expression_hinted(body, value, _annotated_local(body, name))
        case ((ast.Attribute() | ast.Subscript()), _):
            return expression_hinted(body, value, translate(body, target, None).type)
    return expression(body, value)


def _assign_place(body: Body, target: ast.expr, where: Path, value: Expr, node: ast.expr) -> Stmt:
    made = assign(body, where, value, node)
    # A key that reads the variable too may name another entry now.
    if attributes_in(target).count(where.var) == 1:
        note_stored(body, target, where.type, value)
    return made


def note_stored(body: Body, target: ast.expr, kind: Type, value: Expr) -> None:
    """Narrow a name or path after a store: to not None, or to one record of a union."""
    key = key_of(target)
    while isinstance(value, Apply) and value.op is Op.COERCE:
        value = value.args[0]
    if key is None or isinstance(value.type, OptionType):
        return
    plain = kind.inner if isinstance(kind, OptionType) else kind
    if isinstance(plain, UnionType) and isinstance(value.type, RecordType):
        body.narrowed[key] = value.type
    elif isinstance(kind, OptionType):
        body.narrowed[key] = plain


def _annotated_local(body: Body, name: str) -> Type | None:
    found = body.names.get(name)
    return body.unit.hints.get(found.name) if isinstance(found, Local) else None


def _store(body: Body, target: ast.expr, value: Expr, node: ast.expr) -> list[Stmt]:
    if isinstance(target, ast.Tuple | ast.List):
        if isinstance(value.type, SetType):
            value = streams.listed(body, lowering.named(body, value, node))
        if len(target.elts) > 1 and not idioms.only_tests_agreement(body.node, target):
            ordering.require_fixed(body, value, node)
        return targets.unpack(body, target, value, _store)
    if isinstance(target, ast.Name):
        return [_assign_local(body, target, value, None)]
    return edits.assigned(body, target, value, node)


def store_in_state(body: Body, target: ast.expr, value: Expr, node: ast.expr) -> list[Stmt]:
    """Store a translated value to a variable, or a part of one."""
    return [_assign_place(body, target, place(body, target), value, node)]


def _assign_local(body: Body, target: ast.Name, value: Expr, annotated: Type | None) -> Stmt:
    retyping.release(body, target, value)
    value = retyping.as_source(body, target, value)
    found = body.names.get(target.id)
    if isinstance(found, SpecObject):
        body.fail(Code.SUBSET, f"{target.id!r} stands for the spec", target)
    if not (isinstance(found, Local) and found.name in body.unit.types):
        found = Local(value.type, body.unit.fresh(target.id))
        body.names[target.id] = found
        if target.id[-1].isdigit():  # The front end may have made the name up.
            body.unit.stems[found.name] = body.quoted(body.interim.get(target.id, target))[1:-1]
        if annotated is not None:
            body.unit.hint(found.name, annotated)
    forget(body, target.id)
    bind = _bind(body, found.name, value, target)
    note_stored(body, target, body.unit.type_of(found.name, value.type), value)
    return bind


def _bind(body: Body, name: str, value: Expr, node: ast.expr) -> Stmt:
    """Bind a local; its type grows to hold the value."""
    unit = body.unit
    value = addresses.bound(body, name, value, node)
    revisions.note_store(body, name, value, node)
    value = blanks.typed(body, name, optionals.typed(body, name, value, node), node)
    if is_tuple(value.type) and name in unit.types:
        value = mixed.wrapped(body, value, unit.types[name], node)
    kind = unit.store(name, value.type)
    if kind is None and is_tuple(value.type) and name in unit.types and name not in unit.hints:
        unit.types[name] = (
            mixed.common(body, [unit.types[name], value.type], node) or unit.types[name]
        )
        unit.grown.append(name)
        kind = unit.store(name, value.type)
    if kind is None:
        known = unit.types.get(name, value.type)
        written = getattr(node, "id", body.shown(name))
        message = f"{written} was {describe(known)} before; this is {describe(value.type)}"
        advice = "use another name"
        if written in body.interim:
            message = f"this is either {describe(known)} or {describe(value.type)}"
            advice = "write an `if` statement"
        elif any(
            isinstance(one, ast.For) and written in targets.names_in(one.target)
            for one in ast.walk(body.node)
        ):
            advice = "write a loop for each type, each with a name of its own"
        elif isinstance(known, OptionType) or isinstance(value.type, OptionType):
            advice = "say its type where it is first set: `x: Node | None = None`"
        body.fail(Code.TYPE, message, node, advice)
    unit.defined.add(name)
    note_alias(unit, name, value)
    return Bind(name, kind, coerce(body, value, kind, node, body.shown(name)), body.span(node))


def forget(body: Body, name: str) -> None:
    """Drop what tests have shown of paths through a name that is stored to."""
    body.narrowed = {key: kind for key, kind in body.narrowed.items() if name not in _words(key)[0]}


@lru_cache(maxsize=4096)
def _words(key: str) -> tuple[frozenset[str], frozenset[str]]:
    """The names and the attributes in a key of `Body.narrowed`."""
    tree = ast.parse(key)
    names = frozenset(node.id for node in ast.walk(tree) if isinstance(node, ast.Name))
    return names, frozenset(attributes_in(tree))


def _choose(body: Body, target: ast.expr, node: ast.Call, annotated: Type | None) -> list[Stmt]:
    if not body.guards:
        body.fail(Code.EFFECT, "choose() belongs in an action or in start", node)
    if len(node.args) != 1 or node.keywords:
        body.fail(Code.CALL, "choose() takes one collection", node)
    options = node.args[0]
    if isinstance(options, ast.GeneratorExp):
        source: Expr = set_comprehension(body, options, None)
    else:
        source = streams.options(body, options)
    element = element_type(source)
    name = body.unit.fresh(target.id if isinstance(target, ast.Name) else "chosen")
    choice = Choose(Binder(name, element, source), body.span(node))
    note_element(body.unit, name, element, source)
    if (
        name in body.unit.aliases
        and isinstance(options, ast.List)
        and not aliases.elements_of(body.unit, source)
    ):
        body.unit.aliases[name] -= {aliases.UNKNOWN}  # Each option is new.
    local = Local(element, name)
    once = isinstance(target, ast.Name) and assigned_names(body.node).get(target.id) == 1
    if (
        once
        and annotated is None
        and isinstance(target, ast.Name)
        and not _is_parameter(body, target.id)
    ):
        body.unit.set_once(name, element)
        body.unit.defined.add(name)
        body.names[target.id] = local
        forget(body, target.id)
        return [choice]
    if annotated is not None and isinstance(target, ast.Name):
        return [choice, _assign_local(body, target, local, annotated)]
    return [choice, *_store(body, target, local, node)]


def _is_parameter(body: Body, name: str) -> bool:
    given = body.node.args
    return any(one.arg == name for one in (*given.posonlyargs, *given.args, *given.kwonlyargs))


def popped(body: Body, value: ast.expr) -> tuple[list[Stmt], Expr] | None:
    """Translate `self.queue.pop(0)`. Returns the statements, and the local with the element."""
    match value:
        case ast.Call(func=ast.Attribute(value=inner, attr="pop" | "popleft" as method)):
            where = place(body, inner)
            base = expression(body, inner)
            change = mutate(body, where, method, value)
            index = 0 if change.change is Change.POP_FIRST else -1
            at = (base, construct.integer(index))
            element = Apply(element_type(base), Op.AT, at, label=place_name(where))
            empty = construct.comparison(Op.EQ, construct.size(base), construct.integer(0))
            # Of an empty sequence the change says what is missing, not the index.
            out: list[Stmt] = [If(empty, (change,), span=change.span)]
            taken = bind_local(body, "taken", element, out, value)
            aliases.note_taken(body.unit, taken, base)
            return [*out, change], taken
    return None


def _augmented(body: Body, node: ast.AugAssign) -> list[Stmt]:
    if isinstance(node.target, ast.Name):
        name = node.target.id
        current = expression(body, ast.Name(name, ast.Load(), **_at(node.target)))
        if may_be_live(current.type):
            message = "a local collection is not changed in place: other names may share it"
            body.fail(Code.ALIAS, message, node, f"write `{name} = {name} | ...`")
        value = binary(body, node.op, current, expression(body, node.value), node.value)
        grown = len(body.unit.grown)
        bind = _assign_local(body, node.target, value, None)
        # A sum that widens its own operand does so again in the next round.
        body.unit.endless |= len(body.unit.grown) > grown and isinstance(node.op, ast.Add | ast.Sub)
        return [bind]
    where = place(body, node.target)
    current = expression(body, node.target)
    if isinstance(node.op, ast.BitOr) and isinstance(where.type, SetType):
        value = expression_hinted(body, node.value, where.type)
        if fits(value.type, where.type):
            return [mutate(body, where, "update", node.value)]
    hint = where.type if isinstance(where.type, SetType) else None
    operand = expression_hinted(body, node.value, hint)
    class_uses.joined(body, current, operand, node.value)
    return [assign(body, where, binary(body, node.op, current, operand, node.value), node.value)]


def _at(node: ast.expr) -> dict[str, int]:
    return {
        "lineno": node.lineno,
        "col_offset": node.col_offset,
        "end_lineno": node.end_lineno or node.lineno,
        "end_col_offset": node.end_col_offset or node.col_offset,
    }


def _if(
    body: Body, node: ast.If, rest: Sequence[ast.stmt], result: Result
) -> tuple[list[Stmt], bool]:
    test = condition(body, node.test)
    arms = []
    entry = Flow(body)
    # Both before the first arm is entered: what that one knows does not hold in the other.
    known = learn(body, node.test, True), learn(body, node.test, False)
    for nodes, outcome, learnt in zip((node.body, node.orelse), (True, False), known, strict=True):
        entry.enter(learnt)
        reached = not contradictory(learnt)
        dead = isinstance(test, Const) and test.value is not outcome
        if dead:
            statements, ended = _unreached(body, nodes, result), True
        else:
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
            return [*eager.evaluated(body, [test]), *then, *orelse], ended
    if not then and not orelse:
        return eager.evaluated(body, [test]), ended
    if not then:
        test, then, orelse = construct.negation(test), orelse, ()
    return [If(test, then, orelse, body.span(node))], ended


def _unreached(body: Body, nodes: Sequence[ast.stmt], result: Result) -> list[Stmt]:
    """Check dead code for errors, at one call site only, and discard it.

    What follows it is reached another way, and translated there.
    """
    match nodes:
        case [ast.Return(ast.expr() as value)] if declines(body, value):
            return []
    if nodes and nodes[0] not in body.unit.ruled_out:
        body.unit.ruled_out.add(nodes[0])
        with body.unit.unreached(True):
            block(body, nodes, result)
    return []


def _for(body: Body, node: ast.For) -> list[Stmt]:
    bound = targets.names_in(node.target)
    source = source_of(body, node.iter)
    watch, turn = iteration.Watch(body, node, source), turns.of_loop(body, node, source)
    names = dict(body.names)
    taken, ruled_out = dict(body.unit.names), set(body.unit.ruled_out)
    statements: list[Stmt] = []
    for _ in passes(body, node, most_elements(source.type), names):
        body.unit.names, body.unit.ruled_out = dict(taken), set(ruled_out)
        local = Local(element_type(source), body.unit.fresh("_".join(bound)))
        body.names = dict(names)
        statements = []
        targets.bind(body, node.target, local, statements)
        flow = Flow(body)
        loops.begin_pass(body, node, flow)
        flow.enter({})
        body.narrowed = _stable(body, node)
        note_element(body.unit, local.name, local.type, source)
        statements += rebindable(body, bound, node.body)
        with turns.passing(body.unit, turn):
            statements += block(body, node.body, None)[0]
        for name, before in names.items():  # An inner loop or case may have taken the name.
            if (now := body.names[name]) != before and not name.startswith("_given"):
                names[name] = now if isinstance(now, Lost) else Lost(node.lineno)
        flow.leave(False)
        flow.enter({})
        flow.leave(False)
        flow.join()
    # A local that is first bound inside has no value after the loop.
    body.names = {**names, **dict.fromkeys(bound, Lost(node.lineno))}
    for name in bound:
        forget(body, name)
    aliases.note_rebound(body.unit, local.name)
    binder = Binder(local.name, local.type, source)
    made = For(binder, tuple(statements), body.span(node))
    watch.finish(made)
    return [made]


def rebindable(body: Body, names: Sequence[str], nodes: Sequence[ast.stmt]) -> list[Stmt]:
    """Bind locals for the names of a loop or a case that are stored to as well."""
    stored = assigned_in(nodes)
    out: list[Stmt] = []
    for name in names:
        found = body.names[name]
        shares = isinstance(found, Apply) and aliases.variables_shared(body.unit, found)
        addressed = isinstance(found, Expr) and addresses.routes_in(body.unit, found.type)
        if isinstance(found, Expr) and addresses.is_address(found.type) and name not in stored:
            found = addresses.looked_up(body, found, lowering.named(body, found, nodes[0]))
        if (shares or addressed or name in stored) and isinstance(found, Expr):
            body.names[name] = bind_local(body, name, found, out, nodes[0])
    return out


def _stable(body: Body, loop: ast.For) -> dict[str, Type]:
    """The narrowings that survive a loop, because it stores to nothing that they mention."""
    specs = {name for name, found in body.names.items() if isinstance(found, SpecObject)}
    stored = {*assigned_in([loop])}
    written = attributes_changed(loop.body)
    if written is not None and body.narrowed:
        roots = {effect.root for effect in effects_of(body, loop)}
        written = None if ANYWHERE in roots else written | {r[1:] for r in roots if r[:1] == "."}
    deep = [one.root for one in effects_of(body, loop) if one.depth] if body.narrowed else []
    if any(root.isidentifier() for root in deep):  # The local may be a second name.
        written = None
    kept = {}
    for key, kind in body.narrowed.items():
        if fields.survives(body, key, loop):
            kept[key] = kind
        if (deep or written is None) and aliases.is_inside_local(body, key):
            continue
        names, attributes = _words(key)
        of_spec = bool(names & specs)
        if of_spec and written != set() and reads_property(body, key):
            continue
        if not names & stored and not (of_spec and (written is None or attributes & written)):
            kept[key] = kind
    return kept
