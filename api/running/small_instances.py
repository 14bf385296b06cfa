"""Chooses the instances of a manifest in which code is tested, by measuring their graphs."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from quorate.checkers.code.conformance.inputs import ExploredInstance, explore
from quorate.checkers.code.stages import CampaignCounts
from quorate.checkers.errors import SpecProblem
from quorate.checkers.result import SecondOpinion
from quorate.checkers.specs.explorer.bfs.search import SearchEnd
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.ir.capacity import CapacityLimitReached
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, OmissionKind, Variant

from ..catalog.manifest import ImplementationEntry
from ..catalog.model import Model
from ..catalog.settings import CheckSettings, assignments, resolve_settings, with_defaults
from .instances import CORRECT, runnable
from .second_opinion import confirmed, confirmed_instance

_COMPARED = 100_000
"""The most states that are explored to learn which of several large instances is the smallest."""


@dataclass(frozen=True)
class ChosenInstance:
    """An instance that code is tested in, and the word of CPython on its compiled spec."""

    settings: CheckSettings
    explored: ExploredInstance
    opinion: SecondOpinion


@dataclass
class InstanceChooser:
    """Explores instances within the limits of a campaign. `omissions` name those left out."""

    model: Model
    max_states: int | None
    time_limit: float | None
    omissions: dict[str, Omission] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self._deadline = Deadline(self.time_limit and self.time_limit / 2)

    def given(self, settings: CheckSettings) -> ChosenInstance:
        """Explore one instance, whatever its size."""
        instance, opinion = confirmed_instance(self.model, settings)
        explored = explore(instance, self.max_states, self.time_limit)
        return ChosenInstance(settings, replace(explored, name=_name(settings)), opinion)

    def listed(self, against: str, flaws: Sequence[str], *, single: bool) -> list[ChosenInstance]:
        """The instances for an implementation, smallest first. See docs/reference/campaign.md.

        With `single`, only one: that of `small_instance` if it suits the code, or the smallest.
        """
        code = _entry(self.model, against)
        if code.instance in self._of_other_configurations():  # The user has chosen ours.
            code = replace(code, instance="")
        if not self.model.instances:
            given = assignments(code.parameters)
            name = code.instance or None  # of the model that the manifest extends
            settings = resolve_settings(self.model, instance=name, set_=given, flaws=flaws)
            return [self.given(settings)]
        if single and not (code.instance or code.parameters):
            usual = small_instance(self.model, against)
            if usual and not self.model.instance(usual).violates:
                code = replace(code, instance=usual)
        candidates = self._candidates(code, flaws)
        names = [*map(_name, candidates), *self._of_other_configurations()]
        self.omissions = {name: OmissionKind.UNDRIVEN_INSTANCE.of(name) for name in names}
        if code.instance and code.other_instances and not single:
            others = (other for other in candidates[1:] if _name(other) in code.other_instances)
            found = [self.given(candidates[0]), *map(self._beside, others)]
        elif code.instance:
            named = self.given(candidates.pop(0))
            sizes = self.model.sizes_for_code
            options = self._values(named.settings, sizes)
            alike = [other for other in candidates if self._values(other, sizes) == options]
            found = [named, *self._small([] if single else alike)]
        elif len(candidates) > 1:
            found = self._small(candidates) or self._smallest(candidates)
        else:
            found = [self.given(candidates[0])]
        found.sort(key=lambda chosen: (chosen.explored.graph.edges, chosen.explored.name))
        if single:
            del found[1:]
        for chosen in found:
            del self.omissions[chosen.explored.name]
        return found

    def _beside(self, settings: CheckSettings) -> ChosenInstance:
        """Explore an instance whose transitions a verdict does not need in full."""
        chosen = self.given(settings)
        return replace(chosen, explored=replace(chosen.explored, is_named=False))

    def _of_other_configurations(self) -> list[str]:
        """The correct instances of the manifest that are not this model's."""
        listed = self.model.manifest.instances if self.model.manifest else ()
        return [x.name for x in listed if not (x in self.model.instances or x.violates)]

    def _candidates(self, code: ImplementationEntry, flaws: Sequence[str]) -> list[CheckSettings]:
        """The named instance, and then the correct ones that differ, each with the overrides."""
        correct = (entry for entry in self.model.instances if not (entry.flaws or entry.violates))
        names = sorted(entry.name for entry in correct)
        names.sort(key=lambda name: name not in code.other_instances)  # Of equals, the first stays.
        if code.instance:
            names.insert(0, code.instance)
        found: dict[str, CheckSettings] = {}
        for name in names or [self.model.instances[0].name]:
            given = assignments(code.parameters)
            settings = resolve_settings(self.model, instance=name, set_=given, flaws=flaws)
            found.setdefault(self._values(settings), settings)
        return list(found.values())

    def _values(self, settings: CheckSettings, without: Sequence[str] = ()) -> str:
        values = with_defaults(self.model, settings.parameters)
        return repr(sorted((name, value) for name, value in values.items() if name not in without))

    def _small(self, candidates: Sequence[CheckSettings]) -> list[ChosenInstance]:
        most = CampaignCounts.configured().states
        return [
            self._confirmed(settings, explored)
            for settings in self._by_size(candidates)
            if (explored := self._measured(settings, most))
        ]

    def _smallest(self, candidates: Sequence[CheckSettings]) -> list[ChosenInstance]:
        """The instance with the fewest states; if all have too many to tell, the lowest numbers."""
        ordered = self._by_size(candidates)
        best = ordered[0]
        most = _COMPARED
        for settings in ordered:
            omissions = dict(self.omissions)
            if explored := self._measured(settings, most):
                most = explored.graph.states - 1
                best = settings
            self.omissions = omissions
        return [self.given(best)]

    def _by_size(self, candidates: Sequence[CheckSettings]) -> list[CheckSettings]:
        """Sort instances by a guess at their size, so that a time limit drops the large ones."""

        def guess(settings: CheckSettings) -> int:
            values = with_defaults(self.model, settings.parameters).values()
            return sum(value for value in values if isinstance(value, int))

        return sorted(candidates, key=guess)

    def _measured(self, settings: CheckSettings, most: int) -> ExploredInstance | None:
        """The whole graph of an instance, if it has at most so many states."""
        name = _name(settings)
        most = int(min(most, self.max_states or math.inf))
        if self._least_states(settings) > most or not most:
            return None
        late = Variant.UNTESTED_WORK.of(f"transitions of {name}")
        if self._deadline.is_over:
            self.omissions[name] = late
            return None
        try:
            instance = runnable(self.model, settings.parameters, settings.flaws)
            explored = explore(instance, most, self.time_limit)
        except (UsageError, SpecErrors, SpecProblem, CapacityLimitReached) as error:
            why = str(error).partition("\n")[0]
            self.omissions[name] = OmissionKind.UNSTARTED_INSTANCE.of(name, why)
            return None
        if explored.graph.reason is SearchEnd.TIME_LIMIT:
            self.omissions[name] = late
        return explored if explored.graph.reason is SearchEnd.COMPLETE else None

    def _least_states(self, settings: CheckSettings) -> int:
        """The count in the manifest, which `ci` verifies, if it is about these very settings."""
        entry = settings.entry
        assert entry is not None
        own = replace(settings, parameters=entry.parameters)
        is_same = self._values(own) == self._values(settings) and not settings.flaws
        return (entry.distinct or 0) if is_same else 0

    def _confirmed(self, settings: CheckSettings, explored: ExploredInstance) -> ChosenInstance:
        instance, opinion = confirmed(self.model, settings, explored.graph.instance)
        if instance is not explored.graph.instance:
            explored = explore(instance, self.max_states, self.time_limit)
        explored = replace(explored, name=_name(settings), is_named=False)
        return ChosenInstance(settings, explored, opinion)


def small_instance(model: Model, against: str) -> str | None:
    """Choose a small default instance; None if the model has no instances."""
    if model.manifest is None or not model.instances:
        return None
    # The parameters that it is driven with in CI belong to an instance that may be large.
    entry = model.manifest.driven_on(replace(_entry(model, against), parameters={}))
    return (entry if entry in model.instances else model.instances[0]).name


def _entry(model: Model, against: str) -> ImplementationEntry:
    assert model.manifest is not None
    name = against.removesuffix(CORRECT).partition("@")[0]
    entries = model.manifest.implementations
    return next((entry for entry in entries if entry.name == name), ImplementationEntry(name))


def _name(settings: CheckSettings) -> str:
    return settings.entry.name if settings.entry else ""
