"""The JSON schema and the parser accept the same manifests."""

from __future__ import annotations

import copy
import json
import re
import tomllib
from pathlib import Path

import pytest
from jsonschema import Draft7Validator

from quorate.api.catalog import manifest
from quorate.api.catalog.built_in import manifests_in
from quorate.api.catalog.schema import schema
from quorate.api.running.measure import read_rates
from quorate.checkers.specs.measure import dependencies
from quorate.cli.manual import PAGES
from quorate.support.errors import UsageError
from quorate.support.installation import ROOT

SCHEMA = schema()
VALIDATOR = Draft7Validator(SCHEMA)
MODEL = {"name": "m", "spec": "m:M", "title": "M"}


def problems(table):
    return [f"{error.json_path}: {error.message}" for error in VALIDATOR.iter_errors(table)]


def keys(part):
    """Yield each named key of a schema, at any depth."""
    if isinstance(part, dict):
        yield from part.get("properties", {}).items()
        inner = [part.get("items"), part.get("additionalProperties")]
        for one in (*inner, *part.get("properties", {}).values()):
            yield from keys(one)


def test_it_is_a_schema_with_a_description_of_each_key():
    Draft7Validator.check_schema(SCHEMA)
    described = [(name, bool(part["description"])) for name, part in keys(SCHEMA)]
    assert {("empty", True), ("sweep", True), ("at_least", True)} < set(described)
    assert all(has for _, has in described)


@pytest.mark.slow
def test_every_manifest_of_the_repository_is_valid():
    folders = ("models", "cli", "tests", "benchmarks")
    files = [file for folder in folders for file in manifests_in(ROOT / folder, "**")]
    assert len(files) > 59
    assert [(file, one) for file in files for one in problems(manifest.read_table(file))] == []


def is_target_of_stress(table):
    """Such a file has a table `[nodes]` too."""
    return "command" in json.dumps(table.get("nodes"))


def test_every_manifest_and_part_of_one_in_the_documents_is_valid():
    pages = {page for pattern in PAGES for page in ROOT.glob(pattern)}
    text = "".join(page.read_text(encoding="utf-8") for page in pages)
    tables = map(tomllib.loads, re.findall(r"^```toml\n(.*?)^```", text, re.DOTALL | re.MULTILINE))
    ours = [one for one in tables if one.keys() & SCHEMA["properties"].keys()]
    ours = [table for table in ours if not is_target_of_stress(table)]
    assert {"model", "instances", "rates", "dependencies"} < {key for one in ours for key in one}
    assert [found for one in ours for found in problems({"model": MODEL} | one)] == []


def test_the_keys_of_a_part_are_those_that_are_read():
    part = SCHEMA["properties"]["dependencies"]["additionalProperties"]
    assert tuple(part["properties"]) == dependencies._KEYS


def toml(value):
    if isinstance(value, dict):
        return "{" + ", ".join(f"{key} = {toml(one)}" for key, one in value.items()) + "}"
    return f"[{', '.join(map(toml, value))}]" if isinstance(value, list) else json.dumps(value)


def is_parsed(table, file: Path):
    file.write_text("".join(f"{key} = {toml(one)}\n" for key, one in table.items()))
    try:
        manifest.load(file)
        read_rates(file)
    except UsageError:
        return False
    return True


WHOLE = {
    "model": MODEL,
    "nodes": {"tick": 2.5, "needs": ["order"], "parameters": {"n": 3}},
    "flaws": {"a": "a paper"},
    "kinds": {},
    "actors": {},
    "roles": {"network": ["msgs"], "bounds": []},
    "no_code": {"a": "a reason"},
    "properties": [{"name": "p", "target": "m:p"}],
    "instances": [{"name": "i", "parameters": {"n": 1}, "empty": {"p": "a reason"}}],
    "implementations": [{"name": "c"}],
    "out_of_reach": [dict.fromkeys(("name", "about", "source", "reason", "tried"), "x")],
    "logs": [{"name": "l", "map": "m:l"}],
    "runs": [{"name": "r", "parameters": {}, "steps": [], "violates": "p"}],
    "defects": [{"name": "r", "implementation": "c", "about": "x", "since": "1", "shown": "1"}],
    "survivors": [{"within": "M.a", "text": "x", "because": "x"}],
    "lifts": [{"name": "f", "model": "n"}],
    "measures": [{"name": "q"}],
    "limits": [{"parameters": ["n"], "because": "x"}],
    "accepted_doubts": [{"kind": "hidden_state", "because": "x"}],
    "rates": {"crash": "1 h"},
    "choices": {"pick": "uniform"},
    "counters": {"sent": {"send": 1}},
    "dependencies": {"a": {"availability": 0.9}},
    "bounds": {"start_up": ["boot"]},
}


def changed(family, key, value):
    """The whole manifest with one key set, or without it."""
    table = copy.deepcopy(WHOLE)
    row = table[family][0] if family in manifest.FAMILIES else table[family]
    row[key] = value
    if value is None:
        del row[key]
    return table


@pytest.mark.slow
@pytest.mark.parametrize("family", ["model", *manifest.FAMILIES])
def test_both_refuse_a_key_that_is_misspelt_missing_or_of_the_wrong_type(family, tmp_path):
    file = tmp_path / "manifest.toml"
    assert WHOLE.keys() == SCHEMA["properties"].keys()
    assert is_parsed(WHOLE, file)
    assert not problems(WHOLE)
    part = SCHEMA["properties"][family].get("items", SCHEMA["properties"][family])
    wrong = [(key, None) for key in part["required"]] + [("nmae", "x")]
    wrong += [(key, value) for key in part["properties"] for value in (-1, [1], {"a": []})]
    for key, value in wrong:
        table = changed(family, key, value)
        assert not is_parsed(table, file), (key, value)
        assert problems(table), (key, value)


@pytest.mark.slow
@pytest.mark.parametrize(
    "table",
    [
        WHOLE | {"instance": []},
        changed("instances", "expected", "hold"),
        changed("instances", "empty", {"p": " "}),
        changed("implementations", "expected", "holds"),
        changed("accepted_doubts", "kind", "hidden"),
        changed("accepted_doubts", "because", " "),
        changed("model", "spec", None),
        changed("model", "title", None),
        changed("instances", "parameters", None),
        {"model": MODEL | {"spec": "M.tla"}, "kinds": {"Crash": "crush"}},
        changed("nodes", "tik", 1),
        changed("nodes", "tick", 0),
        changed("nodes", "needs", ["luck"]),
        changed("flaws", "a", 1),
        changed("bounds", "startup", []),
        changed("counters", "sent", {"send": "1"}),
        changed("dependencies", "a", {"availabilty": 0.9}),
    ],
)
def test_both_refuse(table, tmp_path):
    assert not is_parsed(table, tmp_path / "manifest.toml")
    assert problems(table)
