"""Holds Quorate to the rules of `rules.py`, on the cases of a range of seeds."""

# ruff: noqa: T201 - it is a program

import argparse
import gc
import importlib
import os
import sys
import time
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from contextlib import nullcontext
from dataclasses import replace
from itertools import groupby, takewhile
from pathlib import Path
from tempfile import TemporaryDirectory

from quorate.harness.event_loop.intercepting import intercepting
from quorate.support.limits import Deadline

from .cases import ATTACHMENTS, Case
from .rules import Ending, Finding, judge_renamed, project_in
from .sampling import case_of

_NEEDED_IN_FORKS = "multiprocessing.sharedctypes", "numpy.ma", "quorate.harness.programs.session"


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=f"python -m {__package__}", description=__doc__)
    parser.add_argument("first", type=int, help="the first seed")
    parser.add_argument("count", type=int, nargs="?", default=1, help="the number of cases")
    parser.add_argument("--every", type=int, default=1, help="the distance between two seeds")
    parser.add_argument("--matching", default="", help="only cases whose description has this text")
    parser.add_argument("--seconds", type=float, help="start no case later than this")
    parser.add_argument("--attach", choices=ATTACHMENTS, help="attach all code in this way")
    parser.add_argument("--command", choices=["ci", "conform"], help="default: drawn")
    parser.add_argument("--write", type=Path, help="only write the first case to this new folder")
    parser.add_argument("-v", "--verbose", action="store_true", help="show what Quorate has said")
    parser.add_argument("--also", type=int, nargs="+", default=[], help="further seeds")
    parser.add_argument("--fast", action="store_true", help="intercept once, and begin with less")
    parser.add_argument("--rename", action="store_true", help="compare with renamed copies instead")
    return parser.parse_args()


def main() -> int:
    options = _options()
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    os.environ.setdefault("QUORATE_CONFIRM", "none")

    def drawn(seed: int) -> Case:
        case = case_of(seed, options.attach)
        return replace(case, command=options.command or case.command)

    if options.write:
        _write(drawn(options.first), options.write)
        return 0
    seeds = range(options.first, options.first + options.count * options.every, options.every)
    deadline = Deadline(options.seconds)
    timely = takewhile(lambda _: not deadline.is_over, [*seeds, *options.also])
    chosen = (case for case in map(drawn, timely) if options.matching in str(case))
    for name in _NEEDED_IN_FORKS:
        importlib.import_module(name)
    gc.set_threshold(20_000)
    findings = []
    judged = _renamed(chosen) if options.rename else _judged(chosen, fast=options.fast)
    with intercepting() if options.fast else nullcontext():
        for finding in judged:
            findings.append(finding)
            _show(finding, verbose=options.verbose)
    if not findings:
        sys.exit("no case is left to run")
    _count(findings)
    _summarise(findings)
    return int(any(finding.breaches for finding in findings))


def _judged(chosen: Iterable[Case], *, fast: bool) -> Iterator[Finding]:
    for subject, cases in groupby(chosen, key=lambda case: case.subject):
        gc.unfreeze()
        gc.collect()
        with TemporaryDirectory() as folder, project_in(Path(folder, "case"), subject) as project:
            for case in cases:
                gc.freeze()  # A collection in a fork would copy every page.
                yield project.judge(case, fast=fast)


def _renamed(chosen: Iterable[Case]) -> Iterator[Finding]:
    gc.freeze()
    yield from map(judge_renamed, chosen)


def _write(case: Case, folder: Path) -> None:
    with project_in(folder, case.subject) as project:
        project.attach(case)
    print(f"{case.seed}: {case}")
    for what, run in vars(case.truth).items():
        steps = ", ".join(f"{move.step}({move.item or ''})" for move in run or ())
        print(f"{what}: {steps or 'none'}")


def _show(finding: Finding, *, verbose: bool) -> None:
    for breach in finding.breaches:
        print(f"{finding.case.seed}: {breach} ({finding.case})", flush=True)
        if verbose:
            print(*(f"    {line}" for line in breach.said.splitlines()), sep="\n")


def _count(findings: list[Finding]) -> None:
    by_kind = defaultdict(list)
    for finding in findings:
        case = finding.case
        mistakes = {f"code: {mutation.mistake.value}" for mutation in case.mutations}
        for kind in *(mistakes or ["code: no mutation"]), *case.features, case.attachment:
            by_kind[kind].append(finding)
    print("\ncases  harmful  breached")
    for kind, found in sorted(by_kind.items()):
        harmful = sum(finding.case.truth.is_harmful for finding in found)
        breached = sum(bool(finding.breaches) for finding in found)
        print(f"{len(found):5}  {harmful:7}  {breached:8}  {kind}")


def _summarise(findings: list[Finding]) -> None:
    seeds = defaultdict(list)
    for finding in findings:
        mistakes = sorted(mutation.mistake.value for mutation in finding.case.mutations)
        if finding.case.adapter:
            mistakes = [f"the adapter {finding.case.adapter.value}"]
        for breach in finding.breaches:
            seeds[str(breach), " and ".join(mistakes) or "no mutation"].append(finding.case.seed)
    print("\nbreaches by kind:" if seeds else "\nno breach")
    for (breach, mistakes), found in sorted(seeds.items()):
        print(f"{len(found):5}  {breach}; {mistakes}; seeds {' '.join(map(str, found[:4]))}")
    harmful = [finding for finding in findings if finding.case.truth.is_harmful]
    right = [finding for finding in findings if finding.case.is_right]
    right = [finding for finding in right if not finding.case.has_wrong_adapter]
    breached = sum(bool(finding.breaches) for finding in findings)
    print(f"seeds {findings[0].case.seed} to {findings[-1].case.seed}")
    print(f"{len(findings)} cases: {len(harmful)} harmful, {len(right)} right, {breached} breached")
    mutants = [finding for finding in harmful if not finding.case.has_wrong_adapter]
    spared = [finding.case.seed for finding in mutants if finding.ending is not Ending.FAILED]
    if mutants:
        share = 1 - len(spared) / len(mutants)
        print(f"{share:.1%} of {len(mutants)} harmful mutants fail; not {spared[:30]}")
    for ending, count in Counter(finding.ending for finding in right).most_common():
        print(f"right code {ending.value} in {count} cases")
    children = os.times()
    seconds = time.process_time() + children.children_user + children.children_system
    print(f"{seconds / len(findings):.2f} processor seconds for each case")


if __name__ == "__main__":
    sys.exit(main())
