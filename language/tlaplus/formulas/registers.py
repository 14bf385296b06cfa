"""Keeps registers from deciding a step or a claim, which a trace could then not repeat."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import TypeGuard

from ...base.diagnostics import Code, DiagnosticSink
from ..core.specification import ConfiguredModule
from ..core.structure import parts_of
from ..core.terms import (
    Binder,
    Binding,
    Builtin,
    Call,
    Case,
    Lambda,
    Let,
    Literal,
    Term,
    behind_names,
    reached,
)
from ..core.uses import Level, UseTable
from ..core.values import TRUE, Value
from ..library.index import ALL_NAMED_REGISTERS, ALL_REGISTERS, NAMED_REGISTER
from .primitives import FIGURES, figure_of, primitives_in, refuse

_ACCUMULATING = frozenset({"+", "-", "*", r"\div", "Append", r"\o", "Tail"})
_MISPLACED = "a register can be read only by a POSTCONDITION, or by a conjunct that is always true"
_ADVICE = "an example is `IF x > TLCGet(0) THEN TLCSet(0, x) ELSE TRUE`"


def reads_registers(term: Term) -> bool:
    """True if a term can reach a `TLCGet` of a register."""
    return any(_is_read(use) for use, _ in primitives_in([term]))


def counts_evaluations(roots: Iterable[Term], reader: Term | None = None) -> bool:
    """True if a register may be added to, so that it depends on how often a formula is used.

    With a `reader`, only the registers that it may read count.
    """
    roots = tuple(roots)
    if reader is not None and _are_apart(_keys(roots, "TLCSet"), _keys([reader], "TLCGet")):
        return False
    updates = filter(_feeds_back, parts_of(roots))
    return any(use.name in _ACCUMULATING for use, _ in primitives_in(updates))


def _keys(roots: Iterable[Term], operator: str) -> set[Value]:
    """The registers that an operator is used with. None stands for any."""
    return {_key_of(use) for use, _ in primitives_in(roots) if use.name == operator}


def _key_of(use: Builtin) -> Value | None:
    key = behind_names(use.arguments[0])
    if not isinstance(key, Literal) or key.value in (ALL_REGISTERS, ALL_NAMED_REGISTERS):
        return None
    is_figure = isinstance(key.value, str) and not key.value.startswith(NAMED_REGISTER)
    return None if is_figure and key is not use.arguments[0] else key.value


def _are_apart(written: set[Value], read: set[Value]) -> bool:
    return None not in written | read and written.isdisjoint(read)


def sets_registers(term: Term) -> bool:
    """True if a term can reach a `TLCSet` of a register."""
    return any(use.name == "TLCSet" and figure_of(use) is None for use, _ in primitives_in([term]))


def _feeds_back(part: object) -> TypeGuard[Term]:
    """True for a term that hands the value of a register to a `TLCSet` within it."""
    match part:
        case Call(_, given) if any(isinstance(argument, Lambda) for argument in given):
            return sets_registers(part) and reads_registers(part)
        case Builtin("TLCSet", given) | Call(_, given):
            return any(map(reads_registers, given)) and sets_registers(part)
        case Binding():
            return any(map(reads_registers, part.domains)) and sets_registers(part.body)
    return False


def is_constant_read(use: Builtin, module: ConfiguredModule) -> bool:
    """True for the read of a register that nothing writes during a search.

    With a default it is none, since TLC may evaluate it before the assumptions.
    """
    key = _key_of(use) if _is_read(use) and len(use.arguments) == 1 else None
    periodic = [module.periodic.body] if module.periodic else []
    return _are_apart(_keys([*module.formulas, *periodic], "TLCSet"), {key})


def refuse_deciding_reads(module: ConfiguredModule, sink: DiagnosticSink) -> None:
    """Report each read on which the value of a formula may depend.

    The clock is exempt, since it is stopped, and so is a register that only an `ASSUME` writes.
    A constraint may read the figures: it then bounds the search, and no run.
    """
    others = set(_deciding_reads(replace(module, constraints=(), action_constraints=()).formulas))
    bounds = set(search_bounds(module)) - others
    for read in _deciding_reads(module.formulas):
        if read in bounds or is_constant_read(read, module):
            continue
        if _is_read(read):
            sink.error(Code.SUBSET, _MISPLACED, read.span, _ADVICE)
        elif figure_of(read) != "duration":
            refuse(read, None, sink)


def search_bounds(module: ConfiguredModule) -> list[Builtin]:
    """The reads of a search's figures on which the value of a constraint may depend."""
    sources = () if module.is_simulated else (*module.constraints, *module.action_constraints)
    reads = _deciding_reads([source.body for source in sources])
    return [read for read in reads if figure_of(read) not in (None, "duration")]


def deciding_clock(roots: Iterable[Term]) -> Builtin | None:
    """A read of the clock on which the value of a formula may depend, if there is one."""
    return next((read for read in _deciding_reads(roots) if figure_of(read) == "duration"), None)


def _deciding_reads(roots: Iterable[Term]) -> Iterator[Builtin]:
    uses = UseTable()
    reading = [root for root in roots if any(_is_outer(use) for use, _ in primitives_in([root]))]
    for term in reached(reading, skips=lambda term: _is_always_true(term, uses)):
        if isinstance(term, Builtin) and _is_outer(term):
            yield term


def _is_outer(use: Builtin) -> bool:
    """True for the read of a register or a figure."""
    return _is_read(use) or (use.name == "TLCGet" and figure_of(use) in FIGURES)


def _is_read(use: Builtin) -> bool:
    return use.name == "TLCGet" and figure_of(use) is None


def _is_always_true(term: Term, uses: UseTable) -> bool:
    """True for a formula that only sets registers or prints, and assigns no variable."""
    match term:
        case Builtin("Print", (_, result)):
            return _is_always_true(result, uses)
        case Literal(value):
            return value is TRUE
        case Builtin("TLCSet" | "PrintT"):
            return True
        case Builtin("/\\", parts):
            return all(_is_always_true(part, uses) for part in parts)
        case Builtin("\\/", parts) if uses.of(term).level < Level.ACTION:
            return any(_is_always_true(part, uses) for part in parts)
        case Builtin("=>", (_, body)) | Let(_, body) | Binding(Binder.FORALL, _, body):
            return _is_always_true(body, uses)
        case Case():
            return all(_is_always_true(result, uses) for result in term.results)
        case Call(definition) if not definition.is_recursive:
            return _is_always_true(definition.body, uses)
    return False
