"""The reference pages say what the source says, and leave nothing out."""

from __future__ import annotations

import dataclasses
import re
from pathlib import Path

import pytest

import quorate.language
from quorate.api.catalog import manifest
from quorate.harness import adapter
from quorate.harness.nodes.options import NodeOptions
from quorate.language import steering
from quorate.support.omissions import OmissionKind, omission_keys
from quorate.tools.reference_pages import PAGES, renewed

REFERENCE = Path(__file__).parents[2] / "docs" / "reference"


def text_of(page: str) -> str:
    return (REFERENCE / page).read_text(encoding="utf-8")


def entries(page: str) -> list[str]:
    return re.findall(r"^### `(\w+)`$", text_of(page), re.MULTILINE)


@pytest.mark.slow
@pytest.mark.parametrize("page", [page.name for page in PAGES])
def test_a_page_is_current(page: str) -> None:
    assert renewed(text_of(page)) == text_of(page), "run `python -m quorate.tools.reference_pages`"


def test_an_outdated_region_is_replaced_and_the_rest_is_kept() -> None:
    marker = "<!-- reference: quorate.language require -->"
    new = renewed(f"before\n{marker}\noutdated\n<!-- end -->\nafter\n")
    assert new.startswith(f"before\n{marker}\n")
    assert new.endswith("<!-- end -->\nafter\n")
    assert "outdated" not in new
    assert "`require(condition: object, reason: str" in new


def test_every_name_of_the_language_is_there_once() -> None:
    listed = entries("language.md")
    modules = {name: module for module in (quorate.language, steering) for name in module.__all__}
    assert sorted(listed) == sorted(modules)
    assert all(getattr(modules[name], name).__doc__ for name in listed)


def test_every_key_of_a_manifest_is_there() -> None:
    tables = [one for name, one in vars(manifest.entries).items() if re.fullmatch(r".+Entry", name)]
    tables += [NodeOptions, manifest.entries.AcceptedDoubt]
    keys = [field.name for table in tables for field in dataclasses.fields(table)]
    listed = re.findall(r"^\| `(\w+)` \|", text_of("manifest.md"), re.MULTILINE)
    assert sorted(listed) == sorted(keys) != []


def test_every_optional_method_of_an_adapter_is_there() -> None:
    optional = {
        name for name, one in vars(adapter).items() if getattr(one, "_is_runtime_protocol", False)
    }
    assert "ForkableSession" in optional
    assert optional <= {*entries("adapters.md")}


def test_every_kind_of_omission_is_there_by_its_name_in_json() -> None:
    keys = omission_keys(kind.of() for kind in OmissionKind)
    row = r"^\| `(\w+)` \| (\w+) \| .+\. \| .+\. \|$"
    listed = re.findall(row, text_of("doubts.md"), re.MULTILINE)
    in_json = [(one["kind"], one["class"]) for one in (*keys["doubts"], *keys["limits"])]
    assert sorted(listed) == sorted(in_json)
