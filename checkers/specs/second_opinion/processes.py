"""Holds the result of a check against the author's coroutines."""

from __future__ import annotations

from contextlib import AbstractContextManager
from dataclasses import replace
from typing import TYPE_CHECKING

from quorate.language.cpython_fallback import uncompiled
from quorate.language.declare.flaws import with_flaws
from quorate.language.declare.processes import CURSOR, UNWINDING, expansion_of
from quorate.language.evaluation.traps import is_unfollowed
from quorate.language.instance import Instance
from quorate.language.outline import class_machine_of
from quorate.support.omissions import OmissionKind
from quorate.support.processes import BackgroundTask

from ...result import CheckResult, CoroutineOpinion, PropertyVerdict, Violation, conclusion
from .background import awaited, runs_of

if TYPE_CHECKING:
    from .coroutines import CoroutineCrossCheck


class BackgroundCoroutineCheck(AbstractContextManager["BackgroundCoroutineCheck", None]):
    """Compares the actions of an instance's processes with its coroutines, while the block runs.

    `seconds` are of processor time; infinity asks for all states, and 0 for none.
    """

    def __init__(self, instance: Instance, seconds: float) -> None:
        self._instance = instance
        self._seconds = seconds
        self._search: BackgroundTask[CoroutineOpinion] | None = None
        if seconds:
            self._search = BackgroundTask(lambda: _cross_check(instance).searched(seconds))

    def __exit__(self, *_: object) -> None:
        if self._search is not None:
            self._search.close()

    def opinion(self) -> CoroutineOpinion:
        """Wait for the comparison."""
        if self._search is None:
            return CoroutineOpinion()
        return awaited(self._search, self._seconds, CoroutineOpinion)

    def held_against(self, result: CheckResult) -> CheckResult:
        """Add the opinion to a result, which becomes inconclusive if the coroutines differ."""
        result = _open_if_unfollowed(result)
        if self._search is None:
            return result
        opinion = self._opinion_on(result)
        result = replace(result, compilation=replace(result.compilation, coroutines=opinion))
        if opinion.obstacle:
            return result.omitting(OmissionKind.UNCONFIRMED.of(opinion.summary))
        if not opinion.difference:
            return result
        undecided = dict.fromkeys(result.properties, PropertyVerdict.INCONCLUSIVE)
        return replace(result.stopped(opinion.summary), properties=undecided, violations=())

    def _opinion_on(self, result: CheckResult) -> CoroutineOpinion:
        """Compare along the counterexamples if there are any, and else wait for the search."""
        tasks = [_following(self._instance, run) for run in runs_of(self._instance, result)]
        opinions = [awaited(task, self._seconds, CoroutineOpinion) for task in tasks]
        for opinion in opinions:
            if opinion.difference or opinion.obstacle:
                return opinion
        return opinions[0] if opinions else self.opinion()


def variant_after(instance: Instance, result: CheckResult, seconds: float) -> Instance | None:
    """The variant of an instance that goes on where a result has a step of a process fail.

    Its exception may lead into a `finally`, or its loop may need to keep the iterator.
    """
    from quorate.language.process.unwinding import unwinding

    if instance.arguments is None:
        return None
    spec = instance.arguments.spec
    failures = [violation for violation in result.violations if violation.kind != "sometimes"]
    if failures and all(map(_is_unfollowed, failures)) and not hasattr(spec, CURSOR):
        return uncompiled(instance, unwinding(spec, cursors=True))
    if not expansion_of(with_flaws(spec)).has_finally or hasattr(spec, UNWINDING):
        return None
    for violation in filter(_is_failed_step, runs_of(instance, result)):
        opinion = awaited(_following(instance, violation), seconds, CoroutineOpinion)
        if opinion.difference:
            return uncompiled(instance, unwinding(spec))
    return None


def _is_unfollowed(violation: Violation) -> bool:
    trap = violation.trap()
    return trap is not None and is_unfollowed(trap)


def _open_if_unfollowed(result: CheckResult) -> CheckResult:
    """Report a change that a loop cannot follow as a limit of the translation, not as an error."""
    unfollowed = list(filter(_is_unfollowed, result.violations))
    if not unfollowed:
        return result
    others = tuple(violation for violation in result.violations if violation not in unfollowed)
    properties = dict.fromkeys(result.properties, PropertyVerdict.INCONCLUSIVE)
    for violation in others:
        if violation.property in properties:
            properties[violation.property] = result.properties[violation.property]
    result = result.stopped(unfollowed[0].message)
    verdict, reason = conclusion(others, result.reason)
    return replace(result, verdict=verdict, reason=reason, properties=properties, violations=others)


def _is_failed_step(violation: Violation) -> bool:
    return violation.kind in ("assertion", "bounds")


def _following(instance: Instance, violation: Violation) -> BackgroundTask[CoroutineOpinion]:
    """Begin the comparison along a counterexample."""

    def follow() -> CoroutineOpinion:
        assert violation.trace is not None
        return _cross_check(instance).followed(violation.trace, fails=_is_failed_step(violation))

    return BackgroundTask(follow)


def _cross_check(instance: Instance) -> CoroutineCrossCheck:
    from .coroutines import CoroutineCrossCheck

    return CoroutineCrossCheck(class_machine_of(uncompiled(instance).ir))
