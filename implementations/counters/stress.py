"""The workload of the shared counter in a fault run."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from random import Random

from quorate.checkers.code.stress import Calls, ClientCall, Operation
from quorate.checkers.code.stress.workloads import CounterWorkload


class IncrementWorkload(CounterWorkload):
    """Additions of 1, as in the spec. Each returns the new value."""

    def calls(self, client: int, random: Random) -> Calls:
        """Mostly additions."""
        while True:
            yield ClientCall("read") if random.random() < 0.2 else ClientCall("add", value=1)

    def wrong(self, operations: Sequence[Operation]) -> Iterator[str]:
        """Values that two additions have returned."""
        seen = set()
        for one in operations:
            if one.f == "add" and one.outcome == "ok":
                if one.result in seen:
                    yield f"two additions have both made the value {one.result}"
                seen.add(one.result)
