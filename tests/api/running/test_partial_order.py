"""`--partial-order`, and the manifest's `partial_order`."""

from __future__ import annotations

import json

import pytest

from quorate.checkers.specs.explorer.partial_order import choice

MANIFEST = """
[model]
name = "flags"
title = "Flags"
spec = "flags:Flags"

[[instances]]
name = "reduced"
parameters = { nodes = 4 }
partial_order = true
distinct = 5
provenance = "one order of four steps"
"""
SPEC = """
from quorate.language import *

class Flags(Spec):
    nodes: Nodes
    up: set[Node] = set()

    @action
    def hoist(self, n: Node):
        require(n not in self.up)
        self.up.add(n)

    @witness
    def all_up(self) -> bool:
        return self.up == self.nodes
"""


def test_an_instance_asks_for_it_and_the_switch_overrides_that(quorate, tmp_path):
    (tmp_path / "flags.py").write_text(SPEC)
    (tmp_path / "manifest.toml").write_text(MANIFEST)
    check = "check", f"{tmp_path}/flags.py:Flags", "--json", "out.json"
    reduced = quorate(*check)
    assert (reduced.json["distinct_states"], reduced.json["skipped_steps"]) == (5, 6)
    assert sum(reduced.json["coverage"].values()) == 10
    full = quorate(*check, "--no-partial-order")
    assert full.json["distinct_states"] == 16
    assert "not as the manifest says" not in reduced.out + full.out


def test_the_advice_on_other_properties_can_be_followed(quorate):
    command = "check", "two-phase-commit", "--partial-order", "--json", "-"
    full = json.loads(quorate(*command).out)
    assert (full["distinct_states"], full["skipped_steps"]) == (288, None)
    why, _, advice = full["unskipped"].partition("; ask for ")
    assert why.endswith("not AC2 (of steps), transaction_commit (refinement)")
    reduced = json.loads(quorate(*command, *advice.split()).out)
    assert reduced["distinct_states"] < 288
    assert reduced["witnesses"] == full["witnesses"]
    assert "--partial-order" in reduced["command"]


@pytest.mark.slow
def test_other_engines_refuse_it(quorate):
    refused = quorate("check", "two-phase-commit", "--engine", "bmc", "--partial-order")
    assert "--engine bmc has no --partial-order" in refused.err


def test_a_reduced_count_passes_where_the_reduction_no_longer_pays(quorate, tmp_path, monkeypatch):
    monkeypatch.setattr(choice, "EARLY_WORK", 1)
    (tmp_path / "flags.py").write_text(SPEC)
    (tmp_path / "manifest.toml").write_text(MANIFEST)
    (tmp_path / "pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]')
    ran = quorate("ci", "--json", "-")
    assert ran.status == 0
    (subject,) = ran.omissions("other_counts")
    assert "with partial order" in subject
