"""Line coverage of a spec, measured by taking every step of its state graph again.

The compiled code sets one bit for each block that a step enters: an arm of an `if` or `match`, or a
loop body. So coverage is exact, and as fast as the search.
"""

from __future__ import annotations

import dataclasses
from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field

import numpy as np

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Assign, Const, Do, For, If, Path, SpecIR, Stmt, Variable
from quorate.language.ir.types import BOOL
from quorate.language.ir.walk import children, find
from quorate.language.values.universe import Universe

from .explorer.bfs.expansion import Rows
from .explorer.bfs.search import SearchEnd
from .explorer.jit.native import NativeSpec, compile_quickly
from .explorer.queries.graph import graph_of
from .explorer.states.layout import StateLayout

Line = tuple[str, int]
"""A file and a line of it."""


@dataclass(frozen=True)
class LineCoverage:
    """Execution counts of lines; `complete` if the whole state graph was measured.

    1. `ran` maps each line of the instance's actions to the number of steps that ran it.
    2. `either` has lines of pure functions for which the arm taken is unknown.
    3. `judged` has lines used only by properties and the constraint; they run in every state.
    4. Lines of disabled options and flaws are in none of these.
    """

    states: int
    steps: int
    complete: bool
    ran: dict[Line, int]
    either: frozenset[Line]
    judged: frozenset[Line]


def line_coverage(
    instance: Instance, *, max_states: int | None = None, time_limit: float | None = None
) -> LineCoverage:
    """Measure the line coverage of an instance within the limits. Raises as `graph_of` does."""
    graph = graph_of(instance, max_states=max_states, time_limit=time_limit)
    ir = instance.ir
    marker = _CoverageInstrumenter()
    actions = tuple(dataclasses.replace(one, body=marker.body(one.body)) for one in ir.actions)
    times: Counter[str] = Counter()  # the steps that enter each block
    if marker.lines:
        marked = ir.with_only(actions)
        native = compile_with_flags(marked, marker.lines, instance.universe)
        times = count_flags(native, marker.lines, graph.noted(native))
    ran: Counter[Line] = Counter()
    for number, action in enumerate(ir.actions):
        taken = int((graph.action == number).sum())
        for line in _lines_of(action.body):
            ran[line] += taken
    # A block that is translated for several actions is one in the source.
    for block, lines in marker.lines.items():
        for line in lines:
            ran[line] += times[block]
    either = frozenset(_either(ir.actions))
    others = (ir.start, ir.constraint, ir.properties, *(one.mapping for one in ir.refinements))
    judged = frozenset([*_spans(others), *_either(others)]) - ran.keys() - either
    complete = graph.reason is SearchEnd.COMPLETE
    return LineCoverage(graph.states, graph.edges, complete, dict(ran), either, judged)


@dataclass
class _CoverageInstrumenter:
    """Adds a flag variable to every nested block of an action, set when the block runs."""

    lines: dict[str, frozenset[Line]] = field(default_factory=dict)

    def body(self, body: Iterable[Stmt]) -> tuple[Stmt, ...]:
        """The statements, with marks in the blocks below."""
        return tuple(self._statement(stmt) for stmt in body)

    def _statement(self, stmt: Stmt) -> Stmt:
        match stmt:
            case If(_, then, orelse):
                return dataclasses.replace(stmt, then=self._block(then), orelse=self._block(orelse))
            case For(_, body):
                return dataclasses.replace(stmt, body=self._block(body))
        return stmt

    def _block(self, body: tuple[Stmt, ...]) -> tuple[Stmt, ...]:
        if not body:
            return body
        name = f"block {len(self.lines)}"
        self.lines[name] = frozenset(_lines_of(body))
        return (set_flag(name), *self.body(body))


def set_flag(name: str) -> Assign:
    """The statement that sets a flag. Its name has a space, which no variable of a spec has."""
    return Assign(Path(name, (), BOOL), Const(BOOL, True))


def compile_with_flags(spec: SpecIR, flags: Iterable[str], universe: Universe) -> NativeSpec:
    """Compile actions that set flags, which are kept in words behind the state."""
    more = [Variable(name, BOOL, Const(BOOL, False)) for name in flags]
    layout = StateLayout.of(spec.variables).extended(more)
    noted = dataclasses.replace(spec, variables=(*spec.variables, *more))
    return compile_quickly(noted, universe=universe, layout=layout)


def count_flags(native: NativeSpec, flags: Collection[str], steps: Iterable[Rows]) -> Counter[str]:
    """Count the steps of such code that have set each flag."""
    found: Counter[str] = Counter()
    for rows in steps:
        for name in flags:
            part = native.codec.layout.parts[name]
            bits = rows[:, part.word] >> np.uint64(part.shift) & np.uint64(1)
            found[name] += int(bits.sum())
    return found


def _lines_of(body: Iterable[Stmt]) -> set[Line]:
    """The lines of a block, without those of the blocks below it."""
    found: set[Line] = set()
    for stmt in body:
        match stmt:
            case If(condition):
                found |= set(_spans(condition))
            case For(binder):
                found |= set(_spans(binder))
            case _:
                found |= set(_spans(stmt))
    return found


def _spans(root: object) -> Iterator[Line]:
    """The lines of a tree, except nested blocks of pure helpers."""
    if isinstance(root, Do):
        yield from _lines_of(root.body)
        yield from _spans(root.result)
        return
    if span := getattr(root, "span", None):
        yield from ((span.file, line) for line in range(span.line, span.end_line + 1))
    for child in children(root):
        yield from _spans(child)


def _either(root: object) -> Iterator[Line]:
    """The lines of nested blocks in pure helpers."""
    for stmt in (stmt for helper in find(root, Do) for stmt in helper.body):
        if isinstance(stmt, If):
            yield from _spans((stmt.then, stmt.orelse))
        elif isinstance(stmt, For):
            yield from _spans(stmt.body)
