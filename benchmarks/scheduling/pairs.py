"""Twelve programs with threads or files, each racy and repaired, under `quorate interleave`.

`python -m quorate.benchmarks.scheduling.pairs [NAME...] [OPTIONS OF INTERLEAVE]`. A model wrote the
programs without a look at the scheduler. The exit status is 1 unless every pair is told apart.
"""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
from itertools import takewhile
from pathlib import Path
from typing import Any

PROGRAMS = Path(__file__).parent / "programs"
THREADS = ("pool", "transfers", "shipper", "uploader", "sessions", "profiles", "settings")
FILES = ("journal", "checkpoint", "buckets", "compaction", "invoices")


def search(name: str, version: str, options: list[str]) -> dict[str, Any]:
    """The result of the command for one version of a program."""
    command = [str(Path(sys.executable).with_name("quorate")), "interleave"]
    command += [f"{PROGRAMS / name}.py:{version}", "--workers", "1", "--json", "-"]
    if name in FILES:
        command += ["--fault", "crash=boot"]
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(
            [*command, *options], cwd=folder, capture_output=True, text=True, check=False
        )
    if done.returncode not in (0, 1, 3) or not done.stdout:
        sys.exit(done.stderr)
    result: dict[str, Any] = json.loads(done.stdout)
    return result


def describe(result: dict[str, Any]) -> str:
    """A cell of the table: the verdict, the runs, and whether there is a doubt."""
    doubt = ", with a doubt" if result["doubts"] else ""
    return f"{result['verdict']} after {result['schedules']:,} runs{doubt}"


def main(arguments: list[str]) -> int:
    """Print a row for each program, and the score."""
    named = list(takewhile((*THREADS, *FILES).__contains__, arguments))
    names = named or [*THREADS, *FILES]
    options = arguments[len(named) :]
    print("| program | racy | repaired |\n| --- | --- | --- |")
    told_apart = 0
    for name in names:
        racy = search(name, "racy", options)
        repaired = search(name, "repaired", options)
        told_apart += (racy["verdict"], repaired["verdict"]) == ("failed", "nothing found")
        print(f"| `{name}` | {describe(racy)} | {describe(repaired)} |", flush=True)
    print(f"\n{told_apart} of {len(names)} pairs are told apart")
    return int(told_apart < len(names))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
