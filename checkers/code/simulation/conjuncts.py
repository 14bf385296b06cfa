"""A predicate as functions that judge what has changed: some nodes, and no others."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from contextlib import ExitStack
from dataclasses import dataclass, field
from typing import Any, TypeAlias

from quorate.language.evaluation.traps import has_assertions
from quorate.language.ir.nodes import (
    Apply,
    Binder,
    Comprehension,
    Const,
    Expr,
    Fold,
    Local,
    Op,
    Property,
    Var,
)
from quorate.language.ir.types import NodeType
from quorate.language.ir.walk import bare, children, conjuncts, rewritten, state_read
from quorate.language.values.universe import Universe

from .code import PredicateSourceWriter
from .monotonic import is_idle, is_symmetric, outlasts, sequences, stays_true
from .simplifying import plain

State: TypeAlias = Mapping[str, Any]
Judging: TypeAlias = Callable[[State, State, Any], bool]
"""Evaluates a conjunct on the current and previous state, for one node or for all."""


@dataclass(frozen=True)
class PerNodeConjunct:
    """A part of a predicate that is true of all nodes, or of all pairs of nodes, by itself.

    `by_node` are functions that judge it where one node takes part, and the variables that matter
    there; `variables` are all others that it reads: where one of these changes, `whole` judges it.
    """

    whole: Judging
    variables: frozenset[str]
    by_node: tuple[tuple[frozenset[str], Judging], ...] = ()
    idle: bool = False
    """True if it holds on every step that changes nothing it reads."""
    outlasts: bool = False
    """True if appending to sequences preserves it."""


@dataclass
class CheckedSequencePrefixes:
    """The verified prefix lengths of sequences, keyed by the nodes that own them."""

    variables: frozenset[str]
    length: dict[tuple[Any, ...], int] = field(default_factory=dict)

    def cut(self, node: Any, length: int) -> None:
        """The sequence of a node has kept its first `length` elements only."""
        for nodes, checked in self.length.items():
            if node in nodes:
                self.length[nodes] = min(checked, length)


@dataclass
class IncrementalPredicate:
    """The code of a property. Raises UntranslatableExpression where it cannot be written."""

    item: Property
    universe: Universe
    conjuncts: list[PerNodeConjunct] = field(default_factory=list)
    checked: dict[str, CheckedSequencePrefixes] = field(default_factory=dict)

    def __post_init__(self) -> None:
        """Write and compile the functions."""
        self._code = PredicateSourceWriter(self.universe, steps=self.item.kind.of_steps)
        if has_assertions(self.item.predicate):  # Simplifying would drop them as unused.
            whole = rewritten(self.item.predicate, Apply, bare)
            read = frozenset(state_read(whole))
            self.conjuncts.append(PerNodeConjunct(self._function((), whole, None), read))
            return
        for part in conjuncts(plain(self.item.predicate)):
            self.conjuncts.append(self._conjunct(part))

    @property
    def sequences(self) -> frozenset[str]:
        """The variables of whose sequences something is remembered."""
        found = frozenset(self._code.agreements) | frozenset(self._code.kept)
        return found.union(*(one.variables for one in self.checked.values()))

    def begin(self, now: State, before: State, universe: Universe) -> None:
        """Judge another run, whose nodes are those of `universe`."""
        for name, sort in self._code.nodes.items():
            self._code.constants[name] = tuple(universe.nodes[sort])
        for variable, agreements in self._code.agreements.items():
            agreements.begin(now[variable])
        for variable, kept in self._code.kept.items():
            kept.begin(now[variable], before[variable])
        for one in self.checked.values():
            one.length.clear()

    def cut(self, variable: str, node: int, length: int) -> None:
        """The sequence of a node has kept its first `length` elements only."""
        if variable in self._code.agreements:
            self._code.agreements[variable].cut(node, length)
        for one in self.checked.values():
            if variable in one.variables:
                one.cut(node, length)

    def note(self, variable: str, node: int, length: int | None) -> None:
        """In the last step, a sequence has kept so many; None: it has not changed."""
        if variable in self._code.kept:
            self._code.kept[variable].note(node, length)

    def _conjunct(self, part: Expr) -> PerNodeConjunct:
        match part:
            case Comprehension(_, Fold.ALL, binders, body):
                return self._quantified(binders, body)
        read = frozenset(_keyed(part, frozenset())[1])
        return PerNodeConjunct(self._function((), part, None), read, idle=is_idle(part))

    def _quantified(self, binders: tuple[Binder, ...], body: Expr) -> PerNodeConjunct:
        """A part that is true for all values of binders."""
        every = tuple(one for one in binders if _is_over_nodes(one))
        keyed, whole = _keyed((binders, body), frozenset(one.name for one in every))
        if every == binders[:2] and _is_mutual(binders, body):
            every = every[:1]  # each pair is judged from one side only
        by_node = tuple(
            (frozenset(keyed[one.name]), self._function(binders, body, one.name))
            for one in every
            if keyed.get(one.name)
        )
        judging = self._function(binders, body, None)
        lasting = outlasts(Comprehension(self.item.predicate.type, Fold.ALL, binders, body))
        return PerNodeConjunct(judging, frozenset(whole), by_node, is_idle(body), lasting)

    def _function(self, binders: tuple[Binder, ...], body: Expr, fixed: str | None) -> Judging:
        """A function that judges the body for all values of the binders; `fixed` has one only."""
        self._code.variables.clear()
        self._code.lines = []
        self._code.names = {}
        self._loops(binders, body, fixed)
        lines = self._code.lines
        for name in self._code.names.values():
            _read_once(lines, name)
        reads = [
            f"    {name} = {'before' if before else 'now'}[{variable!r}]"
            for name, (variable, before) in self._code.variables.items()
        ]
        source = "\n".join(["def judge(now, before, node):", *reads, *lines, "    return True"])
        exec(compile(source, f"<{self.item.name}>", "exec"), self._code.constants)
        judge: Judging = self._code.constants.pop("judge")
        return judge

    def _loops(self, binders: tuple[Binder, ...], body: Expr, fixed: str | None) -> None:
        code = self._code
        with ExitStack() as loops:
            for binder in binders:
                if binder is binders[-1] and _is_range(binder):
                    self._positions(binders, body)
                    return
                elements = code.iterated(binder, (body, binders))
                if binder.name == fixed:
                    elements = f"({elements}[node],)"
                loops.enter_context(code.loop(binder, elements, code.fresh()))
            code.write(f"if not {code.expr(body)}: return False")

    def _positions(self, binders: tuple[Binder, ...], body: Expr) -> None:
        """Write the innermost loop, over positions, skipping those that are known to pass."""
        code = self._code
        *outer, binder = binders
        whole = Comprehension(body.type, Fold.ALL, (binder,), body)
        first, last = binder.source.args  # type: ignore[union-attr]
        stays = isinstance(first, Const) and first.value == 0 and stays_true(body, binder.name)
        compared = code.comparison(whole)
        if compared or not (stays and outer and all(map(_is_over_nodes, outer))):
            code.write(f"if not {compared or code.expr(whole)}: return False")
            return
        verified = self.checked.setdefault(binder.name, CheckedSequencePrefixes(sequences(body)))
        name = code.constant(verified.length)
        nodes = "".join(f"{code.names[one.name]}.index, " for one in outer)
        code.write(f"first, last = {name}.get(({nodes}), 0), {code.expr(last)}")
        with code.below("if last > first:"):
            with code.loop(binder, "range(first, last)", code.fresh()):
                code.write(f"if not {code.expr(body)}: return False")
            code.write(f"{name}[{nodes}] = last")


def _read_once(lines: list[str], node: str) -> None:
    """Have the values of a node read once where a loop begins, and not wherever they are used."""
    heads = [at for at, line in enumerate(lines) if f"for {node} in " in line]
    if len(heads) != 1 or not lines[heads[0]].endswith(":"):
        return
    head = heads[0]
    reading = re.compile(rf"\b((?:now|before)_\w+)\[{node}\.index\]")
    read = {found[1]: found[0] for line in lines[head + 1 :] for found in reading.finditer(line)}
    lines[head + 1 :] = [reading.sub(rf"\1_of_{node}", line) for line in lines[head + 1 :]]
    margin = " " * (len(lines[head]) - len(lines[head].lstrip()) + 4)
    lines[head + 1 : head + 1] = [f"{margin}{v}_of_{node} = {text}" for v, text in read.items()]


def _is_mutual(binders: tuple[Binder, ...], body: Expr) -> bool:
    """True if the first two binders range over the same nodes and can be exchanged."""
    if len(binders) < 2 or binders[0].type != binders[1].type:
        return False
    said = tuple(part for one in binders for part in (one.source, one.condition))
    return is_symmetric((*said, body), binders[0].name, binders[1].name)


def _is_over_nodes(binder: Binder) -> bool:
    is_domain = isinstance(binder.source, Apply) and binder.source.op is Op.DOMAIN
    return is_domain and isinstance(binder.type, NodeType)


def _is_range(binder: Binder) -> bool:
    source = binder.source
    return isinstance(source, Apply) and source.op is Op.RANGE and binder.condition is None


def _keyed(node: object, names: frozenset[str]) -> tuple[dict[str, set[str]], set[str]]:
    """The variables that are read at the node of each of these locals, and all others."""
    keyed: dict[str, set[str]] = {name: set() for name in names}
    others: set[str] = set()

    def read(node: object, names: frozenset[str]) -> None:
        match node:
            case Apply(_, Op.GET, (Var(_, variable), Local(_, name))) if name in names:
                keyed[name].add(variable)
                return
            case Var(_, variable):
                others.add(variable)
                return
            case Comprehension(_, _, binders):
                names -= {one.name for one in binders}
        for one in children(node):
            read(one, names)

    read(node, names)
    return keyed, others
