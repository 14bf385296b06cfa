"""Treats a `_POSSIBLE` as TLC does: as a last constraint, which counts states or steps."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from ...base.diagnostics import Code, Diagnostic
from ..core.specification import ConfiguredModule
from ..core.terms import Builtin, Case, Definition, Literal, Term
from ..core.uses import Level, UseTable
from ..library.index import ALL_NAMED_REGISTERS, PRINTS, RANDOM
from .primitives import primitives_in
from .rewriting import AND, applied, call_of, joined

_REGISTER = "s:_possible"
_UNREPEATABLE = frozenset({"TLCGet", "TLCSet", *PRINTS, *RANDOM})


def with_possible_inside(module: ConfiguredModule) -> ConfiguredModule:
    """The module in which no state or step outside a constraint satisfies a `_POSSIBLE`."""
    if not module.possible:
        return module
    of_states = _repeatable(module.constraints)
    of_steps = [*(applied("'", it) for it in of_states), *_repeatable(module.action_constraints)]
    table = UseTable()

    def inside(source: Definition) -> Definition:
        bounds = of_steps if table.of_definition(source).level is Level.ACTION else of_states
        if not bounds:
            return source
        return Definition(source.name, (), joined(AND, [*bounds, call_of(source)]), source.span)

    constraints = *module.constraints, *module.action_constraints
    warnings = [_unheeded(it) for it in constraints if not _is_repeatable(it)]
    possible = tuple(map(inside, module.possible))
    return replace(module, possible=possible, warnings=(*module.warnings, *warnings))


def _repeatable(constraints: Iterable[Definition]) -> list[Term]:
    return [call_of(it) for it in constraints if _is_repeatable(it)]


def _is_repeatable(constraint: Definition) -> bool:
    """True if a constraint can be evaluated once more, with the same value and no effect."""
    return _UNREPEATABLE.isdisjoint(use.name for use, _ in primitives_in([call_of(constraint)]))


def _unheeded(constraint: Definition) -> Diagnostic:
    message = (
        f"the witness of a _POSSIBLE may lie outside the constraint {constraint.name}, where TLC"
        " accepts none, since that constraint cannot be evaluated twice"
    )
    return Diagnostic(Code.DECLARATION, message, constraint.span)


def with_possible_counts(module: ConfiguredModule) -> ConfiguredModule:
    """The module with a further constraint for each count, as TLC has it."""
    uses = primitives_in(map(call_of, module.postconditions))
    if not any(_reads_counts(use) for use, _ in uses):
        return module
    table = UseTable()
    of_steps = [it for it in module.possible if table.of_definition(it).level is Level.ACTION]
    of_states = [it for it in module.possible if it not in of_steps]
    return replace(
        module,
        constraints=(*module.constraints, *map(_counter, of_states)),
        action_constraints=(*module.action_constraints, *map(_counter, of_steps)),
    )


def _reads_counts(use: Builtin) -> bool:
    match use:
        case Builtin("TLCGet", (Literal(key), *_)):
            return key in (_REGISTER, ALL_NAMED_REGISTERS)
    return False


def _counter(source: Definition) -> Definition:
    """A formula that is always true, and adds 1 to the count of a predicate where that holds."""

    def literal(value: object) -> Term:
        return Literal(value, source.span)

    name = literal(source.name)
    counts = applied("TLCGet", literal(_REGISTER), literal(()))
    count = applied("apply", applied("@@", counts, applied(":>", name, literal(0))), name)
    increase = Case(((call_of(source), literal(1)),), literal(0), source.span)
    updated = applied("@@", applied(":>", name, applied("+", count, increase)), counts)
    return Definition(source.name, (), applied("TLCSet", literal(_REGISTER), updated), source.span)
