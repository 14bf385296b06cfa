"""Holds `--reduce` against the search that the authors of a model have configured.

    python -m quorate.benchmarks.tlaplus.reductions FOLDER [--authors]

With `--authors`, only models with a `VIEW` or a `SYMMETRY` are taken, and `--reduce` does not get
those lines. The exit status is 1 if two searches that have ended differ in their verdicts.
"""

from __future__ import annotations

import argparse
import re
from collections.abc import Sequence
from dataclasses import replace
from statistics import median

from quorate.support.programs import scratch_folder

from .commands import run_quorate
from .models import Answer, Model, Outcome, add_selection, selected
from .tables import print_head, print_row

_OWN_REDUCTION = re.compile(r"^\s*(SYMMETRY|VIEW)\s+\w+", re.MULTILINE)
_UNENDED = Outcome.TIMEOUT, Outcome.REFUSED


def _answer(model: Model, cfg: str, options: Sequence[str], seconds: float) -> Answer:
    with scratch_folder() as folder:
        file = folder / model.cfg.name
        file.write_text(cfg, encoding="utf-8")
        return run_quorate(replace(model, cfg=file), options, folder, seconds).answer


def main(arguments: Sequence[str] | None = None) -> int:
    """Compare and print."""
    parser = argparse.ArgumentParser("quorate.benchmarks.tlaplus.reductions")
    add_selection(parser)
    parser.add_argument("--authors", action="store_true", help="replace the authors' reductions")
    parser.add_argument("--seconds", type=float, default=60.0, help="limit of each search")
    given = parser.parse_args(arguments)
    factors = []
    compared = differing = 0
    print_head("model", "as configured", "with --reduce")
    for model in selected(given):
        cfg = model.cfg.read_text(encoding="utf-8", errors="replace")
        bare = _OWN_REDUCTION.sub("", cfg) if given.authors else cfg
        if given.authors and bare == cfg:
            continue
        theirs = _answer(model, cfg, [], given.seconds)
        if theirs.outcome in _UNENDED:
            print_row(model.name, theirs, None)
            continue
        ours = _answer(model, bare, ["--reduce"], given.seconds)
        print_row(model.name, theirs, ours)
        compared += 1
        differing += ours.outcome not in (theirs.outcome, Outcome.TIMEOUT)
        if ours.outcome is theirs.outcome is Outcome.SUCCESS and ours.states and theirs.states:
            factors.append(theirs.states / ours.states)
    print(
        f"\nOf {compared} models, {differing} get another verdict, and {len(factors)} pass twice."
    )
    if factors:
        fewer = sum(factor > 1 for factor in factors)
        more = sum(factor < 1 for factor in factors)
        print(f"{fewer} have fewer states, and {more} more. Median factor: {median(factors):.1f}.")
    return 1 if differing else 0


if __name__ == "__main__":
    raise SystemExit(main())
