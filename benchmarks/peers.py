"""The explorer beside SPIN and TLC, where they are installed: one worker each, in one run.

    python -m quorate.benchmarks.peers [--rounds N] [--small]

Runs take turns, the best of each counts, and all must find the same number of states. The explorer
checks one invariant of Paxos, and otherwise nobody checks a property. The explorer and SPIN are
timed without their compilers. TLC's time follows from its rate in the first half minute, without
the start of Java. `QUORATE_TLC` is as for `tlc`.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import NamedTuple

from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import assignments, resolve_settings
from quorate.api.functions.export import module_of
from quorate.api.running.instances import build
from quorate.checkers.specs.explorer import explore
from quorate.language import Instance
from quorate.language.tla_export.module import TlaModule

from . import tlc
from .baselines import promela
from .measure import prepare

_PAN = "-O3 -march=native -w -DSAFETY -DNOREDUCE -DNOFAIR -DNOCLAIM -DNOBOUNDCHECK -DNOCOMP"
"""The fastest options of those tried. `-DBFS` and other hash functions are slower."""
_LARGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}  # the explorer asks for them, too
_TLC_SECONDS = 30


class SpinBenchmark(NamedTuple):
    """A built-in model with its parameters and number of states, and the same in Promela."""

    model: str
    parameters: dict[str, int]
    states: int
    promela: str
    properties: tuple[str, ...] = ()


class SearchTiming(NamedTuple):
    """The figures of one search."""

    states: int
    seconds: float
    memory_bytes: float | None = None


def commit(rms: int) -> SpinBenchmark:
    """Two-phase commit."""
    states = 6**rms + 4**rms + 2**rms
    return SpinBenchmark("two-phase-commit", {"rms": rms}, states, promela.two_phase_commit(rms))


def paxos(ballots: int) -> SpinBenchmark:
    """Paxos with three acceptors and two values."""
    parameters = {"acceptors": 3, "values": 2, "ballots": ballots}
    states = {2: 3921, 3: 185_369, 4: 8_220_065}[ballots]
    return SpinBenchmark("paxos", parameters, states, promela.paxos(**parameters), ("Agreement",))


def by_explorer(instance: Instance, properties: Sequence[str] = ()) -> SearchTiming:
    """Search with the explorer. The bytes are its own count, as SPIN's are."""
    result = explore(instance, properties=properties, workers=1)
    return SearchTiming(result.distinct_states or 0, result.seconds, result.resources.engine_bytes)


def verifier(case: SpinBenchmark, folder: Path) -> list[str]:
    """Compile SPIN's verifier in a folder, and return the command that runs it."""
    (folder / "model.pml").write_text(case.promela, encoding="utf-8")
    for command in ("spin -a model.pml", f"gcc {_PAN} -o pan pan.c"):
        subprocess.run(command.split(), cwd=folder, check=True, stdout=subprocess.DEVNULL)
    # A larger table is no faster. No run has 1,000 steps, and a last state is no error.
    return [str(folder / "pan"), "-E", "-n", "-m1000", f"-w{case.states.bit_length() + 1}"]


def by_spin(command: Sequence[str]) -> SearchTiming:
    """Run a verifier."""
    environment = os.environ | _LARGE_PAGES
    said = subprocess.run(command, env=environment, capture_output=True, text=True, check=True)

    def figure(pattern: str) -> float:
        found = re.search(pattern.replace("#", r"([\d.e+]+)"), said.stdout)
        assert found is not None, said.stdout
        return float(found[1])

    seconds = max(figure("elapsed time # seconds"), 0.01)  # its clock has hundredths
    memory = figure(r"#\s+memory usage") * 2**20
    return SearchTiming(int(figure("# states, stored")), seconds, memory)


def by_tlc(module: TlaModule, command: Sequence[str], states: int) -> SearchTiming:
    """Estimate TLC's time for so many states."""
    return SearchTiming(states, states / tlc.rate_of_tlc(module, command, _TLC_SECONDS, states))


def compare(case: SpinBenchmark, rounds: int, *, spin: bool, java: Sequence[str] | None) -> None:
    """Measure a case and print it. Raises AssertionError if a count is wrong."""
    model = find(case.model)
    given = assignments(case.parameters)
    settings = replace(resolve_settings(model, set_=given, symmetry=False), properties=())
    instance = build(model, settings.parameters, ())
    prepare(instance, case.properties)
    tools: dict[str, Callable[[], SearchTiming]] = {
        "Quorate": partial(by_explorer, instance, case.properties)
    }
    with tempfile.TemporaryDirectory(prefix="quorate-spin-") as folder:
        if spin:
            tools["SPIN"] = partial(by_spin, verifier(case, Path(folder)))
        turns = [{name: tool() for name, tool in tools.items()} for _ in range(rounds)]
    if java:
        turns[0]["TLC"] = by_tlc(module_of(model, settings), java, case.states)
    print(f"{case.model} {' '.join(given)}: {case.states:,} states")
    ours = min(turn["Quorate"].seconds for turn in turns)
    for name in turns[0]:
        runs = [turn[name] for turn in turns if name in turn]
        assert all(run.states == case.states for run in runs), f"{name}: {runs}"
        best = min(runs, key=lambda run: run.seconds)
        each = "" if best.memory_bytes is None else f"{best.memory_bytes / case.states:.1f}"
        rate = case.states / best.seconds
        ratio = best.seconds / ours
        print(f"  {name:<8}{best.seconds:>9.2f}{rate:>13,.0f}{each:>15}{ratio:>18,.1f}", flush=True)


def main(arguments: Sequence[str] | None = None) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--small", action="store_true", help="only see that it works")
    options = parser.parse_args(arguments)
    spin = bool(shutil.which("spin") and shutil.which("gcc"))
    java = tlc.tlc_command()
    if not spin:
        print("SPIN is not here: it needs the commands `spin` and `gcc`")
    if not java:
        print(tlc.HOW)
    print(f"{'seconds':>19}{'states/s':>13}{'bytes a state':>15}{'times our time':>18}")
    for case in (commit(6), paxos(2)) if options.small else (commit(9), paxos(3), paxos(4)):
        compare(case, options.rounds, spin=spin, java=java)


if __name__ == "__main__":
    main()
