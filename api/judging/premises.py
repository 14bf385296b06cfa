"""Finds the assumptions of a model, and checks it once more without each of them."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import islice
from pathlib import Path
from typing import Any

from quorate.checkers.errors import SpecProblem
from quorate.checkers.result import CheckResult, PropertyVerdict, Verdict
from quorate.checkers.specs.cpython.search import PythonSearchLimits
from quorate.checkers.specs.second_opinion.plain_search import search_under_cpython
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.declare.assumptions import Assumption
from quorate.language.declare.declarations import assume
from quorate.language.instance import Instance
from quorate.language.progress import NO_FAIRNESS, ProgressAssumption, without_assumption
from quorate.language.spec import Spec
from quorate.reports.contents import ModelAssumption, ReportedInstance, states
from quorate.reports.counterexample import counterexample
from quorate.support.annotations import annotations_of
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted

from ..catalog.model import Model
from ..catalog.registry import extended, with_members
from ..catalog.settings import assignments, resolve_settings
from ..running.check import run
from ..running.engines import CheckLimits
from ..running.instances import runnable
from .reviewing import accepts, known_limits

MOST_STATES = 1_000_000
"""States of one search without an assumption."""
_FARTHEST = 3  # from a parameter's value
_MOST_CHANGES = 3  # searches for one condition
_MOST_NAMED = 3  # claims that a trial leaves out

_Found = tuple[Instance, CheckResult]
_Checker = Callable[[CheckLimits], _Found]


def premises(
    model: Model,
    cases: Sequence[ReportedInstance],
    meanings: Mapping[str, str],
    seconds: float,
    conditions: Sequence[Assumption] = (),
) -> tuple[ModelAssumption, ...]:
    """The assumptions under which claims hold. All searches together take about `seconds`."""
    holding = [case for case in cases if case.holds and not (case.flaws or case.is_proof)]
    held = dict.fromkeys(name for case in holding for name in case.judged.result.properties)
    trials = _AssumptionChecks(model, Deadline(seconds), seconds / 3, list(held))
    limits = list(_limits(cases, holding, meanings, trials))
    found = [
        *(premise for _, premise in limits),
        *_of_flaws(holding, trials),
        *_of_progress([case for case in cases if not case.flaws], meanings, trials),
        *_of_settings(holding, {name for names, _ in limits for name in names}, meanings, trials),
        *(_of_condition(condition, holding, trials) for condition in conditions),
    ]
    once: dict[str, ModelAssumption] = {}
    for premise in sorted(found, key=lambda premise: not premise.breaks):
        first = once.setdefault(premise.text, premise)
        if premise is not first and premise.breaks:
            claims = tuple(dict.fromkeys((*first.claims, *premise.claims)))
            once[premise.text] = replace(first, claims=claims)
    return tuple(once.values())


def _parameters(case: ReportedInstance) -> Mapping[str, Any]:
    return case.judged.check.inputs.parameters


def _settings(case: ReportedInstance, names: Sequence[str]) -> str:
    return ", ".join(assignments({name: _parameters(case).get(name, "") for name in names}))


def _descriptions(names: Sequence[str], meanings: Mapping[str, str]) -> str:
    return "; ".join(f"{n} means: {meanings[n].removesuffix('.')}" for n in names if n in meanings)


def _limits(
    cases: Sequence[ReportedInstance],
    holding: Sequence[ReportedInstance],
    meanings: Mapping[str, str],
    trials: _AssumptionChecks,
) -> Iterator[tuple[tuple[str, ...], ModelAssumption]]:
    """The parameters that set each instance which breaks a claim apart from one that keeps it."""
    for case in cases:
        if case.flaws or case.shown is None or case.judged.expected == "holds":
            continue
        name = case.shown.property
        own = _parameters(case)
        differences = [
            (other, tuple(key for key in own if _parameters(other).get(key) != own[key]))
            for other in holding
            if name in other.judged.result.properties
        ]
        nearest, names = min(differences, key=lambda pair: len(pair[1]), default=(case, ()))
        is_alike = _configuration(trials.model, nearest) == _configuration(trials.model, case)
        suspects = names if names[1:] or not is_alike else ()
        alone = [_alone(key, nearest, case, name, trials) for key in suspects]
        if any(premise.breaks for premise in alone):
            for key, premise in zip(names, alone, strict=True):
                if not premise.is_spare:
                    yield (key,), replace(premise, meaning=_descriptions([key], meanings))
        elif names:
            kept = _settings(nearest, names)
            tried = f"With {_settings(case, names)}"
            if not is_alike:
                kept = f"The configuration of {nearest.judged.instance}, with {kept}"
                tried = f"In that of {case.judged.instance}, with {_settings(case, names)}"
            found = ModelAssumption(kept, _descriptions(names, meanings), (name,), tried)
            yield names, replace(found, breaks=name, instance=case.judged.instance)


def _configuration(model: Model, case: ReportedInstance) -> tuple[str, bool]:
    """The configuration and the view of an instance. A `.cfg` may even name other actions."""
    own = model.for_instance(case.judged.instance)
    return own.origin, own.instance(case.judged.instance).view


def _alone(
    name: str,
    keeps: ReportedInstance,
    breaks: ReportedInstance,
    claim: str,
    trials: _AssumptionChecks,
) -> ModelAssumption:
    """Try a claim where it holds, with one parameter of the instance in which it fails."""
    other = _settings(breaks, [name])
    entry = keeps.judged.instance
    search = partial(_changed, trials.model, entry, set_=[other], properties=[claim])
    found = ModelAssumption(_settings(keeps, [name]), "", (claim,))
    return trials.tried(found, keeps, search, f" with {other}")


def _of_flaws(
    holding: Sequence[ReportedInstance], trials: _AssumptionChecks
) -> Iterator[ModelAssumption]:
    """The spec's own flaws of which the manifest says nothing, tried on the first instance."""
    model = trials.model
    told = {flaw for entry in model.instances for flaw in entry.flaws}
    told |= {entry.name for entry in model.nearest.out_of_reach} if model.nearest else set()
    for flaw, text in model.flaws.items() if holding else ():
        if flaw not in told and flaw in annotations_of(model.spec):
            search = partial(_changed, model, holding[0].judged.instance, flaws=[flaw])
            found = ModelAssumption(f"The mistake {flaw} is not made", text)
            yield trials.tried(found, holding[0], search, " with this mistake")


def _of_progress(
    cases: Sequence[ReportedInstance], meanings: Mapping[str, str], trials: _AssumptionChecks
) -> Iterator[ModelAssumption]:
    """Fairness and the like. Each is tried where its claims hold, until one breaks."""
    uses: dict[str, list[tuple[ReportedInstance, ProgressAssumption, list[str]]]] = {}
    for case in sorted(cases, key=lambda case: states(case) or 0):
        assumed = case.judged.result.claims.progress_assumptions
        for own in dict.fromkeys(assumption for some in assumed.values() for assumption in some):
            if own != NO_FAIRNESS:
                claims = [name for name in assumed if own in assumed[name]]
                uses.setdefault(own.title, []).append((case, own, claims))
    for title, used in uses.items():
        fullest = max((own for _, own, _ in used), key=lambda own: len(own.detail))
        claims = list(dict.fromkeys(name for *_, names in used for name in names))
        meaning = meanings.get(title, "").removesuffix(".")
        about = "; ".join(filter(None, [meaning, fullest.detail]))
        found = ModelAssumption(title, about, tuple(claims), is_fairness=fullest.is_fairness)
        if fullest.is_bound:
            yield replace(found, claims=(), told="Nothing is known beyond this bound.")
            continue
        told = []
        for case, own, names in used:
            verdicts = case.judged.result.properties
            names = [name for name in names if verdicts.get(name) is PropertyVerdict.HOLDS]
            if not names:
                where = f"In the instance {case.judged.instance}"
                told.append(f"{where}, no claim that assumes it was found to hold even with it.")
                continue
            search = partial(_without, trials.model, case.judged.instance, own, names)
            answer = trials.tried(found, case, search)
            if answer.breaks:
                yield answer
                break
            told.append(answer.told)
        else:
            yield replace(found, told=" ".join(filter(None, told)))


def _without(
    model: Model, entry: str, assumption: ProgressAssumption, claims: list[str], limits: CheckLimits
) -> _Found:
    from quorate.checkers.specs.explorer import explore_compiled

    model = model.for_instance(entry)
    settings = resolve_settings(model, instance=entry)
    instance = runnable(model, settings.parameters, ())
    if variants := instance.variants():
        instance = variants.without_fairness([assumption.title])
        budget = PythonSearchLimits(limits.max_states, seconds=limits.time_limit)
        return instance, search_under_cpython(instance, properties=claims, limits=budget)
    if not instance.compiled:
        raise UsageError("the spec is not compiled")
    instance = instance.edited(partial(without_assumption, assumption=str(assumption)))
    result = explore_compiled(
        instance,
        properties=claims,
        workers=1,
        once=True,
        max_states=limits.max_states,
        time_limit=limits.time_limit,
    )
    return instance, result


def _of_settings(
    holding: Sequence[ReportedInstance],
    shown: set[str],
    meanings: Mapping[str, str],
    trials: _AssumptionChecks,
) -> Iterator[ModelAssumption]:
    """The switches, and the numbers that are 0, on which all instances that hold agree."""
    for name, value in _parameters(holding[0]).items() if holding else ():
        fixed = all(_parameters(case).get(name) == value for case in holding)
        assumes = value == 0 or (value is True and not trials.model.fault_switches.get(name))
        if fixed and assumes and name not in shown:
            other = assignments({name: not value if isinstance(value, bool) else 1})
            found = ModelAssumption(_settings(holding[0], [name]), _descriptions([name], meanings))
            search = partial(_changed, trials.model, holding[0].judged.instance, set_=other)
            found = trials.tried(found, holding[0], search, f" with {other[0]}")
            is_fault = not value and name in trials.model.fault_switches
            is_new = found.breaks and not _is_known(trials.model, name, found.breaks)
            yield replace(found, is_violation=bool(is_fault and is_new))


def _is_known(model: Model, fault: str, claim: str) -> bool:
    """True if a manifest says that a claim fails with a fault, or expects it to fail somewhere."""
    entries = (*model.instances, *(x for base in extended(model) for x in base.instances))
    is_expected = any(entry.violates == claim and not entry.flaws for entry in entries)
    return is_expected or (fault, claim) in known_limits(model)


def _of_condition(
    condition: Assumption, holding: Sequence[ReportedInstance], trials: _AssumptionChecks
) -> ModelAssumption:
    """An `@assume`, tried with the smallest changes of one parameter that make it false."""
    found = ModelAssumption(condition.text.removesuffix("."), "a condition on the parameters")
    if not holding:
        return replace(found, told="Not tried, since no instance was found to hold even with it.")
    if trials.deadline.is_over:
        return found
    model = trials.model
    told = []
    waived = with_members(model, {condition.name: _waived})
    for case in holding:
        for change in islice(_falsifying(model, waived, _parameters(case)), _MOST_CHANGES):
            search = partial(_changed, waived, case.judged.instance, set_=[change])
            answer = trials.tried(found, case, search, f" with {change}")
            if answer.breaks:
                return answer
            told.append(answer.told)
        if told:
            return replace(found, told=" ".join(filter(None, told)))
    return replace(found, told="No small change of one parameter makes it false, so none is tried.")


@assume
def _waived(self: Spec) -> bool:
    """Any parameters will do."""
    return True


def _falsifying(model: Model, waived: Model, parameters: Mapping[str, Any]) -> Iterator[str]:
    """The settings that the model refuses only for the waived condition, the nearest first."""
    for distance in range(1, _FARTHEST + 1):
        for name, value in parameters.items():
            kind = model.parameters[name].kind if name in model.parameters else ()
            if kind in ("int", "nodes"):
                others = [value - distance, value + distance]
            elif distance == 1:
                others = list(kind) if isinstance(kind, tuple) else [not value]
            else:
                continue
            for other in others:
                changed = {**parameters, name: other}
                if not accepts(model, changed) and accepts(waived, changed):
                    yield assignments({name: other})[0]


def _changed(model: Model, entry: str, limits: CheckLimits, **changes: Any) -> _Found:
    model = model.for_instance(entry, changes.get("set_", ()))
    settings = resolve_settings(model, instance=entry, **changes)
    if "properties" not in changes:  # Any change drops the witnesses, but they can break too.
        settings = replace(settings, properties=resolve_settings(model, instance=entry).properties)
    with tempfile.TemporaryDirectory() as folder:
        report = run(model, settings, limits=limits, trace_dir=Path(folder), quiet=True)
    return report.instance, report.result


class _AssumptionChecks:
    """Searches that end by `deadline`, and take at most `each` seconds.

    `held` are the claims that hold in some instance.
    """

    def __init__(self, model: Model, deadline: Deadline, each: float, held: Sequence[str]) -> None:
        self.model = model
        self.deadline = deadline
        self._each = each
        self._held = held

    def tried(
        self, premise: ModelAssumption, case: ReportedInstance, search: _Checker, change: str = ""
    ) -> ModelAssumption:
        """The premise with the result of a search; unchanged if no time is left."""
        left = round(min(self.deadline.remaining, self._each), 1)
        if left <= 0:
            return premise
        where = f"In the instance {case.judged.instance}{change}"
        try:
            instance, result = search(CheckLimits(max_states=MOST_STATES, time_limit=left))
        except (UsageError, SpecErrors, SpecProblem, LimitReached) as error:
            return replace(premise, told=f"{where}, it cannot be tried: {error}")
        if result.verdict is Verdict.HOLDS:
            told = f"{where}, {self._harmless(premise, result)}"
            return replace(premise, told=told, is_spare=True)
        violation = next((violation for violation in result.violations if violation.trace), None)
        if violation is None or violation.trace is None:
            return replace(premise, told=f"{where}, {_without_run(result)}")
        meta = replace(violation.trace.meta, roles=self.model.roles)
        trace = replace(violation.trace, meta=meta)
        shown = counterexample(trace, instance, {})
        return replace(premise, told=where, breaks=violation.property, shown=shown)

    def _harmless(self, premise: ModelAssumption, result: CheckResult) -> str:
        """Say that nothing breaks, and what the search could not have shown."""
        told = f"nothing breaks{_scope(result)}."
        others = [name for name in self._held if name not in result.properties]
        if premise.claims or not others:
            return told
        names = counted(len(others), "other claim") if others[_MOST_NAMED:] else ", ".join(others)
        return f"{told} That instance does not check {names}."


def _scope(result: CheckResult) -> str:
    is_cut = any(omission.kind is OmissionKind.CONSTRAINT for omission in result.omissions)
    return " inside the constraint" if is_cut else ""


def _without_run(result: CheckResult) -> str:
    """The words for a search that has neither passed nor found a counterexample."""
    verdicts = result.properties.items()
    lost = [name for name, verdict in verdicts if verdict is PropertyVerdict.UNREACHED]
    if lost:
        subject = f"witnesses {', '.join(lost)} are" if lost[1:] else f"witness {lost[0]} is"
        return f"the {subject} impossible{_scope(result)}."
    why = result.reason or "; ".join(violation.message for violation in result.violations)
    answer = "the check fails" if result.verdict is Verdict.VIOLATED else "there is no answer"
    return f"{answer}: {why}."
