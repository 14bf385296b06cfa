"""Says for each spec in a folder if it is accepted and compiled, and if symmetry is used.

    python -m quorate.benchmarks.first_attempts [FOLDER] [--quorate EXECUTABLE]

The checks are the `quorate check ...` commands that the folder's INDEX.md has in backquotes. A spec
without one gets two of each kind of node. It counts as compiled if no check falls back to CPython.
"""

from __future__ import annotations

import argparse
import json
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

SPECS = Path(__file__).parent / "specs"
_NODES = re.compile(r"^ +(\w+): *(?:\w+\.)?(?:Ordered)?Nodes\b", re.MULTILINE)


@dataclass
class AttemptScore:
    """The outcome of all checks of one spec."""

    has_nodes: bool
    is_accepted: bool = True
    is_compiled: bool = True
    is_reduced: bool = True
    verdicts: list[str] = field(default_factory=list)
    causes: list[str] = field(default_factory=list)

    @property
    def uses_symmetry(self) -> bool:
        """True if there are nodes, and symmetry has applied to all of them."""
        return self.has_nodes and self.is_compiled and self.is_reduced


def checks_of(spec: Path) -> list[list[str]]:
    """The arguments of each check of a spec."""
    index = spec.with_name("INDEX.md")
    text = index.read_text(encoding="utf-8") if index.exists() else ""
    listed = re.findall(rf"`quorate check ({re.escape(spec.name)}[^`]*)`", text)
    sizes = [f"--set={name}=2" for name in _NODES.findall(spec.read_text(encoding="utf-8"))]
    return [shlex.split(line) for line in listed] or [[spec.name, *sizes]]


def score_of(spec: Path, quorate: str, seconds: float) -> AttemptScore:
    """Run the checks of a spec in its folder."""
    score = AttemptScore(has_nodes=bool(_NODES.search(spec.read_text(encoding="utf-8"))))
    options = ["--symmetry", "--workers=1", f"--time-limit={seconds}", "--json=-"]
    for arguments in checks_of(spec):
        command = [quorate, "check", *arguments, *options]
        ran = subprocess.run(command, cwd=spec.parent, capture_output=True, text=True, check=False)
        result = json.loads(ran.stdout or "{}")
        if "engine" not in result:
            score.is_accepted = score.is_compiled = False
            score.causes += re.findall(r"^error.*", ran.stderr, re.MULTILINE) or [ran.stderr]
            continue
        score.is_compiled &= result["engine"] == "explore"
        score.is_reduced &= not result["unreduced"]
        score.verdicts.append(f"{result['verdict']} ({result['distinct_states']:,})")
        score.causes += _causes(result)
    return score


def _causes(result: dict[str, Any]) -> Iterator[str]:
    if result["verdict"] == "error":
        yield result["reason"]
    if result["engine"] == "explore":
        yield from (f"no symmetry: {reason}" for reason in result["unreduced"])
    elif obstacles := result.get("compiler_obstacles"):
        yield from ("{place}: {code} {message}".format(**obstacle) for obstacle in obstacles)
    else:
        opinion = result["second_opinion"]
        yield result["not_compiled"] or opinion["store"] or opinion["difference"]


def _print(name: str, score: AttemptScore) -> None:
    answers = (score.is_accepted, score.is_compiled, score.uses_symmetry)
    words = ["yes" if answer else "no" for answer in answers]
    if not score.has_nodes:
        words[-1] = "no nodes"
    print(f"{name:22}{''.join(f'{word:10}' for word in words)}{', '.join(score.verdicts)}")
    for cause in dict.fromkeys(score.causes):
        print(f"    {cause}")


def main(arguments: Sequence[str] | None = None) -> None:
    """Check and print."""
    parser = argparse.ArgumentParser(
        __package__, None, __doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    ours = str(Path(sys.executable).with_name("quorate"))
    parser.add_argument("folder", nargs="?", type=Path, default=SPECS / "twelve")
    parser.add_argument("--quorate", default=ours, metavar="EXECUTABLE", help="another Quorate")
    parser.add_argument("--time-limit", type=float, default=60, help="seconds for each check")
    given = parser.parse_args(arguments)
    if not any(given.folder.glob("*.py")):
        parser.error(f"no specs in {given.folder}")
    if (quorate := shutil.which(given.quorate)) is None:
        parser.error(f"no executable {given.quorate!r}")
    print(f"{'':22}accepted  compiled  symmetry  verdicts (states)")
    scores = []
    with tempfile.TemporaryDirectory() as copy:  # A check writes its traces beside the spec.
        shutil.copytree(given.folder, copy, dirs_exist_ok=True)
        for spec in sorted(Path(copy).glob("*.py")):
            scores.append(score_of(spec, str(Path(quorate).absolute()), given.time_limit))
            _print(spec.stem, scores[-1])
    print(
        f"of {len(scores)}: {sum(score.is_accepted for score in scores)} accepted, "
        f"{sum(score.is_compiled for score in scores)} compiled; "
        f"symmetry in {sum(score.uses_symmetry for score in scores)} "
        f"of {sum(score.has_nodes for score in scores)} with nodes"
    )


if __name__ == "__main__":
    main()
