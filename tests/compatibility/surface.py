"""The names that scripts rely on: of models, options, manifest keys and JSON keys.

`surface.json` has those of commit 0159962 that the released manual shows.
"""

import dataclasses
import json
import re

from quorate.api.catalog import manifest, registry

COMMANDS = (
    "list",
    "check",
    "infer",
    "mutate",
    "report",
    "ci",
    "conform",
    "validate",
    "replay",
    "export",
    "import",
    "bisect",
)
RUNS = (
    "list two-phase-commit",
    "check two-phase-commit --instance C08-missing-vote",
    "check two-phase-commit --engine induction",
    "check two-phase-commit --engine stateful --runs 5 --seed 1",
    "replay quorate-traces",
    "conform two-phase-commit-forwarding --against two-phase-commit --cover actions --workers 1",
)


def keys(value, path=""):
    if isinstance(value, list):
        return {key for one in value for key in keys(one, path)}
    if not isinstance(value, dict):
        return {path}
    return {path} | {key for name in value for key in keys(value[name], f"{path}/{name}")}


def surface(output_of):
    found = {}
    for name, one in registry.manifests().items():
        model = registry.from_manifest(one)
        for family in ("parameters", "flaws", "properties"):
            found[f"{name} {family}"] = {*getattr(model, family)}
        for family in ("instances", "implementations", "logs", "runs"):
            found[f"{name} {family}"] = {entry.name for entry in getattr(one, family)}
    for name, entry in (vars(manifest.entries) | vars(manifest.reading)).items():
        if dataclasses.is_dataclass(entry) and not name.startswith("_"):
            found[name] = {field.name for field in dataclasses.fields(entry)}
    for command in COMMANDS:
        found[command] = {*re.findall(r"--[a-z-]+", output_of(command, "--help"))}
    for run in RUNS:
        found[run] = keys(json.loads(output_of(*run.split(), "--json", "-")))
    return {key: sorted(names) for key, names in found.items() if names}
