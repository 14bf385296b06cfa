"""The names that belong to a model, as far as its manifest has them."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from quorate.api.catalog.manifest import Manifest

Words = dict[str, str]
"""Completions, each with a description or ""."""


class ModelCompletions(NamedTuple):
    """Words for the options of a command. `settings` has `NAME=`, and perhaps `NAME=VALUE`."""

    instances: Words
    flaws: Words
    properties: Words
    settings: Words
    implementations: Words
    logs: Words

    @classmethod
    def of(cls, manifest: Manifest | None) -> ModelCompletions:
        """The names that a manifest mentions."""
        names = cls({}, {}, {"deadlock": ""}, {}, {}, {})
        if manifest is None:
            return names
        for one in manifest.instances:
            names.instances[one.name] = one.expected
            names.flaws.update(_bare(one.flaws))
            names.properties.update(_bare([*(one.properties or ()), *one.witnesses, one.violates]))
            for name, value in one.parameters.items():
                names.add_setting(name, "bool" if isinstance(value, bool) else "")
        names.flaws.update(manifest.flaws)
        names.properties.update(_bare(one.name for one in manifest.properties))
        names.implementations.update(_bare(one.name for one in manifest.implementations))
        names.implementations.update(_bare(one.name for one in manifest.lifts))
        names.logs.update(_bare(one.name for one in manifest.logs))
        return names

    def add_setting(self, name: str, kind: str | tuple[str, ...]) -> None:
        """Add a parameter. `kind` is the name of its type, or its values."""
        values = kind if isinstance(kind, tuple) else ("true", "false") if kind == "bool" else ()
        self.settings.update(_bare(f"{name}={value}" for value in ("", *values)))


def _bare(words: Iterable[str | None]) -> Words:
    return dict.fromkeys(filter(None, words), "")
