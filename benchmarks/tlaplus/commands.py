"""Runs TLC or `quorate check` on a model as a whole command, and measures it."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from functools import lru_cache
from pathlib import Path
from typing import Any

import psutil

from quorate.language.base.kinds import PropertyKind
from quorate.support.limits import Deadline
from quorate.support.programs import SupervisedProcess, scratch_folder
from quorate.support.results import Status

from ..measure import ElapsedTime, timed
from ..tlc import java_options
from .models import Answer, Model, Outcome

QUORATE = str(Path(sys.executable).with_name("quorate"))
_SAMPLE_SECONDS = 0.5
_TIME = r"[\d-]+ \d+:\d+:\d+"
_EACH_SECOND = "-Dtlc2.TLC.progressInterval=1"
_COMPOSITION = "-Dtlc2.tool.impl.Tool.cdot=true"
_TLC_OUTCOMES = {
    r"No error has been found": Outcome.SUCCESS,
    r"Error: Assumption .* is false": Outcome.ASSUMPTION,
    r"Error: Deadlock reached": Outcome.DEADLOCK,
    r"Error: Temporal propert.* violated": Outcome.LIVENESS,
    r"Error: (Invariant|Action property|Property) .* is violated": Outcome.SAFETY,
    r"Error: Postcondition .* is false": Outcome.SAFETY,
    r"The first argument of Assert evaluated to FALSE": Outcome.SAFETY,
    r"Computing initial states|Evaluating assumption": Outcome.ERROR,
}
_VIOLATIONS = {
    "assumption": Outcome.ASSUMPTION,
    "deadlock": Outcome.DEADLOCK,
    "bounds": Outcome.ERROR,
    **{kind.value: Outcome.LIVENESS for kind in PropertyKind if kind.of_runs},
}


@dataclass(frozen=True)
class Run:
    """A measured command. `engine` is Quorate's engine, or TLC's version.

    If TLC was stopped, it had found so many `levels` whole, and needed at least `time` for them.
    """

    answer: Answer
    time: ElapsedTime
    peak_bytes: int
    engine: str = ""
    not_compiled: str = ""
    levels: int = 0
    has_dropped_symmetry: bool = False

    @property
    def is_compiled(self) -> bool:
        """True if native code has searched."""
        return self.engine == "explore"


def _memory_below(supervisor: int) -> int:
    """The resident bytes of a program and its children. On Linux, a shared page counts once."""
    total = 0
    for process in psutil.Process(supervisor).children(recursive=True):
        with suppress(psutil.Error):
            memory = process.memory_full_info()
            total += getattr(memory, "pss", memory.rss)
    return total


def _watched(
    words: Sequence[str], folder: Path, variables: Mapping[str, str], seconds: float
) -> tuple[int | None, str, int]:
    """The status, output and peak memory of a command. The status is None after `seconds`."""
    deadline = Deadline(seconds)
    peak = 0
    with SupervisedProcess(
        words,
        cwd=folder,
        env={**os.environ, **variables},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    ) as program:
        output = b""
        while not deadline.is_over:
            try:
                output, _ = program.communicate(timeout=_SAMPLE_SECONDS)
            except subprocess.TimeoutExpired as running:
                output = running.output or b""
                peak = max(peak, _memory_below(program.pid))
            else:
                return program.returncode, output.decode(errors="replace"), peak
    return None, output.decode(errors="replace"), peak


@lru_cache
def _own_seconds() -> float:
    """The time that watching adds to any command."""
    return min(timed(lambda: _watched(["true"], Path(), {}, 10))[1].clock for _ in range(10))


def timed_command(
    words: Sequence[str], folder: Path, variables: Mapping[str, str], seconds: float
) -> tuple[tuple[int | None, str, int], ElapsedTime]:
    """The status, output and peak memory of a command, and its time."""
    end, time = timed(lambda: _watched(words, folder, variables, seconds))
    return end, time._replace(clock=time.clock - _own_seconds())


def for_any_tlc(cfg: str) -> tuple[str, list[str]]:
    """A configuration without the statements that TLC 2.15 lacks, and options in their place."""
    strings_and_comments = r'("(?:\\.|[^"\\])*")|\\\*[^\n]*|\(\*.*?\*\)'
    cfg = re.sub(strings_and_comments, r"\1 ", cfg, flags=re.DOTALL)
    options = ["-deadlock"] if re.search(r"\bCHECK_DEADLOCK\s+FALSE", cfg) else []
    return re.sub(r"\b(CHECK_DEADLOCK|ALIAS)\s+\w+", "", cfg), options


def answer_of_tlc(output: str) -> Answer:
    """The answer in TLC's output."""
    outcomes = (outcome for text, outcome in _TLC_OUTCOMES.items() if re.search(text, output))
    states = re.search(r"\n\d+ states generated, (\d+) distinct states found", output)
    reason = " ".join(output.partition("Error: ")[2].split()[:50])
    return Answer(next(outcomes, Outcome.REFUSED), int(states[1]) if states else None, reason)


def copied_folder(model: Model, scratch: Path) -> Path:
    """A copy of the model's folder, since TLC writes files there."""
    folder = scratch / "model"
    shutil.copytree(model.module.parent, folder)
    folder.chmod(0o700)
    return folder


def tlc_variables(scratch: Path, option: str) -> dict[str, str]:
    """The environment of TLC, with one further option of Java."""
    return {"JAVA_TOOL_OPTIONS": f"{java_options(scratch)} {option} {_COMPOSITION}"}


def quorate_variables(cache: Path) -> dict[str, str]:
    """The environment in which Quorate has its default settings."""
    return {"QUORATE_CACHE": str(cache), "QUORATE_CONFIRM": "", "PYTHONDONTWRITEBYTECODE": ""}


def run_tlc(model: Model, command: Sequence[str], workers: int, seconds: float) -> Run:
    """Run TLC's search of all states."""
    with scratch_folder() as scratch:
        folder = copied_folder(model, scratch)
        cfg, options = for_any_tlc(model.cfg.read_text(encoding="utf-8"))
        (folder / "Adapted.cfg").write_text(cfg, encoding="utf-8")
        if not model.deadlock:
            options = ["-deadlock"]
        options = [option for option in options if option not in command]
        options += ["-workers", str(workers), "-lncheck", "final", "-config", "Adapted.cfg"]
        words = [*command, *options, model.module.name]
        variables = tlc_variables(scratch, _EACH_SECOND)
        (status, output, peak), time = timed_command(words, folder, variables, seconds)
    version = re.search(r"TLC2 Version (.*)", output)
    engine = version[1] if version else ""
    if status is not None:
        return Run(answer_of_tlc(output), time, peak, engine)
    levels, needed = whole_levels(output)
    if levels:
        time = ElapsedTime(needed, time.processor * needed / time.clock)
    return Run(Answer(Outcome.TIMEOUT), time, peak, engine, levels=levels)


def whole_levels(output: str) -> tuple[int, float]:
    """The levels that TLC has found whole, and the seconds after which it was still at them."""
    start = re.search(rf"Starting\.\.\. \(({_TIME})\)", output)
    reports = re.findall(rf"Progress\((\d+)\) at ({_TIME})", output)
    earlier = [time for depth, time in reports if int(depth) < int(reports[-1][0])]
    if not (start and earlier):
        return 0, 0
    needed = datetime.fromisoformat(earlier[-1]) - datetime.fromisoformat(start[1])
    return int(reports[-1][0]) - 1, max(needed.total_seconds(), 1)


def has_held(result: Mapping[str, Any]) -> bool:
    """True if a result holds, or would but for a doubt, such as one of which TLC only warns."""
    reason = result["reason"] or ""
    is_doubted = any(doubt["kind"] in reason for doubt in result["doubts"])
    return bool(result["verdict"] == "holds" or is_doubted)


def answer_of_quorate(result: Mapping[str, Any]) -> Answer:
    """The answer in the JSON of a check."""
    states = result["distinct_states"]
    if result["violations"]:
        first = result["violations"][0]
        return Answer(_VIOLATIONS.get(first["kind"], Outcome.SAFETY), states, first["message"])
    outcome = Outcome.SUCCESS if has_held(result) else Outcome.INCONCLUSIVE
    return Answer(outcome, states, result["reason"] or "")


def run_quorate(model: Model, options: Sequence[str], cache: Path, seconds: float) -> Run:
    """Run `quorate check`, with the default second opinion unless the options name another."""
    with scratch_folder() as folder:
        report = folder / "result.json"
        words = [QUORATE, "check", str(model.module)]
        words += ["--cfg", str(model.cfg), "--json", str(report), *options]
        if not model.deadlock:
            words.append("--no-deadlock")
        variables = quorate_variables(cache)
        (status, output, peak), time = timed_command(words, folder, variables, seconds)
        text = report.read_text(encoding="utf-8") if report.exists() else ""
    if status is None:
        return Run(Answer(Outcome.TIMEOUT), time, peak)
    result = json.loads(text) if text else {}
    if "distinct_states" not in result:  # The report of a refusal has only the errors.
        lines = output.strip().splitlines()
        if status == Status.USAGE:
            outcome = Outcome.ASSUMPTION if "the assumption is false" in output else Outcome.REFUSED
            return Run(Answer(outcome, reason=" ".join(lines[:2])), time, peak)
        return Run(Answer(Outcome.CRASHED, reason=" ".join(lines[-4:])), time, peak)
    peak = max(peak, result["peak_memory_bytes"] or 0)  # A sample can miss the peak.
    return Run(
        answer_of_quorate(result),
        time,
        peak,
        result["engine"],
        result["not_compiled"],
        has_dropped_symmetry=bool(result["unreduced"]),
    )
