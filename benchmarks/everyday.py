"""`quorate check` on specs as users write them, beside TLC, a search in C and another Quorate.

    [QUORATE_TLC=tla2tools.jar] python -m quorate.benchmarks.everyday [ROW]... [--against QUORATE]

Each check has one worker and all properties, and must find the known counts. It runs on an empty
cache, again until the cache is warm, and then in rounds, of which the best counts. A search is
timed without the second opinion, and for the share of the time in which it had a processor. Rows:

    the specs       kafka raft zab viewstamped percolator gossip lease_cache connection_pool
    beside C        c, and only if it is named c-large
    --against       command raft-search smallest python commit
"""

from __future__ import annotations

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from statistics import geometric_mean, median
from typing import NamedTuple

from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import CheckSettings, resolve_settings
from quorate.api.functions.export import module_of

from . import tlc
from .measure import ElapsedTime, StateCounts, timed

_HERE = Path(__file__).parent
_OURS = Path(sys.executable).with_name("quorate")
_PYTHON_STATES = 10_000
_MOST_TO_WARM_UP = 6  # checks


class Workload(NamedTuple):
    """A model with parameters or an instance of its manifest, and the counts of its search."""

    model: str
    parameters: str
    known: StateCounts
    instance: str | None = None

    def options(self) -> list[str]:
        """The arguments of `quorate check`."""
        chosen = ["--instance", self.instance] if self.instance else []
        return [self.model, *chosen, *(f"--set={one}" for one in self.parameters.split())]

    def settings(self) -> CheckSettings:
        """The same, resolved."""
        model = find(self.model)
        return resolve_settings(model, instance=self.instance, set_=self.parameters.split())


def _spec(name: str, parameters: str, *counts: int) -> Workload:
    return Workload(str(_HERE / "specs" / f"{name}.py"), parameters, StateCounts(*counts))


def _kafka(brokers: int, max_epoch: int, *counts: int) -> Workload:
    parameters = f"brokers={brokers} max_records=2 max_epoch={max_epoch} max_crashes=0"
    spec = _HERE.parent / "examples" / "kafka" / "specs" / "replication.py"
    return Workload(str(spec), parameters, StateCounts(*counts))


SPECS = {
    "kafka": _kafka(3, 1, 356_871, 1_279_848, 40),
    "raft": Workload("raft", "", StateCounts(81_039, 269_177, 33), "crash"),
    "zab": Workload("zab", "", StateCounts(145_543, 655_734, 40), "three-epochs"),
    "viewstamped": _spec("viewstamped", "max_view=2 max_requests=2", 294_173, 923_623, 29),
    "percolator": _spec("percolator", "clients=3", 577_021, 1_588_819, 25),
    "gossip": _spec("gossip", "members=3 max_suspicions=2", 542_896, 3_172_639, 20),
    "lease_cache": _spec("lease_cache", "caches=2 max_reads=4", 677_576, 3_264_229, 19),
    "connection_pool": _spec("connection_pool", "workers=4 jobs=4", 941_995, 3_399_168, 48),
}
"""The counts are the explorer's. `replication.c` confirms those of Kafka."""

SMALL = {
    "viewstamped": _spec("viewstamped", "max_view=1 max_requests=2", 3421, 10_156, 20),
    "percolator": _spec("percolator", "clients=2", 3589, 7293, 17),
    "gossip": _spec("gossip", "members=3 max_suspicions=1", 6040, 30_802, 13),
    "lease_cache": _spec("lease_cache", "caches=2 max_reads=2", 8941, 36_325, 13),
    "connection_pool": _spec("connection_pool", "workers=2 jobs=3", 11_122, 28_059, 40),
}
"""Smaller instances. TLC 2.15 finds the same three counts on their exports."""

BESIDE_C = {"c": SPECS["kafka"], "c-large": _kafka(3, 2, 28_890_198, 141_950_448, 52)}


class Comparison(NamedTuple):
    """A check that two Quorates run. Only its search is timed, unless the `whole` command is."""

    title: str
    workload: Workload
    whole: bool = False
    python: bool = False


AGAINST = {
    "command": Comparison("Kafka, the whole command", SPECS["kafka"], whole=True),
    "raft-search": Comparison("Raft, the search", SPECS["raft"]),
    "smallest": Comparison(
        "the smallest check, the whole command",
        Workload("two-phase-commit", "", StateCounts(288, 1146, 11), "rms-3"),
        whole=True,
    ),
    "python": Comparison(
        f"Kafka, {_PYTHON_STATES:,} states under CPython",
        SPECS["kafka"],
        python=True,
    ),
    "commit": Comparison(
        "two-phase commit, rms=9, the search",
        Workload("two-phase-commit", "rms=9", StateCounts(10_340_352, 123_558_402, 29)),
    ),
}


class CheckTiming(NamedTuple):
    """The figures of one `quorate check`."""

    search: float
    command: ElapsedTime
    state_bits: int
    engine_bytes: int


@dataclass(frozen=True)
class Installation:
    """A command `quorate`, with a folder to run in that also holds its cache."""

    executable: Path
    folder: Path

    def check(
        self, workload: Workload, *, whole: bool = False, python: bool = False
    ) -> CheckTiming:
        """Run a check. Raises AssertionError unless it has the known counts.

        A `whole` check has its second opinion. One under `python` ends after the first states.
        """
        command = [str(self.executable), "check", *workload.options()]
        command += ["--engine=python", f"--max-states={_PYTHON_STATES}"] if python else []
        command += ["--workers=1", "--json=-", f"--confirm={1 if whole else 'none'}"]
        environment = os.environ | {"QUORATE_CACHE": str(self.folder / "cache")}
        run = partial(subprocess.run, capture_output=True, text=True, check=False)
        ran, elapsed = timed(partial(run, command, cwd=self.folder, env=environment))
        result = json.loads(ran.stdout or "{}")
        assert "verdict" in result, f"{' '.join(command)}: {ran.stderr or ran.stdout}"
        found = StateCounts(result["distinct_states"], result["generated_states"], result["depth"])
        if python:
            right = result["verdict"] == "inconclusive" and found.distinct >= _PYTHON_STATES
        else:
            right = (result["verdict"], found) == ("holds", workload.known)
        assert right, f"{' '.join(command)}: {result['verdict']}, {found}, not {workload.known}"
        search = result["seconds"] * min(elapsed) / elapsed.clock
        return CheckTiming(search, elapsed, result.get("state_bits", 0), result["engine_bytes"])

    def warm_up(self, workload: Workload, *, whole: bool = False) -> list[CheckTiming]:
        """Repeat a check until it leaves the cache as it is: a short one earns fast code late."""

        def cached() -> dict[Path, int]:
            files = (one for one in self.folder.glob("cache/**/*") if one.is_file())
            return {one: hash(one.read_bytes()) for one in files}

        timings: list[CheckTiming] = []
        before = None
        while len(timings) < _MOST_TO_WARM_UP and before != (before := cached()):
            timings.append(self.check(workload, whole=whole))
        return timings


def rate_of_tlc(name: str, workload: Workload, seconds: int, kept: Path | None) -> float | None:
    """TLC's states a second on the export, read from the file `kept` or else added to it."""
    key = f"{name} {workload.instance or workload.parameters}"
    lines = kept.read_text(encoding="utf-8").splitlines() if kept and kept.exists() else []
    rates = {title: float(rate) for title, _, rate in (line.rpartition(": ") for line in lines)}
    java = tlc.tlc_command()
    if key not in rates and java is not None:
        model = find(workload.model)
        module = module_of(model, tlc.without_progress(model, workload.settings()))
        rates[key] = tlc.rate_of_tlc(module, java, seconds, workload.known.distinct)
        if kept is not None:
            kept.write_text("\n".join([*lines, f"{key}: {rates[key]:.0f}\n"]), encoding="utf-8")
    return rates.get(key)


def print_specs(names: Sequence[str], ours: Installation, given: argparse.Namespace) -> None:
    """Print a line for each spec, and their geometric mean and median."""
    print(f"{'':16}{'states':>10}{'bits':>7}{'bytes':>7}{'cold':>7}{'warm':>7}", end="")
    print(f"{'states/s':>12}{'TLC':>9}{'times':>7}", flush=True)
    rates = []
    ratios = []
    for name in names:
        workload = (SMALL if given.small else SPECS)[name]
        first = ours.warm_up(workload)
        cold = first[0]
        best = min([first[-1], *(ours.check(workload) for _ in range(given.rounds - 1))])
        states = workload.known.distinct
        rates.append(states / best.search)
        line = f"{name:16}{states:>10,}{best.state_bits:>7,}{best.engine_bytes / states:>7.0f}"
        line += f"{cold.command.processor:>7.1f}{best.command.processor:>7.1f}{rates[-1]:>12,.0f}"
        if theirs := rate_of_tlc(name, workload, given.tlc_seconds, given.tlc_rates):
            ratios.append(rates[-1] / theirs)
            line += f"{theirs:>9,.0f}{ratios[-1]:>7,.0f}"
        print(line, flush=True)
    complete = len(ratios) == len(rates)
    for title, middle in (("geometric mean", geometric_mean), ("median", median)):
        times = f"{middle(ratios):>16,.0f}" if complete else ""
        print(f"{title:54}{middle(rates):>12,.0f}{times}")
    print("bits: of a packed state; bytes: of memory for each state, at the peak")
    print("cold, warm: processor seconds of the command, without the second opinion")
    print(
        "TLC: its states/s in the first levels, without the start of Java" if complete else tlc.HOW,
        end="\n\n",
    )


def compiled_c(workload: Workload, folder: Path) -> Callable[[], float]:
    """Compile the search in C. The result runs it, verifies its counts and gives its seconds."""
    program = folder / "replication"
    source = _HERE / "baselines" / "replication.c"
    sizes = [f"-D{one.upper()}" for one in workload.parameters.split()]
    subprocess.run(["gcc", "-O3", *sizes, "-o", str(program), str(source)], check=True)

    def search() -> float:
        said = subprocess.check_output([program], text=True)
        found = re.match(r"holds: (\d+) states, (\d+) generated, (\d+) levels;.* ([\d.]+) s,", said)
        assert found is not None, said
        assert tuple(map(int, found.groups()[:3])) == workload.known, said
        return float(found[4])

    return search


def print_ratio(title: str, ours: Sequence[float], theirs: Sequence[float]) -> None:
    """Print the best seconds of both, and our time as a multiple of theirs."""
    other = f"{min(theirs):>9.2f}{min(ours) / min(theirs):>8.2f}" if theirs else ""
    print(f"{title:56}{min(ours):>9.2f}{other}", flush=True)


def beside_c(workload: Workload, ours: Installation, rounds: int) -> None:
    """Compare our search of Kafka's spec with that in C, in turns."""
    if shutil.which("gcc") is None:
        print("the search in C needs the command `gcc`")
        return
    in_c = compiled_c(workload, ours.folder)
    ours.warm_up(workload)
    turns = [(ours.check(workload).search, in_c()) for _ in range(rounds)]
    title = f"Kafka, {workload.known.distinct:,} states, the search beside C"
    print_ratio(title, *zip(*turns, strict=True))


def against(row: Comparison, both: Sequence[Installation], rounds: int) -> None:
    """Compare a warm check of ours with that of another Quorate, if there is one, in turns."""
    if not row.python:
        for one in both:
            one.warm_up(row.workload, whole=row.whole)
    turns = [
        [one.check(row.workload, whole=row.whole, python=row.python) for one in both]
        for _ in range(rounds)
    ]

    def show(title: str, figure: Callable[[CheckTiming], float]) -> None:
        ours = [figure(turn[0]) for turn in turns]
        print_ratio(title, ours, [figure(other) for turn in turns for other in turn[1:]])

    if row.whole:
        show(f"{row.title}, by the clock", lambda timing: timing.command.clock)
        show(f"{row.title}, of the processor", lambda timing: timing.command.processor)
    else:
        show(row.title, lambda timing: timing.search)


def _parse(arguments: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "quorate.benchmarks.everyday", None, __doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    add = parser.add_argument
    add("rows", nargs="*", metavar="ROW", help="default: the specs, c, and those of --against")
    add("--against", metavar="QUORATE", help="the executable of another Quorate")
    add("--rounds", type=int, default=3, metavar="N")
    add("--small", action="store_true", help="smaller instances of five specs, which TLC finishes")
    add("--tlc-seconds", type=int, default=60, metavar="N", help="the time for TLC on each spec")
    add("--tlc-rates", type=Path, metavar="FILE", help="keep TLC's rates there, and use them again")
    given = parser.parse_args(arguments)
    usual = [*SMALL] if given.small else [*SPECS, "c", *(AGAINST if given.against else ())]
    allowed = [*SMALL] if given.small else [*SPECS, *BESIDE_C, *AGAINST]
    given.rows = given.rows or usual
    if unknown := [row for row in given.rows if row not in allowed]:
        parser.error(f"no row {unknown[0]!r}; allowed: {', '.join(allowed)}")
    if min(given.rounds, given.tlc_seconds) < 1:
        parser.error("--rounds and --tlc-seconds have to be at least 1")
    if given.against and shutil.which(given.against) is None:
        parser.error(f"no executable {given.against!r}")
    return given


def main(arguments: Sequence[str] | None = None) -> None:
    """Measure and print."""
    given = _parse(arguments)
    with tempfile.TemporaryDirectory() as first, tempfile.TemporaryDirectory() as second:
        ours = Installation(_OURS, Path(first))
        both = [ours]
        if other := given.against and shutil.which(given.against):
            both.append(Installation(Path(other).absolute(), Path(second)))
        if specs := [row for row in given.rows if row in SPECS]:
            print_specs(specs, ours, given)
        if len(specs) < len(given.rows):
            print(f"{'seconds':56}{'ours':>9}{'theirs':>9}{'ratio':>8}", flush=True)
        for row in given.rows:
            if row in BESIDE_C:
                beside_c(BESIDE_C[row], ours, given.rounds)
            elif row in AGAINST:
                against(AGAINST[row], both, given.rounds)


if __name__ == "__main__":
    main()
