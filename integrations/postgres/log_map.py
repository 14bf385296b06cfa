"""Maps the event logs of commit protocols to runs of `transaction-commit`, one a transaction.

The coordinator is the first resource manager. Having no vote, it is prepared from the start, like
those that a transaction with fewer participants than others leaves over.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping

from quorate.harness.log_map import Line, LogMap, Numbered, consistent_cut
from quorate.runtime.event_log import distinct_runs
from quorate.traces.trace import Setting

_ACTIONS = {"Prepared": "prepare", "Committed": "decide_commit", "Aborted": "decide_abort"}


def survey(lines: Numbered, _: Mapping[str, Setting]) -> tuple[Numbered, Mapping[str, Setting]]:
    """Split the log by transactions, and size the instance by the largest of them."""
    transactions: dict[str, list[tuple[int, Line]]] = defaultdict(list)
    for at, line in sorted(consistent_cut(lines), key=lambda one: one[1]["time"]):
        if "transaction" in line:
            transactions[line["transaction"]].append((at, line))
    most = max(map(_participants, transactions), default=1)
    runs = (_run(own, _participants(name), most) for name, own in transactions.items())
    return distinct_runs(runs, "transactions"), {"rms": most + 1}


def _participants(transaction: str) -> int:
    return transaction.count(".") + 1


def _run(lines: list[tuple[int, Line]], participants: int, most: int) -> Iterator[tuple[int, Line]]:
    """The steps, without those that a restart repeats and those of a node that has forgotten."""
    steps = {("Prepared", idle): lines[0][0] for idle in (0, *range(participants + 1, most + 1))}
    forgotten = set()
    for at, line in lines:
        if line["event"] == "Forget":
            forgotten.add(line["node"])
        elif line["node"] not in forgotten:
            event = "Prepared" if line["event"] == "Begun" else line["event"]
            steps.setdefault((event, line["participant"]), at)
    for (event, place), at in steps.items():
        yield at, {"event": event, "node": f"rm{place + 1}"}


log_map = LogMap(events=_ACTIONS, unlogged=(), survey=survey, runs="run")
