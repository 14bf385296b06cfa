"""Generated chains, and their answers by the textbook: dense, with fractions, every schedule."""

import itertools
import random
from decimal import Decimal, localcontext
from fractions import Fraction
from typing import NamedTuple


def solved(rows):
    """Gauss and Jordan; the last column is the right-hand side."""
    rows = [list(map(Fraction, row)) for row in rows]
    for k in range(len(rows)):
        pivot = next(i for i in range(k, len(rows)) if rows[i][k])
        rows[k], rows[pivot] = rows[pivot], rows[k]
        rows[k] = [x / rows[k][k] for x in rows[k]]
        for i, row in enumerate(rows):
            if i != k and row[k]:
                rows[i] = [x - row[k] * y for x, y in zip(row, rows[k], strict=True)]
    return [row[-1] for row in rows]


def generator(rates, states):
    """`rates` maps pairs of states to rates."""
    out = {i: sum(r for (a, b), r in rates.items() if a == i != b) for i in states}
    return [[-out[i] if i == j else rates.get((i, j), 0) for j in states] for i in states]


def steady(rates, states):
    columns = [[*column, 0] for column in zip(*generator(rates, states), strict=True)]
    return dict(zip(states, solved([*columns[1:], [1] * (len(states) + 1)]), strict=True))


def closed_parts(rates, states):
    reach = {i: {i} for i in states}
    for _ in states:
        for (a, b), rate in rates.items():
            reach[a] |= reach[b] if rate else set()
    return {tuple(sorted(r)) for i, r in reach.items() if all(i in reach[j] for j in r)}


def mean_times(rates, inner):
    """The mean time from each inner state until another."""
    return dict(zip(inner, solved([[*row, -1] for row in generator(rates, inner)]), strict=True))


def left_by(rates, inner, time):
    """The probability of having left the inner states by a time, by repeated squaring."""
    with localcontext(prec=120):
        step = Fraction(time) / 2**150
        rows = [
            [x * step + (i == j) for j, x in enumerate(row)]
            for i, row in enumerate(generator(rates, inner))
        ]
        rows = [[Decimal(x.numerator) / x.denominator for x in row] for row in rows]
        for _ in range(150):
            columns = list(zip(*rows, strict=True))
            rows = [[sum(map(Decimal.__mul__, row, one)) for one in columns] for row in rows]
        return {i: float(1 - sum(row)) for i, row in zip(inner, rows, strict=True)}


def stiff_rate(chance):
    return Fraction(chance.randint(1, 9)) * Fraction(10) ** chance.randint(-7, 3)


def stiff_rates(seed, size):
    """An irreducible chain whose rates lie eleven orders of magnitude apart."""
    chance = random.Random(seed)
    pairs = [(i, (i + 1) % size) for i in range(size)]
    pairs += [tuple(chance.sample(range(size), 2)) for _ in range(size)]
    return {pair: stiff_rate(chance) for pair in pairs}


class Step(NamedTuple):
    """Without a rate it is instant. Without chances, a scheduler picks among its targets."""

    source: int
    targets: tuple
    rate: Fraction | None
    chances: tuple | None


class Generated:
    """A spec with one variable `at`, which is `good` in its even states."""

    def __init__(self, seed, *, scheduled):
        chance = random.Random(seed)
        self.size = size = chance.randint(5, 7)
        self.instant = chance.randrange(2, size - 1)
        self.steps = []
        for at in range(size):
            for extra in (False, True):
                others = [one for one in range(size) if one != at]
                targets = tuple(chance.sample(others, 2)) if extra else ((at + 1) % size,)
                tenths = chance.randint(1, 9)
                chances = (Fraction(tenths, 10), Fraction(10 - tenths, 10)) if extra else (1,)
                is_open = scheduled and extra and chance.random() < 0.6
                rate = None if at == self.instant else stiff_rate(chance)
                self.steps.append(Step(at, targets, rate, None if is_open else chances))
        self.scheduled = scheduled

    def spec(self, *, compiled):
        lines = ["from quorate.language import *", "class Chain(Spec):", "    at: int = 0"]
        lines += [] if compiled else ["    turn: complex = 1j"]
        for number, step in enumerate(self.steps):
            target = f"choose({set(step.targets)})" if step.targets[1:] else step.targets[0]
            lines += ["    @action", f"    def s{number}(self) -> None:"]
            lines += [f"        require(self.at == {step.source})", f"        self.at = {target}"]
        return "\n".join(
            [*lines, "    def good(self) -> bool:", "        return self.at % 2 == 0\n"]
        )

    def rates(self):
        lines = ["[rates]"]
        choices = ["[choices]"] + ['instant = "uniform"'] * (not self.scheduled)
        for number, step in enumerate(self.steps):
            text = "instant" if step.rate is None else f"{float(step.rate)} / s"
            lines.append(f's{number} = "{text}"')
            if step.chances and step.targets[1:]:
                choices.append(f"s{number} = {{ {step.targets[0]} = {float(step.chances[0])} }}")
        return "\n".join([*lines, *choices, "[counters.steps]", "action = 1"])

    def chains(self):
        """For each schedule, the rates between the states in which time passes."""

        def ways(step):
            if step.chances:
                return [dict(zip(step.targets, step.chances, strict=True))]
            return [{target: 1} for target in step.targets]

        timed = [one for one in self.steps if one.rate]
        passing = [way for one in self.steps if not one.rate for way in ways(one)]
        if not self.scheduled:
            passing = [
                {j: sum(Fraction(w.get(j, 0), 2) for w in passing) for j in range(self.size)}
            ]
        for onward, *chosen in itertools.product(passing, *map(ways, timed)):
            rates = {}
            for step, way in zip(timed, chosen, strict=True):
                for target, chance in way.items():
                    for end, more in (onward if target == self.instant else {target: 1}).items():
                        pair = step.source, end
                        rates[pair] = rates.get(pair, 0) + step.rate * chance * more
            yield {pair: rate for pair, rate in rates.items() if rate}

    def bad_shares(self):
        """The share of odd states, in each lasting part of each schedule."""
        states = [one for one in range(self.size) if one != self.instant]
        return [
            sum(p for state, p in steady(rates, part).items() if state % 2)
            for rates in self.chains()
            for part in closed_parts(rates, states)
        ]
