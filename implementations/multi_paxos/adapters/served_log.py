"""Maps the event logs of `quorate serve multi-paxos` to runs of `multi-paxos`, one for each slot.

A slot's run has the ballots that proposed in it, numbered from 0. The slot is the spec's first,
and a replica that skips a slot asks to execute the spec's second. A no-op is a command.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping

from quorate.harness.log_map import Line, LogMap, Numbered, consistent_cut
from quorate.runtime.event_log import distinct_runs
from quorate.traces.trace import Setting

_BALLOTS = 4  # the most that the spec takes
_Ballot = tuple[int, str]
_Lines = list[tuple[int, Line]]


def survey(lines: Numbered, _: Mapping[str, Setting]) -> tuple[Numbered, Mapping[str, Setting]]:
    """Split the log by slots, and size the instance by the largest of them."""
    log = _PaxosLogSplitter(consistent_cut(lines))
    # A slot beyond the spec ends the validation, so those come last.
    slots = sorted(log.slots.values(), key=lambda own: len(_ballots(own)) > _BALLOTS)
    sizes = {
        "acceptors": max(len(log.acceptors), 1),
        "replicas": max(len(log.replicas), 1),
        "commands": max([1, *(len({line["value"] for _, line in own}) for own in slots)]),
        "ballots": min(max([1, *(len(_ballots(own)) for own in slots)]), _BALLOTS),
    }
    return distinct_runs(map(log.run, slots), "slots"), sizes


def _ballots(lines: _Lines) -> list[_Ballot]:
    return sorted({tuple(line["ballot"]) for _, line in lines if "ballot" in line})


class _PaxosLogSplitter:
    def __init__(self, lines: _Lines) -> None:
        names = sorted({name for _, line in lines for name in line.get("acceptors", ())})
        self.acceptors = {name: f"acceptor{at}" for at, name in enumerate(names, 1)}
        names = sorted({line["node"] for _, line in lines})
        self.replicas = {name: f"replica{at}" for at, name in enumerate(names, 1)}
        self.slots: dict[int, _Lines] = defaultdict(list)
        self._elections: dict[_Ballot, _Lines] = defaultdict(list)
        for at, line in lines:
            if "slot" in line:
                self.slots[line["slot"]].append((at, line))
            elif line["event"] == "Lead" or ("ballot" in line and line["node"] in self.acceptors):
                self._elections[tuple(line["ballot"])].append((at, line))

    def run(self, own: _Lines) -> Iterator[tuple[int, Line]]:
        """The steps of one slot, without those that a retransmission or a restart repeats."""
        ballots = _ballots(own)
        first = own[0][0]
        seen = []
        if len(ballots) > _BALLOTS:
            beyond = f"more than {_BALLOTS} ballots in one slot"
            yield first, {"event": "Lead", "parameters": {"quorum": []}, "unmodelled": beyond}
            return
        for number in range(len(ballots)):
            yield first, {"event": "Prepare", "parameters": {"ballot": number}}
        lines = [*own, *(one for ballot in ballots for one in self._elections[ballot])]
        lines.sort(key=lambda one: one[1]["time"])
        slot = _SlotLogMap(ballots)
        for at, line in lines:
            if (step := slot.translate(line, self)) not in seen:
                seen.append(step)
                yield at, step


class _SlotLogMap:
    def __init__(self, ballots: list[_Ballot]) -> None:
        self._ballots = ballots
        self._commands: dict[int, str] = {}
        self._votes: set[tuple[str, int]] = set()
        self._inherits: set[int] = set()

    def translate(self, line: Line, log: _PaxosLogSplitter) -> Line:
        event = line["event"]
        node = line["node"]
        ballot = self._ballots.index(tuple(line["ballot"])) if "ballot" in line else -1
        given: Line
        if event == "Promise":
            given = {"acceptor": log.acceptors[node], "prepare": {"ballot": ballot}}
        elif event == "Lead":
            if any(voter in line["quorum"] and old < ballot for voter, old in self._votes):
                self._inherits.add(ballot)
            given = {"ballot": ballot, "quorum": [log.acceptors[one] for one in line["quorum"]]}
        else:
            value = self._commands.setdefault(line["value"], f"command{len(self._commands) + 1}")
            accept = {"ballot": ballot, "slot": 1, "value": value}
            if event == "Execute":
                place = 1 if line["slot"] == line["after"] + 1 else 2
                given = {"replica": log.replicas[node], "accept": {"slot": place, "value": value}}
            elif event == "Vote":
                self._votes.add((node, ballot))
                given = {"acceptor": log.acceptors[node], "accept": accept}
            else:
                step = {"event": "Repropose", "global": {"accepts": {"includes": [accept]}}}
                new = {"event": event, "parameters": {"ballot": ballot, "command": value}}
                return step if ballot in self._inherits else step | new
        return {"event": event, "parameters": given}


log_map = LogMap(
    events={
        "Prepare": "phase_1a",
        "Promise": "phase_1b",
        "Lead": "lead",
        "Repropose": (),  # `lead` has proposed the reported value
        "Propose": "propose",
        "Vote": "phase_2b",
        "Execute": "execute",
    },
    unlogged=(),
    survey=survey,
    runs="run",
)
