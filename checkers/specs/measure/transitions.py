"""Gives steps their rates, probabilities and costs."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

import numpy as np

from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label
from quorate.support.errors import FileError
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.suggestions import unknown

from ..explorer.bfs.expansion import Rows
from ..explorer.queries.graph import no_next_state
from .quantities import state_text
from .rates import INSTANT, RACE, START, RateRule, RateTables, facts, matching, words
from .solving import clock
from .solving.elimination import Flags, Floats, Ints
from .steps import BatchStepper, FirstSeenNumbering, StepDescription


class RateAndCosts(NamedTuple):
    """All that matters of a step: the number of its rate, or -1, and a cost for each counter."""

    action: str
    rule: int
    costs: tuple[float, ...]
    cut: bool = False


class RatedTransitions(NamedTuple):
    """The steps that can happen, sorted by the position of their state.

    A state has instant moves or timed ones, never both. `weight` is the factor on the rate. Moves
    of one `group` are the choices of one step; if they are `open`, those have no probabilities.
    `speed` is a further factor, the same in a group: of equal messages, and of a rate's method.
    """

    source: Ints
    effect: Ints
    weight: Floats
    rows: Rows
    group: Ints
    open: Flags
    instant: Flags
    speed: Floats


_REMEMBERED = 100_000  # numbers of states, which a simulation asks for again and again
_KNOWN = np.dtype(
    [("effect", np.int32), ("rate", float), ("binding", np.int32), ("choice", np.int32)]
)


class RateAssigner:
    """Turns states into moves. `effects` numbers those seen; `numbers` evaluates methods."""

    def __init__(
        self,
        stepper: BatchStepper,
        rates: RateTables,
        numbers: Mapping[str, Callable[[State], float]] | None = None,
    ) -> None:
        self.stepper = stepper
        self.rates = rates
        self._numbers = numbers or {}
        self._amounts: dict[tuple[str, bytes], float] = {}
        self.effects = FirstSeenNumbering[RateAndCosts]()
        self._bindings = FirstSeenNumbering[Label]()
        self._known = np.zeros(0, _KNOWN)  # for each step; -1 for what it does not have
        self._chances: dict[bytes, list[float]] = {}
        self._matched: set[int] = set()  # identities of rules
        self._offered: dict[int, set[str]] = {}  # the values that a rule's choices have had
        self._left_over: set[int] = set()  # identities of tables whose rest was given to a value
        self._facts: dict[str, set[str]] = {}

    def __call__(self, rows: Rows) -> RatedTransitions:
        """The moves out of some states. Raises FileError, SpecProblem."""
        source, step, copies, targets = self.stepper(rows)
        new = [self._learned(one) for one in self.stepper.steps.items[len(self._known) :]]
        self._known = np.concatenate([self._known, np.array(new, _KNOWN)]) if new else self._known
        rate = self._known["rate"][step]
        hurried = np.zeros(len(rows), bool)
        hurried[source[rate == INSTANT]] = True
        kept = np.flatnonzero((rate != 0) & (hurried[source] == (rate == INSTANT)))
        kept = kept[np.argsort(source[kept], kind="stable")]
        speed = self._of_methods(rows, source[kept], step[kept])
        kept = kept[speed > 0]
        speed = speed[speed > 0]
        source = source[kept]
        step = step[kept]
        weight = copies[kept].astype(float)
        for number in np.flatnonzero(np.bincount(step)).tolist():
            self._require_possible(number)
        binding = self._known["binding"][step]
        choice = self._known["choice"][step]
        begins = binding < 0
        begins[1:] |= (source[1:] != source[:-1]) | (binding[1:] != binding[:-1])
        begins[:1] = True
        weight[binding >= 0] = 1
        first = np.append(np.flatnonzero(begins), len(step))
        weighed = choice[first[:-1]] >= 0
        starts = first[:-1][weighed].tolist()
        ends = first[1:][weighed].tolist()
        for begin, end in zip(starts, ends, strict=True):
            weight[begin:end] = self._chances_of(step[begin:end])
        effect = self._known["effect"][step]
        is_open = (binding >= 0) & (choice < 0)
        group = np.cumsum(begins) - 1
        instant = hurried[source]
        targets = targets[kept]
        if self.stepper.copies.actions and len(step):
            equal = self._of_copies(rows, source, step, targets)
            speed *= np.maximum.reduceat(equal, first[:-1])[group]
        moves = RatedTransitions(source, effect, weight, targets, group, is_open, instant, speed)
        return moves if weight.all() else RatedTransitions._make(one[weight > 0] for one in moves)

    def amounts(self, method: str, rows: Rows) -> Floats:
        """The number that a method has in each state. Raises SpecProblem, LimitReached."""
        if len(self._amounts) > _REMEMBERED:
            self._amounts.clear()
        keys = [(method, row.tobytes()) for row in rows]
        for key, row in zip(keys, rows, strict=True):
            if key not in self._amounts:
                clock.check_deadline()
                self._amounts[key] = self._numbers[method](self.stepper.state(row))
        return np.array([self._amounts[key] for key in keys], float)

    def _of_methods(self, rows: Rows, source: Ints, step: Ints) -> Floats:
        """For each step, the factor on its rate that comes from the rate's method."""
        speed = np.ones(len(step))
        for number, rule in enumerate(self.rates.rates):
            if rule.method and len(step):
                own = np.array([one.rule == number for one in self.effects.items])
                at = np.flatnonzero(own[self._known["effect"][step]])
                amounts = self.amounts(rule.method, rows[source[at]])
                if rule.power < 0 and not amounts.all():
                    state = self.stepper.state(rows[source[at[amounts.argmin()]]])
                    where = state_text(self.stepper.instance, state)
                    raise rule.entry.error(f"{rule.method} gives a duration of 0 ({where})")
                speed[at] = amounts**rule.power
        return speed

    def _of_copies(self, rows: Rows, source: Ints, step: Ints, targets: Rows) -> Floats:
        """For each step, the number of equal messages that it stands for."""
        stepper = self.stepper
        copies = self.stepper.copies
        found = np.ones(len(step))
        rows, places = np.unique(rows, axis=0, return_inverse=True)  # simulated runs often meet
        source = places.reshape(-1)[source]
        before = [stepper.state(row) for row in rows]
        known: dict[tuple[int, int, bytes], float] = {}
        several = np.array([copies.has_copies(one) for one in before])
        for at in np.flatnonzero(several[source]).tolist():
            label = stepper.steps.items[step[at]].label
            if label.action in copies.actions:
                key = source[at], step[at], targets[at].tobytes()
                if key not in known:
                    known[key] = copies.count(label, before[source[at]], stepper.state(targets[at]))
                found[at] = known[key]
        return found

    def _rule(self, rules: Sequence[RateRule], label: Label) -> int:
        found = matching(rules, label)
        self._matched.update(map(id, found))
        return next((at for at, one in enumerate(rules) if found and one is found[0]), -1)

    def _learned(self, step: StepDescription) -> tuple[int, float, int, int]:
        label = step.label
        rates = self.rates
        self._facts.setdefault(label.action, set()).update(
            f"{name}={word}" for one in label.parameters for name, word in facts(*one) if name
        )
        rule = self._rule(rates.rates, label)
        counted = ((rules, self._rule(rules, label)) for rules in rates.counters.values())
        costs = tuple(rules[at].value if at >= 0 else 0.0 for rules, at in counted)
        effect = self.effects(RateAndCosts(label.action, rule, costs, step.cut))
        rate = rates.rates[rule].value if rule >= 0 else math.nan
        if not label.choices:
            return effect, rate, -1, -1
        binding = self._bindings(replace(label, choices=()))
        return effect, rate, binding, self._rule(rates.choices, label)

    def _require_possible(self, number: int) -> None:
        step = self.stepper.steps.items[number]
        instance = self.stepper.instance
        if math.isnan(self._known["rate"][number]):
            name = step.label.action
            kind = step.label.kind.value
            others = [one.name for one in instance.ir.actions if not self.rates.of_action(one)]
            others = [one for one in others if one != name]
            raise FileError(
                f"{self.rates.file}: {step.label if step.label.parameters else name} can happen "
                f"and has no rate: under [rates], give {name} or its kind {kind} a rate or a mean "
                f'duration, "instant" or "never"'
                + (f"\n  also without a rate: {', '.join(others)}" if others else "")
            )
        if step.trap is not None:
            raise no_next_state(instance, step.trap)

    def _chances_of(self, steps: Ints) -> list[float]:
        """The probabilities of the choices of one binding."""
        key = steps.tobytes()
        if key not in self._chances:
            rule = self.rates.choices[self._known["choice"][steps[0]]]
            made = [self.stepper.steps.items[one].label.choices for one in steps]
            self._chances[key] = self._shared(rule, made, 0)
        return self._chances[key]

    def _shared(self, rule: RateRule, made: Sequence[tuple[Value, ...]], depth: int) -> list[float]:
        """Share a probability of 1 among steps that agree in their first choices."""
        if any(len(one) <= depth for one in made):
            return [1 / len(made)] * len(made)
        options: dict[Value, list[int]] = {}
        for position, one in enumerate(made):
            options.setdefault(one[depth], []).append(position)
        table = rule.tables[min(depth, len(rule.tables) - 1)]
        chances = [0.0] * len(made)
        for option, chance in self._options(rule, table, list(options)).items():
            inner = self._shared(rule, [made[at] for at in options[option]], depth + 1)
            for position, part in zip(options[option], inner, strict=True):
                chances[position] = chance * part
        return chances

    def _options(
        self, rule: RateRule, table: Mapping[str, float], options: Sequence[Value]
    ) -> dict[Value, float]:
        offered = self._offered.setdefault(id(rule), set())
        offered.update(word for one in options for word in words(one))
        named = {one: word for one in options for word in sorted(words(one)) if word in table}
        alike = Counter(named.values())  # records of one class share its probability
        given = {one: table[word] / alike[word] for one, word in named.items()}
        others = [one for one in options if one not in given]
        if others:
            self._left_over.add(id(table))
            given |= dict.fromkeys(others, _rest(table) / len(others))
        if not (total := math.fsum(given.values())):
            shown = ", ".join(min(words(one)) for one in options)
            raise rule.entry.error(f"in some state only {shown} can be chosen, with probability 0")
        return {one: chance / total for one, chance in given.items()}

    def unchosen(self) -> list[Omission]:
        """A doubt for each entry with probabilities that no step has used."""
        idle = (one for one in self.rates.choices if any(one.tables))
        entries = (one.entry for one in idle if id(one) not in self._offered)
        notes = (f"{one.place}: no step has made the choice of {one.key}" for one in entries)
        return OmissionKind.UNUSED_RATE.each(notes)

    def uncounted(self) -> list[Omission]:
        """A doubt for each action that takes one of several equal messages at a single rate."""
        rules = [*self.rates.rates, None]
        fixed = {e.action for e in self.effects.items if (r := rules[e.rule]) and not r.method}
        pairs = sorted(one for one in self.stepper.copies.unclear if one[0] in fixed)
        notes = (f"equal messages in {where} share one rate of {name}" for name, where in pairs)
        return OmissionKind.UNCOUNTED_COPIES.each(notes)

    def require_all_used(self) -> None:
        """Raise FileError for a condition or a value that no step of the whole graph has had."""
        actions = self.stepper.instance.ir.actions
        for rule in self.rates.rules:
            covered = [one.name for one in actions if rule.covers(one.name, one.kind)]
            seen = sorted({fact for name in covered for fact in self._facts.get(name, ())})
            if rule.conditions and covered and id(rule) not in self._matched:
                given = ", ".join(word for _, word in sorted(rule.conditions))
                raise rule.entry.error(unknown("arguments", given, seen[:40], "no step has them"))
        for rule in self.rates.choices:
            offered = self._offered.get(id(rule), set())
            for table in rule.tables if offered and rule.subject not in (START, RACE) else ():
                for word in table.keys() - offered:
                    hint = f"{word!r} can never be chosen"
                    raise rule.entry.error(unknown("value", word, sorted(offered), hint))
                if table and _rest(table) and id(table) not in self._left_over:
                    total = f"the probabilities add up to {1 - _rest(table):.12g}"
                    raise rule.entry.error(f"{total}, and no other value can take the rest")


def _rest(table: Mapping[str, float]) -> float:
    rest = math.fsum([1, *(-one for one in table.values())])
    return rest if rest > 1e-15 else 0.0
