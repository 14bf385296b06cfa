"""Proves the invariants of each module in a folder by induction, and prints a row for each.

    python -m quorate.benchmarks.tlaplus.proofs FOLDER [--match GLOB] [--infer] [OPTION]...

With `--infer`, the command is `quorate infer`, which looks for the lemmas that the proof needs.
A module counts if it has a configuration of the same name. The exit status is 1 if a check crashes.
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
from collections import Counter
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from quorate.support.plurals import counted
from quorate.support.programs import scratch_folder
from quorate.support.results import Status

from ..measure import timed
from .commands import has_held

_CRASHED = "CRASHED"
_GRACE = 30.0  # seconds after the time limit, in which a command has to end


def _outcome(module: Path, options: Sequence[str], seconds: float) -> tuple[str, str]:
    """The verdict of a whole command, whose name is the first of the `options`, and its reason."""
    command = [str(Path(sys.executable).with_name("quorate")), *options, str(module)]
    command += ["--time-limit", str(seconds)]
    with scratch_folder() as folder:
        report = folder / "result.json"
        command += ["--json", str(report), "--trace-dir", str(folder)]
        try:
            done = subprocess.run(
                command, capture_output=True, text=True, timeout=seconds + _GRACE, check=False
            )
            document = json.loads(report.read_text(encoding="utf-8"))
        except (subprocess.TimeoutExpired, FileNotFoundError):
            return _CRASHED, "no result"
    if "covered" not in document:
        verdict = "refused" if done.returncode == Status.USAGE else _CRASHED
        return verdict, " ".join(done.stderr.split())
    if not has_held(document):
        return document["verdict"], document["reason"]
    if "lemmas" in document:
        return "proved", counted(len(document["lemmas"]), "lemma")
    is_alone = "guessed types" not in document["covered"]
    return "inductive by itself" if is_alone else "inductive with guessed types", ""


def main(arguments: Sequence[str] | None = None) -> int:
    """Prove and print."""
    parser = argparse.ArgumentParser("quorate.benchmarks.tlaplus.proofs", allow_abbrev=False)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--match", default="*", metavar="GLOB", help="names of the modules")
    parser.add_argument("--seconds", type=float, default=60.0, help="limit of each proof")
    parser.add_argument("--infer", action="store_true", help="look for lemmas")
    given, others = parser.parse_known_args(arguments)
    options = ["infer", *others] if given.infer else ["check", "--engine", "induction", *others]
    found = sorted(given.folder.glob(f"{given.match}.tla"))
    modules = [module for module in found if module.with_suffix(".cfg").is_file()]
    if not modules:
        parser.error("no module with a configuration is selected")
    width = max(len(module.stem) for module in modules)
    verdicts: Counter[str] = Counter()
    for module in modules:
        (verdict, reason), time = timed(partial(_outcome, module, options, given.seconds))
        verdicts[verdict] += 1
        row = f"{module.stem:<{width}}  {time.processor:5.1f} s  {verdict}"
        print(f"{row}: {reason}" if reason else row, flush=True)
    print(f"\nof {len(modules)} modules, with processor time:")
    for verdict, count in verdicts.most_common():
        print(f"  {verdict}: {count}")
    return 1 if verdicts[_CRASHED] else 0


if __name__ == "__main__":
    raise SystemExit(main())
