"""Follows the printed advice on public models whose search does not end.

    python -m quorate.benchmarks.tlaplus.advice CLONES

Each model of `endless.toml` is checked for a minute. If that does not end, the last advice is
followed. That counts if it passes within a minute, and takes every action that the first search or
ten seconds of random runs have taken. `--reduce` gets a minute at the full size, if it is proposed.
"""

from __future__ import annotations

import argparse
import json
import re
import shlex
from collections.abc import Sequence
from pathlib import Path
from statistics import median
from typing import Any

from quorate.support.programs import scratch_folder

from .commands import QUORATE, timed_command
from .inputs import extracted, read
from .models import Model
from .tables import print_head, print_row

LIST = Path(__file__).with_name("endless.toml")
_UNENDED = re.compile(r"limit|interrupted")


def _checked(words: Sequence[str], folder: Path, seconds: float) -> dict[str, Any]:
    """The JSON object of a command, which is empty if it has none."""
    file = folder / "result.json"
    file.unlink(missing_ok=True)
    command = [QUORATE, *words, "--time-limit", str(seconds), "--json", file.name]
    timed_command(command, folder, {}, 2 * seconds)
    return json.loads(file.read_text(encoding="utf-8")) if file.exists() else {}


def _has_ended(result: dict[str, Any]) -> bool:
    return "distinct_states" in result and not _UNENDED.search(result["reason"] or "")


def _taken(result: dict[str, Any]) -> set[str]:
    return {name for name, steps in result.get("coverage", {}).items() if steps}


def _followed(advice: list[dict[str, Any]], taken: set[str], folder: Path, seconds: float) -> str:
    """The outcome of the advice, in words that begin with "yes" if it counts."""
    if not advice:
        return "no: there is no advice"
    check = advice[-1]
    for name, lines in check["constraint"].items():
        text = (folder / name).read_text(encoding="utf-8")
        ends = [end.start() for end in re.finditer(r"(?m)^\s*====", text)]
        at = ends[-1] if ends and name.endswith(".tla") else len(text)
        (folder / name).write_text(f"{text[:at]}\n{lines}\n{text[at:]}", encoding="utf-8")
    words = shlex.split(check["command"])[1:]
    result = _checked(words, folder, seconds)
    how = " ".join([*words[2:], *(["and a constraint"] if check["constraint"] else [])])
    if not _has_ended(result):
        return f"no: {how} does not end"
    if result["violations"]:
        return f"no: {how} violates {result['violations'][0]['property']}"
    if idle := sorted(taken - _taken(result)):
        return f"no: {how} never takes {', '.join(idle)}"
    return f"yes: {how} has {result['distinct_states']:,} states"


def _measured(model: Model, seconds: float) -> tuple[str, float | None] | None:
    """The outcome of the advice, and the least gain of `--reduce` if that ends. Prints a row."""
    folder = model.module.parent
    words = ["check", model.module.name, "--cfg", str(model.cfg), "--no-deadlock"]
    whole = _checked(words, folder, seconds)
    explanation = whole.get("explanation")
    if not explanation:
        print_row(model.name, f"not counted: {whole.get('verdict', 'error')}", None, None)
        return None
    reduced = _checked([*words, "--reduce"], folder, seconds) if explanation["reductions"] else {}
    states = reduced["distinct_states"] if _has_ended(reduced) else None
    taken = _taken(whole) | _taken(_checked([*words, "--engine", "swarm"], folder, 10))
    outcome = _followed(explanation["advice"], taken, folder, seconds)
    print_row(model.name, f"{whole['distinct_states']:,}", outcome, states and f"{states:,}")
    return outcome, states and whole["distinct_states"] / states


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure and print."""
    parser = argparse.ArgumentParser("quorate.benchmarks.tlaplus.advice")
    parser.add_argument("clones", type=Path, help="a folder with clones, as OWNER/NAME")
    parser.add_argument("--list", type=Path, default=LIST, help="another list of models")
    parser.add_argument("--seconds", type=float, default=60.0, help="limit of each search")
    given = parser.parse_args(arguments)
    print_head("model", "states in time", "advice", "states with --reduce")
    with scratch_folder() as folder:
        models = extracted(read(given.list), given.clones, folder)
        rows = list(filter(None, (_measured(model, given.seconds) for model in models)))
    helped = sum(outcome.startswith("yes") for outcome, _ in rows)
    factors = [factor for _, factor in rows if factor]
    print(f"\nThe advice helps {helped} of {len(rows)}. --reduce finishes {len(factors)}.")
    if factors:
        print(f"It has at least {median(factors):.1f} times fewer states, in the median.")
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
