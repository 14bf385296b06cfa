"""Gives CPython the last word when a program calls an engine directly.

CPython is asked only where a translation is known to be inexact: after an unsafe store, and for
processes. Unlike in a command, it gets only a short search, and the engine's result stays unless
CPython contradicts it. The caller may rely on that result's counts, traces and checkpoint.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.cpython_fallback import uncompiled
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, OmissionKind, Variant, as_limits

from ...result import NO_START, CheckResult, PropertyVerdict, SecondOpinion, Verdict
from .aliasing import may_differ, result_and_store
from .budgets import SHORT_SEARCH, budget

_ADVICE = "`quorate.api.check` lets CPython decide"

_NOT_WATCHED = "checkpoint", "resume", "cluster", "build"
"""Options with which a search is not watched: it outlasts the call, or builds other instances."""


def advised(doubts: Sequence[Omission]) -> list[Omission]:
    """The doubts about compiled code, with the name of the function that settles them."""
    return [replace(doubt, detail=_ADVICE) for doubt in doubts]


@dataclass(frozen=True)
class DirectCall:
    """A call of an engine. Only the prover has `arguments`: the builder of other sizes."""

    engine: Callable[..., CheckResult]
    instance: Instance
    arguments: Sequence[Any]
    options: Mapping[str, Any]

    def result(self) -> CheckResult:
        """Run the engine, ask CPython if there is a reason, and add the doubts of any check."""
        if not self.instance.is_as_written:
            result = self._run(self.instance)
        elif self.instance.processes and not self.options.get("against"):
            result = self._with_coroutines(self.instance, self._with_stores)
        else:
            result = self._with_stores()
        if result.has_no_start():
            undecided = dict.fromkeys(result.properties, PropertyVerdict.INCONCLUSIVE)
            return replace(result.stopped(NO_START), properties=undecided, violations=())
        if any(violation.trace for violation in result.violations):
            return result
        return result.omitting(*result.vacuity_doubts())

    def _run(self, instance: Instance) -> CheckResult:
        return self.engine(instance, *self.arguments, **self.options)

    def _with_stores(self) -> CheckResult:
        """Run the engine, and CPython too unless it is seen that no unsafe store runs."""
        variables = may_differ(self.instance)
        if not variables:
            return self._run(self.instance)
        doubts = Variant.SHARED_OBJECT.each(variables)
        if not budget() or self.options.get("against"):
            return self._doubted(self._run(self.instance), doubts)
        if self.arguments or any(map(self.options.get, _NOT_WATCHED)):
            store = SecondOpinion(unconfirmed=tuple(variables)).sharing
        else:
            result, store = result_and_store(self.instance, self._run)
            if not store:
                return result
            doubts = [Variant.UNSAFE_STORE.of(store)]
        result = self._run(self.instance)
        return self._decided(result, store) or self._doubted(result, doubts)

    def _decided(self, result: CheckResult, store: str) -> CheckResult | None:
        """The result if CPython agrees, and CPython's own if not. None if it cannot tell."""
        if result.is_cancelled:
            return None
        try:
            own = self._under_cpython(uncompiled(self.instance), result)
        except (SpecErrors, UsageError):
            return None
        if own.is_cancelled:
            return own
        if own.verdict is Verdict.INCONCLUSIVE:
            return None
        is_same = own.verdict is result.verdict and own.properties == result.properties
        if is_same and not self.instance.difference:
            return result
        compilation = replace(own.compilation, second_opinion=SecondOpinion(store=store))
        return replace(own, compilation=compilation)

    def _doubted(self, result: CheckResult, doubts: Sequence[Omission]) -> CheckResult:
        """Add doubts. They cannot turn a counterexample that the reference has confirmed."""
        is_refuted = any(violation.trace for violation in result.violations)
        if is_refuted and not self.instance.difference:
            doubts = as_limits(doubts)
        return result.omitting(*advised(doubts))

    def _with_coroutines(
        self, instance: Instance, search: Callable[[], CheckResult]
    ) -> CheckResult:
        """Search with the real coroutines beside it, and go on with a variant if they do."""
        from .processes import BackgroundCoroutineCheck, variant_after

        with BackgroundCoroutineCheck(instance, budget()) as coroutines:
            result = search()
            if result.is_cancelled:
                return result
            variant = variant_after(instance, result, budget())
            if variant is None:
                return coroutines.held_against(result)
        own = self._with_coroutines(variant, lambda: self._under_cpython(variant, result))
        if own.cut_short:
            return self._doubted(own, [OmissionKind.UNCONFIRMED.of(variant.refusal)])
        return own

    def _under_cpython(self, instance: Instance, result: CheckResult) -> CheckResult:
        """Search briefly under CPython for violations of the properties that a result is about."""
        from ..cpython.search import PythonSearchLimits
        from .plain_search import search_under_cpython

        seconds = SHORT_SEARCH * (budget() or 1)
        limits = PythonSearchLimits(
            states=self.options.get("max_states"),
            depth=self.options.get("max_depth"),
            seconds=min(seconds, self.options.get("time_limit") or seconds),
            memory=self.options.get("max_memory"),
        )
        declared = {claim.name for claim in self.instance.ir.properties}
        declared |= {link.name for link in self.instance.ir.refinements}
        own = search_under_cpython(
            instance,
            properties=[name for name in result.properties if name in declared],
            limits=self.options.get("limits", limits),
            deadlock=self.options.get("deadlock", False),
        )
        return unproved(own) if result.engine == "prove" else own


def unproved(own: CheckResult) -> CheckResult:
    """CPython's result for one size, in place of a proof for all."""
    if own.verdict is not Verdict.HOLDS:
        return own
    undecided = dict.fromkeys(own.properties, PropertyVerdict.INCONCLUSIVE)
    reason = "nothing is proved, which needs the spec compiled; it holds in this size"
    return replace(own, verdict=Verdict.INCONCLUSIVE, reason=reason, properties=undecided)
