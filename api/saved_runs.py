"""The place of the runs that a native test replays, and the doubt about outdated ones."""

from __future__ import annotations

import hashlib
import os
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from quorate.language.roles.table import Role
from quorate.language.roles.words import words_in
from quorate.language.spellings.table import is_name_of_none
from quorate.support.files import from_here
from quorate.support.installation import ROOT
from quorate.support.omissions import Omission, OmissionKind

from .catalog.manifest import Manifest
from .catalog.model import Model
from .catalog.registry import from_manifest

LIBRARY = "quorate"
"""The folder of the library beside the code. The files of each spec have a folder in it."""
RUNS = "runs.json"
VERSION = 2
"""The format of that file. The first had no other outcomes, and took null for further names."""


def files_name(spec: Path) -> str:
    """The name of a spec's generated files, which is an identifier in any language.

    It has only ASCII, since Go imports no other path, and Rust finds no other module.
    """
    name = "_".join(words_in(re.sub(r"[^ -~]", " ", spec.stem)))
    return name if name[:1].isalpha() else f"spec_{name}"


def spec_digest(manifest: Manifest, version: int = VERSION) -> str:
    """A digest of the spec's own files and of its instances, which is the same on any machine."""
    texts = sorted(file.read_bytes().splitlines() for file in spec_files(manifest))
    instances = [sorted(entry.parameters.items()) for entry in manifest.instances]
    tests = [code for code in manifest.implementations if code.language]
    instances += (sorted(code.parameters.items()) for code in tests if code.parameters)
    texts += ([x.encode() for x in code.background] for code in tests if code.background)
    declared = manifest.roles.declared.get(Role.NO_VALUE)
    absent = None if declared is None else sorted(declared)
    if version == 1:
        absent = [name for name in absent or () if not is_name_of_none(name)]
    return hashlib.sha256(repr((texts, instances, absent)).encode()).hexdigest()[:16]


def spec_files(manifest: Manifest) -> set[Path]:
    """The files of a spec and its configurations, without Quorate's own library."""
    files = {file.resolve() for file in from_manifest(manifest).files}
    files |= {(manifest.path.parent / x.cfg).resolve() for x in manifest.instances if x.cfg}
    return {file for file in files if file.is_file() and not file.is_relative_to(ROOT / "language")}


def doubts_about_native_test(model: Model, name: str) -> Iterator[Omission]:
    """A doubt if an implementation's native test was generated from an earlier text of the spec."""
    manifest = model.nearest
    entries = manifest.implementations if manifest else ()
    code = next((entry for entry in entries if entry.name == name and entry.language), None)
    if manifest is None or code is None:
        return
    spec = manifest.module or from_manifest(manifest).files[0]
    file = manifest.path.parent / code.folder / LIBRARY / files_name(spec) / RUNS
    saved = None
    with suppress(OSError), file.open("rb") as stream:
        saved = re.search(rb'"version":\s*(\d+),\s*"spec":\s*"(\w+)"', stream.read(200))
    if saved is None or saved[2].decode() != spec_digest(manifest, int(saved[1])):
        state = "is older than the spec or its manifest" if saved else "is missing or damaged"
        doubt = OmissionKind.STALE_TRANSLATION.of(f"{from_here(os.path.normpath(file))} {state}")
        remedy = f"run `quorate init {from_here(str(spec))} --renew`"
        yield replace(doubt, own_remedy=remedy)
