"""Known flaws under fault runs: `python -m quorate.benchmarks.known_flaws [PATTERN ...]`.

Each flaw of `flaws.toml` is switched on in all nodes of its target, and gets short runs on new
clusters, with the seeds 0, 1 and so on, until one is violated. Only the time under faults is
limited, so a busy machine takes longer to start and to judge, and does not judge less.
With `--correct` the setups run without a flaw, and the exit status is 1 for a false alarm.
"""

from __future__ import annotations

import argparse
import json
import os
import sys
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from fnmatch import fnmatch
from pathlib import Path
from statistics import median
from tempfile import mkdtemp

from quorate.api.catalog.targets import faults_named, find_target, with_settings
from quorate.api.functions.stress_logs import validate_apart
from quorate.api.running.nodes.stress_guides import with_waypoints
from quorate.checkers.code.nodes.waypoints import Waypoint
from quorate.checkers.code.stress.events import EventLogOutcome
from quorate.checkers.code.stress.run import StressRunResult, StressSettings, run
from quorate.checkers.code.stress.search import schedule_of
from quorate.support import programs, toml
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline

_SPARE = 180  # seconds in which a cluster has started, has recovered and is judged


@dataclass(frozen=True)
class FlawGroup:
    """Flaws of one target, with their setup or the reason why they cannot show."""

    target: str
    flaws: list[str]
    set: tuple[str, ...] = ()
    faults: str = ""
    later_faults: str = ""
    why: str = ""


def known_flaws() -> list[FlawGroup]:
    """The groups of `flaws.toml`, with the settings that all share."""
    top = toml.read(Path(__file__).with_name("flaws.toml")).table()
    shared = top.take("set", list[str])
    faults = top.take("faults", str)
    groups = [
        one.decoded(FlawGroup) for key in ("setups", "cannot_show") for one in top[key].rows()
    ]
    later = top.take("later_faults", str)
    return [
        replace(
            group,
            set=(*shared, *group.set),
            faults=group.faults or faults,
            later_faults=group.later_faults or group.faults or later,
        )
        for group in groups
    ]


@dataclass(frozen=True)
class RunRecord:
    """A finished run, with its processor seconds and the machine's load at its end."""

    setup: str
    violation: str
    is_empty: bool
    cost: float
    load: float


class Runs:
    """Makes runs, unless the file of `--resume` has them."""

    def __init__(self, given: argparse.Namespace) -> None:
        self._given = given
        self.used: list[RunRecord] = []
        self._waypoints: dict[tuple[str, int], Mapping[str, Sequence[Waypoint]]] = {}
        self._known: dict[str, RunRecord] = {}
        if given.resume and given.resume.exists():
            for line in given.resume.read_text(encoding="utf-8").splitlines():
                record = RunRecord(**json.loads(line))
                self._known[record.setup] = record

    def outcome(self, group: FlawGroup, flaws: list[str]) -> tuple[str, str]:
        """The outcome for a setup, and its details."""
        given = self._given
        empty = 0
        for seed in range(given.seed, given.seed + given.runs):
            is_steered = seed > 0 and not given.unsteered
            faults = given.faults or (group.later_faults if is_steered else group.faults)
            record = self._record(group, flaws, faults, seed)
            self.used.append(record)
            if record.violation:
                return "found", f"seed {seed}, {faults}: {record.violation}"
            empty += record.is_empty
        doubt = f"{empty} of {given.runs} runs showed nothing or were not decided"
        return "not found", doubt if empty else ""

    def _record(self, group: FlawGroup, flaws: list[str], faults: str, seed: int) -> RunRecord:
        given = self._given
        words = [group.target, *flaws, *group.set, faults, f"seed={seed}", f"{given.seconds:g}s"]
        if (setup := " ".join(words)) in self._known:
            return self._known[setup]
        before = _processor_seconds()
        result = self._run(group, flaws, faults, seed)
        if result.interrupted:
            raise KeyboardInterrupt
        logs = result.validated
        record = RunRecord(
            setup=setup,
            violation=result.reason if result.violated else "",
            is_empty=bool(result.reason) or not logs or logs.verdict is not EventLogOutcome.VALID,
            cost=_processor_seconds() - before,
            load=os.getloadavg()[0],
        )
        if given.resume:
            with given.resume.open("a", encoding="utf-8") as file:
                file.write(f"{json.dumps(asdict(record))}\n")
        return record

    def _run(self, group: FlawGroup, flaws: list[str], faults: str, seed: int) -> StressRunResult:
        given = self._given
        target = with_settings(find_target(group.target, None, None), group.set, flaws)
        target = target.with_faults(faults_named(faults))
        if target.rates.get("steered"):
            key = group.target, len(target.nodes)
            target = with_waypoints(replace(target, waypoints=self._waypoints.get(key, {})))
            self._waypoints[key] = target.waypoints
        deadline = Deadline(given.seconds + _SPARE)
        setup = StressSettings(target, seed, deadline, validator=validate_apart)
        with programs.scratch_folder() as folder:
            name = f"{group.target}.{''.join(flaws)}.{seed}."
            place = Path(mkdtemp(prefix=name, dir=given.keep or folder))
            return run(setup, schedule_of(setup), place, given.seconds)


def _processor_seconds() -> float:
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "patterns", nargs="*", default=["*"], help="such as 'zab/*' or missing_vote"
    )
    parser.add_argument("--runs", type=int, default=3, help="the most runs for a flaw")
    parser.add_argument("--seconds", type=float, default=12, help="the time under faults in a run")
    parser.add_argument("--seed", type=int, default=0, help="the seed of the first run")
    parser.add_argument("--faults", help="other faults for all setups, as in `quorate stress`")
    parser.add_argument("--unsteered", action="store_true", help="only aimed faults, for all seeds")
    parser.add_argument("--correct", action="store_true", help="run each setup without a flaw")
    parser.add_argument("--keep", metavar="DIR", help="an existing folder for histories and logs")
    parser.add_argument("--resume", type=Path, metavar="FILE", help="keep and reuse runs there")
    return parser.parse_args()


def main() -> int:
    """Print a row for each flaw as it is done, and then the counts."""
    given = _arguments()
    runs = Runs(given)
    targets = defaultdict[str, Counter[str]](Counter)
    for group in known_flaws():
        rows = {
            f"{group.target}/{flaw}": [flaw]
            for flaw in group.flaws
            if any(flaw == x or fnmatch(f"{group.target}/{flaw}", x) for x in given.patterns)
        }
        if given.correct:
            rows = {" ".join([group.target, *group.set]): []} if rows and not group.why else {}
        for name, flaws in rows.items():
            try:
                word, detail = (
                    ("cannot show", group.why) if group.why else runs.outcome(group, flaws)
                )
            except UsageError as error:  # such as a database that is not installed
                word = "not tried"
                detail = str(error).partition("\n")[0]
            targets[group.target][word] += 1
            print(f"{name:<54} {word:<11} {detail}".rstrip(), flush=True)
    if not (every := sum(targets.values(), Counter[str]())):
        print("no flaw has such a name")
        return 1
    for name, counts in [*targets.items(), (f"all {every.total()}", every)]:
        print(f"{name}: {', '.join(f'{n} {word}' for word, n in counts.most_common())}")
    if runs.used:
        minutes = sum(record.cost for record in runs.used) / 60
        load = median(record.load for record in runs.used)
        print(f"runs: {len(runs.used)}, processor minutes: {minutes:.1f}, median load: {load:.1f}")
    return int(given.correct and every["found"] > 0)


if __name__ == "__main__":
    sys.exit(main())
