"""Finds the fields of records that nothing reads, and fills them with one value.

Reading a field names it, but so does any operation that tells whole records apart: a comparison,
the size of a set, a removal. The operations that are known not to do so are listed here.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace

from .. import nodes, types
from ..nodes import Apply, Change, Fold, Op, SpecIR
from ..signatures import placeholder
from ..walk import find, locals_read, parts_of, rewritten, types_of

Field = tuple[str, str]
"""The names of a record and of one of its fields."""

_CARRYING = frozenset(
    (
        *(Op.FIELD, Op.IS, Op.NARROW, Op.IS_NONE, Op.COERCE, Op.IF, Op.RECORD),
        *(Op.EACH, Op.GET, Op.WITH, Op.SET, Op.UNION),
        *(Op.SEQ, Op.AT, Op.TAKE, Op.DROP, Op.CONCAT),
    )
)


def unread_fields(ir: SpecIR, records: Collection[str]) -> list[Field]:
    """The fields of some records that nothing reads, except in order to compute such fields."""
    unread = {
        (record.name, name)
        for record in _records(
            types_of(tuple(it.type for it in ir.variables if it.name not in ir.hidden))
        )
        for name, kind in record.fields
        if record.name in records and placeholder(kind)
    }
    while read := unread.intersection(_read(blanked(unread, ir))):
        unread -= read
    return sorted(unread)


def blanked(fields: Collection[Field], ir: SpecIR) -> SpecIR:
    """The spec in which some fields are constant, without the locals that only they have needed."""

    def filled(node: Apply) -> Apply:
        if node.op is not Op.RECORD or not isinstance(record := node.type, types.RecordType):
            return node
        values = list(node.args)
        for at, (name, kind) in enumerate(record.fields):
            if (record.name, name) in fields and not asserts(values[at]):
                values[at] = placeholder(kind) or values[at]
        return replace(node, args=tuple(values))

    edited = rewritten(ir, Apply, filled)
    return replace(edited, actions=tuple(map(_pruned, ir.actions, edited.actions)))


def _pruned(written: nodes.Action, edited: nodes.Action) -> nodes.Action:
    """An action without the locals that it no longer reads."""
    dead = locals_read(written) - locals_read(edited)
    rest = rewritten(
        edited, nodes.Bind, lambda it: () if it.name in dead and not asserts(it) else it
    )
    return edited if rest is edited else _pruned(written, rest)


def asserts(node: object) -> bool:
    """True if a part of the IR has an assertion."""
    return any(use.op is Op.CHECK for use in find(node, Apply))


def _read(ir: SpecIR) -> Iterator[Field]:
    for use in find(ir, Apply):
        if use.op is Op.FIELD:
            yield from ((record.name, use.name) for record in _records([use.args[0].type]))
    compared = [kind for node in (*parts_of(ir), *types_of(ir)) for kind in _told_apart(node)]
    stored = types_of(tuple(variable.type for variable in ir.variables))
    # A declared bound counts the elements of a set.
    compared += [it for it in stored if isinstance(it, types.SetType) and type(it.capacity) is int]
    for record in _records(types_of(tuple(compared))):
        yield from ((record.name, name) for name, _ in record.fields)


def _told_apart(node: object) -> list[types.Type]:
    """The types whose values a node, or a type, may tell apart as wholes. A label does, too."""
    match node:
        case Apply(op=Op.SIZE, args=(whole,)) if isinstance(whole.type, types.SeqType):
            return []
        case Apply(op=op, args=arguments) if op not in _CARRYING:
            return [node.type, *(argument.type for argument in arguments)]
        case nodes.Comprehension(fold=fold, binders=binders) if fold is Fold.SUM or asserts(node):
            return [it.type for it in binders if not isinstance(it.source.type, types.SeqType)]
        case nodes.For(binder) if not isinstance(binder.source.type, types.SeqType):
            return [binder.type]
        case nodes.Choose(binder):
            return [binder.type]
        case nodes.Mutate(Change.DISCARD | Change.REMOVE, place):
            return [place.type]
        case nodes.Action(parameters=parameters):
            return [parameter.type for parameter in parameters]
        case types.MapType(kind) | types.BagType(kind):
            return [kind]
    return []


def _records(kinds: Collection[types.Type]) -> Iterator[types.RecordType]:
    return (kind for kind in kinds if isinstance(kind, types.RecordType))
