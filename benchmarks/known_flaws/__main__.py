"""Known flaws under fault runs: `python -m quorate.benchmarks.known_flaws [PATTERN ...]`.

Each flaw of `flaws.toml` is switched on in all nodes of its target, and gets short runs on new
clusters, with the seeds 0, 1 and so on, until one is violated. Only the time under faults is
limited, so a busy machine takes longer to start and to judge, and does not judge less.
With `--correct` the setups run without a flaw, and the exit status is 1 for a false alarm.
"""

from __future__ import annotations

import argparse
import sys
from collections import Counter, defaultdict
from dataclasses import dataclass, replace
from fnmatch import fnmatch
from pathlib import Path
from tempfile import mkdtemp

from ...api.catalog.targets import faults_named, find_target, with_settings
from ...api.functions.stress_logs import validate_apart
from ...checkers.code.stress.run import StressSettings, run
from ...checkers.code.stress.search import schedule_of
from ...support import programs, toml
from ...support.errors import UsageError
from ...support.limits import Deadline

_SPARE = 180  # seconds in which a cluster has started, has recovered and is judged


@dataclass(frozen=True)
class FlawGroup:
    """Flaws of one target, with their setup or the reason why they cannot show."""

    target: str
    flaws: list[str]
    set: tuple[str, ...] = ()
    faults: str = ""
    why: str = ""


def known_flaws() -> list[FlawGroup]:
    """The groups of `flaws.toml`, with the settings that all share."""
    top = toml.read(Path(__file__).with_name("flaws.toml")).table()
    shared, faults = top.take("set", list[str]), top.take("faults", str)
    groups = [
        one.decoded(FlawGroup) for key in ("setups", "cannot_show") for one in top[key].rows()
    ]
    return [replace(x, set=(*shared, *x.set), faults=x.faults or faults) for x in groups]


def _tried(group: FlawGroup, flaws: list[str], given: argparse.Namespace) -> tuple[str, str]:
    """The outcome for a setup, and its details."""
    target = with_settings(find_target(group.target, None, None), group.set, flaws)
    target = target.with_faults(faults_named(given.faults or group.faults))
    empty = 0
    for seed in range(given.seed, given.seed + given.runs):
        setup = StressSettings(
            target, seed, Deadline(given.seconds + _SPARE), validator=validate_apart
        )
        with programs.scratch_folder() as folder:
            name = f"{group.target}.{''.join(flaws)}.{seed}."
            place = Path(mkdtemp(prefix=name, dir=given.keep or folder))
            result = run(setup, schedule_of(setup), place, given.seconds)
        if result.interrupted:
            raise KeyboardInterrupt
        if result.violated:
            return "found", f"seed {seed}: {result.reason}"
        logs = result.validated
        empty += bool(result.reason) or not logs or logs.verdict.value != "valid"
    doubt = f"{empty} of {given.runs} runs showed nothing or were not decided"
    return "not found", doubt if empty else ""


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "patterns", nargs="*", default=["*"], help="such as 'zab/*' or missing_vote"
    )
    parser.add_argument("--runs", type=int, default=3, help="the most runs for a flaw")
    parser.add_argument("--seconds", type=float, default=12, help="the time under faults in a run")
    parser.add_argument("--seed", type=int, default=0, help="the seed of the first run")
    parser.add_argument("--faults", help="other faults for all setups, as in `quorate stress`")
    parser.add_argument("--correct", action="store_true", help="run each setup without a flaw")
    parser.add_argument("--keep", metavar="DIR", help="an existing folder for histories and logs")
    return parser.parse_args()


def main() -> int:
    """Print a row for each flaw as it is done, and then the counts."""
    given, targets = _arguments(), defaultdict[str, Counter[str]](Counter)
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
                    ("cannot show", group.why) if group.why else _tried(group, flaws, given)
                )
            except UsageError as error:  # such as a database that is not installed
                word, detail = "not tried", str(error).partition("\n")[0]
            targets[group.target][word] += 1
            print(f"{name:<54} {word:<11} {detail}".rstrip(), flush=True)
    if not (every := sum(targets.values(), Counter[str]())):
        print("no flaw has such a name")
        return 1
    for name, counts in [*targets.items(), (f"all {every.total()}", every)]:
        print(f"{name}: {', '.join(f'{n} {word}' for word, n in counts.most_common())}")
    return int(given.correct and every["found"] > 0)


if __name__ == "__main__":
    sys.exit(main())
