"""The numbers beside a spec: rates, probabilities of choices, and counters."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum

from quorate.language.base.kinds import Kind
from quorate.language.ir.nodes import Action
from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.support.errors import UsageError, abridged
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.suggestions import unknown
from quorate.support.toml import TomlEntry
from quorate.traces.formatting import is_record, record_fields, record_name

from . import units

INSTANT = math.inf
NEVER = 0.0

# Keys of `[choices]`: among the initial states, and among instant steps.
START = "start"
RACE = "instant"

_KINDS = {kind.value: kind for kind in Kind} | {"action": Kind.INTERNAL}
_SELECTOR = re.compile(r"\s*([\w.]+)\s*(?:\((.*)\)\s*)?")
_OF_STATE = re.compile(rf"(?:self\.)?([^\W\d]\w*)(?:\(\))? ?({units.PER})? ?(.*)")
_BOUNDS = ["start_up", "permanent"]


@dataclass(frozen=True)
class RateRule:
    """A value for the steps of an action or a kind, perhaps only for some of their arguments.

    A condition is a word that an argument or one of its fields must be, and that field's name or
    "". `tables` has the probabilities for each `choose` of a step; the last is for all further.
    A rate with a `method` is `value` times that method's number, to the `power` of 1 or -1.
    """

    entry: TomlEntry
    subject: str
    conditions: frozenset[tuple[str, str]]
    value: float = 0.0
    tables: tuple[Mapping[str, float], ...] = ()
    method: str = ""
    power: int = 1

    @classmethod
    def of(cls, entry: TomlEntry, value: float = 0.0) -> RateRule:
        """The rule for a key such as `crash`, `crash(server1)` or `deliver(Vote, to=server2)`."""
        found = _SELECTOR.fullmatch(entry.key)
        if found is None:
            raise entry.error('write an action or a kind of step, or "crash(server1)"')
        given = (one.rpartition("=") for one in (found[2] or "").split(",") if one.strip())
        conditions = ((name.strip(), word.strip().lower()) for name, _, word in given)
        return cls(entry, found[1], frozenset(conditions), value)

    def covers(self, name: str, kind: Kind) -> bool:
        """True if the rule is about an action, by its name or its kind."""
        return self.subject == name or _KINDS.get(self.subject) is kind

    @property
    def reading(self) -> str:
        """The meaning of a rate, in other words than those of the file."""
        if self.value == INSTANT:
            return "at once, before all steps that take time"
        if not self.method:
            return units.rate_text(self.value)
        time = units.duration_text(1 / self.value, 4)
        if self.power < 0:
            return f"after {self.method} times {time} on average"
        return f"{self.method} times in {time} on average"


def words(value: Value) -> set[str]:
    """The words by which a file can name a value."""
    if isinstance(value, Enum):
        return {str(value.name).lower(), str(value.value).lower()}
    return {(record_name(value) if is_record(value) else str(value)).lower()}


def facts(name: str, value: Value) -> Iterator[tuple[str, str]]:
    """The conditions that an argument meets."""
    if isinstance(value, tuple | frozenset) and not is_record(value):
        for element in value:
            yield from facts(name, element)
        return
    for word in words(value):
        yield from ((name, word), ("", word))
    for inner in record_fields(value) if is_record(value) else ():
        yield from facts(*inner)


def matching(rules: Sequence[RateRule], label: Label) -> list[RateRule]:
    """The rules for a step, the most specific first. Raises FileError where that is unclear."""

    def precedence(rule: RateRule) -> tuple[int, bool]:
        return len(rule.conditions), rule.subject == label.action

    known = {fact for parameter in label.parameters for fact in facts(*parameter)}
    found = [one for one in rules if one.covers(label.action, label.kind)]
    found = sorted((one for one in found if one.conditions <= known), key=precedence, reverse=True)
    for first, other in ((found[0], one) for one in found[1:]):
        same = replace(other, entry=first.entry, subject=first.subject, conditions=first.conditions)
        if same != first and precedence(other) == precedence(first):
            both = f"applies to {label}, and so does {first.entry.key!r}"
            raise other.entry.error(f"{both}: add an entry with the conditions of both")
    return found


@dataclass(frozen=True)
class RateTables:
    """The tables of a file. `start_up` has the actions under `[bounds]`, which rightly die out."""

    file: str
    rates: tuple[RateRule, ...] = ()
    choices: tuple[RateRule, ...] = ()
    counters: Mapping[str, tuple[RateRule, ...]] = field(default_factory=dict)
    start_up: tuple[RateRule, ...] = ()

    @classmethod
    def of(cls, file: str, tables: Mapping[str, TomlEntry]) -> RateTables:
        """Raises FileError."""

        def entries(name: str, allowed: list[str] | None = None) -> Iterable[TomlEntry]:
            return tables[name].table(allowed).values() if name in tables else ()

        return cls(
            file,
            tuple(map(rate_rule, entries("rates"))),
            tuple(map(_choice, entries("choices"))),
            {one.key: tuple(map(_cost, one.table().values())) for one in entries("counters")},
            tuple(rule for one in entries("bounds", _BOUNDS) for rule in _named(one)),
        )

    @property
    def rules(self) -> list[RateRule]:
        """All rules about steps."""
        costs = (rule for rules in self.counters.values() for rule in rules)
        chosen = (one for one in self.choices if one.subject not in (START, RACE))
        return [*self.rates, *chosen, *costs, *self.start_up]

    @property
    def methods(self) -> list[str]:
        """The methods of the spec that rates depend on."""
        return list(dict.fromkeys(one.method for one in self.rates if one.method))

    def is_uniform(self, key: str) -> bool:
        """True if `START` or `RACE` is left to chance."""
        return any(one.subject == key for one in self.choices)

    def is_start_up(self, action: Action) -> bool:
        """True if the file says that an action rightly happens only for a while."""
        return any(one.covers(action.name, action.kind) for one in self.start_up)

    def with_rate(self, rule: RateRule) -> RateTables:
        """The rates with one more, or with another for the same steps."""
        same = rule.subject, rule.conditions
        others = (one for one in self.rates if (one.subject, one.conditions) != same)
        return replace(self, rates=(*others, rule))

    def require_known(self, actions: Sequence[Action], declared: Iterable[str] = ()) -> None:
        """Raise FileError for a rule about an action that the spec does not have.

        Those that are `declared` include the ones that a parameter switches off.
        """
        names = list(dict.fromkeys([*(one.name for one in actions), *declared]))
        kinds = dict.fromkeys(one.kind.value for one in actions if one.kind.value not in names)
        for rule in self.rules:
            if rule.subject not in (*names, *_KINDS):
                raise rule.entry.error(unknown("action or kind", rule.subject, [*names, *kinds]))
        for rules in filter(None, self.counters.values()):
            covered = (rule.covers(one.name, one.kind) for rule in rules for one in actions)
            if not any(covered) and not any(rule.subject in names for rule in rules):
                allowed = ", ".join([*names, *kinds])
                raise rules[0].entry.error(f"the spec has no such step (allowed: {allowed})")

    def without_effect(self, actions: Sequence[Action]) -> list[Omission]:
        """A doubt for each rate that no action has, since it is of another kind or has its own."""
        used = {id(rule) for one in actions for rule in self.of_action(one)}
        present = {*_KINDS, *(one.name for one in actions)}  # A parameter switches the others off.
        rates = (one for one in self.rates if one.value and one.subject in present)
        idle = (one.entry for one in rates if id(one) not in used)
        notes = (f"{one.place}: no step has the rate of {one.key}" for one in idle)
        return OmissionKind.UNUSED_RATE.each(notes)

    def of_action(self, action: Action) -> list[RateRule]:
        """The rates that some step of an action may have."""
        found = [one for one in self.rates if one.covers(action.name, action.kind)]
        own = any(one.subject == action.name and not one.conditions for one in found)
        return [one for one in found if one.conditions or one.subject == action.name or not own]

    def is_off(self, action: Action) -> bool:
        """True if no step of an action ever happens."""
        found = self.of_action(action)
        return any(not one.conditions for one in found) and not any(one.value for one in found)


def rate_rule(entry: TomlEntry) -> RateRule:
    """An entry of `[rates]`. Raises FileError."""
    if isinstance(entry.value, dict):
        raise entry.error(f'write one entry for each case, such as "{entry.key}(server1)" = "2 h"')
    rule = RateRule.of(entry)
    text = " ".join(str(entry.value).split())
    if text in (special := {"instant": INSTANT, "never": NEVER}):
        return replace(rule, value=special[text])
    found = _OF_STATE.fullmatch(text)
    with entry.blamed():
        if not found or units.is_time_word(re.split(r"\W", text)[0]):
            return replace(rule, value=units.rate(text))
        method, per, time = found.groups()
        advice = (
            'write a mean duration such as "2 min", a rate such as "1 / 30 days", "instant" or '
            f'"never"; if {method} is a method, "{method} / s" for a rate or "{method} ms" for a '
            "duration"
        )
        if not time:
            raise UsageError(f"{abridged(text, 60)!r} has no unit: {advice}")
        value = 1 / units.duration(time, advice)
    return replace(rule, value=value, method=method, power=1 if per else -1)


def _cost(entry: TomlEntry) -> RateRule:
    value = entry.value
    if isinstance(value, bool) or not isinstance(value, int | float) or not 0 <= value < 1e30:
        raise entry.error(f"a cost is a number, 0 or more, not {value!r}")
    return RateRule.of(entry, float(value))


def _named(entry: TomlEntry) -> Iterator[RateRule]:
    if not isinstance(entry.value, list):
        raise entry.error(f"must be a list of actions, not {entry.value!r}")
    return (RateRule(entry, str(name), frozenset()) for name in entry.value)


def _choice(entry: TomlEntry) -> RateRule:
    if entry.key in (START, RACE) and entry.value != "uniform":
        raise entry.error(f'only "uniform" is allowed, not {entry.value!r}')
    given = entry.value if isinstance(entry.value, list) and entry.value else [entry.value]
    tables = (_table(replace(entry, value=one)) for one in given)
    return replace(RateRule.of(entry), tables=tuple(tables))


def _table(entry: TomlEntry) -> dict[str, float]:
    if entry.value == "uniform":
        return {}
    if not isinstance(entry.value, dict):
        example = '"uniform", or a table such as { true = 0.01, false = 0.99 }'
        raise entry.error(f"write {example}, not {entry.value!r}")
    table = {}
    for key, one in entry.table().items():
        with one.blamed():
            table[key.lower()] = units.probability(one.value)
    if (total := math.fsum(table.values())) > 1 + 1e-12:
        raise entry.error(f"the probabilities add up to {total:.12g}, which is above 1")
    return table
