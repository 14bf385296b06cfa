"""The values of the setting `strict`, and the rules that each of them has."""

from __future__ import annotations

from typing import Literal, get_args

from ..errors import UsageError

RulesVersion = Literal["0.4"]
"""The versions that have added rules, oldest first."""
Strictness = bool | RulesVersion
"""True stands for the rules that are older than all of those versions."""

_VERSIONS: tuple[str, ...] = get_args(RulesVersion)
NEWEST_STRICT = f'strict = "{_VERSIONS[-1]}"'
"""The setting for a new project."""


def has_rules(strict: Strictness, since: str = "") -> bool:
    """True if a setting has the strict rules that came with a version; by default the oldest."""
    if not since:
        return bool(strict)
    return strict in _VERSIONS[_VERSIONS.index(since) :]


def validate_strictness(strict: object) -> None:
    """Raise UsageError for a version that has no rules of its own."""
    if strict not in (None, False, True, *_VERSIONS):
        versions = " or ".join(f'the string "{version}"' for version in _VERSIONS)
        raise UsageError(f"strict: must be true or false or {versions}, not {strict!r}")
