"""Finds the built-in operators that formulas reach, and refuses those with effects."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator

from ...base.diagnostics import Code, DiagnosticSink
from ..core.terms import Builtin, Call, Definition, Literal, Term, subterms
from ..evaluation.errors import LEAVE_OUT
from ..library.index import ALL_NAMED_REGISTERS, ALL_REGISTERS, NAMED_REGISTER, REFUSED

FIGURES = frozenset({"stats", "diameter", "distinct", "duration", "generated", "queue"})
"""The arguments of `TLCGet` that ask about the search."""


def primitives_in(roots: Iterable[Term]) -> Iterator[tuple[Builtin, Call | None]]:
    """Each use of a built-in operator and, if it is in our library, the author's call of that."""
    seen: set[tuple[Definition, Call | None]] = set()
    waiting: list[tuple[Term, Call | None]] = [(root, None) for root in roots]
    while waiting:
        term, entry = waiting.pop()
        waiting += [(part, entry) for part in subterms(term)]
        if isinstance(term, Builtin):
            yield term, entry
        elif isinstance(term, Call):
            definition = term.definition
            if not definition.is_local:
                entry = (entry or term) if definition.library else None
            if (definition, entry) not in seen:
                seen.add((definition, entry))
                waiting.append((definition.body, entry))


def figure_of(use: Builtin) -> str | None:
    """The name in a `TLCGet` or a `TLCSet` that is not about a register."""
    match use:
        case Builtin("TLCGet" | "TLCSet", (Literal(str(name)), *_)):
            is_all = name in (ALL_REGISTERS, ALL_NAMED_REGISTERS)
            return None if is_all or name.startswith(NAMED_REGISTER) else name
    return None


def refusal_of(use: Builtin, figures: Container[str] = ()) -> str:
    """The reason why an operator has no value where some `figures` have one, if there is one."""
    figure = figure_of(use)
    if figure is not None and use.name == "TLCSet":
        return "" if figure == "exit" else "it steers TLC's own search"
    if figure is not None and figure not in figures:
        return "it reads the state of TLC's own search"
    return REFUSED.get(use.name, "")


def _advice_for(use: Builtin) -> str:
    match figure_of(use):
        case "diameter" | "distinct" | "generated":
            return f"{LEAVE_OUT}; only a CONSTRAINT can read it, and not in random runs"
        case "spec":
            return "it only asks how TLC was started, so remove the test or the ASSUME around it"
    return LEAVE_OUT


def refuse_effects(roots: Iterable[Term], sink: DiagnosticSink, later: Container[str] = ()) -> None:
    """Report each operator that has no value in a step or a claim, at the author's line.

    The evaluator refuses the `later` ones, if it reaches them.
    """
    for use, entry in primitives_in(roots):
        if use.name not in later and refusal_of(use, FIGURES):
            refuse(use, entry, sink)


def refuse(use: Builtin, entry: Call | None, sink: DiagnosticSink) -> None:
    """Report the use of an operator, or the `entry` into the library that leads to it."""
    name = entry.definition.name if entry else use.name
    message = f"{name} is not supported: {refusal_of(use)}"
    sink.error(Code.SUBSET, message, (entry or use).span, _advice_for(use))
