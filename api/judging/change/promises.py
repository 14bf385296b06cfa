"""Finds the promises that a change has altered or narrowed, and has the old ones checked.

An edited or removed claim is checked with its old helpers, constants and fairness. Otherwise the
claims are checked under whatever was narrowed: the old parameters, constraints or calls of
`within`. An edited or removed `assert` is put back into the new step.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from quorate.language.base.kinds import ASSERTIONS
from quorate.reports.contents import OldClaimResult, OldClaimVerdict, PromiseChange
from quorate.traces.trace import Setting

from ...catalog.settings import assignments
from .differences import OutlineComparison
from .outline import DesignOutline, InstanceOutline
from .step_checks import CheckChange, CheckKind
from .trials import ClaimTrials, TrialBounds, undecided

_GRAVEST_FIRST = list(OldClaimVerdict)


@dataclass
class _Recheck:
    """An old claim, the phrases for what has `happened` to it, and the searches that it needs.

    `successor` is today's claim with the same meaning.
    """

    name: str
    successor: str | None
    happened: list[str] = field(default_factory=list)
    bounds: list[TrialBounds] = field(default_factory=list)
    results: list[OldClaimResult] = field(default_factory=list)


class PromiseReview:
    """Compares the promises of two outlines. Only with `slow` are slow instances searched."""

    def __init__(self, comparison: OutlineComparison, trials: ClaimTrials, *, slow: bool) -> None:
        self._comparison = comparison
        self._old = comparison.old
        self._new = comparison.new
        self._trials = trials
        self._slow = slow
        old, new = (
            set(map(side.definitions.digest, side.constraints.values()))
            for side in (self._old, self._new)
        )
        self._is_constrained = not new <= old
        bounds = comparison.changed_checks(CheckKind.BOUND)
        self._new_bounds = tuple(change for change in bounds if change.added)

    def changes(self) -> Iterator[PromiseChange]:
        """Yield each promise that is not simply kept."""
        rechecks = [self._planned(name) for name in self._old.claims]
        self._search(rechecks)
        bounds = list(self._bounds(rechecks))
        for recheck in rechecks:
            result = self._result(recheck)
            if result and result.verdict is OldClaimVerdict.FAILS and not recheck.happened:
                recheck.happened.append("is now checked with other parameters")
            if recheck.happened:
                claim = self._old.claims[recheck.name]
                yield PromiseChange(
                    model=self._new.manifest.name,
                    kind="witness" if claim.is_witness else "promise",
                    name=recheck.name,
                    happened=" and ".join(dict.fromkeys(recheck.happened)),
                    sentence=claim.sentence,
                    old=result,
                )
        yield from self._assertions()
        yield from bounds
        yield from beside_claims(self._old, self._new)

    def _bounds(self, rechecks: list[_Recheck]) -> Iterator[PromiseChange]:
        """Yield the new and edited bounds. A claim that fails within the old ones is marked."""
        if not self._new_bounds:
            return
        claims = [recheck for recheck in rechecks if not self._old.claims[recheck.name].is_witness]
        wider = [self._undoing(self._new_bounds, claim.name, claim.successor) for claim in claims]
        self._search(wider)
        doubt = None
        for claim, other in zip(claims, wider, strict=True):
            for result in other.results:
                if result.verdict is OldClaimVerdict.FAILS:
                    claim.happened.append("is now checked within other bounds")
                    claim.results.append(result)
                elif result.verdict is OldClaimVerdict.UNDECIDED:
                    doubt = result
        model = self._new.manifest.name
        for bound in self._comparison.changed_bounds():
            if bound.now is not None:
                happened = f"was `{bound.before}`" if bound.before else "is new"
                yield PromiseChange(model, "bound", f"`{bound.now}`", happened, old=doubt)

    def _assertions(self) -> Iterator[PromiseChange]:
        """Yield the assertions that a step has lost, and a failure that narrower bounds hide."""
        model = self._new.manifest.name
        lost: dict[str, list[CheckChange]] = defaultdict(list)
        for change in self._comparison.lost_assertions():
            lost[change.gone[0].text].append(change)
        is_narrowed = self._is_narrowed()
        present = None
        if (lost or is_narrowed) and self._comparison.assertions():
            present = self._assertions_with([])
        has_failure = present is not None and present.verdict is OldClaimVerdict.FAILS
        if is_narrowed and present and present.verdict is not OldClaimVerdict.HOLDS:
            happened = "is now checked within other bounds"
            sentence = "No assertion in a step fails."
            yield PromiseChange(model, "promise", ASSERTIONS, happened, sentence, present)
        for text, changes in lost.items():
            result = None if has_failure else self._assertions_with(changes)
            reason = "another assertion fails" if has_failure else "no instance expects it to hold"
            old = result or undecided(reason)
            yield PromiseChange(model, "assertion", f"`{text}`", "was changed or removed", old=old)

    def _is_narrowed(self) -> bool:
        """True unless each old promise's instance is still searched as it was."""
        present = [new for new in self._new.instances.values() if new.entry.is_promise]
        earlier = (old for old in self._old.instances.values() if old.entry.is_promise)
        is_lost = any(all(_differing(old, new) for new in present) for old in earlier)
        return is_lost or self._is_constrained or bool(self._new_bounds)

    def _assertions_with(self, undone: list[CheckChange]) -> OldClaimResult | None:
        recheck = self._undoing((*self._new_bounds, *undone), ASSERTIONS, ASSERTIONS)
        self._search([recheck])
        return _gravest(recheck.results) if recheck.results else None

    def _undoing(
        self, undone: tuple[CheckChange, ...], name: str, successor: str | None
    ) -> _Recheck:
        """The searches for a claim in its old instances, with some old checks in the steps."""
        recheck = _Recheck(name, successor)
        for key, old in self._old.instances.items():
            if old.entry.is_promise and name in (*old.claims, ASSERTIONS):
                title = f"the earlier instance {key}"
                self._add(recheck, self._for_today(old), title, is_old=True)
        recheck.bounds = [replace(bounds, undone=undone) for bounds in recheck.bounds]
        return recheck

    def _for_today(self, old: InstanceOutline) -> InstanceOutline:
        """An old instance with the parameters that today's design has."""
        instances = self._new.instances
        known = {key: value for key, value in old.parameters.items() if key in self._new.parameters}
        others = instances.get(old.entry.name) or next(iter(instances.values()), None)
        return replace(old, parameters={**(others.parameters if others else {}), **known})

    def _planned(self, name: str) -> _Recheck:
        symbol = self._old.claims[name].symbol
        claims = self._new.claims
        candidates = (
            [name] if name in claims else [key for key in claims if key not in self._old.claims]
        )
        same = (key for key in candidates if self._comparison.is_same(symbol, claims[key].symbol))
        recheck = _Recheck(name, next(same, None))
        if recheck.successor is None:
            recheck.happened.append(self._edit(name) if name in claims else "was removed")
        elif recheck.successor != name:
            recheck.happened.append(f"was renamed to {recheck.successor}")
        for instance in self._old.instances.values():
            if instance.entry.is_promise and name in instance.claims:
                self._plan_instance(recheck, instance)
        if recheck.successor is None:
            for key, instance in self._new.instances.items():
                is_asked = name in instance.claims or key not in self._old.instances
                if instance.entry.is_promise and is_asked and not self._old.claims[name].is_witness:
                    self._add(recheck, instance, f"the instance {key}")
        return recheck

    def _edit(self, name: str) -> str:
        old = self._old.claims[name]
        new = self._new.claims[name]
        causes = list(self._comparison.changed_helpers(old.symbol, new.symbol))
        if old.fairness != new.fairness:
            causes.append("the fairness that it assumes")
        return f"was changed through {', '.join(causes)}" if causes else "was changed"

    def _plan_instance(self, recheck: _Recheck, old: InstanceOutline) -> None:
        """Add the search in an old instance, unless one of today's is just that."""
        name = old.entry.name
        is_covered = any(
            new.entry.is_promise
            and recheck.successor in new.claims
            and (new.entry.fast or not old.entry.fast)
            and not _differing(old, new)
            for new in self._new.instances.values()
        )
        if is_covered and not self._is_constrained:
            return
        new = self._new.instances.get(name)
        if self._is_constrained:
            recheck.happened.append("is now checked under another constraint")
        if recheck.successor and not is_covered:
            recheck.happened += self._narrowing(recheck, old, new)
        is_same = new is not None and not _differing(old, new) and not self._is_constrained
        title = f"the instance {name}" if is_same else f"the earlier instance {name}"
        self._add(recheck, self._for_today(old), title, is_old=True)
        if gone := sorted(old.parameters.keys() - self._new.parameters):
            recheck.results.append(undecided(f"the design has no parameter {', '.join(gone)} now"))

    def _narrowing(
        self, recheck: _Recheck, old: InstanceOutline, new: InstanceOutline | None
    ) -> Iterator[str]:
        """Yield the phrase for an instance that says less of an unchanged claim than it did."""
        name = old.entry.name
        if new is None:
            yield f"has lost its instance {name}"
        elif new.entry.violates == recheck.successor:
            yield f"is now expected to fail in {name}"
        elif not new.entry.is_promise or recheck.successor not in new.claims:
            yield f"is no longer checked in {name}"
        elif old.entry.fast and not new.entry.fast:
            yield f"is now checked in {name} only with --slow"
        else:
            read = self._old.definitions.reads(self._old.claims[recheck.name].symbol)
            read -= self._old.node_sets
            for key, value in _differing(old, new).items():
                now = new.parameters.get(key)
                is_raised = type(now) is int and type(value) is int and now > value
                if key in read or not is_raised:
                    before = assignments({key: value})[0]
                    after = "without" if now is None else f"with {assignments({key: now})[0]}, not"
                    yield f"is now checked in {name} {after} {before}"

    def _add(
        self, recheck: _Recheck, instance: InstanceOutline, title: str, *, is_old: bool = False
    ) -> None:
        parameters = tuple(sorted(instance.parameters.items()))
        bounds = TrialBounds(
            title, parameters, instance.entry.symmetry, is_old and self._is_constrained
        )
        if not (instance.entry.fast or self._slow):
            recheck.results.append(replace(undecided("it needs --slow"), where=title))
        elif bounds not in recheck.bounds:
            recheck.bounds.append(bounds)

    def _search(self, rechecks: list[_Recheck]) -> None:
        """Fill in the results. Unchanged claims share their searches."""
        shared: dict[TrialBounds, list[_Recheck]] = defaultdict(list)
        for recheck in rechecks:
            for bounds in recheck.bounds:
                if recheck.successor is not None:
                    shared[bounds].append(recheck)
                elif all(result.verdict is not OldClaimVerdict.FAILS for result in recheck.results):
                    recheck.results += self._trials.check(
                        [recheck.name], bounds, are_old=True
                    ).values()
        for bounds, group in shared.items():
            names = [str(recheck.successor) for recheck in group]
            results = self._trials.check(names, bounds, are_old=False)
            for name, recheck in zip(names, group, strict=True):
                recheck.results.append(results[name])

    def _result(self, recheck: _Recheck) -> OldClaimResult | None:
        """The gravest of the results; None if today's checks say it all."""
        if not recheck.results:
            return None if recheck.successor else undecided("no instance expects it to hold")
        result = _gravest(recheck.results)
        read = self._old.definitions.reads(self._old.claims[recheck.name].symbol)
        retyped = [
            key
            for key in sorted(read & self._new.types.keys())
            if self._old.types[key] != self._new.types[key]
        ]
        if recheck.successor or not retyped or result.verdict is OldClaimVerdict.UNDECIDED:
            return result
        # A comparison with a value of the old type is false without an error.
        reason = f"the type of {', '.join(retyped)} has changed, so it may mean something else"
        is_failure = result.verdict is OldClaimVerdict.FAILS
        return replace(result, reason=reason) if is_failure else undecided(reason)


def beside_claims(before: DesignOutline, today: DesignOutline) -> Iterator[PromiseChange]:
    """Yield the promises that only the manifest makes."""
    model = today.manifest.name
    for name in before.manifest.inductive:
        if name in today.claims and name not in today.manifest.inductive:
            yield PromiseChange(model, "promise", name, "is no longer proved by induction")
    for name, instance in before.instances.items():
        now = today.instances.get(name)
        if instance.entry.flaws and instance.entry.violates and now and not now.entry.violates:
            happened = f"is no longer expected to break {instance.entry.violates}"
            yield PromiseChange(model, "instance", name, happened)
    present = {code.name: code for code in today.manifest.implementations}
    for old in before.manifest.implementations:
        new = present.get(old.name)
        if new is None or (old.fast and not new.fast):
            happened = "is now tested only with --slow" if new else "is no longer tested"
            yield PromiseChange(model, "code", old.name, happened)
        elif (new.because and not old.because) or new.mistakes.keys() - old.mistakes.keys():
            yield PromiseChange(model, "code", old.name, "is now expected to have a bug")


def _gravest(results: list[OldClaimResult]) -> OldClaimResult:
    result = min(results, key=lambda result: _GRAVEST_FIRST.index(result.verdict))
    if result.verdict is OldClaimVerdict.HOLDS:
        return replace(result, where=" and ".join(other.where for other in results))
    return result


def _differing(old: InstanceOutline, new: InstanceOutline) -> Mapping[str, Setting]:
    """The old values of the parameters that have changed or gone."""
    return {key: value for key, value in old.parameters.items() if new.parameters.get(key) != value}
