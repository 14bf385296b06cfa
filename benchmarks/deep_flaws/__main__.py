"""Counts the built-in flaws that each random engine misses at five to seven nodes.

    QUORATE_TLC=tla2tools.jar python -m quorate.benchmarks.deep_flaws [--keep FILE] [TEXT ...]

A line for each flaw whose name contains TEXT, with the processor seconds that each engine took.
Results are appended to FILE, and those that it has already are not measured again.
"""

from __future__ import annotations

import argparse
import json
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path

from quorate.api.running.instances import build
from quorate.language.base.diagnostics import SpecErrors
from quorate.support.errors import UsageError
from quorate.support.limits import LimitReached

from ..tlc import HOW, tlc_command
from .cases import FlawCase, flaw_cases
from .engines import FAILED, Outcome, by_quorate, by_tlc

TLC = "tlc"
ENGINES = "stateful", "simulate", "swarm", TLC
Row = Mapping[str, Outcome]


def main(words: Sequence[str] | None = None) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seconds", type=float, default=2.0)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--engine", action="append", choices=ENGINES, dest="engines")
    parser.add_argument("--keep", type=Path, metavar="FILE")
    parser.add_argument("texts", nargs="*", metavar="TEXT", default=[""])
    options = parser.parse_args(words)
    options.engines = options.engines or ENGINES
    if TLC in options.engines and tlc_command() is None:
        parser.error(HOW)
    _print("", options.engines)
    tuned: list[Row] = []
    others: list[Row] = []
    for case in flaw_cases():
        if not any(text in case.name for text in options.texts):
            continue
        if not case.shows_in_a_run:
            print(f"{case.name}: no single run shows it")
            continue
        row = _measure(case, options)
        (tuned if case.is_for_tuning else others).append(row)
        nodes = next(iter(case.enlarged().values()))
        _print(f"{case.name}, {nodes} nodes", list(row.values()))
    groups = {"flaws": tuned + others, "for tuning": tuned, "others": others}
    for title, rows in groups.items():
        misses = [sum(isinstance(row[name], str) for row in rows) for name in options.engines]
        _print(f"not found, of {len(rows)} {title}", misses)


def _measure(case: FlawCase, options: argparse.Namespace) -> Row:
    settings = case.settings()
    instance = cache(lambda: build(case.model, settings.parameters, settings.flaws))
    budget = settings.properties or (), options.seconds, options.seed
    kept = {}
    if options.keep and options.keep.exists():
        kept = dict(map(json.loads, options.keep.read_text().splitlines()))
    row = {}
    for engine in options.engines:
        key = f"{case.name} {engine} {options.seconds} {options.seed}"
        if key in kept:
            row[engine] = kept[key]
            continue
        try:
            if engine == TLC:
                row[engine] = by_tlc(instance(), *budget)
            else:
                row[engine] = by_quorate(engine, instance(), *budget)
        except (SpecErrors, UsageError, LimitReached) as error:
            print(f"{case.name}, {engine}: {error}")
            row[engine] = FAILED
        if options.keep:
            with options.keep.open("a") as file:
                print(json.dumps([key, row[engine]]), file=file)
    return row


def _print(title: str, cells: Sequence[object]) -> None:
    texts = (f"{cell:.2f}" if isinstance(cell, float) else str(cell) for cell in cells)
    print(f"{title:70}" + "".join(f"{text:>10}" for text in texts), flush=True)


if __name__ == "__main__":
    main()
