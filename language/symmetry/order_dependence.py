"""Finds code whose meaning may depend on the order of interchangeable nodes.

A renaming of interchangeable nodes turns each state into another one. Every operator of the IR
gives the renamed value for renamed values, so a spec treats both states alike, unless it takes the
elements of a set one after the other. `dependences` finds the places where that may show:

1. loops whose rounds do not commute (`ir/analysis/commutativity.py`, `unordered_lists.py`);
2. `any` and `all` that may stop before an element for which their condition has no value: with the
   nodes in another order, the run would end there.

What it does not name is proved to be symmetric. What it names may be symmetric all the same. The
start need not be: where a run begins makes no difference to whether two states are alike.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Iterable, Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property, lru_cache, partial
from typing import Literal, NamedTuple

from ..base.attributes import replaced
from ..evaluation.traps import TOO_MANY_ORDERS
from ..ir import nodes
from ..ir.analysis.commutativity import LoopOrderAnalysis, LoopOrderHazard
from ..ir.analysis.definedness import KnownFacts, defined
from ..ir.analysis.order_conditions import CommuteCondition, commute_condition
from ..ir.dicts import unencoded
from ..ir.types import NodeType, SeqType, Type
from ..ir.walk import children, locals_read, types_of
from .total_dicts import assuming, full_keys
from .unordered_lists import UnorderedLists

_Later = Callable[[], frozenset[str]]
"""The locals that are read later on, to be asked for: few statements want to know."""

_Root = nodes.Action | nodes.Expr

_LEAVES = (nodes.Const, nodes.Local, nodes.Var)
_EITHER = frozenset({True, False})
_TRUE = frozenset({True})


class SpecUnit(NamedTuple):
    """An action, the predicate of a property, or, without a name, the constraint or all."""

    kind: Literal["action", "property", "constraint", "spec"]
    name: str = ""


@dataclass(frozen=True)
class SymmetryBreak:
    """A place that may depend on the order of the nodes of `sorts`.

    `loop` is the loop whose rounds do not commute, for the reason in `trouble`; None where the
    value of a condition may be missing. `of_step`: it is part of a step, in which one may choose.
    `claim`: where it is true of the elements, there is no dependence. `unit` is None in a
    refinement and in a claim about what follows a state.
    """

    sorts: frozenset[str]
    span: nodes.SourceSpan | None
    loop: nodes.For | None = None
    trouble: LoopOrderHazard | None = None
    of_step: bool = False
    claim: CommuteCondition | None = None
    unit: SpecUnit | None = None


@lru_cache(maxsize=1024)
def symmetric_sorts(kind: Type) -> frozenset[str]:
    """The sorts of interchangeable nodes that values of a type have in them."""
    found = (part.sort for part in types_of((kind,)) if isinstance(part, NodeType))
    return frozenset(sort.name for sort in found if not sort.ordered and sort.size > 1)


def dependences(spec: nodes.SpecIR, *, lists_as_bags: bool = True) -> list[SymmetryBreak]:
    """All places that may depend on the order of interchangeable nodes."""
    return list(_SpecAnalysis(spec, lists_as_bags).breaks())


@dataclass
class _SpecAnalysis:
    """Takes each unit of a spec through the rules, from the cheapest on."""

    spec: nodes.SpecIR
    lists_as_bags: bool

    @cached_property
    def _full_keys(self) -> dict[str, list[Type]]:
        return full_keys(self.spec)

    def breaks(self) -> Iterator[SymmetryBreak]:
        spec = self.spec
        for action in spec.actions:
            yield from self._of_unit(action, SpecUnit("action", action.name))
        if spec.constraint is not None:
            yield from self._of_unit(spec.constraint, SpecUnit("constraint"))
        for item in spec.properties:
            claim = item.kind in (nodes.PropertyKind.ALWAYS, nodes.PropertyKind.STEP)
            unit = None if needs_graph(item) else SpecUnit("property", item.name)
            yield from self._of_unit(item.predicate, unit, _TRUE if claim else _EITHER)
            for condition in (item.when, item.once, *(atom.predicate for atom in item.atoms)):
                if condition is not None:
                    yield from self._of_unit(condition, None)
        for refinement in spec.refinements:
            for value in refinement.mapping:
                yield from self._beside_bags(_breaks_in(value, _EITHER), value, _EITHER)
            # Only what is evaluated in states of this spec can be watched there.
            for found in _SpecAnalysis(refinement.abstract, self.lists_as_bags).breaks():
                yield replace(found, claim=None, unit=None)

    def _of_unit(
        self, root: _Root, unit: SpecUnit | None, wanted: frozenset[bool] = _EITHER
    ) -> list[SymmetryBreak]:
        """Search an action or a predicate, if possible as it was before its dicts were encoded."""
        plain = unencoded(root)
        found = _breaks_in(plain, wanted)
        if found and plain is not root:
            plain = assuming(plain, self._full_keys)
            found = _unwatched(_breaks_in(plain, wanted))
            # Only loops that are compiled can be watched.
            if found and _are_watched(encoded := _breaks_in(root, wanted)):
                found = encoded
        return [replace(place, unit=unit) for place in self._beside_bags(found, plain, wanted)]

    def _beside_bags(
        self, found: list[SymmetryBreak], root: _Root, wanted: frozenset[bool]
    ) -> list[SymmetryBreak]:
        """The breaks of a unit that remain if the lists that it uses as bags have no order."""
        if not found or not self.lists_as_bags:
            return found
        remaining = _breaks_in(root, wanted, UnorderedLists(root, _unordered))
        return found if remaining and _are_watched(found) else _unwatched(remaining)


def needs_graph(claim: nodes.Property) -> bool:
    """True for a claim that is judged on the graph of all states, after the search."""
    return claim.kind.of_runs or claim.kind is nodes.PropertyKind.ALWAYS_POSSIBLE


def _breaks_in(
    root: _Root, wanted: frozenset[bool], lists: UnorderedLists | None = None
) -> list[SymmetryBreak]:
    search = _AsymmetryFinder(of_step=isinstance(root, nodes.Action), lists=lists)
    search.root(root.body if isinstance(root, nodes.Action) else root, wanted)
    return search.found


def _are_watched(found: Iterable[SymmetryBreak]) -> bool:
    return all(place.claim for place in found)


def _unwatched(found: Iterable[SymmetryBreak]) -> list[SymmetryBreak]:
    return [replace(place, claim=None) for place in found]


@dataclass
class _AsymmetryFinder:
    """Goes through all that is evaluated. `wanted`, of a condition: the answers that have to stay
    the same under renaming. An invariant that is False ends the search anyway.
    """

    found: list[SymmetryBreak] = field(default_factory=list)
    _matter: dict[int, bool] = field(default_factory=dict)
    of_step: bool = False
    lists: UnorderedLists | None = None

    def _sorts(self, binder: nodes.Binder) -> frozenset[str]:
        return _unordered(binder) if self.lists is None else self.lists.sorts(binder)

    def root(
        self, tree: tuple[nodes.Stmt, ...] | nodes.Expr, wanted: frozenset[bool] = _EITHER
    ) -> None:
        if isinstance(tree, tuple):
            self.block(tree, KnownFacts(), frozenset)
        else:
            self.value(tree, KnownFacts(), wanted)

    # --- Statements ---

    def block(self, body: tuple[nodes.Stmt, ...], known: KnownFacts, later: _Later) -> KnownFacts:
        last = max((i for i, stmt in enumerate(body) if self._matters(stmt)), default=-1)
        for position, stmt in enumerate(body[: last + 1]):
            known = self.statement(stmt, known, partial(_after, body[position + 1 :], later))
        return known

    def statement(self, stmt: nodes.Stmt, known: KnownFacts, later: _Later) -> KnownFacts:
        match stmt:
            case nodes.Assign(place, value):
                self.value(value, known)
                self._steps(place.steps, known)
                return known.changed(place.var)
            case nodes.Mutate(_, place, args):
                self._steps(place.steps, known)
                for arg in args:
                    self.value(arg, known)
                return known.changed(place.var)
            case nodes.Bind(name, _, value):
                self.value(value, known)
                return known.bound(name, value)
            case nodes.Require(condition):
                self.value(condition, known)
                return known.after(condition, True)
            case nodes.If(condition, then, orelse):
                self.value(condition, known)
                for arm, truth in ((then, True), (orelse, False)):
                    self.block(arm, known.after(condition, truth), later)
                return known.behind((*then, *orelse))
            case nodes.For():
                return self._loop(stmt, known, later)
            case nodes.Choose(binder):
                self._binder(binder, known)
                return known.without([binder.name])

    def _steps(self, steps: Iterable[nodes.Key | nodes.Index], known: KnownFacts) -> None:
        for step in steps:
            self.value(step.key if isinstance(step, nodes.Key) else step.index, known)

    def _loop(self, loop: nodes.For, known: KnownFacts, later: _Later) -> KnownFacts:
        binder = loop.binder
        sorts = self._sorts(binder)
        again = partial(_after, loop.body, later)
        if sorts and not _feeds_trials(loop):
            carried = again()
            judged = loop if self.lists is None else self.lists.with_unions(loop)
            trouble = LoopOrderAnalysis(judged, carried, known).trouble()
            if trouble is not None:
                claim = None if trouble.surely else commute_condition(loop, carried, known)
                span = trouble.span or loop.span
                self.found.append(SymmetryBreak(sorts, span, loop, trouble, self.of_step, claim))
        return self._rounds(loop, known, again)

    def _rounds(self, loop: nodes.For, known: KnownFacts, later: _Later) -> KnownFacts:
        self._binder(loop.binder, known)
        known = known.behind(loop.body)
        self.block(loop.body, known.within(loop.binder), later)
        return known

    def _binder(self, binder: nodes.Binder, known: KnownFacts) -> None:
        self.value(binder.source, known)
        if binder.condition is not None:
            self.value(binder.condition, known.without([binder.name]))

    # --- Expressions ---

    def _is_subject(self, node: object) -> bool:
        """True for a loop or a quantifier over interchangeable nodes."""
        if isinstance(node, nodes.Comprehension):
            return node.fold in (nodes.Fold.ANY, nodes.Fold.ALL) and any(
                map(self._sorts, node.binders)
            )
        return isinstance(node, nodes.For) and bool(self._sorts(node.binder))

    def _matters(self, node: object) -> bool:
        if isinstance(node, _LEAVES):
            return False
        if id(node) not in self._matter:
            here = self._is_subject(node)
            self._matter[id(node)] = here or any(map(self._matters, children(node)))
        return self._matter[id(node)]

    def value(self, expr: nodes.Expr, known: KnownFacts, wanted: frozenset[bool] = _EITHER) -> None:
        if not self._matters(expr):
            return
        match expr:
            case nodes.Apply(op=nodes.Op.NOT, args=(inner,)):
                self.value(inner, known, frozenset(not answer for answer in wanted))
            case nodes.Apply(op=nodes.Op.AND | nodes.Op.OR as op, args=args):
                plain = op is nodes.Op.AND
                # Where only this answer counts, every operand has given it.
                each = wanted if wanted == frozenset({plain}) else _EITHER
                for arg in args:
                    self.value(arg, known, each)
                    known = known.after(arg, plain)
            case nodes.Apply(op=nodes.Op.IF, args=(test, then, orelse)):
                self.value(test, known)
                self.value(then, known.after(test, True), wanted)
                self.value(orelse, known.after(test, False), wanted)
            case nodes.Apply(op=nodes.Op.CHECK, args=(claim,)):
                self.value(claim, known, _TRUE)
            case nodes.Apply(args=args):
                for arg in args:
                    self.value(arg, known)
            case nodes.Comprehension():
                self._fold(expr, known, wanted)
            case nodes.Do(_, body, result):
                with replaced(self, "of_step", False):
                    known = self.block(body, known, partial(locals_read, result))
                    self.value(result, known, wanted)

    def _fold(self, expr: nodes.Comprehension, known: KnownFacts, wanted: frozenset[bool]) -> None:
        stops = {nodes.Fold.ANY: True, nodes.Fold.ALL: False}.get(expr.fold)
        each = _EITHER
        if stops is not None and stops not in wanted:
            each = wanted
        elif stops is not None:
            self._may_stop(expr, known)
        if expr.default is not None:
            self.value(expr.default, known)
        for binder in expr.binders:
            self._binder(binder, known)
            known = known.within(binder)
        self.value(expr.body, known, each)

    def _may_stop(self, expr: nodes.Comprehension, known: KnownFacts) -> None:
        sorts = frozenset().union(*map(self._sorts, expr.binders))
        if sorts and not _each_defined(expr, known):
            self.found.append(SymmetryBreak(sorts, expr.span, of_step=self.of_step))


@dataclass
class _LoopCollector(_AsymmetryFinder):
    """Collects every loop with its context, and judges none."""

    loops: list[tuple[nodes.For, frozenset[str], KnownFacts]] = field(default_factory=list)

    def _is_subject(self, node: object) -> bool:
        return isinstance(node, nodes.For)

    def _loop(self, loop: nodes.For, known: KnownFacts, later: _Later) -> KnownFacts:
        again = partial(_after, loop.body, later)
        self.loops.append((loop, again(), known))
        return self._rounds(loop, known, again)


def loops_in(
    root: tuple[nodes.Stmt, ...] | nodes.Expr,
) -> list[tuple[nodes.For, frozenset[str], KnownFacts]]:
    """Each loop, with the locals that its rounds carry and the facts before it."""
    search = _LoopCollector()
    search.root(root)
    return search.loops


@dataclass
class _QuantifierCollector(_AsymmetryFinder):
    """Collects the quantifiers for `doubtful_stops`."""

    binders: Container[str] = ()
    doubtful: list[nodes.Comprehension] = field(default_factory=list)

    def _is_subject(self, node: object) -> bool:
        return isinstance(node, nodes.Comprehension) and any(
            b.name in self.binders for b in node.binders
        )

    def _loop(self, loop: nodes.For, known: KnownFacts, later: _Later) -> KnownFacts:
        return self._rounds(loop, known, later)

    def _may_stop(self, expr: nodes.Comprehension, known: KnownFacts) -> None:
        if self._is_subject(expr) and not _each_defined(expr, known):
            self.doubtful.append(expr)


def doubtful_stops(
    root: tuple[nodes.Stmt, ...] | nodes.Expr, binders: Container[str], is_claim: bool
) -> list[nodes.Comprehension]:
    """Each `any` and `all` with one of some binders that may stop before an element that traps."""
    search = _QuantifierCollector(binders=binders)
    search.root(root, _TRUE if is_claim else _EITHER)
    return search.doubtful


def _unordered(binder: nodes.Binder) -> frozenset[str]:
    """The sorts that decide in which order a binder takes its elements, though they have none."""
    return frozenset() if isinstance(binder.source.type, SeqType) else symmetric_sorts(binder.type)


def _feeds_trials(loop: nodes.For) -> bool:
    """True for a loop that lists its elements only to try all their orders."""
    match loop.body:
        case (nodes.Bind(value=nodes.Apply() as check), _) | (
            nodes.If(then=(nodes.Bind(value=nodes.Apply() as check), _)),
        ):
            return check.label == TOO_MANY_ORDERS
    return False


def _each_defined(expr: nodes.Comprehension, known: KnownFacts) -> bool:
    """True if the conditions and the body cannot trap for any element."""
    first, *others = expr.binders
    bare = known.within(replace(first, condition=None))
    if first.condition is not None and not defined(first.condition, bare):
        return False
    return defined(replace(expr, binders=tuple(others)), known.within(first))


def _after(body: tuple[nodes.Stmt, ...], later: _Later) -> frozenset[str]:
    """The locals that statements may read before they have set them, or that are read later."""
    return later() | frozenset(_exposed(body, set()))


def _exposed(body: Iterable[nodes.Stmt], bound: set[str]) -> Iterator[str]:
    """`bound` gains what is certainly set."""
    for stmt in body:
        match stmt:
            case nodes.If(condition, then, orelse):
                yield from locals_read(condition) - bound
                arms = set(bound), set(bound)
                yield from _exposed(then, arms[0])
                yield from _exposed(orelse, arms[1])
                bound |= arms[0] & arms[1]
            case nodes.For(binder, inner):
                yield from locals_read(binder) - bound
                yield from _exposed(inner, {*bound, binder.name})
            case _:
                yield from locals_read(stmt) - bound
                match stmt:
                    case nodes.Bind(name) | nodes.Choose(nodes.Binder(name)):
                        bound.add(name)
