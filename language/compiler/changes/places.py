"""Places in the state, and the statements that change what is there."""

from __future__ import annotations

import ast
from dataclasses import replace

from quorate.support.suggestions import suggestion

from ...base.diagnostics import Code
from ...collections.frozen import UniformMap
from ...evaluation.traps import place_name
from ...ir import dicts, nodes, types
from ...ir.signatures import element_type
from ...schema.tables import SpecFeature
from ..analysis import aliases, narrowing, ordering
from ..analysis.narrowing import forget_variable
from ..checks import class_uses, sharing
from ..core import construct
from ..core.alias_facts import ITEM, RESIZES, AliasTable, Position
from ..core.builder import Builder
from ..core.context import LoadTimeConstant, SpecReference
from ..core.typing_rules import describe, typed_dict
from ..dispatch import refusals
from ..dispatch.tables import changes_of, python_class
from ..values import constants, dict_reads, fields, none_checks
from ..variables import revisions

MUTATIONS: dict[type, dict[str, nodes.Change]] = {
    types.SetType: {
        "add": nodes.Change.ADD,
        "discard": nodes.Change.DISCARD,
        "remove": nodes.Change.REMOVE,
        "update": nodes.Change.UNITE,
        "clear": nodes.Change.CLEAR,
    },
    types.BagType: {
        "add": nodes.Change.ADD,
        "discard": nodes.Change.DISCARD,
        "remove": nodes.Change.REMOVE,
        "clear": nodes.Change.CLEAR,
    },
    types.SeqType: {
        "append": nodes.Change.APPEND,
        "pop": nodes.Change.POP_LAST,
        "popleft": nodes.Change.POP_FIRST,
        "clear": nodes.Change.CLEAR,
    },
}


def place(body: Builder, target: ast.expr) -> nodes.Path:
    """The place that an assignment or a change is about: a variable, or something inside it."""
    match target:
        case ast.Attribute(value=ast.Name(id=name), attr=attribute):
            found = body.names.get(name)
            if isinstance(found, SpecReference):
                return _variable(body, found, attribute, target)
        case ast.Attribute(value=inner):
            return fields.place(body, place(body, inner), target)
        case ast.Subscript(value=inner, slice=index):
            if typed_dict((outer := place(body, inner)).type):
                return fields.place(body, outer, target)
            if isinstance(outer.type, types.OptionType):
                body.shape.resolver.features.add(SpecFeature.DICTS)  # That pass encodes the step.
                outer = replace(outer, type=body.expression(inner).type)
            return _inner(body, outer, index, target)
        case ast.Tuple() | ast.List() | ast.Starred():
            advice = "one name at a time: `a = x`, then `b = y`"
            body.fail(Code.SUBSET, "several targets are outside the language", target, advice)
        case ast.Call() if isinstance(called := body.meaning(target.func), LoadTimeConstant):
            refusals.refuse_call(body, called.value, target)
            body.expression(target)  # The call itself may be the mistake.
    if isinstance(body.meaning(target), LoadTimeConstant):
        refusals.refuse_global(body, target)
    advice = "records are values: build another one; locals are bound with `x = ...`"
    body.fail(Code.EFFECT, "only state variables can be changed", target, advice)


def _variable(body: Builder, found: SpecReference, name: str, node: ast.expr) -> nodes.Path:
    if found.after or not body.effects:
        body.fail(Code.EFFECT, "the state cannot be changed here, only in an action", node)
    if name not in body.shape.variables:
        known = ", ".join(body.shape.variables)
        what = "a parameter" if name in body.shape.parameters else "not a variable"
        advice = f"the variables are: {known}" if known else "there are no variables"
        if name not in dir(body.shape.spec):
            advice = suggestion(name, dir(body.shape.spec), cutoff=0.75) or advice
        if hasattr(body.shape.spec, name) and name not in body.shape.parameters:
            line = constants.declaration(name, getattr(body.shape.spec, name))
            advice = f"declare it in the spec as `{line}`"
        body.fail(Code.NAME, f"{name!r} is {what}", node, advice)
    return nodes.Path(name, (), body.shape.variables[name].type, body.span(node))


def _inner(body: Builder, outer: nodes.Path, index: ast.expr, node: ast.expr) -> nodes.Path:
    span = body.span(node)
    match outer.type:
        case types.DictType() as kind:
            at = dict_reads.key_for(body, kind, index)
            if isinstance(getattr(node, "ctx", None), ast.Store):
                at = none_checks.stored(body, at, kind.key, index, place_name(outer))
                body.coerce(at, kind.key, index)  # for its errors
            return nodes.Path(
                outer.var, (*outer.steps, nodes.Key(at, partial=True)), kind.value, span
            )
        case types.MapType(key, value):
            at = body.coerce(body.expression(index), key, index, place_name(outer))
            return nodes.Path(outer.var, (*outer.steps, nodes.Key(at)), value, span)
        case types.SeqType(element, _):
            if outer.type.spelled == "tuple" and isinstance(getattr(node, "ctx", None), ast.Store):
                advice = "build another tuple, or declare it as a list"
                body.fail(Code.EFFECT, "an item of a tuple cannot be assigned", node, advice)
            at = construct.plain_part(none_checks.operand(body, index))
            if isinstance(at.type, types.IntType):
                return nodes.Path(outer.var, (*outer.steps, nodes.Index(at)), element, span)
        case types.RecordType() if types.has_live_items(outer.type) and isinstance(
            index, ast.Constant
        ):
            item = outer.type.field(name := f"_{index.value!r}")
            if item is not None and isinstance(getattr(node, "ctx", None), ast.Load):
                # That pass encodes steps into records.
                body.shape.resolver.features.add(SpecFeature.DICTS)
                step = nodes.Key(construct.string(name, None), record="tuple")
                return nodes.Path(outer.var, (*outer.steps, step), item, span)
        case types.RecordType(fields=items) if types.has_live_items(outer.type):
            revisions.by_position(body, node, len(items))
        case types.OptionType():
            advice = "give its key a name first: `key = ...`"
            body.fail(Code.NONE, "this collection may be None", node, advice)
    body.fail(Code.TYPE, f"{describe(outer.type)} has no places inside", node)


def assign(body: Builder, where: nodes.Path, value: nodes.Expr, node: ast.expr) -> nodes.Stmt:
    """Store a value; what tests have shown of the variable no longer holds."""
    ordering.require_fixed(body, value, node)
    aliases.note_stored(body.unit, value)
    stored = body.coerce(value, where.type, node, place_name(where))
    stays = sharing.stays(body, where, value, node)
    doubled = len(body.unit[sharing.CopyingAssignments].doubling)
    at = changed(body, where, node, in_place=bool(where.steps), removes=dicts.is_absent(value))
    if not stays:
        sharing.note_store(body, at, where.type, value, node)
    else:
        class_uses.note_classes(body, at, where.type, value, node)
    return nodes.Assign(where, stored, sharing.span_of_store(body, value, node, doubled))


def changed(
    body: Builder, where: nodes.Path, node: ast.AST, *, in_place: bool, removes: bool = False
) -> Position:
    """Note a change for flow typing and for locals that share collections. Returns its position."""
    kept = narrowing.kept_narrowing(body, where)
    forget_variable(body, where.var)
    body.narrowed.update(kept)
    at = body.unit[AliasTable].writing
    if unsure := at[:1] != (where.var,):
        at = (where.var, RESIZES) if in_place else (where.var,)
    sharing.note_changed(body, where, at, unsure=unsure and in_place)
    body.unit[AliasTable].changes.append((at, (*body.site, body.span(node))))
    # The path of a removed entry goes one step beyond the dict that changes.
    steps = where.steps[:-1] if removes else where.steps
    shallow = at is body.unit[AliasTable].writing and len(at) == len(steps) + 2
    aliases.note_change(body.unit, at, body.span(node), shallow=shallow)
    sharing.check_change(body, at, node)
    return at


def mutate(body: Builder, where: nodes.Path, method: str, node: ast.expr) -> nodes.Mutate:
    """A change by method name; for "update" of an augmented assignment, `node` is the operand."""
    known = MUTATIONS.get(type(where.type), {})
    if method not in known:
        every = changes_of(python_class(where.type)) or sorted(known)
        allowed = ", ".join(every) or "none: assign a new value"
        message = f"{describe(where.type)} has no change {method!r}"
        body.fail(Code.CALL, message, node, f"changes: {allowed}")
    change = known[method]
    given = [node]
    if isinstance(node, ast.Call) and getattr(node.func, "attr", "") == method:
        given = node.args
    match change, given:
        case nodes.Change.POP_LAST, [ast.Constant(value=0)]:
            change = nodes.Change.POP_FIRST
            given = []
        case nodes.Change.POP_LAST, [_, *_]:
            body.fail(Code.CALL, "pop() takes the last element, pop(0) the first", node)
    kind = _argument_type(change, where.type)
    if len(given) != (kind is not None):
        body.fail(Code.CALL, f"{method}() takes {int(kind is not None)} argument(s)", node)
    doubled = len(body.unit[sharing.CopyingAssignments].doubling)
    args = [] if kind is None else [_changed_by(body, given[0], kind, where)]
    changed(body, where, node, in_place=True)
    appends = change is nodes.Change.APPEND
    span = sharing.span_of_store(body, args[0], node, doubled) if appends else body.span(node)
    return nodes.Mutate(change, where, tuple(args), span)


def _argument_type(change: nodes.Change, kind: types.Type) -> types.Type | None:
    assert isinstance(kind, types.SetType | types.SeqType | types.BagType)
    if change in (nodes.Change.CLEAR, nodes.Change.POP_FIRST, nodes.Change.POP_LAST):
        return None
    return types.SetType(kind.element) if change is nodes.Change.UNITE else kind.element


def _changed_by(body: Builder, node: ast.expr, kind: types.Type, where: nodes.Path) -> nodes.Expr:
    value = body.expression_stored(node, kind, place_name(where))
    ordering.require_fixed(body, value, node)
    if isinstance(where.type, types.SetType) and where.type.spelled:
        hashed = class_uses.hashed if kind == where.type.element else class_uses.all_hashed
        hashed(body, value, node)
    if isinstance(where.type, types.SeqType):
        aliases.note_stored(body.unit, value)
        at = body.unit[AliasTable].writing[:-1] or (where.var,)
        sharing.note_store(body, (*at, ITEM), kind, value, node)
    if isinstance(value.type, types.SetType) and isinstance(kind, types.SetType):
        kind = types.SetType(kind.element, value.type.capacity)
    return body.coerce(value, kind, node, place_name(where))


def require_mutable(body: Builder, collection: nodes.Expr, node: ast.expr) -> None:
    """Refuse a change of a tuple or a frozenset."""
    if aliases.is_immutable(collection.type) and not isinstance(node, ast.Name):
        text = ast.unparse(node)
        sign = "|" if isinstance(collection.type, types.SetType) else "+"
        message = f"a {getattr(collection.type, 'spelled', '')} cannot be changed in place"
        body.fail(Code.EFFECT, message, node, f"write `{text} = {text} {sign} ...`")


def lose_volatile(body: Builder, node: ast.Call) -> list[nodes.Stmt]:
    """The stores that `Spec.lose_volatile` makes."""
    if len(node.args) > 1 or node.keywords:
        body.fail(Code.CALL, "lose_volatile() or lose_volatile(node)", node)
    key = body.expression(node.args[0]) if node.args else None
    if key is not None and not isinstance(key.type, types.NodeType):
        body.fail(Code.TYPE, "lose_volatile() takes a node", node)
    found: list[nodes.Stmt] = []
    if key is not None and not isinstance(key, nodes.Local):  # The stores may change what it reads.
        key = body.bind_local("node", key, found, node)
    for variable in body.shape.variables.values():
        if variable.durability is not nodes.Durability.VOLATILE:
            continue
        kind = variable.type
        if key is None and not isinstance(getattr(kind, "key", None), types.NodeType):
            path = nodes.Path(variable.name, (), kind, body.span(node))
            value = body.plain_value(variable.initial, kind, node)
        elif key and isinstance(kind, types.MapType | types.DictType) and kind.key == key.type:
            path = nodes.Path(variable.name, (nodes.Key(key),), kind.value, body.span(node))
            if isinstance(kind, types.MapType):
                value = value_at(body.plain_value(variable.initial, kind, node), kind, key)
            elif isinstance(variable.initial, UniformMap):
                value = body.plain_value(variable.initial.value, kind.value, node)
            else:  # Only each(...) can give a node an initial value.
                value = dicts.absent(kind.value)
        else:
            continue
        found.append(nodes.Assign(path, value))
        changed(body, path, node, in_place=True)
    return found


def value_at(whole: nodes.Expr, kind: types.MapType, key: nodes.Expr) -> nodes.Expr:
    """The value of a map at a key; of a map with one value everywhere, that value."""
    if isinstance(whole, nodes.Apply) and whole.op is nodes.Op.EACH:
        return whole.args[0]
    return nodes.Apply(kind.value, nodes.Op.GET, (whole, key))


def popped(body: Builder, value: ast.expr) -> tuple[list[nodes.Stmt], nodes.Expr] | None:
    """Translate `self.queue.pop(0)`. Returns the statements, and the local with the element."""
    match value:
        case ast.Call(func=ast.Attribute(value=inner, attr="pop" | "popleft" as method)):
            where = place(body, inner)
            base = body.expression(inner)
            change = mutate(body, where, method, value)
            index = 0 if change.change is nodes.Change.POP_FIRST else -1
            at = (base, construct.integer(index))
            element = nodes.Apply(element_type(base.type), nodes.Op.AT, at, label=place_name(where))
            empty = construct.comparison(nodes.Op.EQ, construct.size(base), construct.integer(0))
            # Of an empty sequence the change says what is missing, not the index.
            out: list[nodes.Stmt] = [nodes.If(empty, (change,), span=change.span)]
            taken = aliases.bind_removed(body, element, out, value)
            sharing.note_taken(body.unit, taken, base)
            return [*out, change], taken
    return None
