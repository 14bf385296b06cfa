"""Asks CPython about a spec before Hypothesis draws runs from its compiled code."""

from __future__ import annotations

from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.traces.formatting import step_text

from ...result import PYTHON, CheckResult, Verdict
from ..confirmed_instances import opinion_on
from ..explorer import explore
from ..second_opinion.aliasing import may_differ
from ..second_opinion.budgets import SHORT_SEARCH, budget
from ..second_opinion.direct_calls import advised
from ..second_opinion.processes import BackgroundCoroutineCheck
from .search import judged
from .target import PropertyViolated


def translation_doubts(instance: Instance) -> list[Omission]:
    """The reasons why runs of the compiled spec may not be runs of the author's class.

    Raises PropertyViolated if CPython finds a violation that compiled code gets wrong, and
    UsageError if only compiled code has a violation.
    """
    doubts = _store_doubts(instance) + _process_doubts(instance)
    if doubts and budget():
        result = _short_search(instance)
        _require_no_violation(result)
        if result.verdict is Verdict.HOLDS and instance.difference:
            problem = f"{instance.name} holds under CPython, but compiled code violates it"
            raise UsageError(f"{problem}, so use `quorate.api.check`: {doubts[0]}")
    return advised(doubts)


def _store_doubts(instance: Instance) -> list[Omission]:
    if not may_differ(instance):
        return []
    opinion = opinion_on(instance)
    if opinion.difference:
        differs = f"compiled code differs from CPython: {opinion.difference}"
        return [OmissionKind.UNCONFIRMED.of(differs)]
    if opinion.store:
        return [Variant.UNSAFE_STORE.of(opinion.store)]
    return opinion.doubts()


def _process_doubts(instance: Instance) -> list[Omission]:
    if not instance.processes:
        return []
    with BackgroundCoroutineCheck(instance, budget()) as coroutines:
        opinion = coroutines.opinion()
    if opinion.difference or opinion.obstacle:
        return [OmissionKind.UNCONFIRMED.of(opinion.summary)]
    return []


def _short_search(instance: Instance) -> CheckResult:
    ir, _ = judged(instance.ir)
    names = [claim.name for claim in ir.properties] + [link.name for link in ir.refinements]
    seconds = SHORT_SEARCH * budget()
    return explore(instance, properties=names, workers=1, time_limit=seconds).ended()


def _require_no_violation(result: CheckResult) -> None:
    if result.engine != PYTHON:
        return  # Hypothesis can find what compiled code finds.
    for violation in result.violations:
        if violation.trace is not None:
            steps = map(step_text, violation.trace.labels)
            opinion = result.compilation.second_opinion
            why = opinion.summary if opinion else result.compilation.refusal
            advice = "`quorate.api.check` gives the trace"
            raise PropertyViolated("\n".join([violation.message, "", *steps, "", why, advice]))
