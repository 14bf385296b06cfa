"""A monotone circuit with feedback: a gate is on once enough of its inputs are."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

# The gates that are always and never on.
ON = 0
OFF = 1


@dataclass
class MonotoneCircuit:
    """Gate `g` needs `needs[g]` signals, and then sends one to each of `outputs[g]`."""

    needs: list[int] = field(default_factory=lambda: [1, 1])
    outputs: list[list[int]] = field(default_factory=lambda: [[], []])
    _shared: dict[tuple[int, ...], int] = field(default_factory=dict)

    def open(self) -> int:
        """A new gate that any one signal turns on. `wire` adds its inputs."""
        self.needs.append(1)
        self.outputs.append([])
        return len(self.needs) - 1

    def wire(self, source: int, target: int) -> None:
        """Connect two gates."""
        if source != OFF:
            self.outputs[source].append(target)

    def at_least(self, least: int, inputs: Sequence[int]) -> int:
        """A gate that is on if so many of the inputs are."""
        least -= inputs.count(ON)
        live = sorted(gate for gate in inputs if gate > OFF)
        if not 0 < least <= len(live):
            return OFF if least > 0 else ON
        if len(live) == 1:
            return live[0]
        key = (least, *live)
        if key not in self._shared:
            self._shared[key] = gate = self.open()
            self.needs[gate] = least
            for source in live:
                self.wire(source, gate)
        return self._shared[key]

    def all(self, *inputs: int) -> int:
        """A conjunction."""
        return self.at_least(len(inputs), inputs)

    def any(self, inputs: Iterable[int]) -> int:
        """A disjunction."""
        return self.at_least(1, list(set(inputs)))

    def reached(self, signals: Iterable[int]) -> set[int]:
        """The gates that are on after signals to open gates."""
        needs = list(self.needs)
        todo = [ON, *signals]
        on = set()
        while todo:
            gate = todo.pop()
            needs[gate] -= 1
            if needs[gate] == 0:
                on.add(gate)
                todo += self.outputs[gate]
        return on

    def trimmed(
        self, live: set[int], ports: set[int], results: Iterable[int]
    ) -> tuple[MonotoneCircuit, dict[int, int]]:
        """An equivalent circuit, and the new numbers of the gates that it keeps.

        Only `live` gates are ever on, only `ports` get signals from outside, and only `results`
        are looked at. Those are numbered first, in order.
        """
        inputs: list[list[int]] = [[] for _ in self.needs]
        for source in sorted(live):
            for target in self.outputs[source]:
                if target in live:
                    inputs[target].append(source)
        made = MonotoneCircuit()
        numbers = {ON: ON} | {gate: made.open() for gate in results}
        todo = list(numbers)
        for gate in todo:
            made.needs[numbers[gate]] = self.needs[gate]
            for given in inputs[gate]:
                source = given
                while source not in ports and len(inputs[source]) == 1:
                    source = inputs[source][0]
                if source not in numbers:
                    numbers[source] = made.open()
                    todo.append(source)
                made.wire(numbers[source], numbers[gate])
        return made, numbers
