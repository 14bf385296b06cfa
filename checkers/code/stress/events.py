"""Validates the event logs of a run against a spec."""

from __future__ import annotations

import json
import shlex
import subprocess
import sys
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from ....support.limits import Deadline
from ....support.omissions import Omission, OmissionKind, within
from ....support.results import Status, StrVerdictEnum
from .cluster import ProcessCluster
from .processes import ProcessTree
from .target import EventLogSettings

_QUORATE = "from quorate.cli.main import main; main()"


class EventLogOutcome(StrVerdictEnum):
    """The word for each exit status of `quorate validate` that is a verdict."""

    VALID = "valid", Status.HOLDS
    NOT_VALID = "not valid", Status.VIOLATED
    NOT_DECIDED = "not decided", Status.INCONCLUSIVE


@dataclass(frozen=True)
class EventLogVerdict:
    """The result of `quorate validate`."""

    verdict: EventLogOutcome
    detail: str
    command: str = ""
    doubts: tuple[Omission, ...] = ()


def collect(cluster: ProcessCluster, events: EventLogSettings, path: Path) -> None:
    """Join the logs of dead nodes in one file, without the lines that a crash has cut."""
    with path.open("wb") as joined:
        for node in cluster.served:
            files = node.place.data.glob(events.files)
            for file in sorted(files, key=lambda one: (len(str(one)), one)):
                with file.open("rb") as lines:
                    joined.writelines(line for line in lines if line.endswith(b"\n"))


def validate(path: Path, arguments: list[str], until: Deadline) -> EventLogVerdict:
    """Run `quorate validate` until the deadline at most, in a process that can be killed."""
    words = ["validate", str(path), *arguments]
    command, result = shlex.join(["quorate", *words]), path.with_suffix(".json")
    with path.with_suffix(".txt").open("wb") as text:
        # The command's own limit leaves it time to say how far it came, and misses the reading.
        limit = ["--time-limit", f"{max(0.1, 0.8 * until.remaining - 3):.1f}"]
        program = [sys.executable, "-c", _QUORATE, *words, *limit, "--json", str(result)]
        tree = ProcessTree(program, output=text, errors=text)
    status = None
    with tree, suppress(subprocess.TimeoutExpired):
        status = tree.wait(max(0.0, until.remaining))
    if status is None:
        return EventLogVerdict(EventLogOutcome.NOT_DECIDED, "the time limit was reached", command)
    outcome = next((one for one in EventLogOutcome if one.status == status), None)
    if outcome is None or not result.exists():
        said = path.with_suffix(".txt").read_text(encoding="utf-8", errors="replace").strip()
        return EventLogVerdict(EventLogOutcome.NOT_DECIDED, said[-300:], command)
    found = json.loads(result.read_text(encoding="utf-8"))
    detail = f"{found.get('passed', 0):,} of {found.get('events', 0):,} events fit {found['model']}"
    if stuck := found.get("next"):
        detail += f"; next is {stuck['event']} in line {stuck['line']:,}"
    if outcome is EventLogOutcome.NOT_DECIDED:
        detail += f"; {found['limit']}"
    doubts = (OmissionKind[one["kind"].upper()].of(one["subject"]) for one in found["doubts"])
    return EventLogVerdict(outcome, detail, command, within("event logs", doubts))
