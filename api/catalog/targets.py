"""Finds the target of a fault run by its name, and applies the options to it."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from quorate.checkers.code.stress.loopback import require_loopback_text
from quorate.checkers.code.stress.maelstrom import maelstrom_target
from quorate.checkers.code.stress.target import (
    MOST_CLIENTS,
    MOST_NODES,
    StressTarget,
    read_target,
    workload_named,
)
from quorate.support.errors import UsageError
from quorate.support.installation import ROOT
from quorate.support.suggestions import unknown

from .built_in import CODE_PACKAGES
from .loading import is_file, load_module, member, split
from .objects import held

_FILE = "stress.toml"
_NUMBERS = {"clients": MOST_CLIENTS, "nodes": MOST_NODES}
_REALS = ("rate", "timeout", "lasts", "patience")


def built_in_targets() -> dict[str, Path]:
    """`raft/stress.toml` is the target `raft`, and `raft/lease.stress.toml` `raft-lease`."""
    files = [file for package in CODE_PACKAGES for file in ROOT.glob(f"{package}/*/*{_FILE}")]
    targets = {}
    for file in sorted(files, key=lambda file: file.parts[-2:]):
        name = f"{file.parent.name}-{file.name.removesuffix(_FILE)}".rstrip("-.")
        targets[name.replace("_", "-")] = file
    return targets


def _load(folder: Path, name: str) -> Any:
    place, wanted = split(name)
    return member(load_module(str(folder / place) if is_file(place) else place), wanted, "name")


def find_target(name: str | None, maelstrom: str | None, workload: str | None) -> StressTarget:
    """A built-in target, a file, an object or a Maelstrom node. Raises UsageError, SpecErrors."""
    if (name is None) == (maelstrom is None):
        names = ", ".join(built_in_targets())
        raise UsageError(f"give either a target ({names}, or FILE.toml) or --maelstrom COMMAND")
    chosen = workload_named(workload or "lin-kv", lambda code: held(code) or _load(Path(), code))
    if name is None:
        return maelstrom_target(str(maelstrom), chosen)
    given = held(name)
    target = _read(name) if given is None else _checked(given)
    return replace(target, workload=chosen) if workload else target


def _read(name: str) -> StressTarget:
    if (path := built_in_targets().get(name)) is None:
        if not (name.endswith(".toml") or is_file(name)):
            raise unknown("target", name, built_in_targets(), "or give the path of a TOML file")
        path = Path(name)
        name = path.stem
    return read_target(path, name, partial(_load, path.parent))


def _checked(target: object) -> StressTarget:
    """Hold an object to a file's rules on addresses and faults. Raises UsageError."""
    if not isinstance(target, StressTarget) or not target.groups:
        raise UsageError(
            "a target is a name, the path of a TOML file, or a StressTarget with nodes"
        )
    texts = [*_command_words(target), *target.parameters.values()]
    for group in target.groups:
        texts += [*group.files.values(), *group.environment.values()]
    for text in texts:
        require_loopback_text(text, target.name)
    return target.with_faults(target.rates)


def _command_words(target: StressTarget) -> list[str]:
    commands = [group.command for group in target.groups]
    return [word for command in commands if not callable(command) for word in command]


def with_settings(
    target: StressTarget, settings: Sequence[str], flaws: Sequence[str]
) -> StressTarget:
    """Apply `--set` and `--flaw`. Raises UsageError."""
    text = " ".join(_command_words(target))
    values = target.parameters
    for setting in settings:
        name, _, value = setting.partition("=")
        if name == "nodes":
            first = replace(target.groups[0], count=_number(name, value))
            target = replace(target, groups=[first, *target.groups[1:]])
        elif name == "first_node" and not target.connect:
            if value not in ("0", "1"):
                raise UsageError(f"first_node={value}: allowed are 0 and 1")
            target = replace(target, groups=[replace(target.groups[0], first=int(value))])
        elif name in (*_NUMBERS, *_REALS):
            target = replace(target, **{name: _number(name, value)})
        elif name in values or "{setting}" in text:
            require_loopback_text(value, f"--set {name}")
            values[name] = value
        else:
            own = values if target.connect else ["first_node"]
            raise unknown("setting", name, [*_NUMBERS, *_REALS, *own])
    if flaws and "{flaw}" not in text:
        raise UsageError(f"{target.name} takes no --flaw: its command has no {{flaw}}")
    if isinstance(earlier := target.values.get("flaw"), list | tuple):
        flaws = [*earlier, *flaws]
    lists = {"flaw": flaws, "setting": [f"{name}={value}" for name, value in values.items()]}
    return replace(target, values={**target.values, **values, **lists})


def _number(name: str, text: str) -> Any:
    most = _NUMBERS.get(name, 1e6)
    try:
        number = int(text) if name in _NUMBERS else float(text)
    except ValueError:
        number = math.nan
    if not 0 < number <= most:
        raise UsageError(f"{name}={text}: allowed is more than 0, up to {most:g}")
    return number


def faults_named(text: str) -> Mapping[str, float | None]:
    """The faults in `crash=0.1,partition`, or in `none`. Raises UsageError."""
    items = [] if text == "none" else [word.strip().partition("=") for word in text.split(",")]
    try:
        return {name: float(rate) if equals else None for name, equals, rate in items}
    except ValueError:
        raise UsageError(f"--faults {text}: write it like crash=0.1,partition") from None
