"""Finds the built-in operators that formulas reach, and refuses those with effects."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ...base.diagnostics import Code, DiagnosticSink
from ..core.terms import Builtin, Call, Definition, Literal, Term, subterms
from ..library.index import REFUSED

_REASONS = {"TLCGet": "it reads the state of TLC's own search", **REFUSED}
_ADVICE = "leave the formula out of the configuration, or replace its definition there with `<-`"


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


def asks_for_composition(assumption: Term) -> bool:
    r"""True for the usual assumption that `\cdot` is switched on, as it always is here."""
    match assumption:
        case Builtin("=", (Builtin("TLCGet", (Literal(option),)), Literal("true"))):
            return bool(option == "-Dtlc2.tool.impl.Tool.cdot")
    return False


def _advice_for(use: Builtin) -> str:
    match use:
        case Builtin("TLCGet", (Literal("level" | "diameter" | "duration" | "distinct"),)):
            return f"{_ADVICE}; --max-depth, --max-states and --time-limit end a search"
        case Builtin("TLCGet", (Literal("config" | "revision" | "spec"),)):
            return "it only asks how TLC was started, so remove the test or the ASSUME around it"
    return _ADVICE


def refuse_effects(roots: Iterable[Term], sink: DiagnosticSink) -> None:
    """Report each operator whose value is not a function of the state, at the author's line."""
    for use, entry in primitives_in(roots):
        if use.name in _REASONS:
            name = entry.definition.name if entry else use.name
            message = f"{name} is not supported: {_REASONS[use.name]}"
            sink.error(Code.SUBSET, message, (entry or use).span, _advice_for(use))
