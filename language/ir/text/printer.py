"""Canonical text of an IR: the same text for equal IR, which the tests read back.

    (spec NAME
      (sort rms 3) (enum Vote YES NO) (record Prepared (rm (node rms)))
      (variable rm_state (map (node rms) Vote) (each :(map (node rms) Vote) Vote::NO))
      (action prepare internal ((rm (node rms))) STATEMENT...)
      (start STATEMENT...) (constraint EXPR)
      (weak_fairness moves (rm) prepare) (strong_fairness all_move each prepare)
      (weak_fairness any () (action ...)) (hidden rm_state) (trusts_symmetry)
      (property ends leads_to (for (rm (node rms))) (when EXPR) (assuming moves) (faults_stop)
        (once NAME EXPR) (ranking EXPR...) EXPR)
      (property stays temporal (atom predicate () EXPR) (atom action ((rm (node rms))) EXPR)
        (formula (always (or (not predicate 0 0) (eventually (is action 1 2))))) #true)
      (assumed NAME temporal ...)
      (property agree always EXPR) (refinement name (spec ...) EXPR...))

Types: `bool`, `(int 0 3)`, `(node rms)`, a name, `(option T)`, `(union A B)`, `(set T)`,
`(set T capacity)`, `(map K V)`, `(seq T capacity)`, `(bag T copies)`, `(bag T copies capacity)`.

Expressions: `#true`, `3`, `Vote::YES`, a local by its name, `self.rm_state`, `after.rm_state`,
`(op ARG...)`, `(fold.any ((rm SOURCE CONDITION)) BODY)`, `(do (STATEMENT...) RESULT)`. A type
follows as `:TYPE` only where it is not the natural one (`signatures.py`), a label as `@label`.

Statements: `(assign PLACE EXPR)`, `(add! PLACE EXPR)`, `(bind name EXPR)`, `(require EXPR)`,
`(if EXPR (then ...) (else ...))`, `(for (x SOURCE) ...)`, `(choose (x SOURCE))`. A place is
`self.x` or `(place self.x (key EXPR) (index EXPR))`. A bound of the model is `(require EXPR TEXT)`.

Positions in source files are not printed. The IR must have passed `verify`.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Iterable
from typing import assert_never

from ...ltl.formulas import Formula, Operator
from .. import nodes
from ..sexpr import Node, SexprAtom, SexprList, form, quoted, write
from ..signatures import natural_fold_type, natural_type
from ..type_text import string_word, type_node
from ..types import STRUCTURAL, BoolType, EnumType, IntType, NodeType, RecordType, Type
from ..walk import types_of


def print_ir(spec: nodes.SpecIR) -> str:
    """The canonical text of a spec, ending in a newline."""
    return write(_spec(spec)) + "\n"


# --- Declarations --------------------------------------------------------------------------------


def _spec(spec: nodes.SpecIR) -> SexprList:
    items: list[Node] = []
    for sort in spec.sorts:
        order = ["ordered"] if sort.ordered else []
        items.append(form("sort", quoted(sort.name), str(sort.size), *order))
    items += [_definition(kind) for kind in _definitions(spec)]
    items += [_variable(variable) for variable in spec.variables]
    if spec.hidden:
        items.append(form("hidden", *map(quoted, spec.hidden)))
    if spec.trusts_symmetry:
        items.append(form("trusts_symmetry"))
    if spec.start:
        items.append(form("start", *_statements(spec.start)))
    items += [_action(action) for action in spec.actions]
    if spec.constraint is not None:
        items.append(form("constraint", _expr(spec.constraint)))
    items += [_fairness(item) for item in spec.fairness]
    items += [_property(item, "assumed") for item in spec.assumed]
    items += [_property(item) for item in spec.properties]
    items += [_refinement(item) for item in spec.refinements]
    return form("spec", quoted(spec.name), *items)


def _definitions(spec: nodes.SpecIR) -> list[EnumType | RecordType]:
    """The named types that a spec itself uses: enumerations, then records, inner ones first."""
    own = dataclasses.replace(spec, refinements=()), *(one.mapping for one in spec.refinements)
    found = (k for k in types_of(own, inner_first=True) if isinstance(k, EnumType | RecordType))
    named = (kind for kind in found if kind.name not in STRUCTURAL)
    return sorted(named, key=lambda kind: isinstance(kind, RecordType))


def _definition(kind: EnumType | RecordType) -> SexprList:
    if isinstance(kind, EnumType):
        return form("enum", quoted(kind.name), *map(quoted, kind.members))
    fields = [form(quoted(name), type_node(inner)) for name, inner in kind.fields]
    return form("record", quoted(kind.name), *fields)


def _variable(variable: nodes.Variable) -> SexprList:
    plain = variable.durability is nodes.Durability.PLAIN
    durability = [] if plain else [variable.durability.value]
    value = _expr(variable.initial)
    return form("variable", quoted(variable.name), type_node(variable.type), *durability, value)


def _action(action: nodes.Action) -> SexprList:
    parameters = [form(quoted(item.name), type_node(item.type)) for item in action.parameters]
    body = _statements(action.body)
    return form("action", quoted(action.name), action.kind.value, form(*parameters), *body)


def _property(item: nodes.Property, word: str = "property") -> SexprList:
    by = [form("by", *map(quoted, item.by))] if item.by else []
    when = [form("when", _expr(item.when))] if item.when is not None else []
    parameters = [form(quoted(one.name), type_node(one.type)) for one in item.parameters]
    options = [form("for", *parameters)] if parameters else []
    options += [*by, *when]
    options += [form("assuming", *map(quoted, item.fairness))] if item.fairness else []
    options += [form("faults_stop")] if item.faults_stop else []
    options += [form("once", quoted(item.once_name), _expr(item.once))] if item.once else []
    options += [form("ranking", *map(_expr, item.ranking))] if item.ranking else []
    options += map(_atom, item.atoms)
    options += [form("formula", _formula(formula)) for formula in item.formulas]
    return form(word, quoted(item.name), item.kind.value, *options, _expr(item.predicate))


def _atom(atom: nodes.Atom) -> SexprList:
    parameters = [form(quoted(one.name), type_node(one.type)) for one in atom.parameters]
    kind = Operator.ACTION if atom.of_steps else Operator.PREDICATE
    steps = []
    if atom.steps is not None:
        arguments = (form(quoted(name), _expr(value)) for name, value in atom.steps.arguments)
        steps = [form(*map(quoted, atom.steps.actions)), form(*arguments)]
    return form("atom", kind.value, form(*parameters), _expr(atom.predicate), *steps)


def _formula(formula: Formula) -> SexprList:
    word = formula.operator.name.lower()
    if formula.is_literal:
        return form("not" if formula.is_negated else "is", word, *map(str, formula.atom))
    return form(word, *map(_formula, formula.parts))


def _fairness(item: nodes.Fairness) -> SexprList:
    per = "each" if item.per is None else form(*map(quoted, item.per))
    word = "strong_fairness" if item.strong else "weak_fairness"
    step = [] if item.step is None else [_action(item.step)]
    return form(word, quoted(item.name), per, *map(quoted, item.actions), *step)


def _refinement(item: nodes.Refinement) -> SexprList:
    mapping = [_expr(expr) for expr in item.mapping]
    return form("refinement", quoted(item.name), _spec(item.abstract), *mapping)


# --- Expressions ---------------------------------------------------------------------------------


def _expr(expr: nodes.Expr) -> Node:
    match expr:
        case nodes.Const():
            return _constant(expr)
        case nodes.Local(_, name):
            return SexprAtom(quoted(name))
        case nodes.Var(_, name, after):
            return SexprAtom(f"{'after' if after else 'self'}.{name}")
        case nodes.Apply():
            kinds = [arg.type for arg in expr.args]
            natural = natural_type(expr.op, kinds, expr.name)
            notes = _annotation(expr.type, natural)
            notes += [SexprAtom(f"@{quoted(expr.label)}")] if expr.label else []
            notes += [SexprAtom(quoted(expr.name))] if expr.name else []
            return form(expr.op.value, *notes, *map(_expr, expr.args))
        case nodes.Comprehension():
            return _comprehension(expr)
        case nodes.Do():
            notes = _annotation(expr.type, expr.result.type)
            return form("do", *notes, form(*_statements(expr.body)), _expr(expr.result))
    assert_never(expr)


def _annotation(declared: Type, natural: Type | None) -> list[Node]:
    """`:TYPE`, in two nodes where the type is a list."""
    if declared == natural:
        return []
    kind = type_node(declared)
    return [SexprAtom(f":{kind.text}")] if isinstance(kind, SexprAtom) else [SexprAtom(":"), kind]


def _constant(expr: nodes.Const) -> Node:
    match expr.type, expr.value:
        case BoolType(), value:
            return SexprAtom("#true" if value else "#false")
        case EnumType("str"), str(text):
            return form("const", string_word(text), type_node(expr.type))
        case EnumType(name), value:
            return SexprAtom(f"{name}::{value}")
        case IntType(low, high), value if low == high:
            return SexprAtom(str(value))
        case IntType() | NodeType(), value:
            return form("const", str(value), type_node(expr.type))
    return form("none", type_node(expr.type))


def _comprehension(expr: nodes.Comprehension) -> SexprList:
    sources = [binder.source.type for binder in expr.binders]
    default = None if expr.default is None else expr.default.type
    natural = natural_fold_type(expr.fold, sources, expr.body.type, default)
    binders = form(*map(_binder, expr.binders))
    ending = [] if expr.default is None else [_expr(expr.default)]
    notes = _annotation(expr.type, natural)
    return form(f"fold.{expr.fold.value}", *notes, binders, _expr(expr.body), *ending)


def _binder(binder: nodes.Binder) -> SexprList:
    condition = [] if binder.condition is None else [_expr(binder.condition)]
    return form(quoted(binder.name), _expr(binder.source), *condition)


# --- Statements ----------------------------------------------------------------------------------


def _statements(body: Iterable[nodes.Stmt]) -> list[Node]:
    return [_statement(stmt) for stmt in body]


def _statement(stmt: nodes.Stmt) -> SexprList:
    match stmt:
        case nodes.Assign(place, value):
            return form("assign", _place(place), _expr(value))
        case nodes.Mutate(change, place, args):
            return form(f"{change.value}!", _place(place), *map(_expr, args))
        case nodes.Bind(name, kind, value):
            notes = _annotation(kind, value.type)
            return form("bind", quoted(name), *notes, _expr(value))
        case nodes.Require(condition, beyond=beyond):
            notes = [SexprAtom(quoted(beyond))] if beyond else []
            return form("require", _expr(condition), *notes)
        case nodes.If(condition, then, orelse):
            arms = [form("then", *_statements(then))]
            if orelse:
                arms.append(form("else", *_statements(orelse)))
            return form("if", _expr(condition), *arms)
        case nodes.For(binder, body):
            return form("for", _binder(binder), *_statements(body))
        case nodes.Choose(binder):
            return form("choose", _binder(binder))
    assert_never(stmt)


def _place(place: nodes.Path) -> Node:
    variable = f"self.{place.var}"
    if not place.steps:
        return SexprAtom(variable)
    steps = [
        form("key", _expr(step.key))
        if isinstance(step, nodes.Key)
        else form("index", _expr(step.index))
        for step in place.steps
    ]
    return form("place", variable, *steps)
