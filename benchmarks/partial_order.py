"""Searches with and without partial order reduction.

Without arguments: the table of savings. `--agreement [MODEL[/INSTANCE]...]` compares the findings
on every fast instance of the manifests. `--seconds` limits each reduced search.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import partial

from quorate.api.catalog import registry
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running.instances import build
from quorate.checkers.result import CheckResult
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.compiled import restricted_to
from quorate.checkers.specs.explorer.partial_order.search import PRESERVED
from quorate.language import Node, Nodes, Spec, action, each, instantiate, invariant, require

Run = Callable[..., CheckResult]

ROWS: tuple[tuple[str, str | None, list[str], list[str]], ...] = (
    ("two-phase-commit", None, ["rms=7"], []),
    ("two-phase-commit", None, ["rms=7"], ["AC1"]),
    ("two-phase-commit-system", None, [], []),
    ("paxos", None, [], []),
    ("paxos-system", None, [], []),
    ("raft", "four-servers", [], []),
    ("raft", "two-terms-without-a-log", [], []),
    ("raft", "copies", [], []),
    ("pysyncobj", None, [], []),
    ("three-phase-commit-quorum", None, [], []),
)


class Echo(Spec):
    """Each client sends three numbers through a queue, and gets them back through another."""

    clients: Nodes
    sent: dict[Node, int] = each(0)
    got: dict[Node, int] = each(0)
    requests: dict[Node, list[int]] = each([])
    replies: dict[Node, list[int]] = each([])

    @action
    def ask(self, client: Node) -> None:
        """A client sends its next number."""
        require(self.sent[client] < 3 and len(self.requests[client]) < 2)
        self.sent[client] += 1
        self.requests[client].append(self.sent[client])

    @action
    def answer(self, client: Node) -> None:
        """The server returns a client's oldest number."""
        require(self.requests[client] and len(self.replies[client]) < 2)
        self.replies[client].append(self.requests[client].pop(0))

    @action
    def hear(self, client: Node) -> None:
        """A client takes its oldest reply."""
        require(self.replies[client])
        self.got[client] = self.replies[client].pop(0)

    @invariant
    def drained(self) -> bool:
        """Once all have their last number, no reply is left."""
        done = all(self.got[client] == 3 for client in self.clients)
        return not done or not any(self.replies[client] for client in self.clients)

    @invariant
    def causal(self) -> bool:
        """No client gets a number that it has not sent."""
        return all(self.got[client] <= self.sent[client] for client in self.clients)


def findings(result: CheckResult) -> object:
    """All that a check with the reduction must share with one without it."""
    lengths = {(v.property, v.kind, len(v.trace) if v.trace else 0) for v in result.violations}
    return result.verdict, dict(result.properties), lengths, dict(result.claims.witnesses)


def _check(name: str, entry: str | None, set_: Sequence[str] = (), only: Sequence[str] = ()) -> Run:
    """The check of an instance, with those of its properties that the reduction preserves."""
    model = registry.find(name)
    settings = resolve_settings(model, instance=entry, set_=set_, properties=only)
    instance = build(model, settings.parameters, settings.flaws)
    asked = restricted_to(instance.ir, settings.properties).properties
    return partial(
        explore,
        instance,
        properties=[item.name for item in asked if item.kind in PRESERVED],
        deadlock=settings.deadlock,
        symmetry=settings.symmetry,
        once=True,
    )


def _rows() -> Iterator[tuple[str, Run]]:
    for name, entry, set_, only in ROWS:
        yield " ".join(filter(None, (name, entry, *set_, *only))), _check(name, entry, set_, only)
    for name in ("drained", "causal"):
        instance = instantiate(Echo, {"clients": 4})
        yield f"Echo clients=4 {name}", partial(explore, instance, properties=[name], once=True)


def _measured(run: Run, **options: object) -> str:
    begun = time.process_time()
    result = run(**options)
    if result.search.partial_order_obstacle:
        return "not applied"
    more = "over " if result.stopped_by else ""
    return f"{more}{result.distinct_states:,} ({time.process_time() - begun:.1f} s)"


def table(seconds: float) -> None:
    """Print states and processor time: full, reduced, and both again with symmetry."""
    for title, run in _rows():
        cells = [
            _measured(run, symmetry=symmetry, partial_order=reduced, time_limit=seconds)
            for symmetry in (False, True)
            for reduced in (False, True)
        ]
        sys.stdout.write(f"| {' | '.join((title, *cells))} |\n")


def _outcome(run: Run, seconds: float) -> str:
    reduced = run(partial_order=True, time_limit=seconds)
    if reduced.search.partial_order_obstacle:
        return "not applied"
    if reduced.stopped_by:
        return "unfinished"
    full = run()
    if findings(full) != findings(reduced):
        return "DIFFERENT"
    size = "same size" if full.distinct_states == reduced.distinct_states else "smaller"
    return f"{full.verdict.value}, {size}"


def agreement(names: Sequence[str], seconds: float) -> int:
    """Print the outcome for each instance, and return the number of differences."""
    outcomes: Counter[str] = Counter()
    for given in names or registry.manifests():
        name, _, only = given.partition("/")
        for entry in registry.find(name).instances:
            if entry.name == only or (entry.fast and not only):
                outcome = _outcome(_check(name, entry.name), seconds)
                outcomes[outcome] += 1
                sys.stdout.write(f"{name}/{entry.name}: {outcome}\n")
    sys.stdout.write(f"{dict(outcomes)}\n")
    return outcomes["DIFFERENT"]


def main() -> None:
    """Run what the arguments ask for."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--agreement", nargs="*", metavar="MODEL")
    parser.add_argument("--seconds", type=float, default=60)
    given = parser.parse_args()
    if given.agreement is None:
        table(given.seconds)
    elif agreement(given.agreement, given.seconds):
        sys.exit(1)


if __name__ == "__main__":
    main()
