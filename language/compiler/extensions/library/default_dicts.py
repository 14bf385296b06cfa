"""Makes the reads of a `defaultdict` insert their keys.

Expressions of the IR are pure, so each statement is preceded by stores that follow its short
circuits. That is exact unless the same statement also looks at the keys, which is refused. A
property works on a copy of the state: its insertions are dropped.
"""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any, TypeVar

from quorate.language.base.diagnostics import Code
from quorate.language.declare.dict_families import family_of
from quorate.language.declare.members import AnnotationError
from quorate.language.ir import dicts
from quorate.language.ir.analysis.definedness import KnownFacts, reads
from quorate.language.ir.nodes import (
    Action,
    Apply,
    Assign,
    Bind,
    Binder,
    Comprehension,
    Do,
    Expr,
    Fold,
    For,
    If,
    Index,
    Key,
    Local,
    Mutate,
    Op,
    Path,
    Refinement,
    Require,
    SourceSpan,
    Stmt,
    Var,
)
from quorate.language.ir.types import BOOL, DictType, SeqType, Type, is_subtype
from quorate.language.ir.walk import (
    bare,
    children,
    find,
    locals_bound,
    parts_of,
    rewritten,
    statements_of,
)
from quorate.language.schema.dict_annotations import as_initial
from quorate.language.syntax.scopes import assigned_names

from ...core import construct
from ...core.builder import Builder
from ...core.ir_paths import path_of, store_of
from ...core.typing_rules import has_default
from ...dispatch import hooks
from ...dispatch.tables import FUNCTIONS
from ...values import dict_making

N = TypeVar("N")

_TWO_NAMES = "this one may have another name"


@hooks.insert_defaults.register
def inserting(body: Builder, root: N) -> N:
    """A translated unit with the insertions that its reads make."""
    shared = frozenset(_shared(root))

    def scope(node: Do) -> Do:
        inner = _DefaultDictInserts(body, _bound(node.body), shared)
        made = inner.block(node.body, KnownFacts())
        return replace(node, body=(*made, *inner.before([node.result], KnownFacts())))

    made: Any = rewritten(root, Do, scope)
    state = frozenset(f"self.{name}" for name in body.shape.variables)
    if isinstance(made, Action | tuple):
        stmts = made.body if isinstance(made, Action) else made
        stmts = _DefaultDictInserts(body, state | _bound(stmts), shared).block(stmts, KnownFacts())
        made = replace(made, body=stmts) if isinstance(made, Action) else stmts
    else:
        values = made.mapping if isinstance(made, Refinement) else [made]
        _DefaultDictInserts(body, state, shared, kept=False).before(values, KnownFacts())
    return made  # type: ignore[no-any-return]


def _bound(stmts: Sequence[Stmt]) -> frozenset[str]:
    return frozenset(one.name for one in statements_of(stmts) if isinstance(one, Bind))


def _shared(root: object) -> set[str]:
    """The variables and locals whose defaultdicts may have another name."""
    read = {node.name for node in parts_of(root) if isinstance(node, Local)}
    returns = {id(one) for node in find(root, Do) for one in _returns(node, node.body)}
    shared: set[str] = set()
    moves: list[tuple[str, str]] = []  # A helper's own dict, and the name that it has next.
    for node in parts_of(root):
        if isinstance(node, Binder) and has_default(node.type):
            shared.add(node.name)
        elif isinstance(node, Bind) and node.name in read and has_default(node.type):
            value = bare(node.value)
            new = getattr(value, "op", None) in (Op.RECORD, Op.WITH)
            source = _own_result(value) or (value if id(node) in returns else None)
            if isinstance(source, Local) and _is_flat(source.type):
                moves.append((source.name, node.name))
            elif not (new or getattr(value, "name", "") == dicts.COPY):
                shared |= {node.name, *reads(path_of(value)[0])}
    stores = (one for one in parts_of(root) if moves and isinstance(one, Assign | Mutate))
    stored = {name for one in stores for name in _observed(one)}
    while more := {new for old, new in moves if old in shared or old in stored} - shared:
        shared |= more
    return shared


def _is_flat(kind: Type) -> bool:
    return isinstance(kind, DictType) and not has_default(kind.value)


def _own_result(value: Expr) -> Local | None:
    """The local that holds the result of a helper, if it is gone afterwards."""
    if isinstance(value, Do) and isinstance(result := bare(value.result), Local):
        return result if result.name in _bound(value.body) else None
    return None


def _returns(scope: Do, stmts: Sequence[Stmt]) -> Iterator[Bind]:
    """The statements with which a helper ends by returning one of its locals."""
    match stmts:
        case [*_, If(_, then, orelse)]:
            yield from (*_returns(scope, then), *_returns(scope, orelse))
        case [*_, Bind(name, _, value) as last] if isinstance(source := bare(value), Local):
            own = source.name in _bound(scope.body)
            if own and name == getattr(_own_result(scope), "name", ""):
                yield last


def _observed(node: object) -> Iterator[str]:
    """The names of the defaultdicts of which a tree uses more than single values."""
    if isinstance(node, Apply) and node.op in (Op.GET, Op.WITH) and node.name != dicts.SLOT:
        root, steps = path_of(node.args[0])
        if isinstance(root, Var | Local):
            yield from reads(root) if node.op is Op.GET and has_default(node.type) else ()
            yield from _observed((*steps, *node.args[1:]))
            return
    if isinstance(node, Var | Local) and has_default(node.type):
        yield from reads(node)
    for child in children(node):
        yield from _observed(child)


def _kept(value: Expr) -> Iterator[str]:
    """The names of the defaultdicts that a stored value is, or holds, in Python."""
    match value:
        case Var() | Local() if has_default(value.type):
            yield from reads(value)
        case Apply(op=Op.COERCE | Op.NARROW | Op.IF, args=args):
            yield from (name for one in args for name in _kept(one))
        case Apply(op=Op.GET | Op.AT) if has_default(value.type):
            root = path_of(value)[0]
            yield from reads(root) if isinstance(root, Local) else ()
        case Do(_, stmts, result) if has_default(value.type):
            built = (one.value for one in statements_of(stmts) if isinstance(one, Bind))
            yield from (name for one in (*built, result) for name in _kept(one))
        case Comprehension() if has_default(value.type):
            yield from _kept(value.body)
        case Apply(args=args) if has_default(value.type):  # An operand of its own type is copied.
            copied = (isinstance(one, Var | Local) and one.type == value.type for one in args)
            for one, is_copied in zip(args, copied, strict=True):
                yield from () if is_copied else _kept(one)


class _DefaultDictInserts:
    """The insertions into the `owned` names, written as in `reads`."""

    def __init__(
        self, body: Builder, owned: frozenset[str], shared: frozenset[str], *, kept: bool = True
    ) -> None:
        self.body = body
        self.owned = owned
        self.shared = shared
        self.kept = kept
        self.found: list[tuple[str, SourceSpan | None]] = []
        self.twins: frozenset[tuple[str, str]] = frozenset()  # names that a store gave one dict
        self.stale: frozenset[tuple[str, SourceSpan | None]] = frozenset()  # locals that miss a key
        self.complete: list[Expr] = []  # the folds that stop early only if the step is disabled

    def refuse(self, reason: str, span: SourceSpan | None) -> None:
        if not self.body.sink.all():
            message = f"reading a defaultdict inserts the key, and {reason}"
            advice = "write `.get(key, default)`, which inserts nothing"
            self.body.sink.error(Code.EFFECT, message, span, advice)

    def apart(self, since: int, tree: object, what: str) -> None:
        """Refuse the recent insertions into a dict whose keys a tree looks at."""
        for name, span in self.found[since:]:
            if name in _observed(tree):
                self.refuse(f"the same {what} looks at its keys", span)

    def before(self, values: Sequence[Expr], known: KnownFacts) -> list[Stmt]:
        """The insertions of the operands of one statement."""
        since = len(self.found)
        made = [stmt for value in values for stmt in self.of(value, known)]
        self.apart(since, tuple(values), "statement" if self.kept else "property")
        for name, span in sorted(self.stale, key=str):
            if any(name in _observed(value) for value in values):
                self.refuse(_TWO_NAMES, span)
        return made

    def follow(self, stmt: Stmt) -> None:
        """Note the second names that a statement gives, and those that it takes away."""
        name, steps, value = store_of(stmt)
        values = stmt.args if isinstance(stmt, Mutate) else [value] if value else []
        if value and not steps and name not in reads(value):
            self.twins = frozenset(pair for pair in self.twins if name not in pair)
            self.stale = frozenset(pair for pair in self.stale if pair[0] != name)
        others = {one for part in values for one in _kept(part)} & self.owned
        others |= {other for own, other in self.twins if own in others - {name}}
        for other in others - {name}:
            self.twins |= {(name, other), (other, name)}

    def block(self, stmts: Sequence[Stmt], known: KnownFacts) -> tuple[Stmt, ...]:
        out: list[Stmt] = []
        for stmt in stmts:
            out += self.statement(stmt, known)
            known = _behind(known, (stmt,))
        return tuple(out)

    def rounds(self, stmts: Sequence[Stmt], known: KnownFacts) -> tuple[Stmt, ...]:
        """The body of a loop, which meets the second names of its earlier rounds."""
        while True:
            twins = self.twins
            stale = self.stale
            made = self.block(stmts, known)
            self.twins = self.twins | twins
            self.stale = self.stale | stale
            if (twins, stale) == (self.twins, self.stale):
                return made

    def statement(self, stmt: Stmt, known: KnownFacts) -> list[Stmt]:
        match stmt:
            case If(test, then, orelse):
                first = self.before([test], known)
                twins = self.twins
                stale = self.stale
                then = self.block(then, known.after(test, True))
                twins, stale, self.twins, self.stale = self.twins, self.stale, twins, stale
                orelse = self.block(orelse, known.after(test, False))
                self.twins = self.twins | twins
                self.stale = self.stale | stale
                return [*first, replace(stmt, then=then, orelse=orelse)]
            case For(binder, inner):
                first = self.before([binder.source], known)
                since = len(self.found)
                if binder.condition is not None:
                    inner = (If(binder.condition, inner),)
                    binder = replace(binder, condition=None)
                inner = self.rounds(inner, _behind(known.within(binder), inner))
                if not _is_ordered(binder):
                    self.apart(since, stmt, "loop")
                return [*first, For(binder, inner, stmt.span)]
            case Require(test):
                self.complete += _complete(test, True)
        name, steps, value = store_of(stmt)
        if isinstance(stmt, Mutate) and name in _observed(stmt.args):
            self.refuse("the same statement looks at its keys", stmt.span)
        values = [one for one in children(getattr(stmt, "binder", stmt)) if isinstance(one, Expr)]
        first = self.before([*steps, *values] if value is None else [value, *steps], known)
        self.follow(stmt)
        return [*(one for one in first if not steps or store_of(one)[:2] != (name, steps)), stmt]

    def of(self, expr: Expr, known: KnownFacts) -> list[Stmt]:
        """Statements that insert what the evaluation of an expression does."""
        match expr:
            case Apply(op=Op.AND | Op.OR, args=(first, _, *_)):
                test = first if expr.op is Op.AND else construct.negation(first)
                others = replace(expr, args=expr.args[1:])
                return [*self.of(first, known), *self.under(test, others, known)]
            case Apply(op=Op.IF, args=(test, then, orelse)):
                made = [*self.of(test, known), *self.under(test, then, known)]
                return [*made, *self.under(construct.negation(test), orelse, known)]
            case Apply():
                made = [stmt for arg in expr.args for stmt in self.of(arg, known)]
                return [*made, *self.read(expr, known)]
            case Comprehension():
                return self.fold(expr, known)
            case Do(_, stmts, result):
                since = len(self.found)
                made = [*self.block(stmts, known), *self.of(result, known.behind(stmts))]
                return [If(construct.truth(True), tuple(made))] if self.found[since:] else []
        return []

    def under(self, test: Expr, expr: Expr, known: KnownFacts) -> list[Stmt]:
        made = self.of(expr, known.after(test, True))
        return [If(test, tuple(made), span=expr.span)] if made else []

    def read(self, expr: Apply, known: KnownFacts) -> list[Stmt]:
        if not dicts.is_item(expr, "defaultdict"):
            return []
        root, steps = path_of(expr)
        if known.is_of(known.plain(dicts.slot(*expr.args)), "", True):
            return []
        if not isinstance(root, Var | Local) or reads(root) & self.shared:
            self.refuse(_TWO_NAMES, expr.span)
            return []
        (name,) = reads(root)
        if name not in self.owned:
            return []
        self.found.append((name, expr.span))
        others = {other for own, other in self.twins if own == name}
        if any(other.startswith("self.") for other in others):
            self.refuse(_TWO_NAMES, expr.span)
        self.stale |= {(other, expr.span) for other in others}
        if isinstance(root, Var):
            place = Path(root.name, _steps(expr), expr.type, expr.span)
            return [Assign(place, expr, expr.span)]
        value: Expr = expr
        inner: Expr = expr
        while isinstance(inner, Apply) and inner.op is Op.GET:
            value = dicts.stored(inner.args[0], inner.args[1], value)
            inner = inner.args[0]
        if inner is not root or not is_subtype(steps[-1].type, dicts.type_of(expr.args[0]).key):
            self.refuse("this one is inside another value", expr.span)
        return [Bind(name, root.type, value, expr.span)]

    def fold(self, expr: Comprehension, known: KnownFacts) -> list[Stmt]:
        """Run the rounds of a comprehension as loops. `any` and `all` stop at their answer."""
        unit = self.body.unit
        going = Local(BOOL, unit.fresh("going"))
        stops = expr.fold in (Fold.ANY, Fold.ALL)
        value = construct.negation(expr.body) if expr.fold is Fold.ANY else expr.body
        rounds: Stmt = Bind(going.name if stops else unit.fresh("element"), value.type, value)
        for binder in reversed(expr.binders):
            rounds = rounds if binder.condition is None else If(binder.condition, (rounds,))
            rounds = If(going, (rounds,)) if stops else rounds
            rounds = For(replace(binder, condition=None), (rounds,), expr.span)
        first = self.of(expr.default, known) if expr.default else []
        start = len(self.found)
        source = self.of(expr.binders[0].source, known)
        since = 2 * len(self.found) - start  # The loop finds those of its source again.
        made = self.statement(rounds, known)
        if not self.found[since:]:
            return [*first, *source]
        partial = stops and not any(one is expr for one in self.complete)
        if partial and self.kept and not all(map(_is_ordered, expr.binders)):
            self.refuse("the order of a set decides which keys are read", self.found[-1][1])
        return [*first, Bind(going.name, BOOL, construct.truth(True)), *made]


def _complete(test: Expr, outcome: bool) -> Iterator[Expr]:
    """The `all` and `any` in a test that have run to their end if it has this outcome."""
    match test:
        case Apply(op=Op.NOT, args=(inner,)):
            yield from _complete(inner, not outcome)
        case Apply(op=op, args=args) if op is (Op.AND if outcome else Op.OR):
            yield from (fold for one in args for fold in _complete(one, outcome))
        case Apply(op=Op.AND | Op.OR, args=(first, Comprehension(body=Apply() as each) as rest)):
            # The test of all elements from `early_stops.py`, which never has this outcome.
            fold, op = (Fold.ANY, Op.AND) if outcome else (Fold.ALL, Op.OR)
            fixed = construct.is_false if outcome else construct.is_true
            if (rest.fold, each.op) == (fold, op) and fixed(each.args[-1]):
                yield from (*_complete(first, outcome), rest)
        case Comprehension(fold=fold) if fold is (Fold.ALL if outcome else Fold.ANY):
            yield test


def _steps(expr: Expr) -> tuple[Key | Index, ...]:
    """The steps from a variable to one of its parts."""
    if not isinstance(expr, Apply):
        return ()
    outer = _steps(expr.args[0])
    own = path_of(expr)[1][len(outer) :]
    return (*outer, *(Index(one) if expr.op is Op.AT else Key(one) for one in own))


def _is_ordered(binder: Binder) -> bool:
    source = binder.source
    return isinstance(source.type, SeqType) or getattr(source, "op", None) in (Op.DOMAIN, Op.RANGE)


def _behind(known: KnownFacts, stmts: tuple[Stmt, ...]) -> KnownFacts:
    """The facts that survive statements. A store at a key removes no key."""
    for stmt in statements_of(stmts):
        name, steps, value = store_of(stmt)
        removes = value is not None and (dicts.is_absent(value) or has_default(value.type))
        slots = (fact[0] for fact in known.kinds)
        keyed = any(name in reads(step) for slot in slots for step in path_of(slot)[1])
        if not steps or removes or keyed:
            known = known.without([name, *locals_bound(getattr(stmt, "binder", None))])
    return known


@FUNCTIONS.entry(defaultdict)
def _defaulting(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    read = {part.id for part in ast.walk(node) if isinstance(part, ast.Name)}
    local = read & {*body.names, *assigned_names(body.node)}
    advice = "write `defaultdict(int)`, `defaultdict(set)` or `defaultdict(lambda: 1)`"
    if len(node.args) != 1 or node.keywords or local:
        body.fail(Code.CALL, "defaultdict() takes a factory of a constant here", node, advice)
    scope = {name: found.value for name in read if (found := body.global_value(name))}
    try:
        made = eval(ast.unparse(node), scope)
        family, default = family_of(made)
    except (AnnotationError, NameError, TypeError, AttributeError) as error:
        body.fail(Code.CALL, f"defaultdict(): {error}", node, advice)
    hint = dict_making.wanted_type(expected)
    return dict_making.with_default(body, family, default, hint and as_initial(hint, made), node)
