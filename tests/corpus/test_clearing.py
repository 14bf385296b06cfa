"""`replay --fixed` on every flaw of the built-in protocols, with cores and adapters that vary.

Flawed code is never cleared, whatever else differs and whatever the adapter hides. Right code is
never accused, and is cleared if the adapter shows anything of the step at which the flaw acts.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.api.running.lifts import lift_of
from quorate.api.running.replay import LoadedTrace, load, run
from quorate.harness import StepRefused
from quorate.harness.designs import retaken
from quorate.harness.flaw_findings import FlawEvidence
from quorate.harness.flaws import FlawTester
from quorate.harness.judgement import CodeGrade, has_mistake, of_correct
from quorate.harness.replay import ReplayResult, replay
from quorate.tests.depth import by_depth
from quorate.tools.corpus import expected_traces
from quorate.traces.differences import state_differences
from quorate.traces.trace import Outcome

FLAWED = {
    str(name): entry
    for _, entry, name in expected_traces()
    if entry.flaws and entry.implementation and entry.implementation != "pysyncobj"
}
"""The traces of flaws that a core has a switch for."""
SAMPLE = [
    "sharding/transfer-sent-once.itf.json",
    "lock-service/K02-token-not-persisted.itf.json",
]


@dataclass(frozen=True)
class Variant:
    """An adapter whose core has `flaws`, and which does not show the `hidden` variables.

    A second difference begins at the step `at`: the variable `wrong` has a value that no design
    has, or else the step is refused.
    """

    adapter: Any
    flaws: tuple[str, ...]
    hidden: frozenset[str] = frozenset()
    at: int | None = None
    wrong: str | None = None

    def __getattr__(self, name: str) -> Any:
        return getattr(self.adapter, name)

    def start(self, parameters: Any, flaws: tuple[str, ...]) -> VariedSession:
        return VariedSession(self, self.adapter.start(parameters, self.flaws))

    def __str__(self) -> str:
        return f"{self.flaws} hiding {sorted(self.hidden)}, differs at {self.at} in {self.wrong}"


class VariedSession:
    def __init__(self, variant: Variant, session: Any, steps: int = 0) -> None:
        self.variant = variant
        self.session = session
        self.steps = steps

    def __getattr__(self, name: str) -> Any:
        return getattr(self.session, name)

    def fork(self) -> VariedSession:
        return VariedSession(self.variant, self.session.fork(), self.steps)

    def apply(self, label: Any, before: Any, after: Any) -> None:
        self.steps += 1
        if self.steps == self.variant.at and self.variant.wrong is None:
            raise StepRefused("for a reason of its own")
        self.session.apply(label, before, after)

    def project(self) -> dict[str, Any]:
        variant = self.variant
        shown = dict(self.session.project())
        if variant.wrong and variant.at is not None and self.steps >= variant.at:
            shown[variant.wrong] = -7
        return {name: value for name, value in shown.items() if name not in variant.hidden}


def judged(loaded: LoadedTrace, variant: Variant) -> tuple[CodeGrade, ReplayResult]:
    trace = loaded.trace
    instance = loaded.instance
    spec = instance.evaluator()
    result = replay(trace, spec, variant, ir=instance.ir, universe=instance.universe, flaws=())
    result = FlawTester(loaded.design, variant, detours=loaded.detours).judged(trace, result)
    return of_correct(trace.meta, result).mark, result


def on_its_own_spec(name: str) -> tuple[LoadedTrace, str]:
    """A trace and its implementation. One of an abstract spec is lifted, and keeps no claim."""
    loaded = load(CORPUS / name)
    against = FLAWED[name].implementation
    lift = lift_of(loaded.model, against)
    if lift is None:
        return loaded, against
    assert of_correct(loaded.trace.meta, run(loaded, f"{against}/correct")).mark is CodeGrade.GOOD
    lifting, found = loaded.searched[against]
    lifted = LoadedTrace(loaded.path, lift.target, lifting.chain.concrete, found.run)
    return lifted, lift.implementation


def hidings(loaded: LoadedTrace, apart: set[str]) -> Iterator[frozenset[str]]:
    """Sets of variables to hide. `apart` are those in which the flaw shows first."""
    every = frozenset(loaded.trace.variables)
    messages = every & {"network", "channels"}
    yield from (frozenset([name]) for name in apart)
    yield from (frozenset(apart), messages, apart | messages, every)
    yield from (every - {name} for name in sorted(every))


def variables_apart(loaded: LoadedTrace, right: ReplayResult) -> set[str]:
    """The variables in which the right core is not where the trace is, when it leaves."""
    if right.stopped_in is None:
        return set()
    state = loaded.trace.named(right.step)
    return {n for n in state if state_differences({n: state[n]}, right.stopped_in)}


@pytest.mark.slow
@pytest.mark.parametrize("name", by_depth(SAMPLE, [*FLAWED]))
def test_flawed_code_is_never_cleared_and_right_code_still_is(name: str) -> None:
    loaded, against = on_its_own_spec(name)
    right = Variant(loaded.model.adapter(against), ())
    flawed = replace(right, flaws=loaded.trace.meta.flaws)
    wrong: list[str] = []

    def expect(variant: Variant, *allowed: FlawEvidence | None) -> ReplayResult:
        mark, result = judged(loaded, variant)
        evidence = result.finding.evidence if result.finding else None
        if evidence not in allowed:
            wrong.append(f"{variant}: {result.finding}; {result.lines()[0]}")
        if loaded.trace.meta.property:
            assert (mark is CodeGrade.GOOD) == (evidence is FlawEvidence.CORRECT), variant
        return result

    not_cleared = [None, *set(FlawEvidence) - {FlawEvidence.CORRECT}]
    parting = expect(right, FlawEvidence.CORRECT)
    expect(flawed, FlawEvidence.FLAWED)
    apart = variables_apart(loaded, parting)
    step = parting.step
    last = len(loaded.trace.labels)
    others = sorted(parting.seen[0].keys() - apart if parting.seen else ())
    differences = [(at, None) for at in {step - 1, step + 1, last} - {step} if 0 < at <= last]
    differences += [(at, other) for at in {max(0, step - 1), step, last} for other in others[:2]]
    correct = retaken(loaded.trace, loaded.design(frozenset()).evaluator())
    refused = loaded.trace.labels[len(correct) - 1 :][:1]
    is_assumption = any({label.action, label.kind} & {*right.trusted} for label in refused)
    for at, other in differences:
        result = expect(replace(flawed, at=at, wrong=other), *not_cleared)
        if apart and at >= step and not (has_mistake(result) or is_assumption):
            wrong.append(f"not seen with a difference at {at} in {other}: {result.finding}")
    for other in sorted(set(loaded.model.flaws) - set(flawed.flaws)):
        _, result = judged(loaded, replace(flawed, flaws=(*flawed.flaws, other)))
        if result.finding and result.finding.evidence is FlawEvidence.CORRECT:
            # The other flaw cancels this one, so that the code does just what the right core does.
            assert (result.seen, result.stopped_in) == (parting.seen, parting.stopped_in), other
    for hidden in dict.fromkeys(map(frozenset, hidings(loaded, apart))):
        expect(replace(flawed, hidden=hidden), *not_cleared)
        less = replace(right, hidden=hidden)
        if apart - hidden or (parting.outcome is Outcome.STEP_REFUSED and not is_assumption):
            expect(less, FlawEvidence.CORRECT)
        else:
            expect(less, FlawEvidence.CORRECT, FlawEvidence.NOT_SHOWN, None)
    for at, other in differences:
        if other or at != len(correct):  # The correct design refuses that step, too.
            expect(replace(flawed, hidden=frozenset(apart), at=at, wrong=other), *not_cleared)
    assert not wrong, "\n".join(wrong)
