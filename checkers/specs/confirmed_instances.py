"""Compares an instance with CPython before work that does not search its states for violations."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.cpython_fallback import uncompiled
from quorate.language.instance import Instance

from ..result import CheckResult, SecondOpinion, Verdict
from .explorer import explore_compiled
from .second_opinion.aliasing import result_and_store
from .second_opinion.background import BackgroundCrossCheck
from .second_opinion.budgets import SHORT_SEARCH, budget


def search_for_store(instance: Instance, seconds: float) -> tuple[CheckResult, str]:
    """Search briefly for an unsafe store that runs. `seconds` is the second opinion's budget."""
    search = partial(explore_compiled, properties=(), workers=1, time_limit=SHORT_SEARCH * seconds)
    return result_and_store(instance, search)


def opinion_on(instance: Instance) -> SecondOpinion:
    """The second opinion outside a check. A short search tells if an unsafe store runs."""
    seconds = budget()
    with BackgroundCrossCheck(instance, partial(uncompiled, instance), (), seconds) as comparison:
        opinion = comparison.opinion()
        if not (opinion.unconfirmed and seconds):
            return opinion
        try:
            result, store = search_for_store(instance, seconds)
        except SpecErrors:  # Steps that a log names may have too many arguments to search.
            return opinion
        if result.ended().verdict is Verdict.HOLDS:
            abstract = tuple(variable for variable in opinion.unconfirmed if "." in variable)
            return replace(opinion, unconfirmed=abstract)
        traces = [violation.trace for violation in result.violations if violation.trace]
        if store and traces:
            opinion = replace(opinion, difference=comparison.beyond(traces[0]).difference)
        return replace(opinion, store=store)


def confirmed_or_uncompiled(instance: Instance) -> tuple[Instance, SecondOpinion]:
    """The instance or, if compiled code may get it wrong, the same under CPython."""
    if not instance.compiled:
        return instance, SecondOpinion()
    opinion = opinion_on(instance)
    if opinion.difference or opinion.store:
        return uncompiled(instance), replace(opinion, obstacle="", unconfirmed=())
    return instance, opinion
