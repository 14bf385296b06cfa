"""The reference pages say what the source says, and leave nothing out."""

from __future__ import annotations

import dataclasses
import re
from pathlib import Path

import quorate.language
from quorate.api.catalog import manifest
from quorate.cli.manual import expanded
from quorate.harness import adapter
from quorate.harness.nodes.options import NodeOptions
from quorate.language import steering
from quorate.models import environment
from quorate.support.omissions import OmissionKind, omission_keys

REFERENCE = Path(__file__).parents[2] / "docs" / "reference"


def text_of(page: str) -> str:
    return expanded((REFERENCE / page).read_text(encoding="utf-8"))


def entries(page: str) -> list[str]:
    return re.findall(r"^### `(\w+)`$", text_of(page), re.MULTILINE)


def test_a_mark_is_replaced_and_the_rest_is_kept() -> None:
    page = expanded("before\n<!-- reference: quorate.language require -->\nafter\n")
    assert page.startswith("before\nIn `quorate.language`:\n\n### `require`\n")
    assert page.endswith("\nafter\n")
    assert "`require(condition: object, reason: str" in page


def test_every_name_of_the_language_is_there_once() -> None:
    listed = entries("language.md")
    exporting = quorate.language, steering, environment
    modules = {name: module for module in exporting for name in module.__all__}
    assert sorted(listed) == sorted(modules)
    assert all(getattr(modules[name], name).__doc__ for name in listed)


def test_every_key_of_a_manifest_is_there() -> None:
    tables = [one for name, one in vars(manifest.entries).items() if re.fullmatch(r".+Entry", name)]
    tables += [NodeOptions, manifest.entries.AcceptedDoubt]
    keys = [field.name for table in tables for field in dataclasses.fields(table)]
    row = r"^\| `(\w+)` \| (?:string|integer|boolean|list|number|table) \|"
    listed = re.findall(row, text_of("manifest.md"), re.MULTILINE)
    assert sorted(listed) == sorted(keys) != []


def test_every_optional_method_of_an_adapter_is_there() -> None:
    optional = {
        name for name, one in vars(adapter).items() if getattr(one, "_is_runtime_protocol", False)
    }
    assert "ForkableSession" in optional
    assert optional <= {*entries("system.md")}


def test_every_kind_of_omission_is_there_by_its_name_in_json() -> None:
    keys = omission_keys(kind.of() for kind in OmissionKind)
    row = r"^\| `(\w+)` \| (\w+) \| .+\. \| .+\. \|$"
    listed = re.findall(row, text_of("doubts.md"), re.MULTILINE)
    in_json = [(one["kind"], one["class"]) for one in (*keys["doubts"], *keys["limits"])]
    assert sorted(listed) == sorted(in_json)
