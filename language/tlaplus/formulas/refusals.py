"""Finds the operators whose value is not a function of the state."""

from __future__ import annotations

from collections.abc import Iterable

from ...base.diagnostics import Code, DiagnosticSink
from ..core.terms import Builtin, Call, Definition, Term, subterms

_OUTSIDE = (
    "it reads or changes the world outside the spec",
    "write the data into the module, or replace the definition with `<-` in the configuration",
)
_REGISTERS = (
    "it depends on the progress of TLC's search",
    "keep the value in a variable, or leave this formula out of the configuration",
)
_RANDOM = (
    "a random value leaves states out of the search",
    "choose with \\E, and use `--engine swarm` for random runs",
)
_REASONS = {
    **dict.fromkeys(("TLCGet", "TLCSet"), _REGISTERS),
    **dict.fromkeys(("RandomElement", "RandomSubset", "RandomSetOfSubsets"), _RANDOM),
    **dict.fromkeys(("IOExec", "IOEnv", "JavaTime"), _OUTSIDE),
}


def refuse_effects(roots: Iterable[Term], sink: DiagnosticSink) -> None:
    """Report each such operator that some terms reach, at its place in the author's module."""
    seen: set[tuple[Definition, Call | None]] = set()
    waiting: list[tuple[Term, Call | None]] = [(root, None) for root in roots]
    while waiting:
        term, entry = waiting.pop()  # `entry` is the author's call that has led into the library.
        waiting += [(part, entry) for part in subterms(term)]
        if isinstance(term, Builtin) and term.name in _REASONS:
            reason, advice = _REASONS[term.name]
            name = entry.definition.name if entry else term.name
            message = f"{name} is not supported: {reason}"
            sink.error(Code.SUBSET, message, (entry or term).span, advice)
        elif isinstance(term, Call):
            definition = term.definition
            if not definition.is_local:
                entry = (entry or term) if definition.library else None
            if (definition, entry) not in seen:
                seen.add((definition, entry))
                waiting.append((definition.body, entry))
