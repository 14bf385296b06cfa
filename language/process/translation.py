"""The actions, variables and helpers that one process becomes in one class."""

from __future__ import annotations

import ast
import contextlib
import itertools
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from functools import partial
from types import GenericAlias
from typing import Any, Literal

from quorate.support.annotations import annotations_of, type_parameters

from ..base.kinds import Kind, SourceSpan
from ..base.source_maps import written_in
from ..collections.collections import Map
from ..declare.declarations import each, require
from ..declare.members import evaluated
from ..declare.processes import ENDED, START, ProcessTable, ProgramPoint, watch_loop
from .graph import ControlFlowGraph
from .liveness import live_locals
from .nodes import (
    AwaitNode,
    BasicBlock,
    ClassTest,
    FlowNode,
    FunctionEntry,
    LoopEntry,
    LoopHeader,
    LoopRound,
    NotedElements,
    reachable,
)
from .source import MEMBERS, Untranslatable, code, expression, origin, rebuilt, standing_for
from .steps import StepCodeWriter, mentioned

_RUNNING = "is running"
"""The counter during a first step, so that a reset to its beginning shows. No state has it."""
_SILENT = FlowNode, FunctionEntry, LoopHeader, ClassTest


def _place(name: str, at: SourceSpan, action: str, kept: Collection[str]) -> ProgramPoint:
    return ProgramPoint(name, written_in(at.file), at.line, action, tuple(sorted(kept)))


def _beginning(entry: FlowNode) -> list[FlowNode]:
    """The first nodes of a process that do nothing, and then the next one."""
    found = [entry]
    while type(last := found[-1]) in _SILENT and last.successors and last not in found[:-1]:
        found.append(last.successors[0])
    return found


class ProcessTranslator:
    """A process with names for its points, and the locals that each of them keeps.

    Properties read the `watched` locals, so these never die. `initial` replaces the first value of
    the program counter, unless it is empty.
    """

    moves_itself = False
    """True if a step may stop or reset its own instance, which then stays where it was put."""

    def __init__(
        self, name: str, graph: ControlFlowGraph, watched: Collection[str], initial: str
    ) -> None:
        self.name = name
        self.graph = graph
        self.own = graph.own
        self.main = graph.names.main
        span = origin(self.main.node)
        assert span is not None
        self._span = span
        given = frozenset({graph.own, *graph.parameters})
        self.watched = {one for one in watched if one in graph.names.locals - given}
        live = self._held = live_locals(graph.entry, graph.names, given)
        start = AwaitNode([graph.entry], name=START, calls=(self._span,))
        *silent, last = _beginning(graph.entry)
        first = self.first = last if isinstance(last, AwaitNode) else start
        self.is_primed = first is not start
        # A process that begins at a point makes these tests in its first step.
        self._put_off = [one for one in silent if type(one) is ClassTest and self.is_primed]
        stops = [one for one in live if isinstance(one, AwaitNode)]
        stops.sort(key=lambda one: [(at.line, at.column) for at in one.calls])
        self.live = {one: live.get(one, set()) | self.watched for one in (first, *stops)}
        self.locals = sorted(set().union(*self.live.values()))
        noted = (one for node in live if isinstance(node, LoopEntry) for one in node.noted)
        self.noted = [one for one in noted if one.keys in self.locals]
        self._ending: dict[FlowNode, set[str]] = {}  # the `keys` of the loops that are left there
        for node, keys in itertools.product(live, {one.keys for one in self.noted}):
            for after in (one for one in node.edges() if keys in live[node] - live[one]):
                self._ending.setdefault(after, set()).add(keys)
        self.counters: dict[FlowNode, str] = {graph.end: ENDED}
        self.table = ProcessTable(
            name,
            tuple(graph.parameters),
            initial or next(self._places(initial))[0],
            dict(self._places(initial)),
            tuple(self.locals),
        )

    def _places(self, initial: str) -> Iterator[tuple[str, ProgramPoint]]:
        unnamed: dict[str, list[SourceSpan]] = {}
        taken = {ENDED}
        members = {*MEMBERS, *self.locals}
        for stop, names in self.live.items():
            span = stop.calls[-1]
            if stop.name == ENDED:
                raise Untranslatable(span, f"{ENDED!r} is the end of a process", "use another name")
            if not (name := stop.name):
                known = unnamed.setdefault(stop.helper, [])
                known += [span] * (span not in known)
                name = f"{stop.helper}_point{known.index(span) + 1}".lstrip("_")
            numbered = itertools.chain([name], (f"{name}_{n}" for n in itertools.count(2)))
            counter = next(one for one in numbered if one not in taken)
            counter = self.counters[stop] = initial if stop is self.first and initial else counter
            step = f"{counter}_step" if counter in members else counter
            taken |= {counter, step}
            yield counter, _place(name, span, f"{self.name}_{step}", names)
        yield ENDED, _place(ENDED, replace(self._span, line=self._span.end_line), "", self.watched)

    def slot(self, local: str = "pc", key: str = "") -> str:
        """The source of the place in the state that holds a local of an instance."""
        key = key or ", ".join(self.graph.parameters)
        return f"{self.own}.{self.table.variable(local)}" + (f"[{key}]" if key else "")

    def method(self, name: str, body: list[ast.stmt], *first: str) -> ast.FunctionDef:
        """A method that takes the parameters of the process, after the `first` ones."""
        made: Any = code(f"def {name}({', '.join([self.own, *first])}): pass")[0]
        written = self.main.node.args.args[1:]
        for own, one in zip(self.graph.parameters, written, strict=True):
            made.args.args.append(standing_for(ast.arg(own, rebuilt(one.annotation)), one))
        made.body = body
        return made  # type: ignore[no-any-return]

    def guard(self, test: ast.expr) -> ast.stmt:
        """`require(test)`."""
        (made,) = code(f"{self.graph.names.constant('require', require)}(TEST)", TEST=test)
        assert isinstance(made, ast.Expr)
        standing_for(made.value, test)
        return standing_for(made, test)

    def actions(self, kind: Kind, alive: list[str]) -> Iterator[tuple[ast.FunctionDef, Kind]]:
        """An action for each point. `alive` are the conditions under which its node is up."""
        for stop, live in self.live.items():
            counter = self.counters[stop]
            place = self.table.places[counter]
            step = StepCodeWriter(
                self.graph.names, partial(self._arrive, stop), partial(self._enter, stop)
            )
            body = [self.guard(rebuilt(stop.until))] if stop.until else []
            for test in self._put_off if stop is self.first else ():
                body += rebuilt(test.statements)
            if self._during(stop) != counter:
                body += code(f"{self.slot()} = {_RUNNING!r}")
            body += step.code(stop.successors[0])
            loaded = sorted(live & mentioned(BasicBlock([], body)))
            loads = code("\n".join(f"{name} = {self.slot(name)}" for name in loaded))
            # The compiler cannot see that these have a value wherever a jump leads.
            later = set[str]().union(*(self._held[one] for one in step.targets)) - live
            loads += code("\n".join(f"{name} = None" for name in sorted(later)))
            tests = [f"{self.slot()} == {counter!r}", *alive]
            about = ast.Expr(ast.Constant(f"The process {self.name} goes on from `{place.name}`."))
            body = [about, *(self.guard(expression(one)) for one in tests), *loads, *body]
            made = self.method(place.action, body)
            vars(made)["origin"] = stop.calls[-1]
            yield made, stop.kind or (kind if stop is self.first else Kind.INTERNAL)

    def _during(self, left: AwaitNode) -> str:
        return _RUNNING if self.moves_itself and left is self.first else self.counters[left]

    def _enter(self, left: AwaitNode, node: FlowNode) -> list[ast.stmt]:
        """Statements that show in the state, within a step too, which loops are running."""
        made: list[ast.stmt] = []
        for keys in sorted(self._ending.get(node, ())):
            ended = self._watching(keys, expression("()"))
            made += code(f"if WATCH: {self.slot(keys)} = None", WATCH=ended)
        stays = f"{self.slot()} == {self._during(left)!r} and " * self.moves_itself
        for one in node.noted if isinstance(node, LoopEntry) else ():
            if one in self.noted:
                line = f"if {stays}WATCH: {self.slot(one.keys)} = [*{one.keys}]"
                made += code(line, WATCH=self._watching(one.keys, one.collection))
        for one in node.noted if isinstance(node, LoopRound) else ():
            if one in self.noted:  # A later round may undo what this one shows.
                made += code("if WATCH: pass", WATCH=self._watching(one.keys, one.collection))
        return made

    def _watching(self, keys: str, collection: ast.expr) -> ast.expr:
        call = self.graph.names.constant("watch_loop", watch_loop)
        key = self.graph.parameters
        given = f"{self.table.variable(keys)!r}, ({', '.join(key)})"
        return expression(f"{call}({given}, lambda: ALL)", ALL=rebuilt(collection))

    def loop_methods(self, noted: NotedElements) -> list[ast.FunctionDef]:
        """The functions of a `WaitingLoop`."""
        read = sorted(mentioned(BasicBlock([], [ast.Expr(noted.elements)])) & {*self.locals})
        loads = code("\n".join(f"{name} = {self.slot(name)}" for name in read))
        watching = ast.Expr(self._watching(noted.keys, noted.collection))
        made: list[Any] = [self.method("announce", [*loads, watching])]
        kept = self.slot(noted.keys)
        key = ", ".join(self.graph.parameters)
        every = f"for {key} in {self.own}.{self.table.variable()}"
        # Within a step, the state does not show the locals that the place may need.
        tests = {"is_running": kept, "is_changed": kept if read else f"{kept} and ALL != {kept}"}
        for name, test in tests.items():
            value = f"(True if {test} else False)"
            value = f"{self.graph.names.constant('any', any)}({value} {every})" if key else value
            made += code(f"def {name}({self.own}): return {value}", ALL=rebuilt(noted.elements))
        return made

    def _arrive(self, left: AwaitNode, node: FlowNode, used: frozenset[str]) -> list[ast.stmt]:
        before = self.live[left]
        after = self.live[node] if isinstance(node, AwaitNode) else self.watched
        lines = [f"{self.slot(name)} = {name}" for name in sorted(after & used)]
        lines += [
            f"{self.slot(name)} = None"
            for name in sorted(before - after | self._ending.get(node, set()))
        ]
        made = code("\n".join([*lines, f"{self.slot()} = {self.counters[node]!r}", "return"]))
        if self.moves_itself:
            made[:0] = code(f"if {self.slot()} != {self._during(left)!r}: return")
        for one in made if isinstance(node, AwaitNode) else ():
            at = node.calls[-1]  # type: ignore[attr-defined]
            vars(one)["origin"] = SourceSpan(at.file, at.line, at.column, at.line, at.column)
        return made

    def moved(self, counter: str, key: str = "") -> list[ast.stmt]:
        """Statements that put an instance at a place where it has no locals."""
        lines = [f"{self.slot(name, key)} = None" for name in self.locals]
        return code("\n".join([*lines, f"{self.slot('pc', key)} = {counter!r}"]))

    def helpers(self, former: Iterable[ProgramPoint]) -> Iterator[ast.FunctionDef]:
        """The methods behind `self.worker.at` and its like. Bases have the `former` places."""
        tests: dict[str, list[str]] = {one.name: [] for one in former}
        for counter, place in self.table.places.items():
            tests.setdefault(place.name, []).append(f"{self.slot()} == {counter!r}")
        name = self.graph.names.local("point", "point")
        lines = [f"if {name} == {n!r}: return {' or '.join(t) or False}" for n, t in tests.items()]
        lines.append(f"return {{{ENDED!r}: False}}[{name}]")  # An unknown name is an error.
        yield self.method(f"{self.name}_at", code("\n".join(lines)), name)
        yield self.method(f"{self.name}_ended", code(f"return {self.slot()} == {ENDED!r}"))
        yield self.method(f"{self.name}_stop", self.moved(ENDED))
        yield self.method(f"{self.name}_reset", self.moved(self.table.initial))

    @property
    def can_end(self) -> bool:
        """True if some way leads to the end."""
        return self.graph.end in reachable(self.graph.entry)

    def key_types(self) -> list[Any]:
        """The annotations of the parameters."""
        found = []
        for one in self.main.node.args.args[1:]:
            if one.annotation is None or ast.unparse(one.annotation) in ("int", "str"):
                advice = (
                    "annotate it with `Node`, an enumeration or `Annotated[int, between(0, 2)]`"
                )
                raise Untranslatable(one, f"{one.arg} needs a type with a few values", advice)
            try:
                hint = annotations_of(self.main.python)[one.arg]
                inner = {**vars(self.main.owner), **type_parameters(self.main.python)}
                found.append(evaluated(hint, self.main.python.__globals__, inner))
            except Exception as error:  # noqa: BLE001 - whatever the annotation raises
                message = f"the annotation of {one.arg} cannot be evaluated: {error}"
                raise Untranslatable(one, message, "define its type above the class") from None
        return found

    def annotated(self) -> dict[str, Any]:
        """The types of those locals that have one annotation in the process."""
        runs = (one for one in reachable(self.graph.entry) if isinstance(one, BasicBlock))
        found: dict[str, Any] = {}
        for node in (part for run in runs for one in run.statements for part in ast.walk(one)):
            match node:
                case ast.AnnAssign(ast.Name(name), annotation) if name in self.locals:
                    with contextlib.suppress(Exception):  # Python does not evaluate it either.
                        scope = self.main.python.__globals__ | type_parameters(
                            self.main.python, self.main.owner
                        )
                        hint = evaluated(ast.unparse(annotation), scope, self.graph.names.enclosed)
                        found[name] = hint | None
        return found

    def variables(self, counters: Collection[str]) -> Iterator[tuple[str, Any, Any]]:
        """The name, annotation and initial value of each variable. `counters` are further ones."""
        keys = self.key_types()
        hints = self.annotated()
        key = keys[0] if len(keys) == 1 else GenericAlias(tuple, tuple(keys))
        values = [*self.table.places, *counters, *[_RUNNING] * self.moves_itself]
        hints["pc"] = Literal[tuple(dict.fromkeys(values))]
        for local in ("pc", *self.locals):
            hint = hints.get(local, Any)
            value = self.table.initial if local == "pc" else None
            if keys:
                # A `Map` is the faster, but would copy what a local holds.
                hint = GenericAlias(Map if local == "pc" else dict, (key, hint))
                value = each(value)
            yield self.table.variable(local), hint, value
