"""Explains a divergence: the user's line behind it, and the claims that the code's state breaks."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial

from quorate.checkers.code.places.locating import DivergenceLocator, entered, path_like
from quorate.checkers.code.places.printed import printed_in
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.evidence.ownership import ImplementationCode
from quorate.harness.lockstep.line_tracing import LineTrace
from quorate.harness.replay import follow_in
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.retries import with_capacity
from quorate.language.values.labels import Trap
from quorate.support.errors import UsageError
from quorate.support.omissions import CodeLine as CodeLine
from quorate.traces.statements import StatementRow
from quorate.traces.trace import Trace, stored

from ..catalog.model import Model
from ..catalog.releases.remote import RemoteAdapter
from ..observer import running_user_code
from .code_claims import ClaimBrokenByCode as ClaimBrokenByCode
from .code_claims import ClaimsInCode, claims_after, claims_at
from .instances import CORRECT, implementation, runnable, without_flaws


@dataclass(frozen=True)
class DivergenceCause:
    """The `lines` to look at, best first, the `claims` there, and each step's functions."""

    lines: tuple[CodeLine, ...] = ()
    broken: tuple[ClaimBrokenByCode, ...] = ()
    steps: tuple[tuple[CodeLine, ...], ...] = ()
    claims: ClaimsInCode = field(default_factory=ClaimsInCode)
    statements: tuple[StatementRow, ...] = ()
    """The requests to servers in the step that fails, if it runs by itself."""

    @property
    def line(self) -> CodeLine | None:
        """The line to look at first."""
        return next(iter(self.lines), None)


def cause_of(
    model: Model, against: str, instance: Instance, trace: Trace, flaws: tuple[str, ...] = ()
) -> DivergenceCause:
    """Run a trace again, up to the step at which the code leaves it, and watch that step.

    `against` and `flaws` are as on the command line. No line is found for code that runs in another
    process, for a run with several keys, or for one in which time passes.
    """
    if trace.meta.time_passes:
        return DivergenceCause()
    if trace.meta.keys or (locator := locator_of(model, against, instance, flaws)) is None:
        return DivergenceCause()
    if (overlap := trace.meta.overlap) is not None:
        if overlap.lanes[1:] or overlap.moment or trace.meta.processes:
            return DivergenceCause(locator.suspects(trace, ()))
        trace = replace(trace, meta=replace(trace.meta, overlap=None))  # One step ran by itself.
    with running_user_code(), strict_awaiting(locator.adapter):
        seen = locator.traced(trace)
        right = instance
        claims = _claims(model, locator, trace, seen)
        if trace.meta.flaws and seen.agrees:
            right = without_flaws(model, instance)
            trace = with_capacity(right, partial(_up_to_the_flaw, trace, right))
        lines = locator.suspects(trace, _references(model, right))
    steps = tuple(map(entered, seen.visits))
    statements = seen.statements if seen.label else ()
    return DivergenceCause(lines, claims.broken, steps, claims, statements)


def printed_along(
    model: Model, against: str, instance: Instance, trace: Trace, flaws: tuple[str, ...]
) -> tuple[str, ...]:
    """Run a trace again, and return what the code prints and logs in it."""
    adapter, flaws = implementation(model, against, flaws)
    if not isinstance(adapter, RemoteAdapter):
        with suppress(KeyboardInterrupt):  # The verdict is known.
            return printed_in(trace, instance, adapter, flaws)
    return ()


def locator_of(
    model: Model, against: str, instance: Instance, flaws: tuple[str, ...]
) -> DivergenceLocator | None:
    """The locator for an implementation; None if that cannot be loaded."""
    try:
        adapter, flaws = implementation(model, against, flaws)
        module = model.adapter_module(against.removesuffix(CORRECT))
    except UsageError:
        return None
    return DivergenceLocator(
        instance, adapter, flaws, ImplementationCode(module, next(iter(model.classes), None))
    )


def _references(model: Model, instance: Instance) -> Iterator[Instance]:
    """Yield the instances in which to look for agreeing steps: this one, then a small one."""
    yield instance
    entry = next((entry for entry in model.instances if not entry.flaws), None)
    if entry is None or entry.parameters.items() <= stored(instance.parameters).items():
        return
    with suppress(UsageError, SpecErrors):
        yield runnable(model, entry.parameters, instance.flaws)


def _up_to_the_flaw(trace: Trace, correct: Instance) -> Trace:
    """End a trace with the first step that differs without the flaws, as it should have been."""
    semantics = correct.evaluator()
    for at, label in enumerate(trace.labels, start=1):
        before = trace.states[at - 1]
        targets = [step.target for step in semantics.taken(before, label)]
        if trace.states[at] not in targets:
            right = next((target for target in targets if not isinstance(target, Trap)), before)
            return path_like(trace, (*trace.states[:at], right), trace.labels[:at])
    return trace


def _claims(
    model: Model, locator: DivergenceLocator, trace: Trace, seen: LineTrace
) -> ClaimsInCode:
    """Judge the claims in the state in which the code has left a trace."""
    instance = locator.instance
    if seen.has_failed:  # After a refusal, the code still has a state.
        result = follow_in(instance, trace, locator.adapter, flaws=locator.flaws)
        return claims_after(model, instance, trace, result)
    if seen.agrees:
        return ClaimsInCode()
    return claims_at(model, instance, trace, len(seen.visits), seen.shown)
