"""Finds the models in a folder, with the results that the manifests of tlaplus/Examples record."""

from __future__ import annotations

import argparse
import json
import math
import random
import re
from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path


class Outcome(StrEnum):
    """The end of a check. The first five have the words of the manifests."""

    SUCCESS = "success"
    ASSUMPTION = "assumption failure"
    DEADLOCK = "deadlock failure"
    SAFETY = "safety failure"
    LIVENESS = "liveness failure"
    ERROR = "evaluation error"
    INCONCLUSIVE = "inconclusive"
    REFUSED = "refused"
    CRASHED = "crashed"
    TIMEOUT = "out of time"


@dataclass(frozen=True)
class Answer:
    """The outcome of a check, and its distinct states if they are known."""

    outcome: Outcome
    states: int | None = None
    reason: str = ""

    def __str__(self) -> str:
        return self.outcome if self.states is None else f"{self.outcome}, {self.states:,} states"


@dataclass(frozen=True)
class Model:
    """A module with one configuration. Without `deadlock`, its authors switch that check off."""

    name: str
    module: Path
    cfg: Path
    recorded: Answer | None = None
    recorded_seconds: float = math.inf
    deadlock: bool = True
    is_simulated: bool = False
    is_named: bool = False
    """True if the model was chosen for being slow, so that it belongs in no median."""


def _listed(manifest: Path) -> Iterator[Model]:
    """The exhaustive models of a manifest, whose paths begin two folders above its own."""
    root = manifest.parents[2]
    for module in json.loads(manifest.read_text(encoding="utf-8"))["modules"]:
        for entry in module["models"]:
            if entry["mode"] != "exhaustive search":
                continue
            recorded = None
            if entry["result"] != "unknown":
                recorded = Answer(Outcome(entry["result"]), entry.get("distinctStates"))
            name = entry["path"].partition("/")[2].removesuffix(".cfg")
            seconds = _seconds(entry.get("runtime", ""))
            yield Model(name, root / module["path"], root / entry["path"], recorded, seconds)


def _seconds(runtime: str) -> float:
    found = re.fullmatch(r"(\d+):(\d+):(\d+)", runtime)
    return 3600 * int(found[1]) + 60 * int(found[2]) + int(found[3]) if found else math.inf


def _modules_of_tests(folder: Path) -> dict[str, str]:
    """The modules by the configurations with which TLC's JUnit tests in a folder run them."""
    call = r'super\(\s*"(\w+)(?:\.tla)?"[^;]*?"-config",\s*"(\w+)'
    texts = (path.read_text("utf-8", "replace") for path in sorted(folder.rglob("*.java")))
    return {cfg: module for text in texts for module, cfg in re.findall(call, text)}


def _paired(folder: Path) -> Iterator[Model]:
    """Each configuration, with a module beside it.

    That is the module of its name, or that of its JUnit test, or the one whose name is the longest
    prefix of its own, or the one that is named like the folder.
    """
    tested = _modules_of_tests(folder.parent / "test")
    for cfg in sorted(folder.rglob("*.cfg")):
        beside = {path.stem: path for path in cfg.parent.glob("*.tla")}
        prefixes = sorted(filter(cfg.stem.startswith, beside), key=len, reverse=True)
        stems = cfg.stem, tested.get(cfg.stem), *prefixes, cfg.parent.name
        name = str(cfg.relative_to(folder).with_suffix(""))
        if modules := [beside[stem] for stem in stems if stem in beside]:
            yield Model(name, modules[0], cfg)
        else:
            print(f"{name} is left out: its name begins with that of no module beside it")


def add_selection(parser: argparse.ArgumentParser) -> None:
    """Declare the arguments that `selected` reads."""
    parser.add_argument("folder", type=Path)
    parser.add_argument("--only", metavar="REGEX", default="", help="names to take")
    parser.add_argument("--skip", metavar="REGEX", help="names to leave out")
    parser.add_argument("--most", type=int, help="take those that record at most so many states")
    parser.add_argument("--within", type=float, default=math.inf, help="or so many seconds")
    parser.add_argument("--half", type=int, metavar="SEED", help="draw half of all folders")


def _drawn(folders: list[str], skip: str | None, seed: int) -> list[str]:
    """Half of the folders. Those that are skipped belong to the other half."""
    left = [name for name in sorted(folders) if not (skip and re.search(skip, f"{name}/"))]
    random.Random(seed).shuffle(left)
    return left[: len(folders) // 2]


def has_wanted_name(name: str, given: argparse.Namespace) -> bool:
    """True if `--only` takes a name, and `--skip` does not."""
    if given.skip and re.search(given.skip, name):
        return False
    return re.search(given.only, name) is not None


def selected(given: argparse.Namespace) -> list[Model]:
    """The models that a command line asks for."""
    folder = given.folder.resolve()
    manifests = sorted(folder.rglob("manifest.json"))
    if given.half is not None:
        drawn = _drawn([path.parent.name for path in manifests], given.skip, given.half)
        manifests = [path for path in manifests if path.parent.name in drawn]
    models = [model for path in manifests for model in _listed(path)]

    def is_wanted(model: Model) -> bool:
        if model.recorded_seconds > given.within:
            return False
        states = model.recorded.states if model.recorded else None
        if given.most is not None and (states is None or states > given.most):
            return False
        return has_wanted_name(model.name, given)

    return list(filter(is_wanted, models or _paired(folder)))
