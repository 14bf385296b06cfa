"""Functions of objects of any type: `isinstance`, `type`, `replace`, `copy`."""

from __future__ import annotations

import ast
import copy
import dataclasses
import typing

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Expr, Op
from ...ir.types import BOOL, EnumType, OptionType, RecordType, Type, UnionType, is_string, is_tuple
from ..analysis import aliases, narrowing
from ..analysis.alias_facts import DEQUE, FROZEN, UNKNOWN, in_variable
from ..analysis.narrowing import classes_of
from ..core import construct, hooks, meanings
from ..core.builder import Builder
from ..core.tables import FUNCTIONS
from ..core.typing_rules import describe
from ..functions import arguments
from ..functions.signatures import without_keywords
from ..values import constants, eager, enumerations, records, unions


@without_keywords(isinstance)
def _isinstance(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    subject_node, classes = arguments.exactly(body, node, 2)
    subject = body.expression(subject_node)
    span = body.span(node)
    guard: list[Expr] = []
    if isinstance(subject.type, OptionType):
        guard = [construct.negation(Apply(BOOL, Op.IS_NONE, (subject,), span=span))]
        subject = Apply(subject.type.inner, Op.NARROW, (subject,), span=span)
    if (decided := narrowing.decided_instance(body, subject.type, classes)) is not None:
        test = construct.junction(Op.AND, [*guard, construct.truth(decided, span)], span)
        return eager.after(body, guard or [subject], test)
    named = classes_of(body, classes)
    subject = unions.testable(body, subject, named, subject_node)
    if isinstance(subject.type, RecordType) and not is_tuple(subject.type):
        known = construct.truth(subject.type in named, span)
        return eager.after(
            body, [] if guard else [subject], construct.junction(Op.AND, [*guard, known], span)
        )
    if not isinstance(subject.type, UnionType):
        body.fail(
            Code.TYPE,
            f"{describe(subject.type)} is not a record",
            subject_node,
            "leave the test out: the declared type decides it",
        )
    tests = [
        Apply(BOOL, Op.IS, (subject,), name=variant.name, span=span)
        for variant in named
        if subject.type.tag(variant.name) is not None
    ]
    either = construct.junction(Op.OR, tests, span)
    return construct.junction(Op.AND, [*guard, either], span)


@FUNCTIONS.entry(copy.copy, copy.deepcopy)
def _copied(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    source = arguments.given(body, node, "x")["x"]
    value = body.expression(source)
    facts = aliases.facts_of(body.unit, value)
    kept = facts & {FROZEN, DEQUE}
    if not aliases.holds_live(value.type):
        return value
    if body.called(node) is copy.copy:
        return aliases.copy_of(body, value, node, kept)
    # A deep copy keeps the sharing among its own parts. The state has none.
    if (
        table := meanings.constant_named(body, source)
    ) is not None and not constants.repeats_object(table):
        return aliases.marked(body, value, node, kept)
    path = aliases.path_of(body.unit, value)
    inner = aliases.roots_in(facts - aliases.itself(getattr(value, "name", "")))
    if inner and (path is None or any(not in_variable(at) for at in aliases.positions(path))):
        kept |= {UNKNOWN}
    return aliases.marked(body, value, node, kept)


@FUNCTIONS.entry(type)
def _type(body: Builder, node: ast.Call, expected: Type | None) -> Expr | None:
    if len(node.args) == 1:
        member = body.expression(node.args[0])
        if isinstance(member.type, EnumType) and not is_string(member.type):
            every = enumerations.listed(body, meanings.class_of(body, member.type), node)
            return eager.after(body, [member], every)
    if meanings.subject_of(body, node):
        return hooks.by_class(body, node, lambda cls: body.constant(cls, node))
    return None


@FUNCTIONS.entry(typing.cast)
def _cast(body: Builder, node: ast.Call, expected: Type | None) -> Expr | None:
    made = body.expression(arguments.exactly(body, node, 2)[1])
    return None if aliases.holds_live(made.type) else made


FUNCTIONS.add(dataclasses.replace, records.replaced)
