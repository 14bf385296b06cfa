"""Gives a random engine some processor time to find a violation."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

from quorate.checkers.result import SWARM
from quorate.checkers.specs.stateful import long_runs
from quorate.checkers.specs.stateful.findings import FailureShrinker
from quorate.checkers.specs.stateful.search import RandomSearch, RandomSearchLimits
from quorate.checkers.specs.stateful.stepper import BOUNDS, PropertyHit
from quorate.checkers.specs.stateful.swarm.limits import SwarmLimits
from quorate.checkers.specs.stateful.swarm.search import SwarmSearch
from quorate.checkers.specs.stateful.walk import RandomWalk
from quorate.language.instance import Instance
from quorate.language.retries import with_capacity
from quorate.language.tla_export.module import TlaModule, TlcChecks, write_module
from quorate.support import limits
from quorate.support.programs import SupervisedProcess

from ..tlc import tlc_command

Outcome = float | str
"""The seconds until the violation, or the reason why none was found."""
MISSED = "missed"
FAILED = "failed"

_EXPORT_SECONDS = 10
_TLC_BEGINS = re.compile(r"Starting\.\.\.")
_TLC_VIOLATION = re.compile(r"Error: .* violated")


class _Found(Exception):
    """Ends a search before it shrinks the run, which TLC does not do either."""


def by_quorate(
    engine: str, instance: Instance, claims: Sequence[str], seconds: float, seed: int
) -> Outcome:
    """Run an engine with its default length of runs. Compiling does not count."""
    require_capacity = FailureShrinker.require_capacity

    def stop(shrinker: FailureShrinker, walk: RandomWalk, finding: PropertyHit) -> None:
        require_capacity(shrinker, walk, finding)
        raise _Found(finding.name)

    def attempt() -> Outcome:
        search = _search(engine, instance, claims, seconds, seed)
        try:
            return search.deadline.elapsed if search.run().violations else MISSED
        except _Found as found:
            return FAILED if found.args == (BOUNDS,) else search.deadline.elapsed

    with (
        patch.object(limits, "time", SimpleNamespace(monotonic=time.process_time)),
        patch.object(FailureShrinker, "require_capacity", stop),
    ):
        return with_capacity(instance, attempt)


def _search(
    engine: str, instance: Instance, claims: Sequence[str], seconds: float, seed: int
) -> RandomSearch:
    if engine == SWARM:
        # With a limit of steps it makes no fast code, so all three engines run the same code.
        most = SwarmLimits(steps=sys.maxsize, time_limit=seconds, seed=seed)
        return SwarmSearch(instance, claims, most)
    if engine == long_runs.ENGINE:
        budget = RandomSearchLimits(sys.maxsize, long_runs.STEPS + 1, seconds, seed)
        return long_runs._LongRandomWalks(instance, claims, budget)
    budget = RandomSearchLimits(sys.maxsize, None, seconds, seed)
    return RandomSearch(instance, claims, (), budget, None, None)


def by_tlc(instance: Instance, claims: Sequence[str], seconds: float, seed: int) -> Outcome:
    """Run `tlc -simulate`, with one worker and its default length of runs. Needs Linux.

    Only the busiest thread counts, from the end of parsing: not Java's start, compiler or garbage
    collector.
    """
    module = _exported(instance, claims)
    with tempfile.TemporaryDirectory(prefix="quorate-tlc-") as name:
        folder = Path(name)
        for part in (*module.abstract, module):
            (folder / f"{part.name}.tla").write_text(part.text, encoding="utf-8")
        configuration = [module.configuration, *module.further.values()][-1]
        configuration = re.sub(r"(?m)^CHECK_DEADLOCK .*\n", "", configuration)
        (folder / f"{module.name}.cfg").write_text(configuration, encoding="utf-8")
        # Java's second compiler does not pay off in a few seconds.
        java = f"-Djava.io.tmpdir={folder} -XX:TieredStopAtLevel=1 -Xss16m"
        options = ["-deadlock", "-nowarning", "-simulate", "-seed", str(seed)]
        log = folder / "output"
        with (
            log.open("w") as output,
            SupervisedProcess(
                [*(tlc_command() or ()), *options, f"{module.name}.tla"],
                cwd=folder,
                env=os.environ | {"JAVA_TOOL_OPTIONS": java},
                stdout=output,
                stderr=subprocess.STDOUT,
            ) as program,
        ):
            return _watch(program, log, seconds)


def _exported(instance: Instance, claims: Sequence[str]) -> TlaModule:
    """Raises LimitReached if the export, which may search states for a fairness, takes too long."""

    def give_up(*_: object) -> None:
        raise limits.LimitReached("the export takes too long")

    signal.signal(signal.SIGPROF, give_up)
    signal.setitimer(signal.ITIMER_PROF, _EXPORT_SECONDS, 1)  # A `__del__` may swallow the first.
    try:
        return write_module(instance.ir, TlcChecks(claims))
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)


def _watch(program: SupervisedProcess, log: Path, seconds: float) -> Outcome:
    before: dict[str, float] = {}
    spent = 0.0
    while spent < seconds:
        time.sleep(0.1)
        has_ended = program.poll() is not None
        text = log.read_text()
        if _TLC_VIOLATION.search(text):
            return spent
        if has_ended:
            print(text[text.find("Error:") :][:300], file=sys.stderr)
            return FAILED
        if _TLC_BEGINS.search(text):
            now = _thread_seconds(program.program_pid)
            before = before or now
            spent = max((now[thread] - before.get(thread, 0) for thread in now), default=spent)
    return MISSED


def _thread_seconds(process: int) -> dict[str, float]:
    found = {}
    with suppress(OSError):
        for path in Path(f"/proc/{process}/task").glob("*/stat"):
            user, system = path.read_text().rpartition(")")[2].split()[11:13]
            found[path.parent.name] = (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")
    return found
