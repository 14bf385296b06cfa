"""Places in the state, and the statements that change what is there."""

from __future__ import annotations

import ast
import difflib
import inspect
from dataclasses import replace
from enum import Enum

from ..base.diagnostics import Code
from ..declare import declarations
from ..evaluation.traps import place_name
from ..ir.nodes import (
    Assign,
    Change,
    Expr,
    Index,
    Key,
    Mutate,
    Path,
    Require,
    Stmt,
)
from ..ir.types import (
    BagType,
    DictType,
    IntType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    has_live_items,
)
from . import (
    aliases,
    class_uses,
    construct,
    dict_reads,
    eager,
    fields,
    mixed,
    ordering,
    refusals,
    revisions,
    sharing,
    tables,
    texts,
    untested,
)
from .context import Body, Constant, SpecObject
from .effects import ANYWHERE, own_effects
from .expressions import (
    coerce,
    condition,
    expression,
    expression_stored,
    meaning,
    require_known,
)
from .inlining import forget_variable, helper_of, inline_procedure
from .narrowing import learn
from .typing_rules import describe

CHANGES: dict[type, dict[str, Change]] = {
    SetType: {
        "add": Change.ADD,
        "discard": Change.DISCARD,
        "remove": Change.REMOVE,
        "update": Change.UNITE,
        "clear": Change.CLEAR,
    },
    BagType: {
        "add": Change.ADD,
        "discard": Change.DISCARD,
        "remove": Change.REMOVE,
        "clear": Change.CLEAR,
    },
    SeqType: {
        "append": Change.APPEND,
        "pop": Change.POP_LAST,
        "popleft": Change.POP_FIRST,
        "clear": Change.CLEAR,
    },
}


def place(body: Body, target: ast.expr) -> Path:
    """The place that an assignment or a change is about: a variable, or something inside it."""
    match target:
        case ast.Attribute(value=ast.Name(id=name), attr=attribute):
            found = body.names.get(name)
            if isinstance(found, SpecObject):
                return _variable(body, found, attribute, target)
        case ast.Attribute(value=inner):
            return fields.place(body, place(body, inner), target)
        case ast.Subscript(value=inner, slice=index):
            if fields.typed_dict((outer := place(body, inner)).type):
                return fields.place(body, outer, target)
            if isinstance(outer.type, OptionType):
                body.shape.resolver.features.add("dict")  # That pass encodes the step.
                outer = replace(outer, type=expression(body, inner).type)
            return _inner(body, outer, index, target)
        case ast.Tuple() | ast.List() | ast.Starred():
            advice = "one name at a time: `a = x`, then `b = y`"
            body.fail(Code.SUBSET, "several targets are outside the language", target, advice)
        case ast.Call() if isinstance(called := meaning(body, target.func), Constant):
            refusals.refuse_call(body, called.value, target)
            expression(body, target)  # The call itself may be the mistake.
    if isinstance(meaning(body, target), Constant):
        refusals.refuse_global(body, target)
    advice = "records are values: build another one; locals are bound with `x = ...`"
    body.fail(Code.EFFECT, "only state variables can be changed", target, advice)


def _variable(body: Body, found: SpecObject, name: str, node: ast.expr) -> Path:
    if found.after or not body.effects:
        body.fail(Code.EFFECT, "the state cannot be changed here, only in an action", node)
    if name not in body.shape.variables:
        known = ", ".join(body.shape.variables)
        what = "a parameter" if name in body.shape.parameters else "not a variable"
        advice = f"the variables are: {known}" if known else "there are no variables"
        if near := difflib.get_close_matches(name, dir(body.shape.spec), 1, 0.75):
            advice = advice if near[0] == name else f"did you mean {near[0]!r}?"
        if hasattr(body.shape.spec, name) and name not in body.shape.parameters:
            line = tables.declaration(name, getattr(body.shape.spec, name))
            advice = f"declare it in the spec as `{line}`"
        body.fail(Code.NAME, f"{name!r} is {what}", node, advice)
    return Path(name, (), body.shape.variables[name].type, body.span(node))


def _inner(body: Body, outer: Path, index: ast.expr, node: ast.expr) -> Path:
    span = body.span(node)
    match outer.type:
        case DictType() as kind:
            at = dict_reads.key_for(body, kind, index)
            if isinstance(getattr(node, "ctx", None), ast.Store):
                at = untested.stored(body, at, kind.key, index, place_name(outer))
                coerce(body, at, kind.key, index)  # for its errors
            return Path(outer.var, (*outer.steps, Key(at, partial=True)), kind.value, span)
        case MapType(key, value):
            at = coerce(body, expression(body, index), key, index, place_name(outer))
            return Path(outer.var, (*outer.steps, Key(at)), value, span)
        case SeqType(element, _):
            if outer.type.spelled == "tuple" and isinstance(getattr(node, "ctx", None), ast.Store):
                advice = "build another tuple, or declare it as a list"
                body.fail(Code.EFFECT, "an item of a tuple cannot be assigned", node, advice)
            at = mixed.taken(untested.operand(body, index))
            if isinstance(at.type, IntType):
                return Path(outer.var, (*outer.steps, Index(at)), element, span)
        case RecordType() if has_live_items(outer.type) and isinstance(index, ast.Constant):
            item = outer.type.field(name := f"_{index.value!r}")
            if item is not None and isinstance(getattr(node, "ctx", None), ast.Load):
                body.shape.resolver.features.add("dict")  # That pass encodes steps into records.
                step = Key(texts.literal(name, None), record="tuple")
                return Path(outer.var, (*outer.steps, step), item, span)
        case RecordType(fields=items) if has_live_items(outer.type):
            revisions.by_position(body, node, len(items))
        case OptionType():
            advice = "give its key a name first: `key = ...`"
            body.fail(Code.NONE, "this collection may be None", node, advice)
    body.fail(Code.TYPE, f"{describe(outer.type)} has no places inside", node)


def assign(body: Body, where: Path, value: Expr, node: ast.expr) -> Stmt:
    """Store a value; what tests have shown of the variable no longer holds."""
    ordering.require_fixed(body, value, node)
    aliases.note_stored(body.unit, value)
    stored = coerce(body, value, where.type, node, place_name(where))
    stays = sharing.stays(body, where, value, node)
    at = changed(body, where, node, in_place=bool(where.steps))
    if not stays:
        sharing.note_store(body, at, where.type, value, node)
    return Assign(where, stored, body.span(node))


def changed(body: Body, where: Path, node: ast.AST, *, in_place: bool) -> tuple[str, ...]:
    """Note a change for flow typing and for locals that share collections. Returns its position."""
    kept = fields.kept_narrowing(body, where)
    forget_variable(body, where.var)
    body.narrowed.update(kept)
    at = body.unit.writing
    if at[:1] != (where.var,):
        at = (where.var, aliases.RESIZES) if in_place else (where.var,)
    body.unit.changes.append((at, (*body.site, body.span(node))))
    shallow = at is body.unit.writing and len(at) == len(where.steps) + 2
    aliases.note_change(body.unit, at, body.span(node), shallow=shallow)
    sharing.check_change(body, at, node)
    return at


def change_statement(body: Body, node: ast.Call) -> list[Stmt]:
    """A call as a statement: require, a helper with effects, or a change of a collection."""
    _meet_receiver(body, node.func)
    target = helper_of(body, node.func)
    if target is not None:
        if not body.effects and any(
            e.root != ANYWHERE or not e.depth for e in own_effects(body, node)
        ):
            body.fail(Code.EFFECT, "this helper has effects, so it belongs in an action", node)
        if target.function.__name__ == "lose_volatile" and target.spec is not None:
            from .volatile import lose_volatile

            return lose_volatile(body, node)
        return inline_procedure(body, target, node)
    found = meaning(body, node.func)
    if isinstance(found, Constant) and found.value is declarations.require:
        return _require(body, node)
    if isinstance(found, Constant) and found.value is declarations.within:
        return _within(body, node)
    if isinstance(found, Constant):
        from .library import as_method

        if method := as_method(body, found.value, node):
            from .statements import block

            return list(block(body, [ast.copy_location(ast.Expr(method), node)], None)[0])
        refusals.refuse_call(body, found.value, node)
        message = f"{ast.unparse(node.func)}() is outside the language as a statement"
        body.fail(
            Code.SUBSET, message, node, "a guard is require(...); state is changed by methods"
        )
    if isinstance(node.func, ast.Attribute):
        return [mutate(body, place(body, node.func.value), node.func.attr, node)]
    require_known(body, node.func)
    advice = 'call each method by its name: `if kind == "ack": self.on_ack(...)`'
    body.fail(Code.SUBSET, "this calls a function that is only known at run time", node, advice)


def _meet_receiver(body: Body, function: ast.expr) -> None:
    """Make the methods known that a call such as `STEPS[i].run()` may mean."""
    from .iteration import peek

    if inspect.isfunction(getattr(meaning(body, function), "value", None)):
        return  # An object that only holds the function need not be a record.
    root = function
    while isinstance(root, ast.Attribute | ast.Subscript):
        root = root.value
    owner = None if root is function else meaning(body, root)
    if isinstance(owner, Constant) and tables.note_objects(body, owner.value, root):
        peek(body, getattr(function, "value", root))  # for its errors


def _require(body: Body, node: ast.Call) -> list[Stmt]:
    from . import messages

    if not node.args or [
        *node.args[2:],
        *(one for one in node.keywords if one.arg != "reason" or node.args[1:]),
    ]:
        body.fail(Code.CALL, "require() takes a condition, and perhaps a reason", node)
    reasons = [*node.args[1:], *(one.value for one in node.keywords)]
    if reasons and not messages.is_text(body, reasons[0]):
        advice = "join conditions with `and`"
        body.fail(
            Code.CALL, "require() takes one condition, and a string as its reason", node, advice
        )
    shown = (
        messages.evaluated(body, ast.copy_location(ast.Call(node.func, reasons, []), node))
        if reasons
        else []
    )
    first = eager.evaluated(body, [condition(body, node.args[0])]) if shown else []
    return [*first, *shown, *_guard(body, node, "")]


def _within(body: Body, node: ast.Call) -> list[Stmt]:
    match node.args:
        case [limit] if not node.keywords:
            beyond = f"beyond {ast.unparse(limit)}".replace("self.", "")
        case [limit, ast.Constant(value=str(beyond))] if beyond and not node.keywords:
            pass
        case _:
            advice = 'write `within(self.crashes < self.max_crashes, "more crashes")`'
            message = "within() takes a condition, and a text that says what lies beyond it"
            body.fail(Code.CALL, message, node, advice)
    return _guard(body, node, _with_parameters(body, beyond, limit))


def _with_parameters(body: Body, beyond: str, limit: ast.expr) -> str:
    """The description of a bound in the IR, including the parameters that it depends on."""
    read = [inner.attr for inner in ast.walk(limit) if isinstance(inner, ast.Attribute)]
    given = {name: body.shape.parameters.get(name) for name in read}
    shown = {n: v.name if isinstance(v, Enum) else v for n, v in given.items()}
    values = [f"{n}={str(v).lower()}" for n, v in shown.items() if isinstance(v, int | str)]
    told = f"{beyond} ({', '.join(values)})" if values else beyond
    return " ".join(told.replace('"', "'").split())


def _guard(body: Body, node: ast.Call, beyond: str) -> list[Stmt]:
    if not body.guards:
        body.fail(Code.EFFECT, f"{ast.unparse(node.func)}() belongs in an action", node)
    test = condition(body, node.args[0])
    body.narrowed = {**body.narrowed, **learn(body, node.args[0], True)}
    return [] if construct.is_true(test) else [Require(test, body.span(node.args[0]), beyond)]


def mutate(body: Body, where: Path, method: str, node: ast.expr) -> Mutate:
    """A change by method name; for "update" of an augmented assignment, `node` is the operand."""
    known = CHANGES.get(type(where.type), {})
    if method not in known:
        from . import collection_methods

        every = collection_methods.CHANGES.get(type(where.type), known)
        allowed = ", ".join(sorted(every)) or "none: assign a new value"
        message = f"{describe(where.type)} has no change {method!r}"
        body.fail(Code.CALL, message, node, f"changes: {allowed}")
    change = known[method]
    given = node.args if isinstance(node, ast.Call) and _calls(node, method) else [node]
    if change is Change.POP_LAST:
        change, given = _pop_end(body, given, node), []
    kind = _argument_type(change, where.type)
    if len(given) != (kind is not None):
        body.fail(Code.CALL, f"{method}() takes {int(kind is not None)} argument(s)", node)
    args = [] if kind is None else [_changed_by(body, given[0], kind, where)]
    changed(body, where, node, in_place=True)
    return Mutate(change, where, tuple(args), body.span(node))


def _calls(node: ast.Call, method: str) -> bool:
    return isinstance(node.func, ast.Attribute) and node.func.attr == method


def _pop_end(body: Body, given: list[ast.expr], node: ast.expr) -> Change:
    match given:
        case []:
            return Change.POP_LAST
        case [ast.Constant(value=0)]:
            return Change.POP_FIRST
    body.fail(Code.CALL, "pop() takes the last element, pop(0) the first", node)


def _argument_type(change: Change, kind: Type) -> Type | None:
    assert isinstance(kind, SetType | SeqType | BagType)
    if change in (Change.CLEAR, Change.POP_FIRST, Change.POP_LAST):
        return None
    return SetType(kind.element) if change is Change.UNITE else kind.element


def _changed_by(body: Body, node: ast.expr, kind: Type, where: Path) -> Expr:
    value = expression_stored(body, node, kind, place_name(where))
    ordering.require_fixed(body, value, node)
    if isinstance(where.type, SetType) and where.type.spelled:
        hashed = class_uses.hashed if kind == where.type.element else class_uses.all_hashed
        hashed(body, value, node)
    if isinstance(where.type, SeqType):
        aliases.note_stored(body.unit, value)
        at = body.unit.writing[:-1] or (where.var,)
        sharing.note_store(body, (*at, aliases.ITEM), kind, value, node)
    if isinstance(value.type, SetType) and isinstance(kind, SetType):
        kind = SetType(kind.element, value.type.capacity)
    return coerce(body, value, kind, node, place_name(where))
