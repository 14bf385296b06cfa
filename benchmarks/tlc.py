"""Quorate's counts beside TLC's, on the modules that `quorate export` writes.

    QUORATE_TLC=tla2tools.jar python -m quorate.benchmarks.tlc [MODEL]... [--most N] [--seconds N]

A line an instance that is fast and expected to hold: distinct states, generated states and depth of
both, without symmetry. Instances of more than N states are left out. `QUORATE_TLC` is the jar, or a
command that runs TLC; without it, `tlc` is looked for. Exit status 1 where counts differ.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import tempfile
import zipfile
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import find, manifests
from quorate.api.catalog.settings import CheckSettings, resolve_settings
from quorate.api.functions.export import module_of
from quorate.api.running.instances import build
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language.ir.nodes import PropertyKind
from quorate.language.tla_export.module import TlaModule
from quorate.support.errors import UsageError

from .measure import StateCounts, timed

HOW = "TLC is not here: set QUORATE_TLC to tla2tools.jar, or have a command `tlc`"
HOW_RECENT = "set QUORATE_TLC to a jar that knows _POSSIBLE, as tests/README.md describes"
RECOMMENDED_COLLECTOR = "-XX:+UseParallelGC"  # TLC warns of any other
_GRACE = 300  # seconds in which TLC has to start, and to end when it is told to


def tlc_command(collector: str = "-XX:+UseSerialGC") -> list[str] | None:
    """The command that runs TLC; None where there is none."""
    given = os.environ.get("QUORATE_TLC", "")
    if given.endswith(".jar"):
        return ["java", collector, "-cp", str(Path(given).resolve()), "tlc2.TLC"]
    found = shutil.which(given or "tlc")
    return None if found is None else [found]


def has_recent_jar() -> bool:
    """True if `QUORATE_TLC` has the tools whose messages and translations Quorate follows."""
    given = os.environ.get("QUORATE_TLC", "")
    if not zipfile.is_zipfile(given):
        return False
    with zipfile.ZipFile(given) as jar:
        return "tla2sany/StandardModules/_Possible.tla" in jar.namelist()


def java_options(folder: Path) -> str:
    """Prepare a folder as the home of one run, in which TLC sends no usage statistics.

    It is also the folder for temporary files, where TLC unpacks its standard modules.
    """
    (folder / ".tlaplus").mkdir(exist_ok=True)
    (folder / ".tlaplus" / "esc.txt").write_text("NO_STATISTICS\n", encoding="utf-8")
    return f"-Duser.home={folder} -Djava.io.tmpdir={folder}"


class TlcTimeoutError(UsageError):
    """TLC did not finish in its time."""


def _output(
    module: TlaModule, configuration: str, command: Sequence[str], seconds: float, java: str = ""
) -> str:
    """Run TLC on a module, with further options for `java`. Raises TlcTimeoutError."""
    with tempfile.TemporaryDirectory(prefix="quorate-tlc-") as name:
        folder = Path(name)
        for one in (*module.abstract, module):
            (folder / f"{one.name}.tla").write_text(one.text, encoding="utf-8")
        # TLC before version 1.7.0 knows the option alone, and not what the configuration says.
        settings = re.sub(r"(?m)^CHECK_DEADLOCK .*\n", "", configuration)
        (folder / f"{module.name}.cfg").write_text(settings, encoding="utf-8")
        environment = os.environ | {"JAVA_TOOL_OPTIONS": f"{java_options(folder)} {java}"}
        words = [*command, "-deadlock", "-nowarning", "-metadir", str(folder / "states")]
        try:
            ran = subprocess.run(
                [*words, f"{module.name}.tla"],
                cwd=folder,
                env=environment,
                capture_output=True,
                text=True,
                timeout=seconds,
                check=False,
            )
        except subprocess.TimeoutExpired:
            raise TlcTimeoutError(f"TLC takes longer than {seconds:.0f} s") from None
    return ran.stdout


def progress_by_tlc(module: TlaModule, command: Sequence[str], seconds: float) -> bool:
    """True if TLC finds no lasso in any configuration. Raises UsageError for any other error."""
    for configuration in (module.configuration, *module.further.values()):
        output = _output(module, configuration, command, seconds)
        if re.search(r"Error: Temporal propert.* violated", output):
            return False
        if "No error has been found" not in output:
            raise UsageError(output[-2000:])
    return True


def _counts(output: str) -> tuple[StateCounts, bool]:
    """The last counts, and True if no state was left. Raises UsageError if TLC reports an error."""
    sizes = re.search(r"\n(\d+) states generated, (\d+) distinct states found, (\d+) st", output)
    depth = re.search(r"complete state graph search is (\d+)", output)
    if sizes is None or depth is None or "Error:" in output:
        raise UsageError(output[-2000:])
    return StateCounts(int(sizes[2]), int(sizes[1]), int(depth[1])), sizes[3] == "0"


def counted_by_tlc(module: TlaModule, command: Sequence[str], seconds: float) -> StateCounts:
    """Run TLC on a module. Raises UsageError with TLC's output if it does not finish."""
    output = _output(module, module.configuration, command, seconds)
    counts, whole = _counts(output)
    if not whole:
        raise UsageError(output[-2000:])
    return counts


def rate_of_tlc(module: TlaModule, command: Sequence[str], seconds: int, states: int) -> float:
    """TLC's distinct states a second with one worker, in a search that stops after `seconds`.

    A search without steps is subtracted, so starting Java and parsing do not count. Nor does work
    that Java does on other cores. Raises AssertionError if TLC ends with other `states`.
    """

    def search(module: TlaModule, more: str = "") -> tuple[StateCounts, bool]:
        stop = f"-Dtlc2.TLC.stopAfter={seconds}"
        return _counts(
            _output(module, module.configuration + more, command, seconds + _GRACE, stop)
        )

    idle = replace(module, text=re.sub(r"=+\s*\Z", "NoState == vars # vars\n====\n", module.text))
    _, start = timed(partial(search, idle, "\nCONSTRAINT NoState\n"))
    (counts, whole), elapsed = timed(partial(search, module))
    assert counts.distinct == states or not whole, f"TLC on {module.name}: {counts}, not {states}"
    return counts.distinct / max(min(elapsed) - min(start), 0.01)


def without_progress(model: Model, settings: CheckSettings) -> CheckSettings:
    """The settings without claims of progress: they change no count, and can take TLC very long."""
    of_runs = {kind.value for kind in PropertyKind if kind.of_runs}
    claims = {name for name, info in model.properties.items() if info.kind in of_runs}
    asked = model.properties if settings.properties is None else settings.properties
    return replace(settings, properties=tuple(name for name in asked if name not in claims))


def instances(model: Model) -> Iterator[CheckSettings]:
    """The instances of a model that are fast and have nothing to find, without symmetry.

    Claims of progress are left to `agreement`.
    """
    for entry in model.instances:
        if entry.fast and entry.expected == "holds":
            settings = resolve_settings(model, instance=entry.name, symmetry=False)
            yield without_progress(model, settings)


def counted(model: Model, settings: CheckSettings, most: int) -> StateCounts | None:
    """The explorer's counts; None if there are more than `most` states."""
    instance = build(model, settings.parameters, settings.flaws)
    found = explore(instance, properties=[], max_states=most)
    return StateCounts.of(found) if found.verdict is Verdict.HOLDS else None


def main(arguments: Sequence[str] | None = None) -> int:
    """Count and print."""
    parser = argparse.ArgumentParser(prog="quorate.benchmarks.tlc")
    parser.add_argument("models", nargs="*", metavar="MODEL")
    parser.add_argument("--most", type=int, default=10_000)
    parser.add_argument("--seconds", type=float, default=600.0)
    given = parser.parse_args(arguments)
    command = tlc_command()
    if command is None:
        parser.error(HOW)
    good = True
    print(f"{'instance':<50} {'distinct':>9} {'generated':>10} {'depth':>5}  TLC", flush=True)
    for name in given.models or manifests():
        model = find(name)
        for settings in instances(model):
            ours = counted(model, settings, given.most)
            if ours is None:
                continue
            try:
                theirs = counted_by_tlc(module_of(model, settings), command, given.seconds)
                told = "the same" if ours == theirs else " ".join(f"{one:,}" for one in theirs)
            except UsageError as error:
                told = str(error)
            good &= told == "the same"
            title = f"{name} {settings.entry.name if settings.entry else ''}"
            print(f"{title:<50} {ours[0]:>9,} {ours[1]:>10,} {ours[2]:>5}  {told}", flush=True)
    return 0 if good else 1


if __name__ == "__main__":
    raise SystemExit(main())
