"""Invariants found without help: `python -m quorate.benchmarks.inference`.

A line a property: the verdict, the seconds, how many invariants were found. Exit status 1 where one
is not proved.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Mapping
from typing import Any

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.result import Verdict
from quorate.checkers.specs.symbolic.infer.clauses import ClauseTemplate
from quorate.checkers.specs.symbolic.infer.engine import InferenceResult, infer
from quorate.language.instance import Instance

TASKS = (
    ("two-phase-commit", "AC1", ClauseTemplate()),
    ("lock-service", "OneWriterPerToken", ClauseTemplate()),
    ("raft-election", "ElectionSafety", ClauseTemplate(variables=4)),
)


def inferred(name: str, goal: str, template: ClauseTemplate | None = None) -> InferenceResult:
    """Infer invariants for one property, with the model's other properties removed."""
    model = find(name)
    parameters = model.instances[0].parameters

    def made(sizes: Mapping[str, Any], lemmas: Mapping[str, Callable[..., Any]]) -> Instance:
        known = {goal: model.outside[goal], **lemmas}
        alone = dataclasses.replace(model, outside=known)
        return build(alone, {**parameters, **sizes}, ())

    return infer(made({}, {}), made, goals=(goal,), template=template)


def main() -> int:
    """Infer and print."""
    open_ = 0
    for name, goal, template in TASKS:
        found = inferred(name, goal, template)
        open_ += found.result.verdict is not Verdict.HOLDS
        verdict = f"{found.result.verdict.value:<12} {found.result.seconds:7.2f} s"
        print(f"{name:<20} {goal:<20} {verdict}  {found.learnt}", flush=True)
    return 1 if open_ else 0


if __name__ == "__main__":
    raise SystemExit(main())
