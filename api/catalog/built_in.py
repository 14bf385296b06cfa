"""Finds the built-in models and their adapters by the layout of the folders."""

from __future__ import annotations

from pathlib import Path

from quorate.language.declare.flaws import MANIFEST
from quorate.support.installation import ROOT

CORPUS = ROOT / "traces" / "corpus"
OF_CORPUS = "corpus:"
"""The prefix of a model's name, in place of the folder of its counterexamples."""
CODE_PACKAGES = ("implementations", "integrations")
"""The folders below which built-in manifests name adapters and log maps."""


def is_built_in(manifest: Path) -> bool:
    """Return True for a manifest that comes with Quorate."""
    return manifest.resolve().is_relative_to(ROOT / "models")


def manifests_in(folder: Path, below: str = ".") -> list[Path]:
    """List `manifest.toml` and `NAME.manifest.toml` in the folders that match `below`."""
    found = folder.glob(f"{below}/*{MANIFEST}")
    return sorted(
        path for path in found if f".{path.name}".endswith(f".{MANIFEST}") and path.is_file()
    )


def adapter_of(model: str) -> str | None:
    """Find the adapter of a model, as `module:name` below one of `CODE_PACKAGES`.

    `raft/adapter.py` serves the model `raft`, and `raft/adapters/prevote.py` `raft-prevote`.
    """
    words = model.split("-")
    for length in range(len(words), 0, -1):
        core = "_".join(words[:length])
        layer = "_".join(words[length:])
        module = f"{core}/adapters/{layer}" if layer else f"{core}/adapter"
        if any((ROOT / package / f"{module}.py").is_file() for package in CODE_PACKAGES):
            return f"{module.replace('/', '.')}:adapter"
    return None
