"""Tells the parts of a state that grow for ever from those that the spec has bounded already.

A breadth-first search sees both grow. A part counts as bounded if a guard or the constraint
compares it with a fixed number that it has not passed, or if long runs that try to make it grow
get no further.
"""

from __future__ import annotations

import ast
import contextlib
import inspect
import math
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from types import SimpleNamespace

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.cpython.machine import SpecMachine
from quorate.language.cpython.semantics import CPythonSemantics
from quorate.language.declare.members import DeclarationError, DeclarationErrors
from quorate.language.declare.strings import syntax_of
from quorate.language.instance import Instance
from quorate.language.machine import Machine
from quorate.language.reference import ReferenceSemantics
from quorate.language.values.labels import Trapped
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached

from ..growing_parts import GrowingPart
from .growth import Place
from .survey import PATIENCE, RandomSurvey, SizeRecord


def plain_engine_of(instance: Instance) -> SpecMachine | None:
    """The plain engine for an instance, if it has one."""
    semantics = instance.reference()
    if isinstance(semantics, ReferenceSemantics | CPythonSemantics):
        return semantics.machine
    return None


def unbounded(
    parts: Sequence[GrowingPart], machine: Machine | None, deadline: Deadline
) -> tuple[GrowingPart, ...]:
    """The parts that are not seen to be bounded, or to stall, before the deadline."""
    if not isinstance(machine, SpecMachine) or not parts:
        return tuple(parts)
    ceilings = list(_ceilings(machine))
    places = {(part.variable, part.path): part for part in parts}
    # A guarded part stays as small as in the search, so that those which follow it stop too,
    # however high its bound is.
    caps = {place: part.largest for place, part in places.items() if _is_guarded(part, ceilings)}
    records: dict[Place, SizeRecord] = defaultdict(SizeRecord)
    # The search reports what goes wrong in a step, if it ever gets there.
    errors = UsageError, SpecErrors, DeclarationError, DeclarationErrors, Trapped, LimitReached
    with contextlib.suppress(*errors), machine.entered(), machine.until(deadline):
        survey = RandomSurvey(machine, caps)
        records = survey.records
        survey.raise_parts(deadline, places.keys() - caps)
    free = ((part, records[place]) for place, part in places.items() if place not in caps)
    return tuple(part for part, record in free if not _has_stalled(part, record))


def _has_stalled(part: GrowingPart, record: SizeRecord) -> bool:
    """True if the runs have met a part, and get no further. Beyond the search, that takes more."""
    patience = PATIENCE if record.size <= part.largest else 2 * PATIENCE
    return record.size > 0 and record.idle_runs >= patience


def _is_guarded(part: GrowingPart, ceilings: Iterable[tuple[str, float]]) -> bool:
    """True if a part has a ceiling that the search has not passed by more than one step."""
    return any(name == part.name and part.largest <= number + 1 for name, number in ceilings)


def _ceilings(machine: SpecMachine) -> Iterator[tuple[str, float]]:
    """Each variable or field that a guard or the constraint keeps below a number, and that."""
    program = machine.program
    for guard in _guards(program.spec, machine.rules.constraints):
        for comparison in ast.walk(guard):
            for smaller, larger in _inequalities(comparison):
                if _is_fixed(larger, program.parameters):
                    number = _number(larger, program.spec, program.parameters)
                    yield from ((name, number) for name in _measured(smaller, guard))


def _number(fixed: ast.expr, spec: type, parameters: Mapping[str, object]) -> float:
    """The value of a fixed expression; infinity if it is not known."""
    scope: dict[str, object] = {}
    members: dict[str, object] = {}
    for owner in reversed(spec.__mro__):
        scope |= getattr(inspect.getmodule(owner), "__dict__", {})
        members |= vars(owner)
    scope["self"] = SimpleNamespace(**{**members, **parameters})
    try:
        return float(eval(ast.unparse(fixed), scope))
    except Exception:  # noqa: BLE001 - it may name a local, or be no number
        return math.inf


def _guards(spec: type, constraints: Collection[str]) -> Iterator[ast.AST]:
    for node in syntax_of(spec):
        match node:
            case ast.Call(ast.Name("within" | "require"), [condition, *_]):
                yield condition
            case ast.FunctionDef(name) if name in constraints:
                yield node


def _inequalities(node: ast.AST) -> Iterator[tuple[ast.expr, ast.expr]]:
    """The smaller and the larger side of each inequality in a comparison."""
    if isinstance(node, ast.Compare):
        lefts = [node.left, *node.comparators]
        for left, operator, right in zip(lefts, node.ops, node.comparators, strict=False):
            if isinstance(operator, ast.Lt | ast.LtE):
                yield left, right
            elif isinstance(operator, ast.Gt | ast.GtE):
                yield right, left


def _is_fixed(value: ast.expr, parameters: Collection[str]) -> bool:
    """True for a number made of literals, constants and parameters."""
    match value:
        case ast.Name(name):
            return name.isupper()
        case ast.Attribute(attr=name):
            return name in parameters or name.isupper()
        case ast.BinOp(left, _, right):
            return _is_fixed(left, parameters) and _is_fixed(right, parameters)
        case ast.Call(ast.Name("len"), [collection]):
            return _is_fixed(collection, parameters)
    return isinstance(value, ast.Constant)


def _measured(value: ast.expr, guard: ast.AST) -> Iterator[str]:
    """The `GrowingPart.name` of each part that cannot grow unless a value in a guard does."""
    match value:
        case ast.Attribute(attr=name):
            yield name
        case ast.Subscript(whole) | ast.Call(ast.Attribute(whole, "get" | "values")):
            yield from _measured(whole, guard)
        case ast.Call(ast.Name("len"), [collection]):
            yield from (f"len({name})" for name in _measured(collection, guard))
        case ast.Call(ast.Name("max" | "sum" | "abs"), [inner]) | ast.GeneratorExp(inner):
            yield from _measured(inner, guard)
        case ast.BinOp(left, ast.Add(), right):
            yield from _measured(left, guard)
            yield from _measured(right, guard)
        case ast.Name(name):
            for loop in ast.walk(guard):
                if isinstance(loop, ast.comprehension) and ast.unparse(loop.target) == name:
                    yield from _measured(loop.iter, loop.iter)
