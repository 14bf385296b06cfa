"""Names what a result could be mistaken for, such as a harmless flaw or separate sets of nodes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from quorate.checkers.result import CheckResult, Verdict
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.declare.members import node_class_of
from quorate.language.kept_volatile import kept_volatile
from quorate.language.outline import class_machine_of
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.trace import Setting

from ..catalog.model import Model
from .instances import under_python

PITFALLS = (
    OmissionKind.HARMLESS_FLAW,
    OmissionKind.SHARED_NODE_CLASS,
    OmissionKind.KEPT_VOLATILE,
    OmissionKind.OTHER_COUNTS,
)
"""The kinds of limit that are shown in full, as warnings."""


def pitfalls(
    model: Model, parameters: Mapping[str, Setting], flaws: Sequence[str], result: CheckResult
) -> Iterator[Omission]:
    """The omissions of these kinds."""
    yield from _shared_classes(model)
    if flaws and result.verdict is Verdict.HOLDS:
        yield _harmless(flaws, result)
    if not any(violation.trace for violation in result.violations):
        yield from _kept_volatile(model, parameters, flaws, result)
    if result.recounted:
        yield OmissionKind.OTHER_COUNTS.of(result.recounted)


def _harmless(flaws: Sequence[str], result: CheckResult) -> Omission:
    names = " and ".join(flaws)
    subject = f"the flaws {names} break" if len(flaws) > 1 else f"the flaw {names} breaks"
    is_partial = any(each.kind is OmissionKind.UNASKED_PROPERTY for each in result.omissions)
    scope = "that was checked" if is_partial else "here"
    advice = "try larger parameters"
    if felt := result.bounds_felt():
        advice = f"it may need what a bound leaves out: {'; '.join(felt)}"
    return OmissionKind.HARMLESS_FLAW.of(f"{subject} nothing {scope}; {advice}")


def _kept_volatile(
    model: Model, parameters: Mapping[str, Setting], flaws: Sequence[str], result: CheckResult
) -> Iterator[Omission]:
    if not model.may_keep_volatile:
        return
    try:
        machine = class_machine_of(under_python(model, parameters, tuple(flaws)).ir)
    except (SpecErrors, UsageError):  # A warning must not cost the verdict of compiled code.
        return
    taken = {action for action, count in result.coverage.items() if count}
    if not result.coverage and machine.program.parameters.get("max_crashes") != 0:
        taken = set(machine.rules.actions)  # A solver counts no steps.
    if names := kept_volatile(machine, taken):
        yield OmissionKind.KEPT_VOLATILE.of(
            ", ".join(f"`{name}`" for name in names),
            "`lose_volatile(node)` resets only dicts whose keys are nodes; "
            "reset other state in the crash or the recovery",
        )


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
