"""The workload of an election in a fault run."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from random import Random

from quorate.checkers.code.stress import Calls, ClientCall, Operation, Workload


class ElectionWorkload(Workload):
    """Clients ask for the leader. A partition may give two, but never in one election."""

    needs = ("read",)

    def calls(self, client: int, random: Random) -> Calls:
        """Reads."""
        while True:
            yield ClientCall("read")

    def answer(self, call: ClientCall, result: Mapping[str, object]) -> object:
        """The leader, its epoch and its members."""
        return [result["leader"], result.get("epoch"), result.get("members")]

    def last(self) -> Iterable[ClientCall]:
        """One read."""
        return [ClientCall("read")]

    def wrong(self, operations: Sequence[Operation]) -> Iterator[str]:
        """Elections with two results."""
        results: dict[object, object] = {}
        for leader, epoch, members in (one.result for one in operations if one.outcome == "ok"):
            if (first := results.setdefault((leader, epoch), members)) != members:
                yield f"election {epoch} of {leader} has the members {first} and {members}"

    def unsettled(
        self, operations: Sequence[Operation], last: Mapping[str, Sequence[Operation]]
    ) -> Iterator[str]:
        """Nodes that follow a lower one than the highest that has answered."""
        for node, reads in last.items():
            for leader, *_ in (one.result for one in reads):
                if leader < max(last):
                    yield f"{node} follows {leader}, although {max(last)} runs"
