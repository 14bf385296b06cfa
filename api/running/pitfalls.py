"""Names what a result could be mistaken for, such as a harmless flaw or separate sets of nodes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from quorate.checkers.result import CheckResult, Verdict
from quorate.language.declare.members import node_class_of
from quorate.support.omissions import Omission, OmissionKind

from ..catalog.model import Model

PITFALLS = (
    OmissionKind.HARMLESS_FLAW,
    OmissionKind.SHARED_NODE_CLASS,
    OmissionKind.KEPT_VOLATILE,
    OmissionKind.OTHER_COUNTS,
)
"""The kinds of limit that are shown in full, as warnings."""


def pitfalls(model: Model, flaws: Sequence[str], result: CheckResult) -> Iterator[Omission]:
    """The omissions of these kinds that the result does not have yet."""
    yield from _shared_classes(model)
    if flaws and result.verdict is Verdict.HOLDS:
        yield _harmless(flaws, result)
    if result.search.recounted:
        yield OmissionKind.OTHER_COUNTS.of(result.search.recounted)


def _harmless(flaws: Sequence[str], result: CheckResult) -> Omission:
    names = " and ".join(flaws)
    subject = f"the flaws {names} break" if len(flaws) > 1 else f"the flaw {names} breaks"
    is_partial = any(each.kind is OmissionKind.UNASKED_PROPERTY for each in result.omissions)
    scope = "that was checked" if is_partial else "here"
    advice = "try larger parameters"
    if felt := result.bounds_felt():
        advice = f"it may need what a bound leaves out: {'; '.join(felt)}"
    return OmissionKind.HARMLESS_FLAW.of(f"{subject} nothing {scope}; {advice}")


def _shared_classes(model: Model) -> Iterator[Omission]:
    sets: dict[type, list[str]] = {}
    for parameter in model.parameters.values():
        if declared := node_class_of(parameter.type):
            sets.setdefault(declared, []).append(parameter.name)
    for node_class, names in sets.items():
        if len(names) == 1:
            continue
        example = "".join(word.capitalize() for word in names[-1].removesuffix("s").split("_"))
        yield OmissionKind.SHARED_NODE_CLASS.of(
            f"`{node_class.__name__}` ranges over {' and '.join(names)} together, in arguments and "
            f"as the key of `each`; to keep them apart, write `class {example}(Node): ...` and "
            f"`{names[-1]}: Nodes[{example}]`, and use `{example}` for these nodes"
        )
