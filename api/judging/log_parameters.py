"""Finds the parameters that keep a spec from following a log, by trying other values."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from itertools import combinations, islice
from typing import Any

from quorate.checkers.code.validation import Validation, Verdict
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached
from quorate.traces.claims.disabled import FalseGuard, guards_of
from quorate.traces.trace import Setting, stored

from ..catalog.model import Model
from ..catalog.settings import assignments
from ..running.instances import for_log

Settings = Mapping[str, Setting]
_Judge = Callable[[Instance, float | None], Validation]
"""Validates the log in an instance, within some seconds."""

_MOST_TRIALS = 60  # instances that are translated for one action
_MOST_RAISES = 8  # times that a bound is raised for one log


@dataclass(frozen=True)
class ParameterAdvice:
    """The actions that are `ruled_out`, each with the values to blame, and the values that help.

    With the values in `helpful`, the spec follows `passed` events, or all if `is_valid`.
    """

    ruled_out: Mapping[str, Settings] = field(default_factory=dict)
    helpful: Settings = field(default_factory=dict)
    passed: int = 0
    is_valid: bool = False

    def lines(self) -> Iterator[str]:
        """The advice in words."""
        for action, blamed in self.ruled_out.items():
            yield f"{action} is never possible with {_listed(blamed) or 'these parameters'}"
        if self.is_valid:
            yield f"the log is valid with {_options(self.helpful)}"
        elif self.helpful:
            yield f"the spec follows {self.passed:,} of the events with {_options(self.helpful)}"

    def document(self) -> dict[str, Any]:
        """The keys for the JSON object of the log."""
        return {"ruled_out": dict(self.ruled_out), "helpful_parameters": dict(self.helpful)}


class ParameterTrials:
    """Tries the instances near one in which a log has failed, until the deadline."""

    def __init__(self, model: Model, instance: Instance, deadline: Deadline) -> None:
        self._model = model
        self._instance = instance
        self._deadline = deadline
        self._values = stored(instance.parameters)
        self._built: dict[frozenset[tuple[str, Setting]], Instance | None] = {frozenset(): instance}

    def hint(self, action: str) -> str:
        """The values that rule an action out, and the options that allow it. Empty if not found."""
        changes = self._allowing(action)
        if not changes:
            return ""
        blamed = _listed(self._present(changes))
        return f"it is never possible with {blamed}, so add {_options(changes)}"

    def advice(
        self, found: Validation, unlogged: tuple[str, ...], judged: _Judge
    ) -> ParameterAdvice:
        """Allow the unlogged actions that are ruled out, and raise bounds while that helps."""
        changes: dict[str, Setting] = {}
        ruled_out = {}
        for action in unlogged:
            if not _has_action(self._instance, action):
                allowing = self._allowing(action)
                ruled_out[action] = self._present(allowing)
                changes |= allowing
        best = found
        if changes:
            best = self._further(changes, found, judged) or found
        for _ in range(_MOST_RAISES):
            for raised in self._raised_bounds(changes, best, unlogged):
                if further := self._further(raised, best, judged):
                    best = further
                    changes = raised
                    break
            else:
                break
        if best is found:
            return ParameterAdvice(ruled_out)
        is_valid = best.verdict is Verdict.VALID
        return ParameterAdvice(ruled_out, helpful=changes, passed=best.passed, is_valid=is_valid)

    def _allowing(self, action: str) -> Settings:
        """New values for one or two parameters with which an action is possible, or none."""
        named = re.findall(r"\w+", _source(getattr(self._model.spec, action, None)))
        likely = [name for name in self._model.parameters if name in named]
        for names in (likely, self._model.parameters):
            for changes in islice(self._changes(names), _MOST_TRIALS):
                other = self._with(changes)
                if other is not None and _has_action(other, action):
                    return changes
        return {}

    def _changes(self, names: Iterable[str]) -> Iterator[Settings]:
        single = [(name, value) for name in names for value in self._others(name, self._values)]
        for count in (1, 2):
            yield from map(dict, combinations(single, count))

    def _others(self, name: str, values: Settings) -> list[Setting]:
        """The values to try in place of a parameter's. Numbers only grow."""
        parameter = self._model.parameters[name]
        value = values.get(name)
        if isinstance(parameter.kind, tuple):
            return [member for member in parameter.kind if member != value]
        if isinstance(value, bool):
            return [not value]
        if not isinstance(value, int) or value == parameter.at_most:
            return []
        larger = max(value + 1, 2 * value)
        return [larger if parameter.at_most is None else min(larger, parameter.at_most)]

    def _raised_bounds(
        self, changes: Settings, found: Validation, unlogged: tuple[str, ...]
    ) -> Iterator[dict[str, Setting]]:
        """The changes with one more: a number that may keep the next event from happening.

        Such a number is 0 or stands in a `within`. Any other is a rule that the log has broken.
        """
        instance = self._with(changes)
        if instance is None or found.verdict is not Verdict.INVALID:
            return
        guards: list[FalseGuard] = [guard for reason in found.reasons for guard in reason.guards]
        for action in instance.ir.actions:
            if action.name in unlogged:
                guards += guards_of(action)
        values = {**self._values, **changes}
        if (sizes := instance.declared_sizes()) is not None:
            for name in (*sizes.bounds, *sizes.node_sets):
                yield from ({**changes, name: value} for value in self._others(name, values))
            return
        for name, parameter in self._model.parameters.items():
            naming = (guard for guard in guards if name in guard.names)
            if parameter.kind == "int" and any(g.beyond or values[name] == 0 for g in naming):
                yield from ({**changes, name: value} for value in self._others(name, values))

    def _further(self, changes: Settings, found: Validation, judged: _Judge) -> Validation | None:
        """The verdict with other values, if the spec then follows more of the log."""
        other = self._with(changes)
        if other is None or _variables(other) != _variables(self._instance):
            return None
        try:
            again = judged(other, self._deadline.check())
        except (UsageError, SpecErrors, LimitReached):
            return None
        return again if again.passed > found.passed else None

    def _with(self, changes: Settings) -> Instance | None:
        """The instance with other values. None if the spec refuses them, or the time is up."""
        key = frozenset(changes.items())
        if key not in self._built and not self._deadline.is_over:
            values = {**self._values, **changes}
            try:
                other = for_log(self._model, values, self._instance.flaws)
                other.grow_like(self._instance)
                # Events are read for a compiled spec, or for one without types.
                self._built[key] = other if other.compiled == self._instance.compiled else None
            except (UsageError, SpecErrors, LimitReached):
                self._built[key] = None
        return self._built.get(key)

    def _present(self, names: Iterable[str]) -> Settings:
        return {name: self._values[name] for name in names}


def _has_action(instance: Instance, name: str) -> bool:
    """False for an action with a guard that is always false, which the compiler leaves out."""
    return any(action.name == name for action in instance.ir.actions)


def _variables(instance: Instance) -> list[str]:
    return [variable.name for variable in instance.ir.variables]


def _source(function: Any) -> str:
    try:
        return inspect.getsource(function)
    except (OSError, TypeError):
        return ""


def _listed(values: Settings) -> str:
    return " and ".join(assignments(values))


def _options(values: Settings) -> str:
    return " ".join(f"--set {assignment}" for assignment in assignments(values))
