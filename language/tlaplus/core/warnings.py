"""The things that TLC warns of, although they have a meaning.

A search finds the mistakes in `EXCEPT` and `UNCHANGED` in the states that it visits. As under TLC,
an `UNCHANGED` after all variables have values is a mere test, and gets no warning. A solver does
not look for these mistakes, so `bmc` and `induction` report only those that the evaluator meets.

These warnings of the TLA+ tools are left out on purpose:

- Liveness is checked under `SYMMETRY`. Our verdict is exact there.
- A set of a `SYMMETRY` has fewer than two elements. The search is complete all the same.
- A counterexample may be due to missing fairness. The result lists the fairness that it assumed.
- A field has the name of a definition. A field is always a string, so no verdict depends on that.
- Java, its memory or TLC's files have a problem. We use none of them.
"""

from __future__ import annotations

from collections.abc import Iterator

from .specification import ConfiguredModule
from .terms import Call, Definition, Term, Variable, operands
from .uses import Level, UseTable

SpecWarning = tuple[str, int, str]
"""A file, a line and a message."""


def warning_at(part: Term | Definition, message: str) -> SpecWarning:
    """A warning about a part of a module."""
    return part.span.file, part.span.line, message


def missing_key(clause: Term) -> SpecWarning:
    """The warning that a clause of an `EXCEPT` had no effect."""
    return warning_at(clause, "this EXCEPT names a field or a key that is not there")


def changed_variable(variable: Variable, subscript: Term) -> SpecWarning:
    """The warning that an `UNCHANGED` has contradicted an assignment."""
    return warning_at(subscript, f"{variable.name} is both changed and UNCHANGED here")


def of_claims(module: ConfiguredModule, uses: UseTable, is_fair: bool) -> Iterator[SpecWarning]:
    """Yield the claims that say less than their place in the configuration suggests."""
    for claim in module.invariants:
        if uses.of_definition(claim).level is Level.CONSTANT:
            yield warning_at(claim, f"the invariant {claim.name} reads no variable")
    for claim in module.properties:
        if uses.of_definition(claim).level is Level.STATE:
            message = "is checked only in the initial states: list it under INVARIANT, or write []"
            yield warning_at(claim, f"the PROPERTY {claim.name} {message}{claim.name}")
        elif is_fair and module.specification and _has_conjunct(module.specification, claim):
            yield warning_at(claim, f"{claim.name} cannot fail, since the specification assumes it")


def _has_conjunct(whole: Definition, wanted: Definition) -> bool:
    parts = (part.definition for part in operands("/\\", whole.body) if isinstance(part, Call))
    return whole is wanted or any(_has_conjunct(x, wanted) for x in parts if not x.is_recursive)
