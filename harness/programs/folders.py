"""Says which of a program's folders a crash strikes.

By default, it strikes those that are named after its arguments or after a word of its name. If
there are none, it strikes all files.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from quorate.language.base.kinds import Kind
from quorate.language.ir.nodes import SpecIR
from quorate.language.roles.words import words_in
from quorate.language.values.labels import Label
from quorate.support.errors import UsageError
from quorate.support.suggestions import unknown
from quorate.traces.formatting import show, step_text

_PARAMETER = re.compile(r"\{([^{}]*)\}")


@dataclass(frozen=True)
class CrashedFolders:
    """The names that are `declared` for an action, such as "{n}, {n}-log", or else the default."""

    declared: Mapping[str, str]

    def require_crashes(self, ir: SpecIR) -> None:
        """Raise UsageError for an action that is no crash of a spec."""
        crashes = [action.name for action in ir.actions if action.kind is Kind.CRASH]
        for name in self.declared:
            if name not in crashes:
                raise UsageError(f"folders: {unknown('crash', name, crashes)}")

    def struck(self, crash: Label, folders: Sequence[str]) -> list[str]:
        """Those of a run's folders that a crash strikes. Raises UsageError."""
        if crash.action not in self.declared:
            return [folder for folder in folders if is_named(folder, crash)]
        arguments = _arguments(crash)

        def argument(parameter: re.Match[str]) -> str:
            if parameter[1] not in arguments:
                error = unknown(f"parameter of {crash.action}", parameter[1], arguments)
                raise UsageError(f"folders: {error}")
            return arguments[parameter[1]]

        patterns = self.declared[crash.action].split(",")
        names = [_PARAMETER.sub(argument, pattern.strip()) for pattern in patterns]
        for name in names:
            if name not in folders:
                error = unknown("folder of the glue", name, folders)
                raise UsageError(f"folders, for {step_text(crash)}: {error}")
        return names


def is_named(folder: str, step: Label) -> bool:
    """True if a folder's name is a word of a step's action, or has an argument between dashes."""
    is_argument = any(f"-{x}-" in f"-{folder}-" for x in _arguments(step).values())
    return is_argument or folder in words_in(step.action)


def _arguments(step: Label) -> dict[str, str]:
    return {name: show(value).strip("\"'") for name, value in step.parameters}
