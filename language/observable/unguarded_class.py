"""A spec class under CPython, in which a false `require` need not stop the step."""

from __future__ import annotations

import ast
import inspect
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from enum import Enum
from functools import cache, partial
from itertools import islice
from types import CodeType, FrameType
from typing import NamedTuple

from quorate.support.omissions import SourceLine

from ..base.diagnostics import read_source, syntax_nodes, syntax_tree
from ..base.failures import ActionDisabled
from ..base.source_maps import original_line
from ..cpython.arguments import Binding
from ..cpython.machine import SpecMachine
from ..declare.late_guards import conjuncts, names_read
from ..declare.members import DeclarationError, spec_classes
from ..guards import DropRule, Guard, UnguardedStep
from ..machine import MachineStep
from ..values.core import Node, State, Value
from ..values.labels import Label
from .comparisons import comparisons_in, constants_in
from .of_class import ObservableClass
from .reads import ReadAnalysis


class _Conjunct(NamedTuple):
    """A guard, with the code that tells its truth if its `require` has several."""

    guard: Guard
    code: CodeType | None


class UnguardedClass(ObservableClass):
    """See `UnguardedSemantics`. The machine remembers its steps, so nobody else may use it."""

    def __init__(self, machine: SpecMachine, claims: Collection[str], may_drop: DropRule) -> None:
        super().__init__(machine, claims)
        self._may_drop = may_drop
        self._analysis = ReadAnalysis(machine.program)
        self._action = ""
        self._bindings = cache(self._bindings_of)
        self._conjuncts: dict[tuple[str, CodeType, int], list[_Conjunct]] = {}

    def guard_texts(self, action: str) -> list[str]:
        """See `UnguardedSemantics`. These are the guards in the files of the spec's classes."""
        classes = spec_classes(self.machine.program.spec)
        members = (member for cls in classes for member in vars(cls).values())
        texts: list[str] = []
        for path in sorted({x.__code__.co_filename for x in members if inspect.isfunction(x)}):
            source, nodes = _parsed(path)
            calls = (node for node in nodes if isinstance(node, ast.Call) and node.args)
            calls = (x for x in calls if ast.unparse(x.func).endswith(("require", "choose")))
            texts += (_text(source, part) for call in calls for part in _conditions(call, nodes))
        return texts

    def unguarded_steps(
        self, action: str, state: State, known: Collection[Label]
    ) -> list[UnguardedStep]:
        """See `UnguardedSemantics`."""
        machine = self.machine
        rule = self._rules[action]
        self._action = action
        with self._entered(), machine.dropping(self._dropped, partial(_options, known)):
            snapshot = self._snapshot(state)
            try:
                steps = machine.steps(snapshot, [rule])
            except DeclarationError:  # Without its guards, a parameter has too many values.
                steps = []
            if known and machine.arguments(rule).vary:
                bindings = (row for label in known for row in self._bindings(label))
                steps = list(dict.fromkeys(steps + machine.steps_with(rule, snapshot, bindings)))
            return list(map(self._step, steps))

    def _bindings_of(self, label: Label) -> list[Binding]:
        arguments = self.machine.arguments(self._rules[label.action])
        return arguments.binding_of([value for _, value in label.parameters])

    def _step(self, step: MachineStep) -> UnguardedStep:
        """Take the dropped guards out of a step's choices, among which the machine keeps them."""
        label = step.label
        dropped = frozenset(choice for choice in label.choices if isinstance(choice, Guard))
        if dropped:
            choices = tuple(choice for choice in label.choices if not isinstance(choice, Guard))
            label = replace(label, choices=choices)
        return UnguardedStep(label, self._outcome(step.target), dropped)

    def _dropped(self, frame: FrameType) -> list[Guard]:
        """The false conjuncts of the `require` that a frame calls; none unless all may go."""
        key = self._action, frame.f_code, frame.f_lasti
        if key not in self._conjuncts:
            self._conjuncts[key] = list(self._read(frame))
        conjuncts = self._conjuncts[key]
        false = [conjunct.guard for conjunct in conjuncts if not _is_true(conjunct, frame)]
        return false if all(map(self._may_drop, false)) else []

    def _read(self, frame: FrameType) -> Iterator[_Conjunct]:
        path = frame.f_code.co_filename
        place = SourceLine(*original_line(path, frame.f_lineno))
        source, nodes = _parsed(path)
        call = _call_at(nodes, frame)
        if call is None:
            text = f"the guard in line {place.line}"
            yield _Conjunct(
                Guard(self._action, text, place, frozenset(self.variables), False), None
            )
            return
        parts = _conditions(call, nodes)
        for part in parts:
            named = self._named_in(part)
            reads = named or self._behind(part, _function_around(nodes, call))
            guard = Guard(
                action=self._action,
                text=_text(source, part),
                place=place,
                reads=reads,
                is_negation=_is_negation(part),
                is_drawn=not named,
                comparisons=frozenset(comparisons_in(part, self.variables)),
                constants=constants_in(part, self.variables),
            )
            code = compile(ast.Expression(part), path, "eval") if len(parts) > 1 else None
            yield _Conjunct(guard, code)

    def _named_in(self, expression: ast.AST) -> frozenset[str]:
        """The variables that an expression names, or that the methods which it names read."""
        found: set[str] = set()
        for node in ast.walk(expression):
            if not (isinstance(node, ast.Attribute) and _is_spec(node.value)):
                continue
            if node.attr in self.variables:
                found.add(node.attr)
            for method in self._analysis.methods(node.attr)[:1]:
                found |= self._analysis.of(method, specs=1).variables
        return frozenset(found)

    def _behind(self, expression: ast.AST, function: ast.AST) -> frozenset[str]:
        """The variables from which a function computes the locals of an expression."""
        sources = list(_assignments(function))
        names = _names(expression)
        found: set[str] = set()
        while behind := [source for source in sources if _names(source[0]) & names]:
            for source in behind:
                sources.remove(source)
                found |= self._named_in(source[1])
                names |= _names(source[1])
        return frozenset(found)


def _parsed(path: str) -> tuple[str, tuple[ast.AST, ...]]:
    """The text of a file and its nodes; nothing if it cannot be read."""
    try:
        source = read_source(path)
        return source, syntax_nodes(syntax_tree(path, source))
    except (OSError, SyntaxError, ValueError):
        return "", ()


def _text(source: str, guard: ast.expr) -> str:
    return " ".join((ast.get_source_segment(source, guard) or ast.unparse(guard)).split())


def _options(known: Collection[Label], earlier: Sequence[Value]) -> list[Value]:
    """The plain values that some steps have chosen after as many `earlier` choices."""
    at = sum(not isinstance(choice, Guard) for choice in earlier)
    chosen = dict.fromkeys(choice for label in known for choice in label.choices[at : at + 1])
    return [choice for choice in chosen if isinstance(choice, int | str | Enum | Node)]


def _is_true(conjunct: _Conjunct, frame: FrameType) -> bool:
    if conjunct.code is None:
        return False
    try:
        return bool(eval(conjunct.code, {**frame.f_globals, **frame.f_locals}))
    except ActionDisabled:
        raise
    except Exception:  # noqa: BLE001 - it relies on an earlier conjunct, which is the false one
        return True


def _call_at(nodes: tuple[ast.AST, ...], frame: FrameType) -> ast.Call | None:
    """The call that a frame is making."""
    position = next(islice(frame.f_code.co_positions(), frame.f_lasti // 2, None))
    _, end_line, _, end_column = position
    calls = (node for node in nodes if isinstance(node, ast.Call) and node.args)
    in_line = (call for call in calls if call.end_lineno == end_line)
    return next((call for call in in_line if end_column in (None, call.end_col_offset)), None)


def _function_around(nodes: tuple[ast.AST, ...], call: ast.Call) -> ast.AST:
    functions = (node for node in nodes if isinstance(node, ast.FunctionDef))
    around = (node for node in functions if node.lineno <= call.lineno <= (node.end_lineno or 0))
    return next(around, call)


def _conditions(call: ast.Call, nodes: tuple[ast.AST, ...]) -> list[ast.expr]:
    """The guards that a call states. For `require(False)`, the `if` around it says more."""
    if ast.unparse(call.func).endswith("choose"):
        return [call]
    if isinstance(call.args[0], ast.Constant):
        for branch in (node for node in nodes if isinstance(node, ast.If)):
            if call in map(_called_by, branch.body):
                return [_opposite(branch.test)]
            if call in map(_called_by, branch.orelse):
                return [branch.test]
    return _operands(call.args[0])


def _called_by(statement: ast.stmt) -> ast.expr | None:
    return statement.value if isinstance(statement, ast.Expr) else None


def _opposite(condition: ast.expr) -> ast.expr:
    match condition:
        case ast.UnaryOp(ast.Not(), operand):
            return operand
        case ast.Compare(left, [ast.NotIn()], others):
            return ast.Compare(left, [ast.In()], others)
    return ast.UnaryOp(ast.Not(), condition)


def _operands(condition: ast.expr) -> list[ast.expr]:
    """The conjuncts of a condition. One that binds a name cannot be evaluated in parts."""
    binds = any(isinstance(node, ast.NamedExpr) for node in ast.walk(condition))
    return [condition] if binds else list(conjuncts(condition))


def _is_negation(condition: ast.expr) -> bool:
    match condition:
        case ast.UnaryOp(ast.Not(), ast.Compare(ops=[ast.Eq()])):
            return False
        case ast.UnaryOp(ast.Not(), operand):
            return not _is_negation(operand)
        case ast.Compare(ops=[ast.NotIn()]):
            return True
    return False


def _is_spec(node: ast.expr) -> bool:
    """True for what may be the spec: a name, or `super()`."""
    return isinstance(node, ast.Name | ast.Call)


def _names(node: ast.AST) -> set[str]:
    return names_read(node) - {"self"}


def _assignments(function: ast.AST) -> Iterator[tuple[ast.expr, ast.expr]]:
    """Yield the targets that a function gives a value, each with that value."""
    for node in ast.walk(function):
        match node:
            case ast.Assign(targets, value):
                local = (x for x in targets if isinstance(x, ast.Name | ast.Tuple))
                yield from ((target, value) for target in local)
            case (
                ast.AnnAssign(ast.Name() as target, _, ast.expr() as value)
                | ast.NamedExpr(target, value)
                | ast.For(target, value)
            ):
                yield target, value
