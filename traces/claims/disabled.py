"""Explains a disabled step: the false guards, their locations, and when it becomes enabled."""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import islice

from quorate.language.base.diagnostics import read_source, syntax_tree
from quorate.language.compiler.core.ir_paths import path_of
from quorate.language.evaluation.evaluator import IREvaluator, _ChoiceBranch
from quorate.language.evaluation.expressions import EvaluationFrame
from quorate.language.inspection import FalseFormula
from quorate.language.ir.nodes import (
    Action,
    Apply,
    Binder,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    Local,
    Op,
    Require,
    SourceSpan,
    SpecIR,
    Stmt,
    Var,
)
from quorate.language.ir.types import DictType, OptionType, is_tuple
from quorate.language.ir.walk import conjuncts, find
from quorate.language.outline import SpecOutline, inspector_of
from quorate.language.semantics import Semantics
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Trapped, call_of
from quorate.language.values.universe import Universe
from quorate.support.files import from_here, lines_of

from ..formatting import show, step_text
from ..trace import Trace


@dataclass(frozen=True)
class FalseGuard:
    """A conjunct of a `require` that is false.

    `values` are the parts of the state and the locals that it reads, each with its value;
    `choices` those made before it. Of a `within`, `beyond` says what it leaves out.
    """

    text: str
    span: SourceSpan | None
    values: tuple[tuple[str, str], ...]
    choices: tuple[Value, ...] = ()
    beyond: str = ""

    @property
    def place(self) -> str:
        """File and line, empty where they are not known."""
        return "" if self.span is None else f"{self.span.file}:{self.span.line}"

    @property
    def names(self) -> set[str]:
        """The names and attributes in a guard that is written in Python."""
        try:
            nodes = ast.walk(ast.parse(self.text, mode="eval"))
        except SyntaxError:
            return set()
        named = (node for node in nodes if isinstance(node, ast.Name | ast.Attribute))
        return {node.id if isinstance(node, ast.Name) else node.attr for node in named}

    def __str__(self) -> str:
        values = ", ".join(f"{name} = {value}" for name, value in self.values)
        place = f"{from_here(self.place)}: " if self.span else ""
        chosen = f" after choosing {', '.join(map(show, self.choices))}" if self.choices else ""
        return f"{place}{self.text} is false{chosen}" + (f" ({values})" if values else "")


@dataclass(frozen=True)
class DisabledReason:
    """The reason a step is disabled in a state of a trace.

    `guards` are the false conjuncts; if there are none, `reason` gives the cause. `next_enabled` is
    the index of the next state of the trace that enables the step, or None.
    """

    reason: str
    guards: tuple[FalseGuard, ...]
    next_enabled: int | None

    def lines(self) -> tuple[str, ...]:
        """The answer as text."""
        told = [self.reason, *(str(guard) for guard in self.guards)]
        if self.next_enabled is None:
            told.append("it is not enabled later in this trace")
        else:
            told.append(f"it would next be enabled in state {self.next_enabled}")
        return tuple(told)


def why_not(
    label: Label, trace: Trace, index: int, semantics: Semantics, ir: SpecIR, universe: Universe
) -> DisabledReason:
    """Explain why the step is disabled in the state at `index` of a trace."""
    later = _next_enabled(label, trace, index, semantics)
    action = next((one for one in ir.actions if one.name == label.action), None)
    if action is None:
        return DisabledReason(f"{ir.name} has no action {label.action}", (), later)
    guards = false_guards(action, label, trace.states[index], ir, universe)
    if guards or (isinstance(ir, SpecOutline) and not semantics.taken(trace.states[index], label)):
        reason = f"{step_text(label)} is not enabled"
    elif label.choices:
        chosen = ", ".join(show(value) for value in label.choices)
        reason = f"{label.action} cannot choose {chosen} here"
    else:
        reason = f"{step_text(label)} is not enabled: there is nothing to choose from"
    return DisabledReason(reason, guards, later)


def _next_enabled(label: Label, trace: Trace, index: int, semantics: Semantics) -> int | None:
    for later in range(index + 1, len(trace.states)):
        steps = semantics.successors(trace.states[later])
        if any(call_of(step.label) == call_of(label) for step in steps):
            return later
    return None


def false_guards(
    action: Action,
    label: Label,
    state: State,
    ir: SpecIR,
    universe: Universe,
    shown: Callable[[Value], str] = show,
) -> tuple[FalseGuard, ...]:
    """The conjuncts that are false on the way of `label` through the body of its action.

    `shown` gives the text of the values that they read.
    """
    if inspector := inspector_of(ir):
        arguments = tuple(value for _, value in label.parameters)
        parts = inspector.false_guards(action.name, state, arguments)
        return tuple(guard_of(part, shown) for part in parts)
    observer = _FalseGuardRecorder(ir, universe, shown)
    observer.observe(action, dict(label.parameters), state)
    made = label.choices
    return tuple(g for g in observer.found if g.choices[: len(made)] == made[: len(g.choices)])


def guard_of(part: FalseFormula, shown: Callable[[Value], str] = show) -> FalseGuard:
    """A guard that the spec's own language has found to be false."""
    reads = ((f"{read.field}'" if read.is_later else read.field, read.value) for read in part.reads)
    values = tuple((name, shown(value)) for name, value in (*part.bound, *reads))
    return FalseGuard(part.text, part.span, values, beyond=part.beyond)


def guards_of(action: Action) -> tuple[FalseGuard, ...]:
    """The guards that can disable an action, without values."""
    return tuple(
        FalseGuard(_text(guard.span, guard.condition), guard.span, (), beyond=guard.beyond)
        for guard in find(action, Require)
    )


def drawing_guards(action: Action, ir: SpecIR, universe: Universe) -> tuple[FalseGuard, ...]:
    """The guards that give an action's parameters their values, as `message in network` does."""
    evaluator = IREvaluator(ir, universe)
    found = list[FalseGuard]()
    for depth, parameter in enumerate(action.parameters):
        naming = (
            FalseGuard(_text(one.span or guard.span, one), one.span or guard.span, ())
            for guard in find(action, Require)
            for one in conjuncts(guard.condition)
            if any(local.name == parameter.name for local in find(one, Local))
        )
        if evaluator.source(action, depth) is not None:
            found += islice(naming, 1)
    return tuple(dict.fromkeys(found))


class _FalseGuardRecorder(IREvaluator):
    """An evaluator that records every false guard."""

    def __init__(self, spec: SpecIR, universe: Universe, shown: Callable[[Value], str]) -> None:
        super().__init__(spec, universe)
        self._shown = shown
        self.found: list[FalseGuard] = []

    def observe(self, action: Action, parameters: dict[str, Value], state: State) -> None:
        """Run the body in every way through its choices."""
        for _ in self._outcomes(action.body, self._variables(state), parameters):
            pass

    def _meet(self, stmt: Stmt, branch: _ChoiceBranch) -> None:
        if not isinstance(stmt, Require):
            return
        for conjunct in conjuncts(stmt.condition):
            try:
                if self._value(conjunct, branch.frame):
                    continue
            except Trapped:
                # Guarded by an earlier conjunct, which is False.
                return
            span = conjunct.span or stmt.span
            values = tuple(self._values(conjunct, branch.frame))
            text = self._written(conjunct, span, values)
            values = self._as_written(values, text) or self._variables_read(conjunct, branch.frame)
            guard = FalseGuard(text, span, values, branch.choices, stmt.beyond)
            if guard not in self.found:
                self.found.append(guard)

    def _written(
        self, conjunct: Expr, span: SourceSpan | None, values: tuple[tuple[str, str], ...]
    ) -> str:
        """The text of a conjunct. The test of a process's counter has no source."""
        match conjunct, values:
            case Apply(_, Op.EQ, (_, Const(_, wanted))), [(name, _)]:
                if not (span and _source(span)):
                    return f"{name} == {wanted!r}"
        return _text(span, conjunct)

    def _as_written(
        self, values: tuple[tuple[str, str], ...], text: str
    ) -> tuple[tuple[str, str], ...]:
        """The values under the names in a guard's text, without the compiler's own locals."""
        written = _locals_in(text)
        if written is None:
            return values
        kept = {}
        for name, value in values:
            root = re.split(r"[\[.]", name)[0]
            stem = re.sub(r"_\d+$", "", root)  # The compiler numbers the locals of one name.
            if root in self._names or root in written:
                kept[name] = value
            elif stem in written:
                kept[stem + name.removeprefix(root)] = value
        return tuple(kept.items())

    def _variables_read(self, expr: Expr, frame: EvaluationFrame) -> tuple[tuple[str, str], ...]:
        """The whole variables that an expression reads, and their values."""
        variables = {variable.name: variable for variable in find(expr, Var)}
        values = ((name, self._value(variable, frame)) for name, variable in variables.items())
        return tuple((name, self._shown(value)) for name, value in values)

    def _values(self, conjunct: Expr, frame: EvaluationFrame) -> Iterator[tuple[str, str]]:
        """Yield the values a conjunct reads; for a quantifier, at its first counterexamples."""
        match conjunct:
            case Comprehension(_, Fold.ALL):
                quantified = conjunct
                breaking = False
            case Apply(_, Op.NOT, (Comprehension(_, Fold.ANY) as quantified,)):
                breaking = True
            case _:
                yield from self._reads(conjunct, frame)
                return
        for inner in self._frames(quantified.binders, frame):
            if bool(self._value(quantified.body, inner)) is breaking:
                for binder in quantified.binders:
                    yield binder.name, self._shown(inner.locals[binder.name])
                yield from self._reads(quantified.body, inner)
                return

    def _frames(
        self, binders: tuple[Binder, ...], frame: EvaluationFrame
    ) -> Iterator[EvaluationFrame]:
        """A frame for each binding of the binders."""
        if not binders:
            yield frame
            return
        for element in self._expressions.bound(binders[0], frame):
            inner = frame.inner()
            inner.locals[binders[0].name] = element
            yield from self._frames(binders[1:], inner)

    def _reads(self, expr: Expr, frame: EvaluationFrame) -> Iterator[tuple[str, str]]:
        """The largest parts of the state that an expression reads, and their values."""
        seen: set[str] = set()
        for place in _places(expr):
            try:
                name = self._name(place, frame)
                value = self._value(place, frame)
            except (Trapped, KeyError):
                # Below a quantifier, whose variable has no value here.
                continue
            if name not in seen:
                seen.add(name)
                yield name, self._shown(value)

    def _name(self, place: Expr, frame: EvaluationFrame) -> str:
        match place:
            case Var(_, name) | Local(_, name):
                return name
            case Apply(_, Op.GET | Op.AT, (inner, key)):
                return f"{self._name(inner, frame)}[{show(self._value(key, frame))}]"
            case Apply(_, Op.FIELD, (inner,)) if _is_encoding(inner):
                return self._name(inner, frame)
            case Apply(_, Op.FIELD, (inner,), field) if is_tuple(inner.type):
                return f"{self._name(inner, frame)}[{field.removeprefix('_')}]"
            case Apply(_, Op.FIELD, (inner,), field):
                return f"{self._name(inner, frame)}.{field}"
            case Apply(_, Op.NARROW | Op.COERCE, (inner,)):
                return self._name(inner, frame)
        raise KeyError(place)


def _is_encoding(record: Expr) -> bool:
    """True if the compiler has made a record: for a dict, or around a value of one."""
    match record:
        case Apply(_, Op.NARROW | Op.COERCE, (inner,)):
            return _is_encoding(inner)
        case Apply(_, Op.GET, (Apply(_, Op.FIELD, (whole,)), _)):
            if isinstance(whole.type, DictType) and isinstance(whole.type.value, OptionType):
                return True
    return isinstance(record.type, DictType)


def _locals_in(text: str) -> set[str] | None:
    """The names in a guard's text that stand for the same values in its IR; None without source."""
    try:
        nodes = list(ast.walk(ast.parse(text, mode="eval")))
    except SyntaxError:
        return None
    names = {node.id for node in nodes if isinstance(node, ast.Name)}
    for node in nodes:
        match node:
            # In the IR, a loop over the values of a dict runs over its keys.
            case ast.comprehension(ast.Name(name), ast.Call(ast.Attribute(attr="values"))):
                names.discard(name)
    return names


def _places(expr: Expr) -> Iterator[Expr]:
    match expr:
        case Var() | Local():
            yield expr
        case Apply(_, Op.GET | Op.AT | Op.FIELD) if isinstance(path_of(expr)[0], Var | Local):
            yield expr
        case Apply():
            for arg in expr.args:
                yield from _places(arg)
        case Comprehension():
            for binder in expr.binders:
                yield from _places(binder.source)
            yield from _places(expr.body)
        case Do():
            yield from _places(expr.result)


def _text(span: SourceSpan | None, expr: Expr) -> str:
    """The conjunct as its author wrote it, else the name of its operator."""
    text = "" if span is None else _source(span)
    if span is not None and text.isidentifier() and isinstance(expr, Apply):
        text = _comparison_around(span) or text
    if not text:
        return f"the guard `{expr.op.value}`" if isinstance(expr, Apply) else "the guard"
    if isinstance(expr, Comprehension) and text.startswith("("):
        # The position is that of the generator, without the function around it.
        return expr.fold.value + text
    return text


def _comparison_around(span: SourceSpan) -> str:
    """The comparison that begins with a name: `key in some_dict` has the position of its key."""
    tree = syntax_tree(span.file, read_source(span.file))
    tests = (one for one in ast.walk(tree) if isinstance(one, ast.Compare))
    found = [one for one in tests if (one.lineno, one.col_offset + 1) == (span.line, span.column)]
    return ast.unparse(found[-1]) if found else ""


def _source(span: SourceSpan) -> str:
    """The piece of source, in one line; empty where the file is not there any more."""
    try:
        piece = span.cut_from(lines_of(read_source(span.file)))
    except (OSError, UnicodeDecodeError, SyntaxError):
        return ""
    if len(piece) != span.end_line - span.line + 1:
        return ""
    if len(piece) == 1:
        return piece[0].strip()
    try:
        return ast.unparse(ast.parse("(" + "\n".join(piece) + "\n)", mode="eval"))
    except SyntaxError:
        return " ".join(" ".join(piece).split())
