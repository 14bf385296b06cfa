"""Answers the questions of a `SpeedupAdvisor`: a survey, smaller instances, and their trials."""

from __future__ import annotations

import pickle
import sys
from collections.abc import Container, Iterator, Mapping, Sequence
from contextlib import contextmanager, redirect_stdout, suppress
from dataclasses import dataclass, replace
from itertools import chain, groupby

from quorate.checkers.explanation import SearchExplanation, SmallerCheck
from quorate.checkers.result import AppliedReduction
from quorate.checkers.specs.cpython.search import PythonSearchLimits
from quorate.checkers.specs.second_opinion.plain_search import search_under_cpython
from quorate.checkers.specs.survey import RandomSurvey, is_in
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.outline import SpecOutline
from quorate.language.tlaplus.instance import ModuleInstance
from quorate.language.values.labels import Trapped
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.programs import scratch_folder
from quorate.traces.trace import Setting

from ...catalog.manifest import InstanceEntry
from ...catalog.model import Model
from ...catalog.modules import ModuleModel
from ...catalog.settings import CheckSettings, assignments, resolve_settings, stored
from ..advice import compared, gain
from ..check import run
from ..engines import CheckLimits
from ..follow_ups.reducing import reducer_of
from ..instances import runnable, under_python
from ..results import command_line
from . import modules

Lowered = Mapping[str, Setting]
Candidate = tuple[CheckSettings, SmallerCheck]

_LOOK = 0.3  # seconds of work, the unit of the budgets for random runs and for first levels
_TRIAL = 10.0  # seconds
_MEMORY = 1 << 30  # bytes of a trial
_COUNTS = 64, 16, 8, 4, 3, 2, 1  # the numbers and sizes that a constant is lowered to


@dataclass(frozen=True)
class UnfinishedCheck:
    """The check that is to be explained."""

    model: Model
    settings: CheckSettings

    def surveyed(self) -> SearchExplanation:
        """The variables that have many values or keep growing, and the gains of reductions."""
        with self._survey({}) as survey:
            survey.raise_parts(_look(5))
        instance = runnable(self.model, self.settings.parameters, self.settings.flaws)
        claims = self.settings.properties
        reducer = reducer_of(instance, self.settings)
        best = reducer(self.model.properties if claims is None else claims)[0]
        has_symmetry = instance.compiled and self.settings.symmetry
        gains = AppliedReduction(best.left_out, () if has_symmetry else best.symmetric).phrases()
        is_reduced = self.settings.reduce
        unbounded = survey.unbounded(best.left_out)
        return SearchExplanation(
            sampled=len(survey.states),
            values=survey.widest(best.left_out if is_reduced else ()),
            unbounded=tuple(part for part in unbounded if not (is_reduced and part.is_left_out)),
            reductions=() if is_reduced else tuple(gains),
            left_out=best.left_out,
        )

    def candidates(
        self, known: SearchExplanation
    ) -> tuple[dict[str, str], set[str], list[Candidate]]:
        """The costs of the constants, the actions that random runs take, and ever larger checks.

        Runs take those actions in all checks but the first. The last checks as much as was asked.
        """
        with self._survey({}) as survey:
            survey.takes({it.name for it in self._instance({}).ir.actions}, (), _look(1))
        ladder = [{}, *self._lowered({}, _COUNTS, survey.taken, _look(20))]
        below = list(self._lowered(ladder[-1], [2, 1], set(), _look(5)))
        least = below[-1] if below else ladder[-1]
        tight, loose = self._constraints(ladder[-1], known.left_out)
        rungs = [(least, tight), (ladder[-1], tight), (ladder[-1], loose)]
        is_endless = not all(part.is_left_out for part in known.unbounded)
        rungs += [(it, loose if is_endless else {}) for it in reversed(ladder)]
        rungs.append(({}, {}))  # Even an endless search may end at a violation.
        checks = [self._candidate(*rung, known) for rung, _ in groupby(rungs)]
        return self._costs(least), survey.taken, checks

    def tried(self, settings: CheckSettings, check: SmallerCheck) -> SmallerCheck:
        """The check of a candidate, with its outcome if it ends in time."""
        model = self.model
        if isinstance(model, ModuleModel) and check.constraint:
            model = modules.with_constraint(model, check.constraint)
        limits = CheckLimits(time_limit=_TRIAL, memory_bytes=_MEMORY, proposals_up_to=0)
        with scratch_folder() as folder:
            result = run(model, settings, limits=limits, trace_dir=folder, quiet=True).result
        if result.cut_short or result.stopped_by:
            return check
        violated = tuple(violation.property for violation in result.violations)
        idle = tuple(
            name for name, steps in result.search.coverage.items() if not (steps or violated)
        )
        return replace(check, states=result.distinct_states, violated=violated, never_taken=idle)

    def _instance(self, lowered: Lowered) -> Instance:
        parameters = {**self.settings.parameters, **lowered}
        return under_python(self.model, parameters, self.settings.flaws)

    @contextmanager
    def _survey(self, lowered: Lowered) -> Iterator[RandomSurvey]:
        outline = self._instance(lowered).ir
        assert isinstance(outline, SpecOutline)
        with outline.semantics.machine.entered():
            yield RandomSurvey(outline.semantics.machine)

    def _sizes(self) -> Iterator[tuple[str, Sequence[Setting]]]:
        """The numbers and sets that may be lower, each with its smaller settings."""
        instance = self._instance({})
        if isinstance(instance, ModuleInstance):
            yield from modules.sizes_of(instance)
            return
        for name, value in stored(instance.parameters).items():
            if type(value) is int:
                yield name, range(1, value)

    def _lowered(
        self, lowered: Lowered, counts: Sequence[int], actions: set[str], deadline: Deadline
    ) -> Iterator[Lowered]:
        """Lower the constants to each count, together or else singly, if runs take some actions."""
        sizes = dict(self._sizes())
        for count in counts:
            higher = (name for name, it in sizes.items() if lowered.get(name) not in it[:count])
            lower = {name: sizes[name][count - 1] for name in higher if count <= len(sizes[name])}
            singles = ({name: setting} for name, setting in lower.items() if name in sizes)
            for move in chain([lower], singles):
                if move.items() <= lowered.items() or deadline.is_over:
                    continue
                tried = {**lowered, **move}
                # An assumption may rule it out, and yet allow a lower count.
                with suppress(SpecErrors, UsageError, Trapped), self._survey(tried) as survey:
                    if survey.takes(actions, self.settings.properties, _look(2)):
                        lowered = tried
                        yield lowered
                    elif len(move) == 1 and not survey.has_failed:
                        del sizes[min(move)]

    def _costs(self, lowered: Lowered) -> dict[str, str]:
        deadline = _look(10)
        levels = self._levels({})
        settings = (setting for setting in lowered.items() if not deadline.is_over)
        smaller = {name: self._levels({name: setting}) for name, setting in settings}
        costs = {}
        for name in sorted(smaller, key=lambda name: -gain(levels, smaller[name])):
            option = f"--set {assignments({name: lowered[name]})[0]}"
            for text in compared(option, levels, smaller[name], whole=False):
                costs[name] = text
        return costs

    def _levels(self, lowered: Lowered) -> Sequence[int]:
        limits = PythonSearchLimits(seconds=_LOOK)
        with suppress(SpecErrors, UsageError):
            result = search_under_cpython(self._instance(lowered), properties=(), limits=limits)
            return result.search.levels[: -1 if result.cut_short else None]
        return ()

    def _constraints(
        self, lowered: Lowered, left_out: Container[str]
    ) -> tuple[dict[str, str], dict[str, str]]:
        """A constraint that just admits each action, and one that admits more."""
        instance = self._instance(lowered)
        if not isinstance(instance, ModuleInstance):  # The search of a class proposes its own.
            return {}, {}
        with self._survey(lowered) as survey:
            sizes = survey.needed(_look(6))
        needed = {place: size for place, size in sizes.items() if not is_in(place, left_out)}
        wider = {place: size + 1 for place, size in needed.items()}
        return (
            modules.constraint_for(instance, survey, needed),
            modules.constraint_for(instance, survey, wider),
        )

    def _candidate(
        self, lowered: Lowered, constraint: dict[str, str], known: SearchExplanation
    ) -> Candidate:
        settings = self.settings
        named = settings.given.properties or settings.lent_properties
        parameters = {**settings.given.parameters, **lowered}
        given = replace(settings.given, parameters=parameters, properties=named)
        if known.reductions:
            given = replace(given, reduce=True)
        settings = replace(settings, parameters={**settings.parameters, **lowered}, given=given)
        if lowered and not named:  # Under other parameters, the command leaves witnesses out.
            entry = settings.entry.name if type(settings.entry) is InstanceEntry else None
            resolved = resolve_settings(self.model, instance=entry, set_=assignments(parameters))
            settings = replace(settings, properties=resolved.properties)
        command = command_line(self.model, settings, settings.parameters, CheckLimits())
        return settings, SmallerCheck(command, not (lowered or constraint), constraint)


def trial(question: bytes) -> bytes:
    """The other process: answers one `Question`."""
    with redirect_stdout(sys.stderr):  # a spec's module may print
        model, settings, method, *arguments = pickle.loads(question)
        return pickle.dumps(getattr(UnfinishedCheck(model, settings), method)(*arguments))


def _look(count: int) -> Deadline:
    return Deadline().within_work(count * _LOOK)
