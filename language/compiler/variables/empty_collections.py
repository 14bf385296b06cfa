"""Empty collections whose element type is not known yet: `[]`, `set()`.

Their type has no room, so it converts to any other list or set. A local that starts so takes its
type from a later store, and the unit is translated again with that knowledge.
"""

from __future__ import annotations

import ast
from typing import cast

from ...base.diagnostics import Code
from ...ir import types
from ...ir.nodes import Apply, Comprehension, Expr, Fold, Local, Op
from ...syntax.idioms import is_only_iterated
from ...syntax.scopes import assigned_names
from ..analysis import aliases, class_flow
from ..core import construct
from ..core.builder import Builder
from ..core.context import CrossRoundAnalysis, LoadTimeConstant, Retranslate
from ..core.typing_rules import has_blank, is_blank, join, without_none
from ..dispatch import blocks


class ElementTypes(dict[object, types.Type], CrossRoundAnalysis):
    """The types that later stores have shown, by the place of the empty collection."""


class UntypedEmptyLocals(dict[str, list[object]]):
    """The locals of one round that were only given `[]` or `set()`."""


def converted(body: Builder, value: Expr, target: types.Type, node: ast.expr) -> Expr:
    """A value with blanks in it, with the element types of the target in their place."""
    if isinstance(value, Local):
        _learn(body, value.name, without_none(target))
    block = blocks.PureBlock(body, node)
    made = block.done(_converted(block, value, target))
    made = aliases.marked(body, made, node, aliases.facts_of(body.unit, value))
    return class_flow.note_class(body.unit, made, (value,))


def typed(body: Builder, local: str, value: Expr, node: ast.AST) -> Expr:
    """The value to store to a local, with the element types that later stores have shown."""
    unit = body.unit
    if not has_blank(value.type):
        _learn(body, local, value.type)
        return value
    # The numbers in the names of locals change when skipped code comes back.
    key = (*body.site, body.span(node), value.span)
    if key not in unit[ElementTypes]:
        unit[UntypedEmptyLocals].setdefault(local, []).append(key)
        return value
    kind = join(value.type, unit[ElementTypes][key]) or value.type
    return blocks.PureBlock(body, cast(ast.expr, node)).fitted(value, kind)


def _learn(body: Builder, local: str, kind: types.Type) -> None:
    unit = body.unit
    if local in unit[UntypedEmptyLocals] and not has_blank(kind):
        unit[ElementTypes].update(dict.fromkeys(unit[UntypedEmptyLocals][local], kind))
        raise Retranslate


def _converted(block: blocks.PureBlock, value: Expr, target: types.Type) -> Expr:
    span = block.span
    match value.type, target:
        case types.OptionType(inner), types.OptionType():
            present = block.fitted(Apply(inner, Op.NARROW, (value,)), target)
            return block.either(
                Apply(types.BOOL, Op.IS_NONE, (value,)), construct.none(target), present
            )
        case _, types.OptionType(inner):
            return _converted(block, value, inner)
        case _ if is_blank(value.type):
            if construct.may_trap(value):
                block.local(value)
            return Apply(target, Op.SEQ if isinstance(target, types.SeqType) else Op.SET, span=span)
        case _, types.DictType():
            return Apply(target, Op.COERCE, (value,), span=span)
        case types.SeqType(_, capacity), types.SeqType(element):
            binder, item = block.each(value)
            return block.collected([binder], block.fitted(item, element), capacity)
        case types.SetType(), types.SetType(element):
            binder, item = block.each(value)
            return block.gathered([binder], block.fitted(item, element))
        case types.MapType(key, old), types.MapType(_, new):
            binder, item = block.each(construct.domain(key))
            entry = block.fitted(Apply(old, Op.GET, (block.let(value), item)), new)
            return Comprehension(target, Fold.MAP, (binder,), entry, span=span)
        case types.RecordType(), types.RecordType(_, fields) if types.is_tuple(target):
            pairs = zip(construct.fields_of(block.let(value)), fields, strict=True)
            items = [block.fitted(item, kind) for item, (_, kind) in pairs]
            return construct.tuple_display(items, span)
    advice = "say the type where it is first set: `found: list[Node] = []`"
    block.body.fail(Code.TYPE, "the type of this empty collection is not known", block.node, advice)


def never_runs(body: Builder, node: ast.stmt) -> bool:
    """True for a loop over a collection that is always empty, so its elements have no type."""
    match node:
        case ast.For(iter=ast.List([]) | ast.Tuple([]), orelse=[]):
            return True
        case ast.For(iter=ast.Name(name), orelse=[]):
            found = body.names.get(name)
            if isinstance(found, Local) and is_blank(found.type):
                is_rest = name == getattr(body.node.args.vararg, "arg", None)
                stores = assigned_names(body.node).get(name, 0)
                if is_rest:
                    return not stores
                return stores == 1 and _is_only_empty(body.node, name)
            value = found.value if isinstance(found, LoadTimeConstant) else None
            return type(value) in (tuple, frozenset) and not value
    return False


def _is_only_empty(function: ast.FunctionDef, name: str) -> bool:
    """True if a local is given `[]` or `()`, and is only looped over."""
    for node in ast.walk(function):
        match node:
            case ast.Assign([ast.Name(target)], ast.List([]) | ast.Tuple([])) if target == name:
                return is_only_iterated(function, name)
    return False


def explore(body: Builder, node: ast.stmt) -> None:
    """Look for stores below a test that has failed, perhaps for want of an element type."""
    if isinstance(node, ast.If) and body.unit[UntypedEmptyLocals]:
        sink = body.sink
        body.sink = type(body.sink)()
        for arm in (node.body, node.orelse):
            body.block(arm, None)
        body.sink = sink
